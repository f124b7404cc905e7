cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG 96130039d180c0ae6b84114e9515e027e0073a30)  # version 0.5.0
FetchContent_MakeAvailable(memberlist)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE memberlist::memberlist)
