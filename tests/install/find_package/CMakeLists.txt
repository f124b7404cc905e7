cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)

find_package(memberlist 0.10 REQUIRED)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE memberlist::memberlist)
