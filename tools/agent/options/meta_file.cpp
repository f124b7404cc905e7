#include "agent/options/meta_file.hpp"

#include "agent/options/flag_values.hpp"
#include "agent/system/error_output.hpp"
#include "base/plain_text.hpp"
#include "files/saved_text.hpp"

namespace memberlist::agent {

namespace {

// Warns about surrounding white space and lines that look like comments. They are kept, because
// metadata has no syntax, so the user may intend them.
void warn_about_extras(const std::string& path, std::string_view meta) {
    const auto warn = [&](std::size_t at, const std::string& what) {
        complain("--meta-file " + path + ": the " + what + " in " + line_at(meta, at) +
                 " is part of the metadata");
    };
    const std::string_view core = trimmed(meta);
    if (core.size() < meta.size()) warn(core.data() == meta.data() ? meta.size() : 0, "white space");
    if (meta.starts_with('#')) {
        warn(0, "comment");
    } else if (const std::size_t at = meta.find("\n#"); at != meta.npos) {
        warn(at + 1, "comment");
    }
}

}  // namespace

Result<std::string> read_meta_file(const std::string& path, MetaForm form, Pipes pipes) {
    auto bytes = read_file(path, small_file_bytes_max, pipes);
    if (!bytes) return bytes;
    if (form == MetaForm::raw) return parse_meta(*bytes);
    auto text = decode_plain_text(std::move(*bytes));
    if (!text)
        return Error{text.error().code,
                     text.error().message() + ", or use --raw-meta-file for binary metadata"};
    if (text->ends_with('\n')) text->pop_back();
    auto meta = parse_meta(*text);
    if (meta) warn_about_extras(path, *meta);
    return meta;
}

Result<void> check_meta(Config config, std::string_view meta) {
    config.delegate = nullptr;
    config.metadata = to_bytes(meta);
    return config.validate();
}

}  // namespace memberlist::agent
