memberlist_module(files NOT_SHIPPED USES base)
