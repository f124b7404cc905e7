cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(memberlist
    GIT_REPOSITORY https://git.example.org/memberlist.git
    GIT_TAG b9c0ad7452f30fa7055a70b2ae28eb04a66965f9)  # version 0.8.0
FetchContent_MakeAvailable(memberlist)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE memberlist::memberlist)
