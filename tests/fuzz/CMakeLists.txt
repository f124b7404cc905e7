# One program per decoder, built from the same sources in two ways. With the fuzz preset (clang) it
# becomes fuzz_TARGET for libFuzzer. With every other preset it becomes replay_TARGET, which ctest
# runs over corpus/TARGET. See README.md.
option(MEMBERLIST_FUZZ "Build the targets with libFuzzer instead of replaying their corpora" OFF)

add_library(fuzz_support STATIC node_under_test.cpp stream_extent.cpp)
foreach(module os base msgpack wire security frame core messaging tables endpoint)
    target_sources(fuzz_support PRIVATE $<TARGET_OBJECTS:memberlist_${module}>)
endforeach()
target_include_directories(fuzz_support PUBLIC ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(fuzz_support PRIVATE memberlist_warnings PUBLIC OpenSSL::Crypto memberlist_libraries::Lz4 ${memberlist_os_libraries})

find_package(nlohmann_json 3.11 REQUIRED)
add_executable(make_corpus corpus_scripts.cpp make_corpus.cpp recorded_seeds.cpp)
target_link_libraries(make_corpus PRIVATE fuzz_support memberlist_warnings memberlist_private_json)
target_compile_definitions(make_corpus PRIVATE
    MEMBERLIST_GOLDEN_FOLDER="${PROJECT_SOURCE_DIR}/tests/golden"
    MEMBERLIST_TRANSPORTS_RECORDED="${PROJECT_SOURCE_DIR}/tests/unit/transports/recorded.json"
    MEMBERLIST_SERF_RECORDED="${PROJECT_SOURCE_DIR}/tests/unit/serf/recorded.json")
memberlist_test(unit "fuzz: corpora are as they would be made today"
    ${CMAKE_CURRENT_SOURCE_DIR}/check_corpora.sh $<TARGET_FILE:make_corpus> ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

add_custom_target(fuzz)
foreach(target message compound label lzw lz4 seal_open packet_pipeline stream_framing push_pull endpoint
        messaging tables serf serf_snapshot serf_rpc transport_dskit transport_alertmanager transport_rings
        consul_answer codec_message codec_capture)
    set(support fuzz_support)
    if(target MATCHES "^serf")
        set(support memberlist_serf memberlist_private_json)
    elseif(target MATCHES "^transport")
        set(support memberlist_transports memberlist_private_asio)
    elseif(target MATCHES "^consul")
        set(support memberlist_consul memberlist_private_asio memberlist_private_json)
    elseif(target MATCHES "^codec")
        set(support memberlist_tools_debug)
    elseif(target STREQUAL "messaging")
        set(support memberlist)
    endif()
    if(MEMBERLIST_FUZZ)
        add_executable(fuzz_${target} ${target}.cpp entry_point.cpp)
        target_include_directories(fuzz_${target} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
        target_link_libraries(fuzz_${target} PRIVATE ${support} memberlist_warnings)
        target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
        add_dependencies(fuzz fuzz_${target})
    else()
        add_executable(replay_${target} ${target}.cpp replay_main.cpp)
        target_include_directories(replay_${target} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
        target_link_libraries(replay_${target} PRIVATE ${support} memberlist_warnings)
        memberlist_test(unit "fuzz: ${target} corpus" replay_${target} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${target})
    endif()
endforeach()
