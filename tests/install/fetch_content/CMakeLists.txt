cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG 91460b0c311f9d9ac5445655516296f8f307f7bd)  # version 0.2.1
FetchContent_MakeAvailable(memberlist)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
