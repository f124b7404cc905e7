#include "cli/manual.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>

#include "cli/man_page.hpp"
#include "memberlist/version.hpp"

namespace memberlist::tools {

namespace {

constexpr std::size_t width = 100;
constexpr std::size_t section_indent = 2;
constexpr std::size_t detail_indent = 8;

// Appends one paragraph, broken into lines.
void append_filled(const std::string& paragraph, std::size_t indent, std::string& out) {
    std::istringstream words(paragraph);
    std::string word;
    std::size_t column = 0;
    while (words >> word) {
        if (column == 0 || column + 1 + word.size() > width) {
            out.append(column == 0 ? "" : "\n").append(indent, ' ');
            column = indent;
        } else {
            out += ' ';
            ++column;
        }
        out += word;
        column += word.size();
    }
    out += '\n';
}

// Keeps empty lines and lines that start with a space. Every other line is a paragraph.
void append_text(const std::string& text, std::size_t indent, std::string& out) {
    std::istringstream lines(text);
    std::string line;
    while (std::getline(lines, line)) {
        if (line.empty() || line.front() == ' ') {
            out.append(line.empty() ? 0 : indent, ' ').append(line).append("\n");
        } else {
            append_filled(line, indent, out);
        }
    }
}

void append_section(const std::string& title, const std::string& text, std::string& out) {
    out += "\n" + title + "\n";
    append_text(text, section_indent, out);
}

// Appends the lines unchanged.
void append_lines(const std::string& title, const std::vector<std::string>& lines, std::string& out) {
    out += "\n" + title + "\n";
    for (const std::string& line : lines) out.append(section_indent, ' ').append(line).append("\n");
}

// Returns the program's name with all subcommands, such as "memberlist-debug-codec encode ping".
std::string full_name(const CLI::App& app) {
    const CLI::App* parent = app.get_parent();
    return (parent == nullptr ? "" : full_name(*parent) + " ") + app.get_name();
}

std::string in_capitals(std::string text) {
    for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    return text;
}

// Returns how an option is written: "--join HOST", "-h,--help", or a positional argument's name.
std::string option_usage(const CLI::Option& option) {
    if (option.get_positional()) return option.get_name(true);
    const std::string value = option.get_type_name();
    return option.get_name(false, true) + (value.empty() ? "" : " " + value);
}

// Returns the arguments of a command for its synopsis. Leaves out the options that commands share,
// which are in groups of their own.
std::string arguments_of(const CLI::App& command) {
    const std::string own_group = CLI::OptionDefaults().get_group();
    std::string text;
    for (const CLI::Option* option : command.get_options()) {
        if (option == command.get_help_ptr() || option->get_group() != own_group) continue;
        std::string form = option_usage(*option);
        if (option->get_positional())
            form = in_capitals(form) + (option->get_expected_max() > 1 ? "..." : "");
        text += option->get_required() ? " " + form : " [" + form + "]";
    }
    return text;
}

void add_commands(const CLI::App& app, const std::string& prefix, bool in_detail,
                  std::vector<std::pair<std::string, std::string>>& all) {
    for (const CLI::App* command : named_subcommands(app)) {
        const std::string name = prefix + command->get_name();
        all.emplace_back(name + (in_detail ? arguments_of(*command) : ""), command->get_description());
        if (in_detail) add_commands(*command, name + " ", true, all);
    }
}

// Returns the entry of `groups` with this name, which is added at the end if there is none.
template <class Items>
Items& group_called(const std::string& name, std::vector<std::pair<std::string, Items>>& groups) {
    const auto found = std::ranges::find(groups, name, &std::pair<std::string, Items>::first);
    return found != groups.end() ? found->second : groups.emplace_back(name, Items()).second;
}

void append_columns(const std::vector<std::pair<std::string, std::string>>& rows, std::string& out) {
    std::size_t column = 0;
    for (const auto& [left, right] : rows) column = std::max(column, left.size() + 2);
    for (const auto& [left, right] : rows)
        out.append(section_indent, ' ').append(left).append(column - left.size(), ' ').append(right) += '\n';
}

// Returns the short help, which fits one screen: examples, the first sentence about each common
// option, and the commands by topic.
std::string overview(const CLI::App& app, const Manual& manual) {
    const std::string& name = app.get_name();
    std::string out = name + " - " + manual.summary + "\n";
    append_section("SYNOPSIS", name + " " + manual.arguments, out);
    append_lines("EXAMPLES", manual.examples, out);
    std::vector<std::pair<std::string, std::string>> options;
    for (const CLI::Option* option : app.get_options()) {
        if (option->get_group() != manual.common_group) continue;
        const std::string& help = option->get_description();
        options.emplace_back(option_usage(*option), help.substr(0, help.find(". ")));
    }
    out += "\n" + in_capitals(manual.common_group) + "\n";
    append_columns(options, out);
    std::vector<std::pair<std::string, std::string>> topics;
    for (const CLI::App* command : named_subcommands(app)) {
        std::string& names = group_called(command->get_group(), topics);
        names += (names.empty() ? "" : ", ") + command->get_name();
    }
    out += "\nCOMMANDS\n";
    append_columns(topics, out);
    return out + "\n'" + name + " COMMAND --help' describes a command, and --help-all everything.\n";
}

class ManualFormatter final : public CLI::Formatter {
public:
    explicit ManualFormatter(Manual manual) : manual_(std::move(manual)) {}

    std::string make_help(const CLI::App* app, std::string, CLI::AppFormatMode mode) const override {
        if (!manual_.common_group.empty() && mode != CLI::AppFormatMode::All) return overview(*app, manual_);
        const std::string name = full_name(*app);
        std::string out = "NAME\n";
        append_text(name + " - " + manual_.summary, section_indent, out);
        append_section("SYNOPSIS", name + " " + manual_.arguments, out);
        append_section("DESCRIPTION", manual_.description, out);
        append_commands(all_commands(*app, manual_), out);
        for (const auto& [group, options] : grouped_options(*app, manual_)) {
            out += "\n" + in_capitals(group) + "\n";
            for (const CLI::Option* option : options) {
                out.append(section_indent, ' ').append(option_usage(*option)) += '\n';
                append_text(option->get_description(), detail_indent, out);
            }
        }
        for (const auto& [title, text] : manual_.sections) append_section(title, text, out);
        append_lines("EXIT STATUS", manual_.exit_status, out);
        append_lines("EXAMPLES", manual_.examples, out);
        return out;
    }

private:
    static void append_commands(const std::vector<std::pair<std::string, std::string>>& commands,
                                std::string& out) {
        if (!commands.empty()) out += "\nCOMMANDS\n";
        for (const auto& [usage, help] : commands) {
            append_text(usage, section_indent, out);
            append_text(help, detail_indent, out);
        }
    }

    Manual manual_;
};

void add_generator(CLI::App& app, const Manual& manual) {
    const auto print = [&app, manual](const std::string& form) {
        if (form != "man" && form != "bash" && form != "zsh")
            throw CLI::ValidationError("--generate", "must be man, bash or zsh");
        const std::string text = form == "man"    ? man_page(app, manual)
                                 : form == "bash" ? bash_completion(app)
                                                  : zsh_completion(app);
        throw CLI::CallForVersion(text.substr(0, text.size() - 1), 0);  // prints the text
    };
    app.add_option_function<std::string>(
           "--generate", print, "Print the manual page (man) or completions (bash, zsh) (default: neither)")
        ->trigger_on_parse()
        ->group("");
}

}  // namespace

std::vector<const CLI::App*> named_subcommands(const CLI::App& app) {
    return app.get_subcommands([](const CLI::App* any) { return !any->get_name().empty(); });
}

std::vector<const CLI::App*> option_groups(const CLI::App& app) {
    return app.get_subcommands([](const CLI::App* any) { return any->get_name().empty(); });
}

std::vector<std::pair<std::string, std::string>> all_commands(const CLI::App& app, const Manual& manual) {
    std::vector<std::pair<std::string, std::string>> all;
    add_commands(app, "", !manual.common_group.empty(), all);
    return all;
}

std::vector<std::pair<std::string, std::vector<const CLI::Option*>>> grouped_options(const CLI::App& app,
                                                                                     const Manual& manual) {
    std::vector<std::pair<std::string, std::vector<const CLI::Option*>>> groups;
    if (!manual.common_group.empty()) group_called(manual.common_group, groups);
    std::vector<const CLI::App*> owners = option_groups(app);
    owners.insert(owners.begin(), &app);
    for (const CLI::App* owner : owners) {
        for (const CLI::Option* option : owner->get_options()) {
            if (option != owner->get_help_ptr() && !option->get_group().empty())
                group_called(option->get_group(), groups).push_back(option);
        }
    }
    // List the help option only once, after the options of the command and its groups.
    const CLI::Option* const help = app.get_help_ptr();
    if (help != nullptr) group_called(help->get_group(), groups).push_back(help);
    return groups;
}

void add_version(CLI::App& app) {
    app.set_version_flag("--version", app.get_name() + " " MEMBERLIST_VERSION, "Print the version and exit");
}

void set_manual(CLI::App& app, Manual manual) {
    app.description(manual.summary);
    app.set_help_flag("-h,--help", "Print this help and exit");
    if (!manual.common_group.empty()) app.set_help_all_flag("--help-all", "Print all options and commands");
    const bool is_program = app.get_parent() == nullptr;
    if (is_program) add_version(app);
    if (is_program) add_generator(app, manual);
    app.formatter(std::make_shared<ManualFormatter>(std::move(manual)));
}

}  // namespace memberlist::tools
