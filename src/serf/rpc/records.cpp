#include "serf/rpc/records.hpp"

#include <algorithm>
#include <array>

#include "base/overloaded.hpp"

namespace memberlist::serf::rpc {

namespace {

constexpr std::array statuses{MemberStatus::alive, MemberStatus::leaving, MemberStatus::left,
                              MemberStatus::failed};
constexpr std::array changes{MemberChange::join, MemberChange::leave, MemberChange::failed,
                             MemberChange::update, MemberChange::reap};

Value to_value(const Member& member, AddressForm form) {
    const IpAddress& ip = member.address.ip;
    return {{"Addr", binary(form == AddressForm::mapped ? ip.mapped_bytes() : ip.wire_bytes())},
            {"DelegateCur", member.versions.delegate},
            {"DelegateMax", member.versions.delegate_max},
            {"DelegateMin", member.versions.delegate_min},
            {"Name", member.name},
            {"Port", member.address.port},
            {"ProtocolCur", member.versions.protocol},
            {"ProtocolMax", member.versions.protocol_max},
            {"ProtocolMin", member.versions.protocol_min},
            {"Status", member_status_name(member.status)},
            {"Tags", member.tags}};
}

Member member_of(const Value& value) {
    const std::string address = text_of(value, "Addr");
    const std::string status = text_of(value, "Status");
    const auto* const known = std::find_if(statuses.begin(), statuses.end(), [&](MemberStatus any) {
        return member_status_name(any) == status;
    });
    const auto version = [&](const char* field) { return number_of<std::uint8_t>(value, field); };
    Member member;
    member.name = text_of(value, "Name");
    member.address = {.ip = IpAddress::from_bytes(as_bytes(address)).value_or(IpAddress()),
                      .port = number_of<std::uint16_t>(value, "Port"),
                      .scope_id = 0};
    for (auto& [name, text] : map_of(value, "Tags")) member.tags.emplace(name, text);
    member.status = known == statuses.end() ? MemberStatus::none : *known;
    member.versions = {.protocol_min = version("ProtocolMin"),
                       .protocol_max = version("ProtocolMax"),
                       .protocol = version("ProtocolCur"),
                       .delegate_min = version("DelegateMin"),
                       .delegate_max = version("DelegateMax"),
                       .delegate = version("DelegateCur")};
    return member;
}

Bytes bytes_of(const Value& value, const char* field) { return to_bytes(as_bytes(text_of(value, field))); }

}  // namespace

// --- members and events --------------------------------------------------------------------------

Value to_value(const std::vector<Member>& members, AddressForm form) {
    Value all = Value::array();
    for (const Member& member : members) all.push_back(to_value(member, form));
    return all;
}

std::vector<Member> members_of(const Value& body) {
    std::vector<Member> members;
    if (const auto list = body.find("Members"); list != body.end()) {
        for (const Value& member : *list) members.push_back(member_of(member));
    }
    return members;
}

Value to_value(const Event& event, std::uint64_t query_id, AddressForm form) {
    return std::visit(Overloaded{
                          [&](const MemberEvent& change) -> Value {
                              return {{"Event", member_change_name(change.change)},
                                      {"Members", to_value(change.members, form)}};
                          },
                          [](const UserEvent& user) -> Value {
                              return {{"Coalesce", user.coalesce},
                                      {"Event", "user"},
                                      {"LTime", user.time},
                                      {"Name", user.name},
                                      {"Payload", binary(user.payload)}};
                          },
                          [&](const Query& query) -> Value {
                              return {{"Event", "query"},
                                      {"ID", query_id},
                                      {"LTime", query.time},
                                      {"Name", query.name},
                                      {"Payload", binary(query.payload)}};
                          },
                          [](const auto&) { return Value(); },
                      },
                      event);
}

Event event_of(const Value& record) {
    const std::string kind = text_of(record, "Event");
    if (kind == "user")
        return UserEvent{.name = text_of(record, "Name"),
                         .payload = bytes_of(record, "Payload"),
                         .coalesce = flag_of(record, "Coalesce"),
                         .time = number_of<LamportTime>(record, "LTime")};
    if (kind == "query")
        return Query{.name = text_of(record, "Name"),
                     .payload = bytes_of(record, "Payload"),
                     .source = {},
                     .time = number_of<LamportTime>(record, "LTime"),
                     .id = number_of<std::uint32_t>(record, "ID")};
    const auto* const change = std::find_if(
        changes.begin(), changes.end(), [&](MemberChange any) { return member_change_name(any) == kind; });
    return MemberEvent{.change = change == changes.end() ? MemberChange::update : *change,
                       .members = members_of(record)};
}

// --- queries -------------------------------------------------------------------------------------

Value to_value(const QueryReply& reply) {
    using Kind = QueryReply::Kind;
    const char* const kind = reply.kind == Kind::ack      ? "ack"
                             : reply.kind == Kind::answer ? "response"
                                                          : "done";
    return {{"From", reply.from}, {"Payload", binary(reply.payload)}, {"Type", kind}};
}

QueryReply reply_of(const Value& record) {
    using Kind = QueryReply::Kind;
    const std::string kind = text_of(record, "Type");
    return {.kind = kind == "ack"        ? Kind::ack
                    : kind == "response" ? Kind::answer
                                         : Kind::end,
            .from = text_of(record, "From"),
            .payload = bytes_of(record, "Payload")};
}

// --- keys and coordinates ------------------------------------------------------------------------

// Go's agent has no field "Silent", and its client ignores it.
Value to_value(const KeyAnswers& answers) {
    const KeyReport& report = answers.report;
    Value body{{"Keys", report.keys.empty() ? Value() : Value(report.keys)},
               {"Messages", report.messages.empty() ? Value::object() : Value(report.messages)},
               {"NumErr", report.failures},
               {"NumNodes", report.members},
               {"NumResp", report.answers}};
    if (!answers.silent.empty()) body["Silent"] = answers.silent;
    return body;
}

KeyAnswers key_answers_of(const Value& body) {
    KeyReport report{.members = number_of<std::size_t>(body, "NumNodes"),
                     .answers = number_of<std::size_t>(body, "NumResp"),
                     .failures = number_of<std::size_t>(body, "NumErr"),
                     .answered = {},
                     .messages = map_of(body, "Messages"),
                     .keys = {},
                     .primary = {}};
    if (const auto keys = body.find("Keys"); keys != body.end() && !keys->is_null())
        report.keys = keys->get<std::map<std::string, std::size_t>>();
    return {std::move(report), texts_of(body, "Silent")};
}

Value to_value(const std::optional<Coordinate>& coordinate) {
    const Coordinate at = coordinate.value_or(Coordinate{.error = 0, .height = 0});
    return {{"Coord",
             {{"Adjustment", at.adjustment},
              {"Error", at.error},
              {"Height", at.height},
              {"Vec", coordinate ? Value(at.position) : Value()}}},
            {"Ok", coordinate.has_value()}};
}

std::optional<Coordinate> coordinate_of(const Value& body) {
    if (!flag_of(body, "Ok")) return std::nullopt;
    const Value& at = body.at("Coord");
    return Coordinate{.position = at.at("Vec").get<decltype(Coordinate::position)>(),
                      .error = number_of<double>(at, "Error"),
                      .adjustment = number_of<double>(at, "Adjustment"),
                      .height = number_of<double>(at, "Height")};
}

}  // namespace memberlist::serf::rpc
