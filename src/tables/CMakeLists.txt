memberlist_module(tables USES base wire)
