// The library's version. A program written for an earlier version works with this one: names are
// added and deprecated, but never removed, renamed or renumbered. Rebuild it for a new minor
// version, because the binary interface may differ.
//
// This file is the only place that defines the version; CMake, the package files and the programs
// read it from here.
#pragma once

#define MEMBERLIST_VERSION_MAJOR 0  ///< Rises with milestones.
#define MEMBERLIST_VERSION_MINOR 9  ///< Rises with additions and deprecations.
#define MEMBERLIST_VERSION_PATCH 0  ///< Rises with releases that have only fixes.

// Turns a number into a string literal.
#define MEMBERLIST_TEXT_OF_VALUE(number) #number
// Turns a macro's value into a string literal.
#define MEMBERLIST_TEXT_OF(number) MEMBERLIST_TEXT_OF_VALUE(number)

/// The version of these headers as a string literal, such as "0.1.0".
#define MEMBERLIST_VERSION                       \
    MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_MAJOR) \
    "." MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_MINOR) "." MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_PATCH)
