# The installed programs run from their installed location.
memberlist_test(unit "install: tools" ${CMAKE_CURRENT_SOURCE_DIR}/tools.sh ${CMAKE_BINARY_DIR})

# hosts.sh builds these programs. The targets only tell scripts/lint how to read them.
file(GLOB hosts CONFIGURE_DEPENDS hosts/*.cpp)
foreach(source IN LISTS hosts)
    cmake_path(GET source STEM name)
    add_library(host_${name} OBJECT EXCLUDE_FROM_ALL ${source})
    target_link_libraries(host_${name} PRIVATE memberlist::asio memberlist::boost_asio memberlist_warnings)
endforeach()

# Packaging does not depend on sanitizers, and user programs would have to be built with them.
if(sanitized)
    return()
endif()

memberlist_test(unit "install: what is missing is named" ${CMAKE_CURRENT_SOURCE_DIR}/options.sh ${PROJECT_SOURCE_DIR})

memberlist_test(unit "install: as a subproject, we disturb no parent"
    ${CMAKE_CURRENT_SOURCE_DIR}/parent.sh subproject ${PROJECT_SOURCE_DIR})

# consumer_test(NAME KIND): see consumer.sh. These tests compile programs, and add_subdirectory the
# whole library if there is no ccache.
function(consumer_test name kind)
    memberlist_test(slow "install: ${name}" ${CMAKE_CURRENT_SOURCE_DIR}/consumer.sh
        ${kind} ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${CMAKE_BINARY_DIR}/stage)
    set_tests_properties("install: ${name}" PROPERTIES FIXTURES_REQUIRED stage)
endfunction()

consumer_test("the library, to a folder of its own" stage)
set_tests_properties("install: the library, to a folder of its own" PROPERTIES FIXTURES_REQUIRED "" FIXTURES_SETUP stage)
consumer_test("find_package, static and shared" find_package)
consumer_test("find_package, the other targets" targets)
consumer_test("the examples build by themselves" examples)
consumer_test("pkg-config, static and shared" pkg_config)
consumer_test("add_subdirectory" add_subdirectory)
consumer_test("headers without Asio" headers)
consumer_test("the shared library shows the API only" symbols)

# staged_test(NAME COMMAND...): needs the installation in stage/.
function(staged_test name)
    memberlist_test(slow "install: ${name}" ${ARGN})
    set_tests_properties("install: ${name}" PROPERTIES FIXTURES_REQUIRED stage)
endfunction()

staged_test("find_package disturbs no project" ${CMAKE_CURRENT_SOURCE_DIR}/parent.sh installed ${CMAKE_BINARY_DIR}/stage)
staged_test("no program can replace a symbol of our dependencies"
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/private_symbols.py ${CMAKE_BINARY_DIR}/stage/lib)

function(host_test name host)
    staged_test("${name}" ${CMAKE_CURRENT_SOURCE_DIR}/hosts.sh ${host} ${CMAKE_BINARY_DIR} ${CMAKE_BINARY_DIR}/stage)
endfunction()

host_test("a host may have another Asio" asio)
host_test("a host may have Boost.Asio" boost)
host_test("a host may have another Beast" beast)
host_test("a host may do without exceptions" no_exceptions)
host_test("a host may use LTO" lto)
host_test("a host may unload a plugin with a node" plugin)
host_test("a host may become a daemon" daemon)
host_test("a host may leave in the destructor of a global" global)
host_test("a host with another layout of our types does not build" layout)

# Skipped for other compilers and build types, whose lists differ in what is inlined.
set(name "install: the exported symbols are those of the committed list")
memberlist_test(slow "${name}" ${PROJECT_SOURCE_DIR}/scripts/checks/symbols ${CMAKE_BINARY_DIR}/stage/lib)
set_tests_properties("${name}" PROPERTIES FIXTURES_REQUIRED stage)
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    set_tests_properties("${name}" PROPERTIES DISABLED TRUE)
endif()

memberlist_test(unit "install: scripts/release tags what the changelog and the examples describe"
    ${CMAKE_CURRENT_SOURCE_DIR}/release.sh)

# The first steps of a newcomer, as described in README.md.
memberlist_test(slow "install: the program of README.md"
    ${CMAKE_CURRENT_SOURCE_DIR}/readme.sh ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR})

memberlist_gate_keeps(slow
    "install: the library, to a folder of its own"
    "install: find_package, static and shared"
    "install: the shared library shows the API only"
    "install: no program can replace a symbol of our dependencies"
    "install: the exported symbols are those of the committed list")
