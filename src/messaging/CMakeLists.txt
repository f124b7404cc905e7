memberlist_module(messaging USES base wire core)
