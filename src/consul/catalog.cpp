#include "consul/catalog.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "base/backoff.hpp"
#include "files/saved_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

namespace {

using Json = nlohmann::json;
using serf::ConsulService;

// Tells our entries from those that others have made for this node.
constexpr const char* marker_key = "registered-by";
constexpr const char* marker_value = "memberlist";

std::string in_quotes(std::string_view text) { return render_text(text, name_bytes_shown, TextForm::quoted); }

std::string id_of(const ConsulService& service) { return service.name + ':' + std::to_string(service.port); }

bool is_word_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

bool is_word(std::string_view text) {
    return !text.empty() && text.size() <= 128 && std::ranges::all_of(text, is_word_letter);
}

bool is_utf8(std::string_view text) { return render_text(text, text.size(), TextForm::utf8) == text; }

std::string url_encoded(std::string_view text) {
    std::string encoded;
    for (const char c : text) {
        const std::string letter(1, c);
        encoded += is_word_letter(c) ? letter : '%' + to_hex(as_bytes(letter));
    }
    return encoded;
}

// Consul: agent/structs/structs.go validateMetaPair.
std::string fault_of(const ConsulService& service) {
    if (!is_word(service.name) || service.name == "consul")
        return "needs a name of 1 to 128 letters, digits, - and _, other than consul";
    if (service.port == 0) return "needs a port from 1 to 65535";
    if (!std::ranges::all_of(service.tags, is_utf8)) return "has a tag that is not UTF-8";
    if (service.meta.size() > 63) return "has more than 63 pairs of metadata";
    for (const auto& [key, value] : service.meta) {
        if (key.starts_with("consul-") || key == marker_key) return "has the reserved key " + in_quotes(key);
        if (!is_word(key)) return "has the key " + in_quotes(key) + "; use 1 to 128 letters, digits, - and _";
        if (value.size() > 512 || !is_utf8(value))
            return "needs at most 512 bytes of UTF-8 for " + in_quotes(key);
    }
    return {};
}

// Null if there is none.
const Json& field(const Json& object, const std::string& name) {
    static const Json none;
    return object.contains(name) ? object[name] : none;
}

std::string text_field(const Json& object, const std::string& name) {
    const Json& value = field(object, name);
    return value.is_string() ? value.get<std::string>() : "";
}

bool is_ours(const Json& entry) { return text_field(field(entry, "Meta"), marker_key) == marker_value; }

Json entry_of(const ConsulService& service) {
    Json meta = service.meta;
    meta[marker_key] = marker_value;
    return {{"ID", id_of(service)},
            {"Service", service.name},
            {"Port", service.port},
            {"Tags", service.tags},
            {"Meta", std::move(meta)}};
}

// Go writes an empty list as null.
bool is_as_wanted(const Json& entry, const Json& wanted) {
    const auto fields = wanted.items();
    return std::all_of(fields.begin(), fields.end(), [&](const auto& one) {
        const Json& found = field(entry, one.key());
        return found == one.value() || (found.empty() && one.value().empty());
    });
}

class Catalog {
public:
    Catalog(const serf::Member& self, Ask ask) : self_(self), ask_(ask) {}

    // catalog/node would hide our entries, because it checks the token against their ids.
    Result<Json> read_node() const {
        auto found = read("catalog/node-services/");
        if (!found) return found;
        if (!field(*found, "Node").is_object()) return unlisted();
        const std::string id = text_field(field(*found, "Node"), "ID");
        if (id.empty() || id == tag("id")) return found;
        return Error{Errc::remote_error, "the catalog's node " + in_quotes(self_.name) +
                                             " has another id than this node; keep the id across restarts, "
                                             "or run 'consul force-leave' while this node is stopped"};
    }

    // Without this check, DNS would give out the service even after a crash.
    Result<void> require_health() const {
        const auto checks = read("health/node/");
        if (!checks) return checks.error();
        const auto is_gossip = [](const Json& check) { return text_field(check, "CheckID") == "serfHealth"; };
        return std::any_of(checks->begin(), checks->end(), is_gossip) ? Result<void>() : unlisted();
    }

    Result<void> add(const Json& entry) const {
        return write(
            "register", entry,
            {{"Address", self_.address.ip.to_string()}, {"SkipNodeUpdate", true}, {"Service", entry}});
    }

    // An empty id would remove the whole node.
    Result<void> remove(const Json& entry) const {
        const std::string id = text_field(entry, "ID");
        return id.empty() ? Result<void>() : write("deregister", entry, {{"ServiceID", id}});
    }

private:
    std::string tag(std::string_view name) const {
        const auto found = self_.tags.find(name);
        return found == self_.tags.end() ? "" : found->second;
    }

    std::string reading() const { return "node:read on " + in_quotes(self_.name); }

    // Consul hides a node from a token that may not read it.
    Error unlisted() const {
        return {
            Errc::unknown_node,
            "Consul does not list this node with the check serfHealth yet, or the token lacks " + reading()};
    }

    Result<Json> read(const std::string& path) const {
        return call({path + url_encoded(self_.name)}, reading());
    }

    Result<void> write(const std::string& verb, const Json& entry, Json body) const {
        body["Node"] = self_.name;
        body["Datacenter"] = tag("dc");
        const auto done = call({"catalog/" + verb, body.dump(-1, ' ', false, Json::error_handler_t::replace)},
                               "service:write on " + in_quotes(text_field(entry, "Service")));
        return done ? Result<void>() : done.error();
    }

    Result<Json> call(HttpRequest request, const std::string& permission) const {
        request.target = "/v1/" + request.target + "?dc=" + url_encoded(tag("dc"));
        if (!tag("ap").empty()) request.target += "&partition=" + url_encoded(tag("ap"));
        const auto answer = ask_(request);
        if (!answer) return answer.error();
        if (answer->status == 200) {
            Json parsed = Json::parse(answer->body, nullptr, false);
            if (!parsed.is_discarded()) return parsed;
            return Error{Errc::malformed_message, "the answer is not JSON; check CONSUL_HTTP_ADDR"};
        }
        const std::string said = "Consul answers " + std::to_string(answer->status) + " (" +
                                 render_text(trimmed(answer->body), error_bytes_shown, TextForm::printable) +
                                 ")";
        if (answer->status != 403)
            return Error{Errc::remote_error, said + (answer->status < 500 ? "; check CONSUL_HTTP_ADDR" : "")};
        return Error{Errc::refused_by_policy, said + "; set CONSUL_HTTP_TOKEN to a token with " + permission};
    }

    const serf::Member& self_;
    const Ask ask_;
};

void keep_first_error(Result<void>& first, Result<void> next) {
    if (first) first = std::move(next);
}

// If Consul has removed the node in between, registering has brought it back without its check.
Result<void> add_all(const Catalog& catalog, const std::vector<Json>& entries) {
    Result<void> result = catalog.require_health();
    if (!result) return result;
    for (const Json& entry : entries) keep_first_error(result, catalog.add(entry));
    auto checked = catalog.require_health();
    if (!checked && checked.error().code == Errc::unknown_node) {
        for (const Json& entry : entries) keep_first_error(result, catalog.remove(entry));
    }
    keep_first_error(result, std::move(checked));
    return result;
}

}  // namespace

Result<void> check_services(Services services) {
    std::set<std::string> ids;
    for (const ConsulService& service : services) {
        const std::string fault = ids.insert(id_of(service)).second ? fault_of(service) : "is listed twice";
        if (!fault.empty())
            return Error{Errc::invalid_argument, "the service " + in_quotes(service.name) + " " + fault};
    }
    return {};
}

Result<void> sync_catalog(const serf::Member& self, Services services, Ask ask) {
    const Catalog catalog(self, ask);
    const auto node = catalog.read_node();
    if (!node) return node.error();
    const Json& listed = field(*node, "Services");
    Result<void> result;
    std::vector<Json> missing;
    for (const ConsulService& service : services) {
        const auto found = std::find_if(listed.begin(), listed.end(), [&](const Json& entry) {
            return text_field(entry, "ID") == id_of(service);
        });
        if (found != listed.end() && !is_ours(*found)) {
            result = Error{Errc::remote_error,
                           "somebody else has registered " + id_of(service) + " for this node"};
        } else if (Json wanted = entry_of(service); found == listed.end() || !is_as_wanted(*found, wanted)) {
            missing.push_back(std::move(wanted));
        }
    }
    if (!missing.empty()) keep_first_error(result, add_all(catalog, missing));
    for (const Json& entry : listed) {
        if (is_ours(entry) && std::ranges::find(services, text_field(entry, "ID"), id_of) == services.end())
            keep_first_error(result, catalog.remove(entry));
    }
    const auto address = IpAddress::parse(text_field(field(*node, "Node"), "Address"));
    if (result && address && *address != self.address.ip)
        return Error{Errc::unknown_node,
                     "Consul still lists this node at " + address->to_string() +
                         ", and accepts a new address only 30 s after it has found the old one dead"};
    return result;
}

bool SyncSchedule::is_due(TimePoint now, std::uint32_t incarnation) {
    if (std::exchange(incarnation_, incarnation).value_or(incarnation) != incarnation) {
        if (!std::exchange(needs_second_look_, true)) due_ = now;
        failures_ = std::min<std::size_t>(failures_, 1);
        due_ = std::min(due_, now + std::chrono::seconds(5));
    }
    return now >= due_;
}

void SyncSchedule::on_synced(TimePoint now, bool has_succeeded) {
    failures_ = has_succeeded ? 0 : failures_ + 1;
    if (!has_succeeded) {
        due_ = now + Backoff{.longest = idle_pause}.after(failures_);
    } else {
        due_ = now + (std::exchange(needs_second_look_, false) ? idle_pause / 6 : idle_pause);
    }
}

}  // namespace memberlist::consul
