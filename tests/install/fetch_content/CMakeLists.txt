cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG e4940357cd1ccf0c3e1de7448fdc962adfbc77ed)  # version 0.1.0
FetchContent_MakeAvailable(memberlist)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
