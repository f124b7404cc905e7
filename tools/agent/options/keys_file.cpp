#include "agent/options/keys_file.hpp"

#include <sys/stat.h>

#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist::agent {

namespace {

Result<Keys> read_keys(const std::string& path, tools::Pipes pipes) {
    auto read = tools::read_text_file(path, pipes);
    if (!read) return read.error();
    tools::blank_comments(*read);
    const Wiped text(std::move(*read));
    auto keys = parse_keys(*text);
    if (keys) return Keys(std::move(*keys));
    Error error = keys.error();
    if (tools::trimmed(*text).starts_with('[')) {
        error.detail += "; a JSON list is for --keyring-file";
    } else if (text->find_first_of("\"'") != std::string::npos) {
        error.detail += ", without quotes";
    }
    return error;
}

}  // namespace

Result<Keys> read_keys_file(const std::string& path) { return read_keys(path, tools::Pipes::read); }

Result<std::size_t> reread_keys_file(const std::string& path, Keyring& ring) {
    const auto keys = read_keys(path, tools::Pipes::refuse);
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
