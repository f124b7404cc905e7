// MEMBERLIST_API marks the symbols that the shared library exports; all others are hidden.
//
// Users need no define, whether they link the static library or the shared one.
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
