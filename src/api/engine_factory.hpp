// Creates a node's engine, on sockets or on the virtual network of memberlist/testing.hpp.
#pragma once

#include "net/engine.hpp"

namespace memberlist::api {

using EngineFactory =
    std::function<Result<std::unique_ptr<net::Engine>>(net::EngineConfig, net::EngineListener&)>;

}  // namespace memberlist::api
