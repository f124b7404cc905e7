# What `cmake --install BUILD [--prefix DIR]` installs, by component. Each is a Debian package, too
# (Debian.cmake).
#
#   library         the headers, the static libraries, the CMake and pkg-config files, the license
#                   and the documentation. Programs that are built with it may need the next two
#   runtime         the shared library
#   serf_runtime    the shared library for Serf
#   tools           the programs, where they are built
include(CMakePackageConfigHelpers)
set(config_folder ${CMAKE_INSTALL_LIBDIR}/cmake/memberlist)

install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/memberlist ${PROJECT_SOURCE_DIR}/include/serf
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT library FILES_MATCHING PATTERN "*.hpp" PATTERN "*.ipp")
install(TARGETS memberlist memberlist_shared memberlist_testing_library EXPORT memberlist-targets
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library
    RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT runtime NAMELINK_COMPONENT library)

# Each has a file of its own, because only programs that use it need its libraries.
set(static_modules)
foreach(name status transports consul)
    if(TARGET memberlist_${name})
        install(TARGETS memberlist_${name} EXPORT memberlist-${name}-targets
            ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library)
        install(EXPORT memberlist-${name}-targets NAMESPACE memberlist:: DESTINATION ${config_folder} COMPONENT library)
        list(APPEND static_modules memberlist-${name})
    endif()
endforeach()

# The same for Serf, which needs RE2.
set(serf_module)
if(TARGET memberlist_serf)
    install(TARGETS memberlist_serf memberlist_serf_shared memberlist_serf_testing EXPORT memberlist-serf-targets
        ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library
        RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT serf_runtime
        LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT serf_runtime NAMELINK_COMPONENT library)
    install(EXPORT memberlist-serf-targets NAMESPACE memberlist:: DESTINATION ${config_folder} COMPONENT library)
    set(serf_module memberlist-serf)
endif()

# A program that asks for an earlier version works with this one.
install(EXPORT memberlist-targets NAMESPACE memberlist:: DESTINATION ${config_folder} COMPONENT library)
configure_file(${CMAKE_CURRENT_LIST_DIR}/package/memberlist-config.cmake.in
    ${PROJECT_BINARY_DIR}/package/memberlist-config.cmake @ONLY)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/package/memberlist-config-version.cmake
    COMPATIBILITY AnyNewerVersion)
install(FILES
    ${PROJECT_BINARY_DIR}/package/memberlist-config.cmake
    ${PROJECT_BINARY_DIR}/package/memberlist-config-version.cmake
    ${CMAKE_CURRENT_LIST_DIR}/package/memberlist-find.cmake
    DESTINATION ${config_folder} COMPONENT library)

# The shared and the static library have a file each, because a linker prefers the shared one where
# it finds both. Asio, Boost.Asio and the in-memory network have another each. Paths are relative to
# these files, so that the folder can be moved.
cmake_path(RELATIVE_PATH CMAKE_INSTALL_FULL_INCLUDEDIR
    BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig OUTPUT_VARIABLE include_from_pc)
list(TRANSFORM memberlist_os_libraries PREPEND -l OUTPUT_VARIABLE os_flags)
list(JOIN os_flags " " os_flags)
string(REPLACE memberlist_libraries::Cares cares os_flags "${os_flags}")
set(socket_flags "")
if(WIN32)
    set(socket_flags " -lws2_32 -lmswsock")
endif()
set(asio_thread_flag "")
get_target_property(asio_definitions memberlist_public_asio INTERFACE_COMPILE_DEFINITIONS)
if("ASIO_HAS_PTHREADS" IN_LIST asio_definitions)
    set(asio_thread_flag " -DASIO_HAS_PTHREADS")
endif()
foreach(name memberlist memberlist-static memberlist-asio memberlist-boost-asio memberlist-testing
        ${static_modules} ${serf_module})
    configure_file(${CMAKE_CURRENT_LIST_DIR}/package/${name}.pc.in ${PROJECT_BINARY_DIR}/package/${name}.pc @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/package/${name}.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT library)
endforeach()

# The documentation keeps the folders that it has in the repository, and comes with all files that
# it links to. So its links work, and names such as docs/errors.md are right in both places. A test
# checks this with scripts/checks/links. The list is also in conanfile.py.
foreach(file LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md include/README.md include/memberlist/config.hpp
        interop/README.md interop/clusters/README.md interop/go/README.md src/msgpack/README.md
        interop/twin/README.md tools/sim/README.md src/wire/README.md tests/unit/serf/go_metrics.txt)
    cmake_path(GET file PARENT_PATH folder)
    install(FILES ${PROJECT_SOURCE_DIR}/${file} DESTINATION ${CMAKE_INSTALL_DOCDIR}/${folder} COMPONENT library)
endforeach()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT library)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT library
    PATTERN build EXCLUDE PATTERN __pycache__ EXCLUDE)
