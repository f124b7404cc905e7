# For parent.sh: a project that has its own ways, and fails to configure if we disturb them. It
# takes us from MEMBERLIST_SOURCE or, without that, from an installation with COMPONENTS.
cmake_minimum_required(VERSION 3.22)
project(parent LANGUAGES CXX)

# Its modules have the names of our dependencies and of our own files.
foreach(module FindAsio FindBoost FindCares FindLz4 FindMsgpack FindOpenSSL FindRe2 FindSnappy FindThreads
        Findnlohmann_json CheckCXXSymbolExists Dependencies Install JoinSources Modules PrivateNames Warnings)
    file(WRITE ${PROJECT_BINARY_DIR}/modules/${module}.cmake "message(FATAL_ERROR \"the parent's ${module} was used\")")
endforeach()
set(CMAKE_MODULE_PATH ${PROJECT_BINARY_DIR}/modules)

# So have its targets. One that we used would bring a folder that does not exist.
set(own_targets Cares::Cares Lz4::Lz4 Msgpack::Msgpack Re2::Re2)
foreach(target IN LISTS own_targets)
    add_library(${target} INTERFACE IMPORTED)
    target_include_directories(${target} INTERFACE ${PROJECT_BINARY_DIR}/absent)
endforeach()
foreach(target IN LISTS OWN_ASIO)
    add_library(${target} INTERFACE IMPORTED)
    target_compile_definitions(${target} INTERFACE FROM_THE_PARENT)
endforeach()

# list_variables(RESULT): NAME=HASH of each variable and cache entry, but for ours and for the cache
# entries of CMake's own modules.
function(list_variables result)
    get_cmake_property(listed_names VARIABLES)
    list(FILTER listed_names EXCLUDE REGEX "^(MEMBERLIST_|memberlist_|listed_|result$|ARG[CNV])")
    set(listed_rows "")
    foreach(listed_name IN LISTS listed_names)
        if(NOT DEFINED CACHE{${listed_name}} OR NOT listed_name MATCHES
                "^(_*OPENSSL|_*pkg_?config|PKG_CONFIG|pkgcfg_|prefix_result|CMAKE_HAVE_|FIND_PACKAGE_MESSAGE_)")
            string(MD5 listed_hash "${${listed_name}} $CACHE{${listed_name}}")
            list(APPEND listed_rows ${listed_name}=${listed_hash})
        endif()
    endforeach()
    set(${result} ${listed_rows} PARENT_SCOPE)
endfunction()

list_variables(listed_before)
if(MEMBERLIST_SOURCE)
    add_subdirectory(${MEMBERLIST_SOURCE} memberlist)
else()
    find_package(memberlist COMPONENTS ${COMPONENTS})
endif()
list_variables(listed_after)
set(changed ${listed_after})
list(REMOVE_ITEM changed ${listed_before})
list(REMOVE_ITEM listed_before ${listed_after})
if(changed OR listed_before)
    message(FATAL_ERROR "these variables have changed: ${changed} ${listed_before}")
endif()
if(NOT MEMBERLIST_SOURCE AND NOT memberlist_FOUND)
    message(STATUS "memberlist is not found, and has changed nothing")
    return()
endif()

# The installed component asio has always defined this name. Otherwise, it is free for a later
# find_package(Asio).
if(NOT MEMBERLIST_SOURCE AND "asio" IN_LIST COMPONENTS)
    if(NOT TARGET Asio::Asio)
        message(FATAL_ERROR "released programs miss the target Asio::Asio")
    endif()
elseif(NOT "Asio::Asio" IN_LIST OWN_ASIO)
    add_library(Asio::Asio INTERFACE IMPORTED)
endif()

option(BUILD_SHARED_LIBS "Build shared libraries" ON)
file(WRITE ${PROJECT_BINARY_DIR}/own.cpp "")
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
foreach(name memberlist testing ${COMPONENTS})
    add_library(with_${name} ${PROJECT_BINARY_DIR}/own.cpp)
    target_link_libraries(with_${name} PRIVATE memberlist::${name})
endforeach()
get_target_property(type with_memberlist TYPE)
message(STATUS "The parent has a ${type}")
