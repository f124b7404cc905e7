// A plugin with a node, for plugin_loader.cpp.
#include "visit.hpp"

extern "C" void visit_cluster(int number) { host::visit(host::config_of_node(number)); }
