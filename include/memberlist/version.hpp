// The library's version. A program that follows the manual of 0.9.0 or a later release keeps
// working: a name that the manual shows changes only where users gain, and the changelog then gives
// the step to take. Stored data opens whole in every later release. Rebuild your program for a new
// minor version, because the binary interface may differ. See docs/compatibility.md.
//
// This file is the only place that defines the version; CMake, the package files and the programs
// read it from here.
#pragma once

#define MEMBERLIST_VERSION_MAJOR 0   ///< Rises with milestones.
#define MEMBERLIST_VERSION_MINOR 10  ///< Rises with additions and changes of the interface.
#define MEMBERLIST_VERSION_PATCH 0   ///< Rises with releases that have only fixes.

// Turns a number into a string literal.
#define MEMBERLIST_TEXT_OF_VALUE(number) #number
// Turns a macro's value into a string literal.
#define MEMBERLIST_TEXT_OF(number) MEMBERLIST_TEXT_OF_VALUE(number)

/// The version of these headers as a string literal, such as "0.1.0".
#define MEMBERLIST_VERSION                       \
    MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_MAJOR) \
    "." MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_MINOR) "." MEMBERLIST_TEXT_OF(MEMBERLIST_VERSION_PATCH)
