#include "agent/options/option_sources.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <set>
#include <string_view>

#include "agent/options/config_file.hpp"
#include "agent/options/ignored_settings.hpp"
#include "agent/options/serf_config.hpp"
#include "agent/system/error_output.hpp"
#include "base/advice.hpp"
#include "base/plain_text.hpp"
#include "files/small_file.hpp"

namespace memberlist::agent {

namespace {

// --- reading files -------------------------------------------------------------------------------

// Whether a configuration file is Serf's JSON instead of TOML. TOML never begins with "{" or "/",
// as JSON and its comments do. A file named *.json may still hold TOML.
bool is_serf_json(const std::string& path, std::string_view text) {
    std::string_view start = trimmed(text);
    if (start.starts_with('{') || start.starts_with('/')) return true;
    while (start.starts_with('#')) start = trimmed(start.substr(std::min(start.find('\n'), start.size())));
    return path.ends_with(".json") && !start.empty() && start.find('{') <= start.find('=');
}

constexpr const char* consul_files_advice =
    "this agent does not read Consul's configuration, in HCL or JSON; with --consul, use --join, "
    "--datacenter, --name, and --encrypt or --keyring-file";

bool sets(const ConfigEntries& entries, std::string_view option) {
    return std::ranges::any_of(entries, [&](const ConfigEntry& entry) { return entry.option == option; });
}

std::string skipped_file_warning(const std::string& file) {
    return file + " is skipped: only the *.json files of a folder are read";
}

// Returns the configuration files at `path`: the file itself, or a folder's *.json files, sorted.
// Adds the folder's other entries to `skipped` (Go: config.go ReadConfigPaths).
Result<std::vector<std::string>> files_at(const ConfigSources::Path& path, std::set<std::string>& skipped) {
    namespace fs = std::filesystem;
    constexpr std::size_t files_max = 1'024;
    std::error_code error;
    if (!path.is_serfs || !fs::is_directory(path.text, error)) return std::vector{path.text};
    std::vector<std::string> files;
    for (fs::directory_iterator entry(path.text, error), end; !error && entry != end;
         entry.increment(error)) {
        std::error_code unknown;  // Ignored here; reading the file later reports the problem.
        if (entry->path().string().ends_with(".json") && !entry->is_directory(unknown)) {
            files.push_back(entry->path().string());
        } else if (!entry->path().filename().string().starts_with("..")) {
            // Kubernetes adds entries that begin with ".." to mounted folders; they deserve no
            // warning.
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

Result<ConfigEntries> read_config_file(const OptionTable& table, const std::string& file, bool is_serfs,
                                       Pipes pipes) {
    const auto text = read_text_file(file, pipes);
    if (!text) {
        // Name the path only if the file exists. Otherwise, the text may be a secret that was
        // passed by mistake.
        const std::string why = text.error().message();
        std::error_code ignored;
        const bool lacks_path = why.find(file) == why.npos && std::filesystem::exists(file, ignored);
        return Error{Errc::invalid_argument, (lacks_path ? file + ": " : "") + why};
    }
    if (!is_serfs && !is_serf_json(file, *text)) return read_toml(table, *text, file);
    auto entries = read_serf_json(*text, file);
    if (entries) entries->push_back({serf_defaults_option, {"true"}, "Serf's configuration in " + file});
    return entries;
}

Error config_file_refused(const std::string& file, bool is_serfs, bool is_in_consul, std::string why) {
    if (file.ends_with(".hcl") || (is_in_consul && !file.ends_with(".toml")))
        why += std::string(" (") + consul_files_advice + ")";
    if (!is_serfs) return {Errc::invalid_argument, "--config: " + why};
    // The message does not quote the path of a missing file, so name the option instead.
    return {Errc::invalid_argument,
            (why.find(file) == why.npos ? "--config-dir or --config-file: " : "") + why};
}

Result<ConfigEntries> read_config_paths(const OptionTable& table,
                                        const std::vector<ConfigSources::Path>& paths,
                                        const ConfigEntries& typed, Pipes pipes,
                                        std::set<std::string>& skipped) {
    ConfigEntries all;
    for (const ConfigSources::Path& path : paths) {
        const auto files = files_at(path, skipped);
        if (!files) return files.error();
        if (path.is_serfs)
            all.push_back({serf_defaults_option, {"true"}, "Serf's configuration in " + path.text});
        for (const std::string& file : *files) {
            const auto entries = read_config_file(table, file, path.is_serfs, pipes);
            if (!entries)
                return config_file_refused(file, path.is_serfs,
                                           sets(typed, "--consul") || sets(all, "--consul"),
                                           entries.error().message());
            all.insert(all.end(), entries->begin(), entries->end());
        }
    }
    std::stable_partition(all.begin(), all.end(), [](const ConfigEntry& entry) { return !entry.comes_last; });
    return all;
}

// --- merging -------------------------------------------------------------------------------------

bool is_reloaded(const ConfigEntry& entry) {
    return entry.option == "--tag" || entry.option == "--event-handler" || entry.option == "--log-level";
}

// A later source replaces the value of an earlier one. With Serf's defaults, tags, seeds and
// handlers add up instead. Go: config.go MergeConfig.
GivenOptions merged(const ConfigEntries& from_files, const ConfigEntries& typed, bool has_serf_defaults) {
    GivenOptions given;
    const auto add = [&](const ConfigEntry& entry) {
        const bool adds_up =
            entry.option == "--tag" || entry.option == "--join" || entry.option == "--event-handler";
        if (has_serf_defaults && adds_up) {
            given.append(entry);
        } else {
            given.replace(entry);
        }
    };
    for (const ConfigEntry& entry : from_files) add(entry);
    GivenOptions command_line;
    for (const ConfigEntry& entry : typed) command_line.append(entry);
    for (const auto& [option, entry] : command_line.entries()) add(entry);
    return given;
}

void add_variables(const OptionTable& table, GivenOptions& given) {
    for (const OptionRow& row : table.rows()) {
        const std::string& variable = row.rules.environment_variable;
        if (variable.empty() || given.find(row.name()) != nullptr) continue;
        const char* const value = std::getenv(variable.c_str());
        if (value != nullptr && *value != '\0')
            given.replace({row.name(), {value}, "the environment variable " + variable});
    }
}

// Extracts from the command line which configuration files to read, and what a reload must keep.
ConfigSources sources_in(const ConfigEntries& typed) {
    ConfigSources sources;
    for (const ConfigEntry& entry : typed) {
        const std::string& value = entry.values.front();
        if (entry.option == "--config") sources.paths.push_back({value});
        if (entry.option == "--config-dir") sources.paths.push_back({.text = value, .is_serfs = true});
        if (entry.option == serf_defaults_option) sources.has_serf_defaults = value == "true";
        if (is_reloaded(entry)) sources.typed.push_back(entry);
    }
    return sources;
}

ConfigEntries unsupported_in(const ConfigEntries& from_files, const ConfigEntries& typed) {
    const auto is_unsupported = [](const ConfigEntry& entry) { return entry.option == unsupported_option; };
    ConfigEntries all;
    std::ranges::copy_if(from_files, std::back_inserter(all), is_unsupported);
    for (const ConfigEntry& entry : typed) {
        // The entry's value is the name of the Serf flag that the user has typed, so use it as the
        // origin.
        if (is_unsupported(entry)) all.push_back({entry.option, entry.values, '-' + entry.values.front()});
    }
    return all;
}

}  // namespace

Result<Options> read_options(const OptionTable& table, const ConfigEntries& typed) {
    ConfigSources sources = sources_in(typed);
    std::set<std::string> skipped;
    const auto from_files = read_config_paths(table, sources.paths, typed, Pipes::read, skipped);
    if (!from_files) return from_files.error();
    const bool runs_in_consul = sets(typed, "--consul") || sets(*from_files, "--consul");
    for (const std::string& file : skipped) {
        // Refuse to skip Consul's HCL file: without its key and seeds, the node would run alone and
        // unencrypted.
        if (runs_in_consul && file.ends_with(".hcl"))
            return Error{Errc::invalid_argument, file + ": " + consul_files_advice};
        sources.warnings.push_back(skipped_file_warning(file));
    }
    if (sets(*from_files, serf_defaults_option)) sources.has_serf_defaults = true;

    GivenOptions given = merged(*from_files, typed, sources.has_serf_defaults);
    add_variables(table, given);
    if (ConfigEntry* const join = given.find("--join")) join->values = hide_cloud_queries(join->values);
    if (sources.has_serf_defaults) {
        if (auto used = use_serf_defaults(given); !used) return used.error();
    }
    auto options = table.read(given, std::move(sources));
    if (!options) return options;
    if (auto noted = note_ignored_settings(unsupported_in(*from_files, typed), *options); !noted)
        return noted.error();
    return options;
}

Result<Options> reread_config(const ConfigSources& sources) {
    const OptionTable table;
    std::set<std::string> skipped;
    auto from_files = read_config_paths(table, sources.paths, sources.typed, Pipes::refuse, skipped);
    if (!from_files) return from_files.error();
    for (const std::string& file : skipped) complain(skipped_file_warning(file));
    std::erase_if(*from_files, [](const ConfigEntry& entry) { return !is_reloaded(entry); });
    GivenOptions given = merged(*from_files, sources.typed, sources.has_serf_defaults);
    // Pretend that --serf was given, because table.read() would otherwise refuse --tag and
    // --event-handler.
    given.replace({"--serf", {"true"}, "--serf"});
    return table.read(given, {});
}

}  // namespace memberlist::agent
