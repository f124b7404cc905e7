#include "agent/options/option_sources.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <span>
#include <string_view>

#include "agent/options/serf_config.hpp"
#include "agent/system/error_output.hpp"
#include "cli/arguments.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "memberlist/host_address.hpp"

namespace memberlist::agent {

namespace {

constexpr const char* reloaded_options[] = {"--tag", "--event-handler", "--log-level"};

// CLI11 keeps this object with the parser, as its reader of configuration files. It never uses it,
// because it cannot merge files or read folders.
struct ParserSources final : CLI::ConfigTOML {
    ConfigSources sources;
    ConfigEntries unsupported;
    bool is_read = false;
};

const ParserSources& sources_of(const CLI::App& app) {
    static const ParserSources none;
    const auto* const kept = dynamic_cast<const ParserSources*>(app.get_config_formatter().get());
    return kept != nullptr ? *kept : none;
}

// --- reading files -------------------------------------------------------------------------------

// TOML never begins like JSON or its comments. A file with Serf's extension may still hold TOML.
bool is_serf_json(const std::string& path, std::string_view text) {
    std::string_view start = trimmed(text);
    if (start.starts_with('{') || start.starts_with('/')) return true;
    while (start.starts_with('#')) start = trimmed(start.substr(std::min(start.find('\n'), start.size())));
    return path.ends_with(".json") && !start.empty() && start.find('{') <= start.find('=');
}

constexpr const char* consul_files_advice =
    "this agent does not read Consul's configuration, in HCL or JSON; with --consul, use --join, "
    "--datacenter, --name, and --encrypt or --keyring-file";

bool runs_in_consul(const CLI::App& app, const ConfigEntries& entries) {
    const auto is_consul = [](const ConfigEntry& entry) { return entry.option == "--consul"; };
    return app.count("--consul") > 0 || std::any_of(entries.begin(), entries.end(), is_consul);
}

std::string skipped_file_warning(const std::string& file) {
    return file + " is skipped: only the *.json files of a folder are read";
}

// Adds the other entries of a folder to `skipped`. Go: config.go ReadConfigPaths.
Result<std::vector<std::string>> files_at(const ConfigSources::Path& path, std::set<std::string>& skipped) {
    namespace fs = std::filesystem;
    constexpr std::size_t files_max = 1'024;
    std::error_code error;
    if (!path.is_serfs || !fs::is_directory(path.text, error)) return std::vector{path.text};
    std::vector<std::string> files;
    for (fs::directory_iterator entry(path.text, error), end; !error && entry != end;
         entry.increment(error)) {
        std::error_code unknown;  // reading says what is wrong
        if (entry->path().string().ends_with(".json") && !entry->is_directory(unknown)) {
            files.push_back(entry->path().string());
        } else if (!entry->path().filename().string().starts_with("..")) {  // Kubernetes adds those
            skipped.insert(entry->path().string());
        }
        if (files.size() > files_max)
            return Error{Errc::invalid_argument,
                         path.text + ": there are more than " + std::to_string(files_max) + " JSON files"};
    }
    if (error) return Error{Errc::invalid_argument, "cannot read '" + path.text + "': " + error.message()};
    std::sort(files.begin(), files.end());
    return files;
}

Result<ConfigEntries> read_config_file(const CLI::App& app, const std::string& file, bool is_serfs,
                                       Pipes pipes) {
    const auto text = read_text_file(file, pipes);
    if (!text) {
        // The path of a file that does not exist may be a secret.
        const std::string why = text.error().message();
        std::error_code ignored;
        const bool lacks_path = why.find(file) == why.npos && std::filesystem::exists(file, ignored);
        return Error{Errc::invalid_argument, (lacks_path ? file + ": " : "") + why};
    }
    if (!is_serfs && !is_serf_json(file, *text)) return read_toml(app, *text, file);
    auto entries = read_serf_json(*text, file);
    if (entries) entries->push_back({serf_defaults_option, {"true"}, "Serf's configuration in " + file});
    return entries;
}

Error config_file_refused(const std::string& file, bool is_serfs, bool is_in_consul, std::string why) {
    if (file.ends_with(".hcl") || (is_in_consul && !file.ends_with(".toml")))
        why += std::string(" (") + consul_files_advice + ")";
    if (!is_serfs) return {Errc::invalid_argument, "--config: " + why};
    // The path of a missing file is not repeated, so the option has to be named.
    return {Errc::invalid_argument,
            (why.find(file) == why.npos ? "--config-dir or --config-file: " : "") + why};
}

Result<ConfigEntries> read_config_paths(const CLI::App& app, const ConfigSources& sources, Pipes pipes,
                                        std::set<std::string>& skipped) {
    ConfigEntries all;
    for (const ConfigSources::Path& path : sources.paths) {
        const auto files = files_at(path, skipped);
        if (!files) return files.error();
        if (path.is_serfs)
            all.push_back({serf_defaults_option, {"true"}, "Serf's configuration in " + path.text});
        for (const std::string& file : *files) {
            const auto entries = read_config_file(app, file, path.is_serfs, pipes);
            if (!entries)
                return config_file_refused(file, path.is_serfs, runs_in_consul(app, all),
                                           entries.error().message());
            all.insert(all.end(), entries->begin(), entries->end());
        }
    }
    std::stable_partition(all.begin(), all.end(), [](const ConfigEntry& entry) { return !entry.comes_last; });
    return all;
}

// --- merging -------------------------------------------------------------------------------------

// CLI11 has read the environment already, which ranks below the files.
bool is_from_command_line(const CLI::App& app, const CLI::Option& option) {
    const auto& typed = app.parse_order();
    return !option.empty() &&
           (option.get_envname().empty() || std::find(typed.begin(), typed.end(), &option) != typed.end());
}

// A later file replaces an earlier one's value, and the command line those of all files. With
// Serf's defaults, tags, seeds and handlers add up instead. Go: config.go MergeConfig.
void merge_into(CLI::App& app, const ConfigEntries& entries, ConfigSources& sources) {
    constexpr std::size_t origin_bytes_max = 300;
    const auto adds_up = [&](const std::string& option) {
        return sources.has_serf_defaults &&
               (option == "--tag" || option == "--join" || option == "--event-handler");
    };
    std::map<std::string, ConfigEntry> merged;
    const auto add = [&](const ConfigEntry& entry) {
        ConfigEntry& sum = merged[entry.option];
        if (sum.values.empty() || !adds_up(entry.option)) {
            sum = entry;
            return;
        }
        sum.values.insert(sum.values.end(), entry.values.begin(), entry.values.end());
        if (sum.origin.size() < origin_bytes_max) sum.origin += " or " + entry.origin;
    };
    for (const ConfigEntry& entry : entries) add(entry);
    for (auto& [name, sum] : merged) {
        CLI::Option& option = *app.get_option(name);
        if (is_from_command_line(app, option)) add({name, option.results(), name});
        if (sum.origin == name) continue;
        option.clear();
        option.add_result(sum.values);
        sources.origins[name] = sum.origin;
    }
}

std::vector<ConfigSources::Path> given_config_paths(const CLI::App& app) {
    const CLI::Option* const ours = app.get_option("--config");
    const CLI::Option* const serfs = app.get_option("--config-dir");
    std::vector<ConfigSources::Path> paths;
    std::map<const CLI::Option*, std::size_t> seen;
    for (const CLI::Option* option : app.parse_order()) {
        if (option == ours || option == serfs)
            paths.push_back({option->results().at(seen[option]++), option == serfs});
    }
    return paths;
}

void read_sources(CLI::App& app, ParserSources& kept) {
    if (std::exchange(kept.is_read, true)) return;
    ConfigSources& sources = kept.sources;
    sources.paths = given_config_paths(app);
    for (const char* const name : reloaded_options) {
        if (app.count(name) > 0) sources.typed.push_back({name, app.get_option(name)->results(), name});
    }
    std::set<std::string> skipped;
    auto entries = read_config_paths(app, sources, Pipes::read, skipped);
    if (!entries) throw CLI::ConfigError(entries.error().message());
    for (const std::string& file : skipped) {
        // Without the key and the seeds in that file, the node would run alone and unencrypted.
        if (file.ends_with(".hcl") && runs_in_consul(app, *entries))
            throw CLI::ConfigError(file + ": " + consul_files_advice);
        sources.warnings.push_back(skipped_file_warning(file));
    }
    const auto is_for = [](const char* option) {
        return [option](const ConfigEntry& entry) { return entry.option == option; };
    };
    std::copy_if(entries->begin(), entries->end(), std::back_inserter(kept.unsupported),
                 is_for(unsupported_option));
    std::erase_if(*entries, is_for(unsupported_option));
    sources.has_serf_defaults = app.count(serf_defaults_option) > 0 ||
                                std::any_of(entries->begin(), entries->end(), is_for(serf_defaults_option));
    merge_into(app, *entries, sources);
    if (!sources.has_serf_defaults) return;
    if (const auto origin = sources.origins.find(serf_defaults_option); origin != sources.origins.end())
        sources.origins.try_emplace("--serf", origin->second);
    use_serf_defaults(app);
}

// --- completing ----------------------------------------------------------------------------------

// Go: command.go setupAgent.
Result<void> bind_to_interface(const std::string& name, Options& options) {
    const auto ip = host_address("interface:" + name);
    if (!ip)
        return Error{Errc::invalid_argument, options.sources.as_written("--iface: " + ip.error().message())};
    if (options.config.bind_host == "0.0.0.0") options.config.bind_host = ip->to_string();
    return {};
}

// An empty key usually comes from a secret that is missing. It does no harm if another source has
// supplied the key. `origin` should have set `option`.
void note_empty_key(std::string_view option, const std::string& origin, Options& options) {
    if (option == "--rpc-auth") {
        if (!options.serf.rpc.empty() && options.serf.rpc_key.empty())
            options.sources.warnings.push_back(origin + " is empty, so the RPC needs no key");
    } else if (!options.config.keyring && !options.route.tls) {
        options.sources.warnings.push_back(origin + " is empty, so this node does not encrypt");
    }
}

bool is_set_but_empty(const std::string& variable) {
    const char* const value = std::getenv(variable.c_str());
    return value != nullptr && trimmed(value).empty();
}

// A pipe is left alone, because it gives its content only once.
bool names_empty_file(const char* variable) {
    const char* const value = std::getenv(variable);
    const std::string path(trimmed(value == nullptr ? "" : value));
    std::error_code error;  // the registration says what is wrong
    if (!std::filesystem::is_regular_file(path, error)) return false;
    auto text = read_text_file(path);
    if (text) blank_comments(*text);
    return text && trimmed(*text).empty();
}

void note_empty_variables(Options& options) {
    if (is_set_but_empty("MEMBERLIST_ENCRYPT")) note_empty_key("--encrypt", "MEMBERLIST_ENCRYPT", options);
    if (is_set_but_empty("SERF_RPC_AUTH")) note_empty_key("--rpc-auth", "SERF_RPC_AUTH", options);
    if (!options.serf.consul.needs_api()) return;
    if (names_empty_file("CONSUL_HTTP_TOKEN_FILE"))
        options.sources.warnings.emplace_back(
            "the file in CONSUL_HTTP_TOKEN_FILE is empty, so it gives no token");
    for (const std::string variable :
         {"CONSUL_HTTP_TOKEN", "CONSUL_HTTP_TOKEN_FILE", "CONSUL_HTTP_AUTH", "CONSUL_HTTP_SSL",
          "CONSUL_CACERT", "CONSUL_CAPATH", "CONSUL_CLIENT_CERT", "CONSUL_CLIENT_KEY"}) {
        if (is_set_but_empty(variable)) options.sources.warnings.push_back(variable + " is empty");
    }
}

// Only an agent that depends on mDNS to find its cluster cannot do its job.
Result<void> note_unsupported(const ConfigEntry& entry, Options& options) {
    const std::string& name = entry.values.front();
    for (const SerfSetting& setting : serf_settings()) {
        if (setting.key != name && setting.flag != name) continue;
        if (setting.supplies_key()) note_empty_key(setting.option, entry.origin, options);
        if (!setting.option.empty()) continue;
        const std::string advice(setting.text);
        if (name == "discover" && options.config.seeds.empty() && options.serf.snapshot.empty())
            return Error{Errc::invalid_argument, entry.origin + " cannot be used: " + advice};
        options.sources.warnings.push_back(entry.origin + " is ignored: " + advice);
    }
    return {};
}

// --- explaining ----------------------------------------------------------------------------------

std::string as_given(const CLI::App& app, std::span<const char* const> arguments, const CLI::Option& option) {
    for (const std::string& name : option.get_lnames()) {
        const auto is_it = [flag = "--" + name](std::string_view argument) {
            return argument.substr(0, argument.find('=')) == flag;
        };
        if (std::any_of(arguments.begin(), arguments.end(), is_it)) return "--" + name;
    }
    const auto& origins = sources_of(app).sources.origins;
    if (const auto origin = origins.find(option.get_name()); origin != origins.end()) return origin->second;
    return option.get_envname().empty() ? option.get_name()
                                        : "the environment variable " + option.get_envname();
}

}  // namespace

std::string ConfigSources::as_written(const std::string& message) const {
    const std::size_t end = std::min(message.find_first_of(": "), message.size());
    const auto origin = origins.find(message.substr(0, end));
    if (origin == origins.end()) return message;
    // As in "--bind 10.0.0.1: the port is in use".
    const std::size_t next_end = std::min(message.find(' ', end + 1), message.size());
    const bool has_value = message[end] == ' ' && message[next_end - 1] == ':';
    return origin->second + (has_value ? ":" : "") + message.substr(end);
}

void add_config_file(CLI::App& app) {
    const auto kept = std::make_shared<ParserSources>();
    app.config_formatter(kept);
    const auto add_list = [&](const char* names, const char* value_name, const char* help) {
        const CLI::callback_t read = [&app, kept](const CLI::results_t&) {
            read_sources(app, *kept);
            return true;
        };
        return app.add_option(names, read, help)
            ->type_name(value_name)
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
            ->configurable(false);
    };
    add_list("--config", "FILE",
             "Read options from this TOML file, or from Serf's JSON. An example: join = [\"10.0.0.5\", "
             "\"10.0.0.6\"]. Options on the command line replace those in a TOML file. JSON implies "
             "--serf-defaults. SIGHUP reloads tags, handlers and the log level. May be repeated")
        ->group(common_group);
    add_list("--config-dir,--config-file", "PATH",
             "Read Serf's JSON from the *.json files of this folder. They are merged in the order of their "
             "names; the path of one file works, too. Implies --serf-defaults. May be repeated")
        ->group("Serf");
    add_list(unsupported_option, "NAME", "")->group("");
    app.add_flag_callback(
           serf_defaults_option, [&app, kept] { read_sources(app, *kept); },
           "Run with the defaults of 'serf agent', as 'memberlist-agent agent' does. This implies --serf, "
           "--seed-rejoin-interval 0, --rpc "
           "127.0.0.1:7373 and --leave-on-terminate false; the tags, seeds and handlers of all files and the "
           "command line add up")
        ->group("Serf");
    app.add_option("--iface", "Listen on the address of this network interface, unless --bind has one")
        ->type_name("NAME")
        ->group("Addresses");
}

bool requires_node_names(const CLI::App& app) {
    const CLI::Option* const option = app.get_option("--require-node-names");
    return !option->empty() && option->as<bool>();
}

Result<void> complete_sources(const CLI::App& app, Options& options) {
    const ParserSources& kept = sources_of(app);
    options.sources = kept.sources;
    ConfigEntries unsupported = kept.unsupported;
    for (const std::string& flag : app.get_option(unsupported_option)->results())
        unsupported.push_back({unsupported_option, {flag}, '-' + flag});
    for (const ConfigEntry& entry : unsupported) {
        if (auto noted = note_unsupported(entry, options); !noted) return noted;
    }
    note_empty_variables(options);
    if (app.count("--iface") == 0) return {};
    return bind_to_interface(app.get_option("--iface")->results().back(), options);
}

Result<Options> reread_config(const ConfigSources& sources) {
    CLI::App app;
    const auto complete = add_agent_options(app);
    std::set<std::string> skipped;
    auto entries = read_config_paths(app, sources, Pipes::refuse, skipped);
    if (!entries) return entries.error();
    for (const std::string& file : skipped) complain(skipped_file_warning(file));
    std::erase_if(*entries, [](const ConfigEntry& entry) {
        return std::find(std::begin(reloaded_options), std::end(reloaded_options), entry.option) ==
               std::end(reloaded_options);
    });
    for (const ConfigEntry& entry : sources.typed) app.get_option(entry.option)->add_result(entry.values);
    ConfigSources fresh;
    fresh.has_serf_defaults = sources.has_serf_defaults;
    merge_into(app, *entries, fresh);
    try {
        app.get_option("--serf")->add_result("true")->run_callback();
        for (const char* const name : reloaded_options) {
            if (app.count(name) > 0) app.get_option(name)->run_callback();
        }
    } catch (const CLI::ParseError& error) {
        return Error{Errc::invalid_argument, fresh.as_written(error.what())};
    }
    return complete();
}

std::string explain_exclusion(const CLI::App& app, const CLI::ExcludesError& error, int argc,
                              const char* const* argv) {
    const std::span arguments(argv, static_cast<std::size_t>(argc));
    for (const CLI::Option* option : app.get_options()) {
        for (const CLI::Option* other : option->get_excludes()) {
            if (option->count() > 0 && other->count() > 0)
                return as_given(app, arguments, *option) + " cannot be used together with " +
                       as_given(app, arguments, *other);
        }
    }
    return error.what();
}

std::string explain_value(const CLI::App& app, const CLI::ParseError& error, int argc,
                          const char* const* argv) {
    const std::string text = tools::explain_parse_error(app, error, argc, argv);
    for (const CLI::Option* option : app.get_options()) {
        const std::string name = option->get_name();
        if (!option->get_envname().empty() && text.starts_with(name + ": "))
            return as_given(app, {argv, static_cast<std::size_t>(argc)}, *option) + text.substr(name.size());
    }
    return sources_of(app).sources.as_written(text);
}

}  // namespace memberlist::agent
