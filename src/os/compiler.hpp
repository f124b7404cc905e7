// Macros that hide the differences between compilers.
#pragma once

// Forces a lambda to be inlined. Write it after the lambda's parameters, where C++20 does not allow
// [[gnu::always_inline]].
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
