#include "agent/http/unused_parameters.hpp"

#include <algorithm>

#include "memberlist/text.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

bool names_argument(const HttpField& parameter, const std::vector<Argument>& arguments) {
    return std::ranges::find(arguments, parameter.name, &Argument::name) != arguments.end();
}

// Whether the body has the same value as the query parameter. A client that sends an argument in
// both places gets what it has asked for, so it is not refused.
bool repeats_body(const HttpField& parameter, const Json& body) {
    const auto given = body.find(parameter.name);
    if (given == body.end()) return false;
    const auto is_same = [&](const Json& value) {
        return value.is_boolean() ? value.dump() == parameter.value : value == parameter.value;
    };
    return given->is_array() ? std::any_of(given->begin(), given->end(), is_same) : is_same(*given);
}

// Returns a parameter's name for the log; values are never logged, because they may be secrets. A
// bare encryption key in a query string parses as a name without its "=" padding, so such a name is
// hidden.
std::string logged_name(const std::string& name) {
    for (const char* const padding : {"", "=", "=="}) {
        if (tools::has_form_of_key(name + padding)) return "<a key>";
    }
    return render_text(name, name_bytes_shown, TextForm::quoted);
}

}  // namespace

Result<void> check_query_of_post(const Command& command, const HttpRequest& request, const Json& body) {
    for (const HttpField& parameter : request.parameters) {
        if (names_argument(parameter, command.arguments) && !repeats_body(parameter, body))
            return Error{
                Errc::invalid_argument,
                "argument '" + parameter.name + "' belongs in the JSON body of a POST, not in its query"};
    }
    return {};
}

void UnusedParameters::note(const HttpRequest& request, const std::vector<Argument>& arguments) {
    constexpr std::size_t warnings_max = 64;
    const std::lock_guard lock(mutex_);
    for (const HttpField& parameter : request.parameters) {
        if (has_told_of_limit_) return;
        if (names_argument(parameter, arguments)) continue;
        const std::string warning = render_text(request.path, name_bytes_shown, TextForm::printable) +
                                    " ignores the query parameter " + logged_name(parameter.name);
        if (given_warnings_.contains(warning)) continue;
        if (given_warnings_.size() < warnings_max) {
            given_warnings_.insert(warning);
            warn_(warning);
        } else {
            has_told_of_limit_ = true;
            warn_("further query parameters are ignored without a warning");
        }
    }
}

}  // namespace memberlist::agent
