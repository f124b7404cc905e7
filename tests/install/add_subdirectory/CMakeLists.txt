cmake_minimum_required(VERSION 3.22)
project(hello LANGUAGES CXX)

add_subdirectory(${MEMBERLIST_SOURCE} memberlist)
add_executable(hello hello.cpp)
target_link_libraries(hello PRIVATE memberlist::memberlist)
