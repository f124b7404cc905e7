// KeyringFile: a serf::Config::save_keys that does nothing but write a file. Serf recognizes this
// type, and calls it on the thread for the node's files instead of the node's own.
//
// Not a public interface.
#pragma once

#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::serf {

struct KeyringFile {
    std::string path;
    Result<void> (*write)(const std::string& path, const std::vector<Bytes>& keys) = nullptr;

    Result<void> operator()(const std::vector<Bytes>& keys) const { return write(path, keys); }
};

}  // namespace memberlist::serf
