// Reads the command line of `serf agent`, by the rules of Go's package flag.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <optional>

#include "agent/options/options.hpp"
#include "agent/options/serf_config.hpp"
#include "base/plain_text.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

// "-name=value", with one dash or two, and with or without the value.
struct SpelledFlag {
    explicit SpelledFlag(const std::string& argument) : has_two_dashes(argument.starts_with("--")) {
        const std::size_t start = has_two_dashes ? 2 : 1;
        const std::size_t equals = argument.find('=');
        name = argument.substr(start, equals - start);
        if (equals != argument.npos) value = argument.substr(equals + 1);
    }

    bool has_two_dashes;
    std::string name;
    std::optional<std::string> value;
};

const SerfSetting* serf_flag_named(std::string_view name) {
    for (const SerfSetting& setting : serf_settings()) {
        if (!name.empty() && setting.flag == name) return &setting;
    }
    return nullptr;
}

// Whether `word` is a known flag, which must not be taken as another flag's value. An empty shell
// variable can leave a flag without its value. Go then uses the next flag as the value, even if
// that flag holds the encryption key.
bool is_a_flag(const CLI::App& ours, const std::string& word) {
    if (!word.starts_with('-') || word.size() <= 2) return false;
    const std::string name = SpelledFlag(word).name;
    return serf_flag_named(name) != nullptr || ours.get_option_no_throw("--" + name) != nullptr;
}

// Normalizes the spellings that Go's strconv.ParseBool accepts. Returns other text unchanged.
std::string as_true_or_false(const std::string& text) {
    const std::string lower = in_lower_case(text);
    if (lower == "1" || lower == "t" || lower == "true") return "true";
    return lower == "0" || lower == "f" || lower == "false" ? "false" : text;
}

// Translates Serf's command-line flags into our own options, and collects the resulting arguments.
class TranslatedFlags {
public:
    std::vector<std::string> arguments;

    // Translates one flag. If its value is missing, the option is passed on without one, so that
    // the parser reports the error.
    void add(const SerfSetting& setting, const SpelledFlag& flag) {
        using Kind = SerfSetting::Kind;
        const std::optional<std::string>& given = flag.value;
        const std::string option = setting.option.empty() ? unsupported_option : std::string(setting.option);
        const bool is_flag = setting.kind == Kind::flag;
        if (!given && !is_flag)
            return arguments.push_back(setting.option.empty() ? "--" + std::string(setting.flag) : option);
        const std::string value = is_flag ? as_true_or_false(given.value_or("true")) : given.value_or("");
        if (setting.kind == Kind::role) {
            role_ = value;
        } else if (setting.kind == Kind::list || setting.kind == Kind::tags) {
            // Drop empty items, but keep an empty path of a configuration file or folder. Dropping
            // that would silently start the agent as if its configuration were empty.
            if (!value.empty() || setting.key.empty()) arguments.push_back(option + '=' + value);
            if (value.empty() && option == "--join") note_unsupported(setting);
        } else if (setting.option.empty()) {
            if (!setting.is_unset_by(value)) note_unsupported(setting);
        } else if (flag.has_two_dashes && value.empty() && setting.supplies_key()) {
            // An option for a secret key, typed with two dashes, is ours instead of Serf's, and our
            // parser must refuse its empty value. Pass the option and the value as separate
            // arguments, because the branch below erases "OPTION=..." if the flag is repeated.
            arguments.insert(arguments.end(), {option, value});
        } else {
            // If a flag is repeated, only its last use counts.
            std::erase_if(arguments,
                          [&](const std::string& other) { return other.starts_with(option + '='); });
            if (value.empty() && setting.supplies_key()) note_unsupported(setting);
            if (setting.is_unset_by(value)) return;
            arguments.push_back(option + '=' +
                                (is_flag && value == "true" ? std::string(setting.text) : value));
        }
    }

    // Returns the translated arguments, followed by `rest` unchanged. -role comes after all tags,
    // so that it replaces a tag named "role".
    std::vector<std::string> finish(std::span<const std::string> rest) && {
        if (!role_.empty()) arguments.push_back("--tag=role=" + role_);
        arguments.insert(arguments.end(), rest.begin(), rest.end());
        return std::move(arguments);
    }

private:
    void note_unsupported(const SerfSetting& setting) {
        arguments.push_back(unsupported_option + ('=' + std::string(setting.flag)));
    }

    std::string role_;
};

}  // namespace

std::vector<std::string> translate_serf_arguments(const CLI::App& ours,
                                                  const std::vector<std::string>& arguments) {
    const bool is_agent = arguments.size() > 1 && arguments[1] == "agent";
    if (!is_agent && (arguments.size() < 2 || !arguments[1].starts_with('-'))) return arguments;
    TranslatedFlags translated;
    translated.arguments.push_back(arguments.front());
    if (is_agent) translated.arguments.emplace_back(serf_defaults_option);
    auto next = arguments.begin() + (is_agent ? 2 : 1);
    // The flags end at a command, at "--", or at a mistake.
    while (next != arguments.end() && next->starts_with('-') && next->size() > 2) {
        const std::string& argument = *next++;
        SpelledFlag flag(argument);
        const CLI::Option* const option = ours.get_option_no_throw("--" + flag.name);
        const SerfSetting* const setting = serf_flag_named(flag.name);
        const bool is_ours = flag.has_two_dashes && option != nullptr;
        // With two dashes, --protocol always means memberlist's protocol version, because programs
        // rely on that.
        const bool is_serfs = setting != nullptr && (!is_ours || (is_agent && flag.name != "protocol"));
        // Whether the next word can be this flag's value. A word that is itself a known flag
        // cannot. The exception is a word after one of our own options on a command line that does
        // not begin with `agent`: that option's value may look like a flag of Serf.
        const bool has_next =
            !flag.value && next != arguments.end() && !((is_serfs || is_agent) && is_a_flag(ours, *next));
        if (is_serfs) {
            // A boolean flag of Serf takes no next word, unless it is spelled as our option and
            // that option has a value.
            if (has_next &&
                (setting->kind != SerfSetting::Kind::flag || (is_ours && option->get_expected_min() > 0)))
                flag.value = *next++;
            translated.add(*setting, flag);
            continue;
        }
        const bool needs_dash = !flag.has_two_dashes && (is_agent || option != nullptr);
        translated.arguments.push_back(needs_dash ? '-' + argument : argument);
        if (has_next && option != nullptr && option->get_expected_min() > 0)
            translated.arguments.push_back(*next++);
    }
    return std::move(translated).finish({next, arguments.end()});
}

}  // namespace memberlist::agent
