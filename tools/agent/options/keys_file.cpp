#include "agent/options/keys_file.hpp"

#include <sys/stat.h>

#include "files/key_files.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist::agent {

namespace {

Result<Keys> read_keys(const std::string& path, Pipes pipes) {
    auto keys = tools::read_key_lines(path, pipes);
    if (!keys) return keys.error();
    return Keys(std::move(*keys));
}

}  // namespace

Result<Keys> read_keys_file(const std::string& path) { return read_keys(path, Pipes::read); }

Result<std::size_t> reread_keys_file(const std::string& path, Keyring& ring) {
    const auto keys = read_keys(path, Pipes::refuse);
    if (!keys) return keys.error();
    if (auto replaced = ring.replace(**keys); !replaced) return replaced.error();
    const Keys now(ring.keys());
    return now->size();
}

bool is_open_to_everyone(const std::string& path) {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 && (status.st_mode & (S_IROTH | S_IWOTH)) != 0;
}

}  // namespace memberlist::agent
