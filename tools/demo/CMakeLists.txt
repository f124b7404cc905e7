# demo-member links only what an application would link, so it cannot include a private header,
# and scripts/demo compiles no component.
add_executable(demo-member member.cpp)
target_link_libraries(demo-member PRIVATE memberlist::memberlist memberlist_warnings)
# It mostly waits, so optimizing it would only make the build longer.
target_compile_options(demo-member PRIVATE $<$<CONFIG:Debug>:-O0>)
