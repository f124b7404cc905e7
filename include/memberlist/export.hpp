// What the library and a program must agree on: exported symbols, and the layout of types.
//
// MEMBERLIST_API marks the symbols that the shared library exports; all others are hidden. Users
// need no define, whether they link the static library or the shared one.
#pragma once

// MSVC keeps its version of the language in _MSVC_LANG.
#if __cplusplus < 202002L && !(defined(_MSVC_LANG) && _MSVC_LANG >= 202002L)
#error "memberlist needs C++20: compile with -std=c++20 or later"
#endif

// A DLL's functions can be called without dllimport, and the library exports no variables.
#if defined(_WIN32) && defined(MEMBERLIST_EXPORTS)
#define MEMBERLIST_API __declspec(dllexport)
#elif !defined(_WIN32) && defined(__GNUC__)
#define MEMBERLIST_API __attribute__((visibility("default")))
#else
#define MEMBERLIST_API
#endif

#ifndef DOXYGEN
#include <version>

#ifdef __GNUC__
#define MEMBERLIST_ABI_TAG(...) __attribute__((abi_tag(__VA_ARGS__)))
#else
#define MEMBERLIST_ABI_TAG(...)
#endif

// Our types contain those of the standard library, whose layout depends on these flags. A program
// that differs from the library in one of them would link, and then crash. So the flag becomes part
// of the name of each function that creates a node, and the linker reports that name as undefined.
// MSVC's linker makes such checks itself.
#if defined(_LIBCPP_VERSION)
#define MEMBERLIST_LAYOUT MEMBERLIST_ABI_TAG("built_with_stdlib_libcxx")
#elif defined(_GLIBCXX_DEBUG) && !_GLIBCXX_USE_CXX11_ABI
#define MEMBERLIST_LAYOUT MEMBERLIST_ABI_TAG("built_with_GLIBCXX_DEBUG", "built_with_GLIBCXX_USE_CXX11_ABI_0")
#elif defined(_GLIBCXX_DEBUG)
#define MEMBERLIST_LAYOUT MEMBERLIST_ABI_TAG("built_with_GLIBCXX_DEBUG")
#elif defined(__GLIBCXX__) && !_GLIBCXX_USE_CXX11_ABI
#define MEMBERLIST_LAYOUT MEMBERLIST_ABI_TAG("built_with_GLIBCXX_USE_CXX11_ABI_0")
#else
#define MEMBERLIST_LAYOUT
#endif

namespace memberlist::detail {

MEMBERLIST_LAYOUT MEMBERLIST_API bool require_library() noexcept;

// These flags are often set for only some files of a program, and such a file may use a node
// without creating one. So each file with these flags also refers to a tagged function.
#if defined(_GLIBCXX_DEBUG) || (defined(__GLIBCXX__) && !_GLIBCXX_USE_CXX11_ABI)
[[maybe_unused]] static const bool has_matching_library = require_library();
#endif

struct PaddedLayout {
    char first;
    void* second;
};
static_assert(sizeof(PaddedLayout) == 2 * sizeof(void*),
              "memberlist cannot be used with -fpack-struct, /Zp or an open #pragma pack");

}  // namespace memberlist::detail
#endif
