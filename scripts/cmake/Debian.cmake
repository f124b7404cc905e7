# Debian packages, made by CPack from the components of the installation. scripts/package builds and
# checks them. What only Debian wants, such as compressed manual pages, is added by
# DebianStaging.cmake.
set(debian ${PROJECT_SOURCE_DIR}/packaging/debian)
set(generated ${PROJECT_BINARY_DIR}/debian)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME memberlist)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")  # otherwise, it replaces the summary of each package
set(CPACK_PACKAGE_VENDOR "the memberlist for C++ authors")
# Debian's tools read the maintainer from these variables, too.
set(CPACK_PACKAGE_CONTACT "The memberlist for C++ authors <memberlist@example.org>")
if(DEFINED ENV{DEBFULLNAME} AND DEFINED ENV{DEBEMAIL})
    set(CPACK_PACKAGE_CONTACT "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/DebianStaging.cmake)
set(CPACK_MEMBERLIST_DEBIAN ${debian})
set(CPACK_MEMBERLIST_GENERATED ${generated})

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL runtime serf_runtime library tools)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(soversion ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
set(same_version "(= ${PROJECT_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE})")

# debian_package(COMPONENT NAME SECTION SUMMARY DETAILS)
macro(debian_package component name section summary details)
    set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${name})
    set(CPACK_DEBIAN_${component}_PACKAGE_SECTION ${section})
    set(CPACK_DEBIAN_${component}_DESCRIPTION "${summary}\n${details}")
    set(CPACK_DEBIAN_${component}_PACKAGE_SHLIBDEPS ON)
endmacro()

# shared_library_package(COMPONENT NAME LIBRARY): programs built with LIBRARY run with all versions
# that have the same SONAME, which is part of the package's name.
function(shared_library_package component package library)
    configure_file(${debian}/shlibs.in ${generated}/${component}/shlibs @ONLY)
    file(CONFIGURE OUTPUT ${generated}/${component}/triggers CONTENT "activate-noawait ldconfig\n")
    set(CPACK_DEBIAN_${component}_PACKAGE_CONTROL_EXTRA
        ${generated}/${component}/shlibs ${generated}/${component}/triggers PARENT_SCOPE)
endfunction()

set(about "memberlist tells a service which of its peers are alive, without a central\n\
registry. It speaks the protocol of HashiCorp's memberlist (SWIM with\nLifeguard), so C++ and Go programs can share a cluster.\n\n")
debian_package(RUNTIME libmemberlist${soversion} libs "cluster membership and failure detection"
    "${about}This package has the shared library.")
shared_library_package(RUNTIME libmemberlist${soversion} memberlist)
debian_package(SERF_RUNTIME libmemberlist-serf${soversion} libs "member of Serf and Consul clusters"
    "${about}This package has the shared library for members of Serf clusters.")
shared_library_package(SERF_RUNTIME libmemberlist-serf${soversion} memberlist_serf)
# It needs the other library, which dpkg-shlibdeps finds where it was built.
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${PROJECT_BINARY_DIR}/src)
set(CPACK_DEBIAN_SERF_RUNTIME_PACKAGE_DEPENDS "libmemberlist${soversion} ${same_version}")
debian_package(LIBRARY libmemberlist-dev libdevel "cluster membership and failure detection (development)"
    "${about}This package has the headers, the static libraries, the files for CMake and\npkg-config, and the documentation.")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS
    "libmemberlist${soversion} ${same_version}, libmemberlist-serf${soversion} ${same_version}, libssl-dev, liblz4-dev")
# The suggested ones bring almost a hundred packages, and only programs that include asio.hpp,
# boost_asio.hpp, status.hpp or transports.hpp need them.
set(CPACK_DEBIAN_LIBRARY_PACKAGE_RECOMMENDS libre2-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SUGGESTS "libasio-dev, libboost-dev (>= 1.81) | libboost1.81-dev, libsnappy-dev, prometheus-cpp-dev, zlib1g-dev")
debian_package(TOOLS memberlist-tools net "agent and debugging tools for memberlist clusters"
    "${about}This package has memberlist-agent, which runs one member, with its systemd\nunit, programs that show what is on the wire, and the operator's guide.")

# The maintainer scripts need the names that dpkg knows.
foreach(script postinst prerm postrm)
    file(COPY_FILE ${debian}/tools.${script} ${generated}/${script} ONLY_IF_DIFFERENT)
    list(APPEND CPACK_DEBIAN_TOOLS_PACKAGE_CONTROL_EXTRA ${generated}/${script})
endforeach()
file(CONFIGURE OUTPUT ${generated}/conffiles CONTENT "/etc/default/memberlist-agent\n/etc/memberlist-agent.toml\n")
list(APPEND CPACK_DEBIAN_TOOLS_PACKAGE_CONTROL_EXTRA ${generated}/conffiles)

# Everything in the packages; `all` would build the tests, too.
add_custom_target(package_files)
add_dependencies(package_files memberlist memberlist_shared memberlist_testing_library
    memberlist_status memberlist_transports memberlist_consul memberlist_serf memberlist_serf_shared memberlist_tool_manuals)

# Reproducible if SOURCE_DATE_EPOCH is set.
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(${debian}/changelog.in ${generated}/changelog @ONLY)
configure_file(${debian}/NEWS.in ${generated}/NEWS @ONLY)
include(CPack)
