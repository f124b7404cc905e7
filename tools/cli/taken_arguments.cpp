#include "cli/taken_arguments.hpp"

#include <algorithm>
#include <cstring>

#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

// Takes an option with two dashes, or with one, as Serf spells it.
bool takes_secret(std::string_view option) {
    if (!option.starts_with('-')) return false;
    option.remove_prefix(option.starts_with("--") ? 2 : 1);
    return option == "encrypt" || option == "secret-key" || option == "key" || option == "rpc-auth";
}

void hide(char* secret) { std::fill_n(secret, std::strlen(secret), 'x'); }

}  // namespace

TakenArguments::TakenArguments(int argc, char** argv) : words_(argv, argv + argc) {
    for (const std::string& word : words_) pointers_.push_back(word.c_str());
    // Only the commands below `keys` take a key without an option. Elsewhere, a word of that form
    // is a name, such as a machine's id.
    bool is_after_keys = false;
    for (std::size_t i = 1; i < words_.size(); ++i) {
        const std::string_view word = words_[i];
        const std::size_t equals = word.find('=');
        if (equals != word.npos && takes_secret(word.substr(0, equals))) hide(argv[i] + equals + 1);
        if (takes_secret(words_[i - 1]) || (is_after_keys && has_form_of_key(word))) hide(argv[i]);
        is_after_keys = is_after_keys || word == "keys";
    }
}

}  // namespace memberlist::tools
