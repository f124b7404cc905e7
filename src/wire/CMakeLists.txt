memberlist_module(wire
    USES base msgpack
    LINKS memberlist_libraries::Lz4)
