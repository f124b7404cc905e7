cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG 1f03eb2d1d723deb767f6613c5027145bc8e6388)  # version 0.2.0
FetchContent_MakeAvailable(memberlist)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
