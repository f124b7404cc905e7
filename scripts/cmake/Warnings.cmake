# memberlist_warnings: the compiler warnings of all our targets; errors if MEMBERLIST_WERROR is on.
add_library(memberlist_warnings INTERFACE)
if(MSVC)
    target_compile_options(memberlist_warnings INTERFACE /W3 /utf-8 /bigobj)
    return()
endif()
target_compile_options(memberlist_warnings INTERFACE
    $<$<PLATFORM_ID:Windows>:-Wa,-mbig-obj>
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Wold-style-cast
    # GCC 12 wrongly reports overlapping copies in optimized std::string operator+ (GCC bug 105651).
    $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>
    # With -O3, it takes members of a std::variant that is being moved for uninitialized.
    $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:-Wno-maybe-uninitialized>
    # GCC 13 and 14 suspect every function that returns a reference and is given a temporary.
    $<$<AND:$<CXX_COMPILER_ID:GNU>,$<VERSION_GREATER_EQUAL:$<CXX_COMPILER_VERSION>,13>,$<VERSION_LESS:$<CXX_COMPILER_VERSION>,15>>:-Wno-dangling-reference>
    $<$<BOOL:${MEMBERLIST_WERROR}>:-Werror>)
