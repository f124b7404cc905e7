cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG 509b7937696f16b09dd12b6f055dc20fb6587729)  # version 0.3.0
FetchContent_MakeAvailable(memberlist)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
