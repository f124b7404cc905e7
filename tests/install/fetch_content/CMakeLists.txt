cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG 2135bc1d0872043c8655907ce4e859de2ba63090)  # version 0.10.0
FetchContent_MakeAvailable(memberlist)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE memberlist::memberlist)
