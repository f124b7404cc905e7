memberlist_module(net
    USES base wire security frame core endpoint
    LINKS memberlist_private_asio)
