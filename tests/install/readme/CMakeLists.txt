cmake_minimum_required(VERSION 3.22)
project(join_go_cluster LANGUAGES CXX)

find_package(memberlist 0.10 REQUIRED)
add_executable(join_go_cluster join_go_cluster.cpp)
target_link_libraries(join_go_cluster PRIVATE memberlist::memberlist)
