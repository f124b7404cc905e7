# Builds the Go programs into bin/, beside ours.

# is_recent_go(RESULT PROGRAM): sets RESULT to whether PROGRAM is a Go that can build interop/.
function(is_recent_go result program)
    execute_process(COMMAND ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local "${program}" env GOVERSION
        RESULT_VARIABLE exit_code OUTPUT_VARIABLE version ERROR_QUIET)
    set(${result} FALSE PARENT_SCOPE)
    if(exit_code EQUAL 0 AND version MATCHES "^go([0-9.]+)" AND CMAKE_MATCH_1 VERSION_GREATER_EQUAL 1.26)
        set(${result} TRUE PARENT_SCOPE)
    endif()
endfunction()

# The Go programs of interop/ are built wherever a suitable Go is found: by scripts/build, or else
# by CMake in the same places. It is checked each time, because it may have been replaced or removed
# since.
find_program(GO_EXECUTABLE go PATHS /usr/local/go/bin)
set(go_offline ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local GOPROXY=off)
set(go_builds_peer FALSE)
is_recent_go(go_is_recent "${GO_EXECUTABLE}")
if(go_is_recent)
    execute_process(COMMAND ${go_offline} ${GO_EXECUTABLE} list -deps ./go-peer
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/interop RESULT_VARIABLE go_result OUTPUT_QUIET ERROR_VARIABLE go_error)
    if(go_result EQUAL 0)
        set(go_builds_peer TRUE)
    endif()
endif()

# go_program(TARGET PACKAGE [DEPENDENCY...]): the program is named after the last part of PACKAGE.
function(go_program target package)
    cmake_path(GET package FILENAME name)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.go)
    add_custom_command(
        OUTPUT ${CMAKE_BINARY_DIR}/bin/${name}
        COMMAND ${go_offline} ${GO_EXECUTABLE} build -trimpath -buildvcs=false -o ${CMAKE_BINARY_DIR}/bin/${name} ${package}
        WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
        DEPENDS ${sources} ${ARGN} go.mod go.sum
        COMMENT "Building ${name}"
        VERBATIM)
    add_custom_target(${target} ALL DEPENDS ${CMAKE_BINARY_DIR}/bin/${name})
endfunction()

file(GLOB package CONFIGURE_DEPENDS go/*.go go/go.mod)

# An older Go builds only go-peer, with an older memberlist.
if(GO_EXECUTABLE AND NOT go_is_recent)
    set(build_peer ${CMAKE_COMMAND} -E env GOPROXY=off ${PROJECT_SOURCE_DIR}/scripts/go/peer)
    execute_process(COMMAND ${build_peer}
        RESULT_VARIABLE go_result OUTPUT_VARIABLE peer OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_VARIABLE go_error)
    if(go_result EQUAL 0)
        file(GLOB sources CONFIGURE_DEPENDS go-peer/*.go)
        add_custom_command(
            OUTPUT ${CMAKE_BINARY_DIR}/bin/go-peer
            COMMAND ${build_peer}
            COMMAND ${CMAKE_COMMAND} -E copy ${peer} ${CMAKE_BINARY_DIR}/bin/go-peer
            DEPENDS ${sources} ${package}
            COMMENT "Building go-peer"
            VERBATIM)
        add_custom_target(go_peer ALL DEPENDS ${CMAKE_BINARY_DIR}/bin/go-peer)
        return()
    endif()
endif()

if(NOT go_builds_peer)
    message(WARNING "No go-peer, so the tests with Go nodes will be SKIPPED. They need Go 1.18 or later and the "
        "modules that scripts/bootstrap downloads. ${go_error}")
    return()
endif()
set(has_recent_go TRUE PARENT_SCOPE)
go_program(go_peer ./go-peer ${package})
if(MEMBERLIST_DEVELOPER_MODE)
    go_program(go_serf github.com/hashicorp/serf/cmd/serf)  # Serf's agent, as it is
    go_program(oracle ./oracle)
    go_program(recorder ./recorder)
    go_program(serf_recorder ./serf-recorder)
    go_program(datacenter ./datacenter)
    go_program(rpc_peer ./rpc-peer ${package})
    go_program(plain_peer ./plain-peer)
    go_program(go_scheduler ./scheduler)
    file(GLOB embedded CONFIGURE_DEPENDS twin/README.md twin/scripts/*.txt)
    go_program(twin ./twin ${embedded})
endif()
