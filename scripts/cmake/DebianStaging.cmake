# Run by CPack when the files of all packages are in place and before it packs them: adds what
# Debian asks of each package, and the agent's configuration.

# compress(FILE...): as Debian's tools do, without a date.
function(compress)
    execute_process(COMMAND gzip -9nf ${ARGN} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# CPack has set it to the folder of the last package, and file(INSTALL) would prepend it.
set(ENV{DESTDIR})

foreach(component ${CPACK_COMPONENTS_ALL})
    string(TOUPPER ${component} upper)
    set(root ${CPACK_TEMPORARY_DIRECTORY}/${component})
    set(documents ${root}/usr/share/doc/${CPACK_DEBIAN_${upper}_PACKAGE_NAME})
    file(INSTALL ${CPACK_MEMBERLIST_DEBIAN}/copyright DESTINATION ${documents})
    file(INSTALL ${CPACK_MEMBERLIST_GENERATED}/changelog DESTINATION ${documents} RENAME changelog.Debian)
    compress(${documents}/changelog.Debian)
endforeach()

# The same text is in the file copyright.
file(REMOVE ${CPACK_TEMPORARY_DIRECTORY}/library/usr/share/doc/memberlist/LICENSE)

set(tools ${CPACK_TEMPORARY_DIRECTORY}/tools)
file(GLOB manuals ${tools}/usr/share/man/man1/*.1)
compress(${manuals})
# Operators get the same documentation as programmers: the pages link to each other.
file(INSTALL ${CPACK_TEMPORARY_DIRECTORY}/library/usr/share/doc/memberlist/
    DESTINATION ${tools}/usr/share/doc/memberlist-tools)
file(INSTALL ${CPACK_MEMBERLIST_GENERATED}/NEWS DESTINATION ${tools}/usr/share/doc/memberlist-tools RENAME NEWS.Debian)
compress(${tools}/usr/share/doc/memberlist-tools/NEWS.Debian)
file(INSTALL ${CPACK_MEMBERLIST_DEBIAN}/tools.lintian-overrides DESTINATION ${tools}/usr/share/lintian/overrides
    RENAME memberlist-tools)
file(INSTALL ${CPACK_MEMBERLIST_DEBIAN}/memberlist-agent.toml DESTINATION ${tools}/etc)
file(INSTALL ${CPACK_MEMBERLIST_DEBIAN}/memberlist-agent.default DESTINATION ${tools}/etc/default
    RENAME memberlist-agent PERMISSIONS OWNER_READ OWNER_WRITE)
