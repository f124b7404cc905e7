#include "consul/services.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "consul/api_calls.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

using serf::ConsulService;

namespace {

bool is_word(std::string_view text) {
    return !text.empty() && text.size() <= 128 && std::ranges::all_of(text, is_word_letter);
}

bool is_utf8(std::string_view text) { return render_text(text, text.size(), TextForm::utf8) == text; }

bool is_dotted_name(std::string_view text, std::size_t bytes_max) {
    return !text.empty() && text.size() <= bytes_max &&
           std::ranges::all_of(text, [](char c) { return is_word_letter(c) || c == '.'; });
}

bool is_number(std::string_view text) { return text.find_first_not_of("0123456789") == text.npos; }

// Splits a DNS name at its dots. Returns at least one label, which may be empty.
std::vector<std::string_view> labels_of(std::string_view name) {
    if (name.ends_with('.')) name.remove_suffix(1);
    std::vector<std::string_view> labels;
    for (std::size_t dot = 0; dot != name.npos; name.remove_prefix(dot + 1)) {
        dot = name.find('.');
        labels.push_back(name.substr(0, dot));
    }
    return labels;
}

bool is_service_address(const std::string& text) {
    const auto ip = IpAddress::parse(text);
    if (ip) return !ip->is_unspecified() && ip->to_string() != "255.255.255.255";
    return is_dotted_name(text, 253) && may_be_host(text);
}

std::optional<TimePoint> expiry_of(TimePoint now, const ConsulService& service) {
    if (!service.health_ttl) return std::nullopt;
    // The time to live is capped, so that adding it to `now` cannot overflow.
    return now + std::min<Duration>(*service.health_ttl, std::chrono::years(10));
}

// Sets the service's health and note (the output of its check). Returns whether there is a change
// to write to Consul. The service's clients act on its health, so only a change of the note alone
// may be deferred.
bool report_health(TimePoint now, WantedService& wanted, serf::ConsulHealth health, const std::string& note) {
    wanted.next_note.drop();
    if (wanted.service.health != health) {
        wanted.service.health = health;
        wanted.note = note;
        return true;
    }
    if (wanted.note != note) wanted.next_note.hold(note);
    return release_note(now, wanted);
}

Error no_such_service(std::string_view name) {
    return {Errc::invalid_argument, "this node has no service " + in_quotes(name)};
}

// Consul: agent/structs/structs.go validateMetaPair.
std::string fault_of(const ConsulService& service) {
    if (!is_dotted_name(service.name, 128) || service.name == "consul")
        return "needs a name of 1 to 128 letters, digits, dots, - and _, other than consul";
    if (service.port == 0) return "needs a port from 1 to 65535";
    if (!service.address.empty() && !is_service_address(service.address))
        return "needs an IP address or a host name without a port, not " + in_quotes(service.address);
    if (service.weights.passing == 0) return "needs a weight of at least 1 while it is passing";
    if (service.health_ttl && *service.health_ttl <= Duration::zero())
        return "needs a positive health_ttl, or none";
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

}  // namespace

std::string id_of(const ConsulService& service) { return service.name + ':' + std::to_string(service.port); }

WantedService wanted_from(TimePoint now, ConsulService service) {
    // As with Consul's checks that have a time to live, nothing is known before the first report.
    if (service.health_ttl && !service.health) service.health = serf::ConsulHealth::critical;
    const auto expires = expiry_of(now, service);
    return {.service = std::move(service), .expires = expires};
}

bool may_be_host(const std::string& text) {
    if (IpAddress::parse(text)) return true;
    const std::vector<std::string_view> labels = labels_of(text);
    const auto is_label = [](std::string_view label) {
        return label.size() <= 63 && label.find_first_not_of("-_") != label.npos;
    };
    // A name that ends in a number is a port, or an address with a typo (RFC 1123, 2.1). Only a
    // longer number can be meant: Docker names its hosts with twelve hexadecimal digits.
    const bool ends_in_number = is_number(labels.back()) && labels.back().size() < 12;
    // Any other last label can be real, however much the rest looks like an address: 1.2.3.de is in
    // public DNS, and a private zone or a search domain may have shorter labels.
    return std::ranges::all_of(labels, is_label) && !ends_in_number;
}

Result<void> check_services(std::span<const ConsulService> services) {
    std::set<std::string> ids;
    for (const ConsulService& service : services) {
        const std::string fault = ids.insert(id_of(service)).second ? fault_of(service) : "is listed twice";
        if (!fault.empty())
            return Error{Errc::invalid_argument, "the service " + in_quotes(service.name) + " " + fault};
    }
    return {};
}

Result<bool> set_health(TimePoint now, std::span<WantedService> all, std::string_view name,
                        serf::ConsulHealth health, std::string_view note) {
    constexpr std::size_t note_bytes_max = 4'096;  // Consul's check_output_max_size
    const std::string output = render_text(note, note_bytes_max, TextForm::utf8);
    bool is_known = false;
    bool has_changed = false;
    for (WantedService& wanted : all) {
        if (wanted.service.name != name && id_of(wanted.service) != name) continue;
        is_known = true;
        has_changed |= report_health(now, wanted, health, output);
        wanted.expires = expiry_of(now, wanted.service);
    }
    if (!is_known) return no_such_service(name);
    return has_changed;
}

Result<bool> update_service(std::span<WantedService> all, const ConsulService& service) {
    const auto found =
        std::ranges::find(all, id_of(service), [](const auto& any) { return id_of(any.service); });
    if (found == all.end()) return no_such_service(id_of(service));
    ConsulService& current = found->service;
    ConsulService updated = service;
    updated.health = current.health;
    updated.health_ttl = current.health_ttl;
    if (auto checked = check_services({&updated, 1}); !checked) return checked.error();
    const auto listed_parts = [](const ConsulService& of) {
        return std::tie(of.tags, of.meta, of.address, of.weights.passing, of.weights.warning);
    };
    const bool has_changed = listed_parts(updated) != listed_parts(current);
    current = std::move(updated);
    return has_changed;
}

bool release_note(TimePoint now, WantedService& wanted) {
    std::optional<std::string> note = wanted.next_note.take(now);
    if (!note) return false;
    wanted.note = std::move(*note);
    return true;
}

void make_critical(WantedService& wanted, std::string note) {
    wanted.note = std::move(note);
    wanted.service.health = serf::ConsulHealth::critical;
    wanted.expires.reset();
    // Reset the schedule of deferred notes (outputs of the check), so that no older note replaces
    // this one, and the note of the next health report is written at once.
    wanted.next_note = {};
}

bool expire(TimePoint now, WantedService& wanted) {
    if (!wanted.expires || now < *wanted.expires) return false;
    const auto ttl_ms = wanted.service.health_ttl.value_or(Duration::zero()) / std::chrono::milliseconds(1);
    make_critical(wanted, "the program has not reported its health for " + std::to_string(ttl_ms) + " ms");
    return true;
}

}  // namespace memberlist::consul
