cmake_minimum_required(VERSION 3.22)
project(quickstart LANGUAGES CXX)

find_package(memberlist 0.4 REQUIRED)
add_executable(quickstart quickstart.cpp)
target_link_libraries(quickstart PRIVATE memberlist::memberlist)
