memberlist_module(api USES base wire security frame core messaging tables endpoint net)
