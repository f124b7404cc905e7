#include "consul/api_calls.hpp"

#include <algorithm>

#include "base/lasting.hpp"
#include "consul/failover.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

namespace {

// Whether parsing the JSON text would take too much memory: one byte of text can become a parsed
// value of some fifty bytes. Consul's real answers have about one value in twenty bytes, and one
// list or object in forty.
bool is_too_dense(const std::string& text) {
    std::size_t opened = 0;
    std::size_t commas = 0;
    bool is_in_string = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (c == '\\') ++i;
        if (c == '"') is_in_string = !is_in_string;
        if (is_in_string) continue;
        opened += c == '[' || c == '{' ? 1 : 0;
        commas += c == ',' ? 1 : 0;
    }
    constexpr std::size_t always_allowed = 100'000;
    return opened > always_allowed + text.size() / 16 || commas > always_allowed + text.size() / 6;
}

}  // namespace

bool is_word_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

std::string in_quotes(std::string_view text) { return render_text(text, name_bytes_shown, TextForm::quoted); }

std::string target_of(const std::string& path, const serf::Tags& tags) {
    const std::string partition = tag_of(tags, "ap");
    return "/v1/" + path + "?dc=" + url_encoded(tag_of(tags, "dc")) +
           (partition.empty() ? "" : "&partition=" + url_encoded(partition));
}

Result<void> check_status(const Result<HttpAnswer>& answer, const std::string& permission) {
    if (!answer) return answer.error();
    if (answer->status == 200) return {};
    const std::string said = "Consul answers " + status_text(*answer);
    if (answer->status != 403) return Error{Errc::remote_error, said + "; check CONSUL_HTTP_ADDR"};
    return Error{Errc::refused_by_policy, said + "; set CONSUL_HTTP_TOKEN to a token with " + permission};
}

Result<Json> json_of(const Result<HttpAnswer>& answer, const std::string& permission) {
    if (const auto checked = check_status(answer, permission); !checked) return checked.error();
    if (is_too_dense(answer->body))
        return Error{Errc::malformed_message, "the answer has more values than Consul's do"};
    Json parsed = Json::parse(answer->body, nullptr, false);
    if (!parsed.is_discarded()) return parsed;
    return Error{Errc::malformed_message, "the answer is not JSON; check CONSUL_HTTP_ADDR"};
}

const Json& field(const Json& object, std::string_view name) {
    static const Lasting<Json> none;
    const auto found = object.find(std::string(name));
    return found == object.end() ? none.value() : *found;
}

std::string text_field(const Json& object, const std::string& name) {
    const Json& value = field(object, name);
    return value.is_string() ? value.get<std::string>() : "";
}

std::optional<std::uint64_t> number_field(const Json& object, const std::string& name) {
    const Json& value = field(object, name);
    return value.is_number_unsigned() ? std::optional(value.get<std::uint64_t>()) : std::nullopt;
}

const char* health_name(serf::ConsulHealth health) {
    if (health == serf::ConsulHealth::passing) return "passing";
    return health == serf::ConsulHealth::warning ? "warning" : "critical";
}

serf::ConsulHealth health_of(const Json& check) {
    for (const auto health : {serf::ConsulHealth::passing, serf::ConsulHealth::warning})
        if (text_field(check, "Status") == health_name(health)) return health;
    return serf::ConsulHealth::critical;
}

}  // namespace memberlist::consul
