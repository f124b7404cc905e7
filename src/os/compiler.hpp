// What differs between compilers.
#pragma once

// After the parameters of a lambda, where C++20 has no place for [[gnu::always_inline]].
#ifdef __GNUC__
#define MEMBERLIST_INLINED __attribute__((always_inline))
#else
#define MEMBERLIST_INLINED
#endif
