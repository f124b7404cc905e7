memberlist_module(net
    USES base wire security frame core endpoint
    LINKS Asio::Asio)
