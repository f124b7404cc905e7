#include "cli/security_options.hpp"

#include "io/key_files.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

Result<std::string> parse_label(const std::string& text) {
    if (text.size() <= wire::Limits{}.label_bytes) return text;
    return Error{Errc::invalid_argument, "must be at most " + std::to_string(wire::Limits{}.label_bytes) +
                                             " bytes long, but is " + std::to_string(text.size())};
}

const char* key_help(KeyUse use) {
    switch (use) {
        case KeyUse::decrypt:
            return "Key to decrypt with, base64 of 16, 24 or 32 bytes; may be repeated, and each key is "
                   "tried (default: the environment variable MEMBERLIST_ENCRYPT; without a key, encrypted "
                   "data is "
                   "shown as such)";
        case KeyUse::encrypt:
            return "Key to encrypt with, base64 of 16, 24 or 32 bytes: AES-128, -192 or -256 (default: the "
                   "environment variable MEMBERLIST_ENCRYPT, or else no encryption)";
        case KeyUse::both: break;
    }
    return "Key of the cluster, base64 of 16, 24 or 32 bytes; may be repeated: the first key encrypts, and "
           "each key is tried on what arrives (default: the environment variable MEMBERLIST_ENCRYPT, or else "
           "no "
           "encryption)";
}

void require_cipher(const char* option) {
    if (const auto checked = security::check_cipher(); !checked)
        throw CLI::ValidationError(option, checked.error().detail);
}

// Adds the options for keys, under the same names as in the agent.
void add_key_options(CLI::App& app, std::vector<Bytes>& keys, KeyUse use) {
    static constexpr const char* names = "--encrypt,--secret-key,--key";
    const auto add_key = [&keys, use](Bytes key) {
        if (use == KeyUse::encrypt && !keys.empty())
            throw CLI::ValidationError(names, "only one key can encrypt");
        require_cipher(names);
        keys.push_back(std::move(key));
    };
    add_parsed(app, names, "BASE64", parse_key, add_key, key_help(use))->envname(key_variable);

    using Read = Result<std::vector<Bytes>> (*)(const std::string& path);
    const auto add_file = [&](const char* name, Read read, const std::string& form) {
        const auto take = [&keys, name](std::vector<Bytes> found) {
            if (!keys.empty())
                throw CLI::ValidationError(name,
                                           "there is a key already; use only one of --encrypt, "
                                           "--keys-file, --keyring-file and MEMBERLIST_ENCRYPT");
            require_cipher(name);
            keys = std::move(found);
        };
        add_parsed(app, name, "FILE", read, take,
                   "Read the keys from this file, " + form + ", the primary key first (default: --encrypt)")
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    };
    add_file(
        "--keys-file", [](const std::string& path) { return read_key_lines(path); }, "one per line");
    add_file("--keyring-file", read_keyring_file, "a JSON list as Serf writes it");
}

}  // namespace

void add_security_options(CLI::App& app, Security& options, KeyUse use, const std::string& label_help) {
    add_key_options(app, options.keys, use);
    add_parsed(
        app, "--label", "LABEL", parse_label,
        [&options](std::string label) { options.label = std::move(label); }, label_help);
}

}  // namespace memberlist::tools
