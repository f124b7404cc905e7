// Parser: a CLI::App that parses and lays out its help in the same way with all versions of CLI11.
// Subcommands inherit both behaviors.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <utility>

namespace memberlist::tools {

// Subcommands inherit the parsing behavior and the layout of the help from this parser.
class Parser final : public CLI::App {
public:
    Parser(std::string description, std::string name) : App(std::move(description), std::move(name)) {
        formatter(std::make_shared<Help>());
#if CLI11_VERSION_MAJOR * 100 + CLI11_VERSION_MINOR >= 206
        // As before CLI11 2.6, parse the values of options before checking which options need or
        // exclude each other.
        option_defaults()->callback_priority(CLI::CallbackPriority::PreRequirementsCheck);
#endif
    }

private:
    struct Help final : CLI::Formatter {
        std::string make_usage(const CLI::App* app, std::string name) const override {
            const std::string text = CLI::detail::trim_copy(Formatter::make_usage(app, std::move(name)));
            return (text.starts_with("Usage: ") ? "" : "Usage: ") + text + '\n';
        }
        std::string make_option(const CLI::Option* option, bool is_positional) const override {
            const std::size_t column = get_column_width();
            const std::string left =
                "  " + make_option_name(option, is_positional) + make_option_opts(option);
            const std::string gap = left.size() < column ? std::string(column - left.size(), ' ')
                                                         : '\n' + std::string(column, ' ');
            return left + gap + make_option_desc(option) + '\n';
        }
        // Leaves out hidden arguments.
        std::string make_option_usage(const CLI::Option* option) const override {
            return option->get_group().empty() ? "" : Formatter::make_option_usage(option);
        }
    };
};

}  // namespace memberlist::tools
