# How our build and the installed package find dependencies. Both may run inside somebody else's
# project, so these functions use none of its modules, set none of its variables, and define only
# targets whose names start with memberlist.
#
# For a dependency NAME, they honor NAME_INCLUDE_DIR, NAME_LIBRARY, NAME_ROOT and
# CMAKE_DISABLE_FIND_PACKAGE_NAME. What they find is cached as memberlist_NAME_INCLUDE_DIR and
# memberlist_NAME_LIBRARY.

# memberlist_find_file(RESULT NAME INCLUDE_DIR|LIBRARY FILE...): the folder with a header, or a
# library. RESULT is false if there is none.
function(memberlist_find_file result name kind)
    set(given ${name}_${kind})
    string(TOUPPER ${name} upper)
    set(roots ${${name}_ROOT} ${${upper}_ROOT} $ENV{${name}_ROOT} $ENV{${upper}_ROOT})
    list(PREPEND CMAKE_PREFIX_PATH ${roots})
    if(CMAKE_DISABLE_FIND_PACKAGE_${name})
        set(${result} "" PARENT_SCOPE)
        return()
    elseif(${given})
        if(DEFINED CACHE{${given}} AND NOT IS_ABSOLUTE "${${given}}")
            # Only this makes a path from the command line absolute.
            set(${given} "${${given}}" CACHE PATH "")
        endif()
        set(${result} "${${given}}" PARENT_SCOPE)
        return()
    elseif(kind STREQUAL "LIBRARY")
        find_library(memberlist_${given} NAMES ${ARGN})
    else()
        find_path(memberlist_${given} NAMES ${ARGN})
    endif()
    set(${result} "${memberlist_${given}}" PARENT_SCOPE)
endfunction()

# memberlist_find_headers(FOLDER NAME HEADER): defines memberlist_headers::NAME if FOLDER is true.
function(memberlist_find_headers result name header)
    memberlist_find_file(folder ${name} INCLUDE_DIR ${header})
    set(${result} "${folder}" PARENT_SCOPE)
    if(folder AND NOT TARGET memberlist_headers::${name})
        add_library(memberlist_headers::${name} INTERFACE IMPORTED)
        target_include_directories(memberlist_headers::${name} SYSTEM INTERFACE ${folder})
    endif()
endfunction()

# memberlist_find_library(FOUND Cares|Lz4|Pcap|Re2|Zlib): defines memberlist_libraries::NAME.
# Debian 12 ships no CMake config for these.
function(memberlist_find_library result name)
    set(files_of_Cares ares.h cares)
    set(files_of_Lz4 lz4.h lz4)
    set(files_of_Pcap pcap.h pcap wpcap)
    set(files_of_Re2 re2/re2.h re2)
    set(files_of_Zlib zlib.h z zlib)
    list(POP_FRONT files_of_${name} header)
    memberlist_find_file(folder ${name} INCLUDE_DIR ${header})
    memberlist_find_file(library ${name} LIBRARY ${files_of_${name}})
    if(NOT folder OR NOT library)
        set(${result} FALSE PARENT_SCOPE)
        return()
    endif()
    set(${result} TRUE PARENT_SCOPE)
    set(target memberlist_libraries::${name})
    if(TARGET ${target})
        return()
    endif()
    add_library(${target} UNKNOWN IMPORTED)
    set_target_properties(${target} PROPERTIES IMPORTED_LOCATION ${library})
    target_include_directories(${target} SYSTEM INTERFACE ${folder})
    if(name STREQUAL "Cares" AND WIN32 AND NOT library MATCHES "\\.dll\\.a$")
        target_compile_definitions(${target} INTERFACE CARES_STATICLIB)
        target_link_libraries(${target} INTERFACE ws2_32 iphlpapi)
    elseif(name STREQUAL "Re2")
        # Since 2023, it is made of Abseil, whose libraries its own files list.
        file(STRINGS ${folder}/re2/re2.h abseil REGEX "include \"absl/" LIMIT_COUNT 1)
        if(abseil)
            memberlist_find_package(has_config re2 CONFIG)
            target_link_libraries(${target} INTERFACE $<TARGET_NAME_IF_EXISTS:re2::re2>)
        endif()
    endif()
endfunction()

# memberlist_find_package(FOUND PACKAGE ARGUMENT...): find_package() with CMake's own modules, for
# its targets only. In another project, it removes what a config file has added to the cache,
# which would decide a later search of that project.
function(memberlist_find_package result package)
    if(NOT CMAKE_PROJECT_NAME STREQUAL "memberlist")
        set(CMAKE_MODULE_PATH "")
    endif()
    get_cmake_property(memberlist_entries_before CACHE_VARIABLES)
    find_package(${package} ${ARGN} QUIET)
    set(${ARGV0} "${${ARGV1}_FOUND}" PARENT_SCOPE)
    # Only a search for a config file leaves PACKAGE_DIR.
    if(NOT CMAKE_PROJECT_NAME STREQUAL "memberlist" AND DEFINED CACHE{${ARGV1}_DIR})
        get_cmake_property(entries CACHE_VARIABLES)
        list(REMOVE_ITEM entries ${memberlist_entries_before})
        foreach(entry IN LISTS entries)
            unset(${entry} CACHE)
        endforeach()
    endif()
endfunction()

# memberlist_read_version(NUMBER TEXT HEADER MACRO): for Asio's and Boost's way to write a version,
# such as 102201 for 1.22.1. Both are empty if the header does not tell.
function(memberlist_read_version number_result text_result header macro)
    set(number "")
    set(text "")
    if(EXISTS "${header}")
        file(STRINGS "${header}" line REGEX "define ${macro} [0-9]+")
        string(REGEX MATCH "[0-9]+" number "${line}")
    endif()
    if(number)
        math(EXPR major "${number} / 100000")
        math(EXPR minor "${number} / 100 % 1000")
        math(EXPR patch "${number} % 100")
        set(text ${major}.${minor}.${patch})
    endif()
    set(${number_result} "${number}" PARENT_SCOPE)
    set(${text_result} "${text}" PARENT_SCOPE)
endfunction()

# memberlist_asio_settings(TARGET): what every file that includes the standalone Asio needs.
function(memberlist_asio_settings target)
    # ASIO_DISABLE_STD_ALIGNED_ALLOC: otherwise Asio 1.22 uses std::aligned_alloc only in files
    # where certain standard headers come before its own, so that one file frees with delete what
    # another allocated with malloc.
    target_compile_definitions(${target} INTERFACE ASIO_STANDALONE ASIO_DISABLE_STD_ALIGNED_ALLOC)
    target_link_libraries(${target} INTERFACE Threads::Threads "$<$<PLATFORM_ID:Windows>:ws2_32;mswsock>")
    # With MinGW, the order of includes also decides between Windows' threads and pthreads, so that
    # one file would join what another has started as the other kind.
    if(MINGW)
        set(CMAKE_MODULE_PATH "")
        find_package(Threads QUIET)
        if(CMAKE_USE_PTHREADS_INIT)
            target_compile_definitions(${target} INTERFACE ASIO_HAS_PTHREADS)
        endif()
    endif()
endfunction()

# memberlist_find_users_asio(TARGET VERSION FOLDER Asio|Boost): the Asio of the user's program. That
# is the project's own target if it has one. TARGET is empty if there is no such Asio, and VERSION
# is empty if it cannot be told.
function(memberlist_find_users_asio target_result version_result folder_result name)
    set(targets_of_Asio Asio::Asio asio::asio)
    set(targets_of_Boost Boost::asio Boost::headers Boost::boost)
    set(header_of_Asio asio.hpp)
    set(header_of_Boost boost/asio.hpp)
    string(TOLOWER ${name} lower)
    string(TOUPPER ${name} upper)

    set(target "")
    set(folders "")
    foreach(own IN LISTS targets_of_${name})
        if(TARGET ${own})
            set(target ${own})
            get_target_property(folders ${own} INTERFACE_INCLUDE_DIRECTORIES)
            break()
        endif()
    endforeach()
    if(NOT target)
        if(name STREQUAL "Boost")
            # Boost's own archive has no folder `include`.
            list(PREPEND CMAKE_INCLUDE_PATH ${BOOST_INCLUDEDIR} ${Boost_ROOT} ${BOOST_ROOT})
        endif()
        memberlist_find_headers(folders ${name} ${header_of_${name}})
        if(folders)
            set(target memberlist_headers::${name})
        endif()
    endif()

    set(${target_result} "${target}" PARENT_SCOPE)
    set(${version_result} "" PARENT_SCOPE)
    foreach(folder IN LISTS folders)
        memberlist_read_version(number version "${folder}/${lower}/version.hpp" ${upper}_VERSION)
        if(version)
            set(${version_result} ${version} PARENT_SCOPE)
            set(${folder_result} "${folder}" PARENT_SCOPE)
            break()
        endif()
    endforeach()
endfunction()
