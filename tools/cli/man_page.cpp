#include "cli/man_page.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "base/plain_text.hpp"
#include "memberlist/version.hpp"

namespace memberlist::tools {

namespace {

// Escapes `text` for roff, so that it contains no escape sequences and starts no request. Hyphens
// become plain minus signs, which can be copied and searched for.
std::string escaped(std::string_view text) {
    std::string roff = text.starts_with('.') || text.starts_with('\'') ? "\\&" : "";
    for (const char c : text) roff += c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c);
    return roff;
}

// Lines that start with a space stay as they are. Every other line is a paragraph.
void append_roff(const std::string& text, std::string& page) {
    std::istringstream lines(text);
    bool is_verbatim = false;
    for (std::string line; std::getline(lines, line);) {
        const bool keeps_breaks = line.starts_with(' ');
        if (keeps_breaks != is_verbatim) page += keeps_breaks ? ".nf\n" : ".fi\n";
        is_verbatim = keeps_breaks;
        page += line.empty() ? ".PP\n" : escaped(line) + "\n";
    }
    if (is_verbatim) page += ".fi\n";
}

void append_example_lines(const char* title, const std::vector<std::string>& lines, std::string& page) {
    page.append(".SH ").append(title).append("\n.nf\n");
    for (const std::string& line : lines) page += escaped(line) + "\n";
    page += ".fi\n";
}

std::vector<const CLI::Option*> shown_options(const CLI::App& app) {
    return app.get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
}

// Appends the section SEE ALSO: our other programs with a manual page, and the documentation.
void append_see_also(std::string_view name, std::string& page) {
    std::string others;
    for (const std::string_view program :
         {"memberlist-agent", "memberlist-debug-codec", "memberlist-debug-members", "memberlist-debug-ping",
          "memberlist-debug-recv"}) {
        if (program != name) others.append(others.empty() ? "" : ", ").append(program).append("(1)");
    }
    page += ".SH SEE ALSO\n";
    append_roff(others +
                    "\n\n"
                    "The Debian package has the documentation in /usr/share/doc/memberlist-tools. "
                    "Start with docs/README.md.",
                page);
}

bool may_be_repeated(const CLI::Option& option) {
    return option.get_expected_max() > 1 ||
           option.get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll;
}

std::set<std::string> long_names(const CLI::App& app) {
    std::set<std::string> names;
    for (const CLI::Option* option : shown_options(app)) {
        for (const std::string& name : option->get_lnames()) names.insert("--" + name);
    }
    for (const CLI::App* group : option_groups(app)) names.merge(long_names(*group));
    return names;
}

// The first word of each command, with the words that may follow: options and second words.
std::map<std::string, std::set<std::string>> command_words(const CLI::App& app) {
    std::map<std::string, std::set<std::string>> found;
    for (const CLI::App* command : named_subcommands(app)) {
        std::set<std::string>& next = found[command->get_name()] = long_names(*command);
        for (const CLI::App* inner : named_subcommands(*command)) {
            next.insert(inner->get_name());
            next.merge(long_names(*inner));
        }
    }
    return found;
}

void append_option_list(const CLI::App& app, const Manual& manual, std::string& page) {
    page += ".SH OPTIONS\n";
    const auto groups = grouped_options(app, manual);
    for (const auto& [group, options] : groups) {
        if (groups.size() > 1) page += ".SS " + escaped(group) + "\n";
        for (const CLI::Option* option : options) {
            const std::string value = option->get_positional() ? "" : option->get_type_name();
            page += ".TP\n.B " + escaped(option->get_name(option->get_positional(), true)) + " " +
                    escaped(value) + "\n" + escaped(option->get_description()) + "\n";
        }
    }
}

// Escapes `text` for use inside a shell's single quotes, within the brackets of zsh's _arguments.
std::string zsh_quoted(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (c == '\'') {
            out += "'\\''";
        } else {
            out += (c == '[' || c == ']' || c == ':' || c == '\\' ? "\\" : "") + std::string(1, c);
        }
    }
    return out;
}

}  // namespace

std::string man_page(const CLI::App& app, const Manual& manual) {
    const std::string& name = app.get_name();
    std::string page = ".TH " + escaped(name) +
                       " 1 \"\" \"memberlist " MEMBERLIST_VERSION "\"\n.nh\n.SH NAME\n" + escaped(name) +
                       " \\- " + escaped(manual.summary) + "\n.SH SYNOPSIS\n";
    std::istringstream forms(name + " " + manual.arguments);
    for (std::string form; std::getline(forms, form);) page += escaped(form) + "\n.br\n";
    page += ".SH DESCRIPTION\n";
    append_roff(manual.description, page);
    const auto commands = all_commands(app, manual);
    if (!commands.empty()) page += ".SH COMMANDS\n";
    for (const auto& [usage, help] : commands)
        page += ".TP\n.B " + escaped(usage) + "\n" + escaped(help) + "\n";
    append_option_list(app, manual, page);
    for (const auto& [title, text] : manual.sections) {
        page += ".SH " + title + "\n";
        append_roff(text, page);
    }
    append_example_lines("EXIT STATUS", manual.exit_status, page);
    append_example_lines("EXAMPLES", manual.examples, page);
    append_see_also(name, page);
    return page;
}

std::string bash_completion(const CLI::App& app) {
    std::string words = joined(long_names(app), " ");
    std::string cases;
    for (const auto& [first, next] : command_words(app)) {
        words += " " + first;
        cases += "        " + first + ") words='" + joined(next, " ") + "' ;;\n";
    }
    std::string function = "_" + app.get_name();
    std::replace(function.begin(), function.end(), '-', '_');
    return function + "() {\n    local words='" + words +
           "'\n    ((COMP_CWORD == 1)) || case \"${COMP_WORDS[1]}\" in\n" + cases +
           "    esac\n    mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$2\")\n}\n"
           "complete -o default -F " +
           function + " " + app.get_name() + "\n";
}

std::string zsh_completion(const CLI::App& app) {
    std::string cases;
    std::string commands;
    for (const auto& [first, next] : command_words(app)) {
        commands += " " + first;
        cases += "  " + first + ") compadd -- " + joined(next, " ") + "; _files; return ;;\n";
    }
    std::string text = "#compdef " + app.get_name() + "\n((CURRENT == 2)) || case \"$words[2]\" in\n" +
                       cases + "esac\n_arguments \\\n";
    for (const CLI::Option* option : shown_options(app)) {
        for (const std::string& name : option->get_lnames()) {
            const std::string value =
                option->get_type_name().empty() ? "" : ":" + zsh_quoted(option->get_type_name()) + ":_files";
            text += std::string("  '") + (may_be_repeated(*option) ? "*" : "") + "--" + name + "[" +
                    zsh_quoted(option->get_description()) + "]" + value + "' \\\n";
        }
    }
    if (!commands.empty()) text += "  '1: :(" + commands.substr(1) + ")' \\\n";
    return text + "  '*: :_files'\n";
}

}  // namespace memberlist::tools
