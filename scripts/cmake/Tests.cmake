find_package(Python3 REQUIRED COMPONENTS Interpreter)

# The timeout only ends tests that hang. Some take minutes under sanitizers on a busy machine.
set(hang_seconds 900)

# What scripts/test builds: all that ships, and the programs of the tests with the label quick.
add_custom_target(quick)
# The programs of the tests with the label long.
add_custom_target(long)

set(sanitized FALSE)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
    set(sanitized TRUE)
endif()

# With this on, a test that forgets an include may still compile. The clang preset turns it off.
option(MEMBERLIST_PRECOMPILE "Precompile what tests include, with compilers that can" ON)

# memberlist_precompiled_tests(TARGET): compiles tests/support/precompiled.hpp once, for all test
# programs with the flags of TARGET.
function(memberlist_precompiled_tests target)
    file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${target}.cpp "")
    add_library(${target} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${target}.cpp)
    # In angle brackets, because an absolute path would keep ccache from recognizing it in another
    # clone.
    target_precompile_headers(${target} PRIVATE <support/precompiled.hpp>)
    # Compilers accept a precompiled header only with equal flags, and programs have -fPIE instead
    # of -fPIC.
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
    target_compile_options(${target} PRIVATE -fPIE)
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(${target} PRIVATE memberlist_warnings Catch2::Catch2 Threads::Threads)
    memberlist_test_options(${target})
endfunction()

# memberlist_test_options(TARGET): how tests are compiled.
#
# UBSan instruments the library. Modules with much code in header templates are instantiated only by
# their tests, so those tests keep it, too.
function(memberlist_test_options target)
    if(sanitized AND NOT target MATCHES "^unit_(base|msgpack|wire|frame)$|^precompiled_tests_ubsan$")
        target_compile_options(${target} PRIVATE -fno-sanitize=undefined)
    endif()
    # With -O3, GCC 12 assumes impossible sizes inside std::string and std::vector, even for
    # `name = "a"`.
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION MATCHES "^12[.]")
        target_compile_options(${target} PRIVATE
            "$<$<CONFIG:Release>:-Wno-array-bounds;-Wno-stringop-overflow;-Wno-stringop-overread>")
    endif()
endfunction()

# memberlist_test_program(TARGET SOURCES...): builds a program of Catch2 tests.
function(memberlist_test_program target)
    add_executable(${target} ${ARGN})
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(${target} PRIVATE memberlist memberlist_warnings Catch2::Catch2WithMain)
    memberlist_test_options(${target})
    if(MEMBERLIST_PRECOMPILE)
        set(precompiled precompiled_tests)
        if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=.*undefined" AND target MATCHES "^unit_(base|msgpack|wire|frame)$")
            set(precompiled precompiled_tests_ubsan)
        endif()
        if(NOT TARGET ${precompiled})
            memberlist_precompiled_tests(${precompiled})
        endif()
        target_precompile_headers(${target} REUSE_FROM ${precompiled})
        # So that ccache sees what is in the precompiled header.
        target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
    endif()
endfunction()

# memberlist_test_cases(TARGET PREFIX LABEL [QUICK] [SPEC]): registers each case of a Catch2 program
# that matches SPEC. The tags [slow] and [loopback] give a case that label instead of LABEL. QUICK
# adds the label quick to all but the slow ones, and the tag [long] adds the label long.
function(memberlist_test_cases target prefix label)
    # If CMake mangles a test name, for example one with a semicolon, the program does not know it.
    set(options TEST_PREFIX "${prefix}: " EXTRA_ARGS ${fail_without_match} PROPERTIES TIMEOUT ${hang_seconds})
    get_target_property(sources ${target} SOURCES)
    set(others "${ARGN}")
    set(quick)
    if("QUICK" IN_LIST others)
        list(REMOVE_ITEM others QUICK)
        set(quick LABELS quick)  # Discovery cannot pass a list on, but ctest adds labels up.
        add_dependencies(quick ${target})
    endif()
    foreach(tag slow loopback long)
        # Discovery warns if it finds no case.
        foreach(source IN LISTS sources)
            file(STRINGS ${source} tagged REGEX "\\[${tag}\\]" LIMIT_COUNT 1)
            if(tagged)
                set(more ${quick})
                if(tag STREQUAL slow)
                    set(more RUN_SERIAL TRUE)
                elseif(tag STREQUAL long)
                    list(APPEND more LABELS ${label})
                    add_dependencies(long ${target})
                endif()
                catch_discover_tests(${target} TEST_SPEC "[${tag}]${others}" ${options} LABELS ${tag} ${more})
                string(APPEND others "~[${tag}]")
                break()
            endif()
        endforeach()
    endforeach()
    catch_discover_tests(${target} TEST_SPEC "${others}" ${options} LABELS ${label} ${quick})
endfunction()

# memberlist_test(LABEL NAME [QUICK] COMMAND...): registers a test; tests/README.md explains the
# labels. Exit code 77 means skipped. QUICK adds the label quick, and lets scripts/test build the
# programs that COMMAND names.
function(memberlist_test label name)
    set(labels ${label})
    set(command ${ARGN})
    if(ARGV2 STREQUAL "QUICK")
        list(POP_FRONT command)
        list(APPEND labels quick)
        foreach(word IN LISTS command)
            string(REPLACE "${CMAKE_BINARY_DIR}/bin/" "" program "${word}")
            if(TARGET ${program})
                add_dependencies(quick ${program})
            endif()
        endforeach()
    endif()
    add_test(NAME "${name}" COMMAND ${command})
    set_tests_properties("${name}" PROPERTIES LABELS "${labels}" TIMEOUT ${hang_seconds} SKIP_RETURN_CODE 77)
    # Their agents put no control sockets into /run or /tmp, and their commands look for none there.
    set_tests_properties("${name}" PROPERTIES ENVIRONMENT_MODIFICATION MEMBERLIST_SOCKET_DIR=set:)
    # They take longer than Catch2's cases, so they start first.
    set_tests_properties("${name}" PROPERTIES COST 10)
    if(label MATCHES "^(live|slow)$")
        # One per core, which has three slots: on a busy machine nodes look slow to each other,
        # and these tests measure that.
        set_tests_properties("${name}" PROPERTIES PROCESSORS 3)
    endif()
endfunction()

# memberlist_only_in_full(NAME...): adds the label full to these tests of this folder. scripts/ci
# then runs them only with --full.
function(memberlist_only_in_full)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS full)
endfunction()

# memberlist_gate_keeps(LABEL NAME...): adds the label full to the tests of this folder that have
# LABEL, except for these. It comes last in its file, so that a new test does not lengthen the gate.
function(memberlist_gate_keeps label)
    get_directory_property(names TESTS)
    foreach(name IN LISTS ARGN)
        if(NOT name IN_LIST names)
            message(FATAL_ERROR "The gate cannot keep '${name}', because this folder has no such test")
        endif()
    endforeach()
    foreach(name IN LISTS names)
        get_test_property("${name}" LABELS labels)
        if(label IN_LIST labels AND NOT name IN_LIST ARGN)
            memberlist_only_in_full("${name}")
        endif()
    endforeach()
endfunction()
