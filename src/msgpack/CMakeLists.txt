memberlist_module(msgpack
    USES base
    LINKS memberlist_private_msgpack)
