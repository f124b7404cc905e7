memberlist_module(api
    USES base wire security frame core messaging endpoint net
    LINKS Asio::Asio)
