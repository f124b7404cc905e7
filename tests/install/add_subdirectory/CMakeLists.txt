cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

add_subdirectory(${MEMBERLIST_SOURCE} memberlist)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
