# memberlist::serf: a member of Serf clusters, on top of the public API. Optional, because the
# library itself needs neither RE2 nor JSON.
memberlist_module(serf_module NOT_SHIPPED USES base msgpack LINKS memberlist_libraries::Re2 memberlist_private_json)

# memberlist_serf_library(TARGET NAME MEMBERLIST INSTALLED ...): MEMBERLIST is the library to link,
# called INSTALLED in the package.
function(memberlist_serf_library target name memberlist installed)
    # The shared library of memberlist exports neither its msgpack nor its os.
    add_library(${target} ${ARGN}
        $<TARGET_OBJECTS:memberlist_serf_module> $<TARGET_OBJECTS:memberlist_msgpack> $<TARGET_OBJECTS:memberlist_os>
        $<TARGET_OBJECTS:memberlist_files>)
    add_library(memberlist::${name} ALIAS ${target})
    set_target_properties(${target} PROPERTIES
        OUTPUT_NAME memberlist_serf EXPORT_NAME ${name} LINKER_LANGUAGE CXX
        VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
    target_link_libraries(${target}
        PUBLIC $<BUILD_INTERFACE:${memberlist}> $<INSTALL_INTERFACE:${installed}> PRIVATE memberlist_libraries::Re2 ${memberlist_os_libraries})
endfunction()

memberlist_serf_library(memberlist_serf serf memberlist memberlist::memberlist STATIC ${on_demand})
memberlist_serf_library(memberlist_serf_shared serf_shared memberlist_shared memberlist::shared SHARED ${on_demand})

# For programs that include serf/testing.hpp, where there is nothing to compile.
add_library(memberlist_serf_testing INTERFACE)
add_library(memberlist::serf_testing ALIAS memberlist_serf_testing)
set_target_properties(memberlist_serf_testing PROPERTIES EXPORT_NAME serf_testing)
target_link_libraries(memberlist_serf_testing INTERFACE
    $<BUILD_INTERFACE:memberlist_serf> $<BUILD_INTERFACE:memberlist_testing_library>
    $<INSTALL_INTERFACE:memberlist::serf> $<INSTALL_INTERFACE:memberlist::testing>)
