# The virtual world, which the simulator in tools/sim uses, too.
file(GLOB world CONFIGURE_DEPENDS world/*.cpp)
memberlist_module(sim_world NOT_SHIPPED SOURCES ${world} USES base wire security frame core endpoint)

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
memberlist_module(testing NOT_SHIPPED SOURCES ${sources} USES base wire security frame core endpoint net api sim_world)
