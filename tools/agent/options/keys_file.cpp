#include "agent/options/keys_file.hpp"

#include <sys/stat.h>

#include <set>

#include "io/key_files.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist::agent {

namespace {

Result<Keys> read_keys(const std::string& path, Pipes pipes) {
    auto keys = tools::read_key_lines(path, pipes);
    if (!keys) return keys.error();
    return Keys(std::move(*keys));
}

// Only the first key's place matters, and repeating a key changes nothing.
bool are_same_keys(const std::vector<Bytes>& a, const std::vector<Bytes>& b) {
    const auto views_of = [](const std::vector<Bytes>& keys) {
        std::set<std::string_view> views;
        for (const Bytes& key : keys) views.insert(as_text(key));
        return views;
    };
    return views_of(a) == views_of(b) && a.front() == b.front();
}

}  // namespace

Result<Keys> read_keys_file(const std::string& path) { return read_keys(path, Pipes::read); }

Result<void> KeysFile::reread() {
    auto keys = read_keys(path_, Pipes::refuse);
    if (!keys) return keys.error();
    if (are_same_keys(**keys, *last_read_)) return {};
    if (auto replaced = ring_->replace(**keys); !replaced) return replaced;
    last_read_.swap(*keys);
    return {};
}

bool KeysFile::has_keys_of_ring() const { return are_same_keys(*Keys(ring_->keys()), *last_read_); }

bool is_open_to_everyone(const std::string& path) {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 && (status.st_mode & (S_IROTH | S_IWOTH)) != 0;
}

}  // namespace memberlist::agent
