// What differs between compilers.
#pragma once

// After the parameters of a lambda, where C++20 has no place for [[gnu::always_inline]].
#ifdef __GNUC__
#define MEMBERLIST_INLINED __attribute__((always_inline))
#else
#define MEMBERLIST_INLINED
#endif

// Begins to load the memory at `address` into the processor's cache.
#ifdef __GNUC__
#define MEMBERLIST_PREFETCH(address) __builtin_prefetch(address)
#else
#define MEMBERLIST_PREFETCH(address) static_cast<void>(address)
#endif
