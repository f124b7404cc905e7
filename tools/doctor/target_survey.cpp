#include "doctor/target_survey.hpp"

#include <algorithm>
#include <future>

#include "cli/route_options.hpp"
#include "doctor/other_program.hpp"
#include "node_client/endpoints.hpp"
#include "node_client/examination.hpp"
#include "node_client/other_transport.hpp"

namespace memberlist::tools {

namespace {

class Surveyor {
public:
    Surveyor(asio::io_context& io, const ObserveOptions& options) : io_(io), options_(options) {}

    TargetSurvey run(ListFetcher& fetcher) {
        for (const std::string& text : options_.targets) add_target(text);
        const auto address_of = [&](std::size_t number) -> std::optional<SocketAddress> {
            const Place& place = places_[number];
            if (has_answered(survey_.targets[place.target]) && live_.contains(place.address))
                return std::nullopt;
            return place.address;
        };
        fetcher.fetch(places_.size(), address_of, std::bind_front(&Surveyor::take, this));
        for (const Place& place : places_) note_if_astray(place);
        explain_misunderstandings();
        return std::move(survey_);
    }

private:
    struct Place {
        std::size_t target = 0;
        SocketAddress address;
        std::string error{};
    };

    static bool has_answered(const ObservedTarget& target) {
        return target.answer == StreamAnswer::understood && target.lists_members;
    }

    void add_target(const std::string& text) {
        const auto addresses = resolve_nodes(text, default_port(options_.route.framing));
        survey_.targets.push_back({.text = text, .is_resolved = addresses.has_value()});
        if (!addresses) return void(survey_.targets.back().error = addresses.error().message());
        if (places_.empty()) survey_.first_addresses = *addresses;
        for (const SocketAddress& address : *addresses)
            places_.push_back({survey_.targets.size() - 1, address});
    }

    // Records the reply from one address. If a target has several addresses, it keeps the most
    // informative reply.
    void take(std::size_t number, StreamReply& reply) {
        Place& place = places_[number];
        place.error = reply.error;
        ObservedTarget& target = survey_.targets[place.target];
        const bool is_better = !target.address || (!has_answered(target) && reply.view) ||
                               (!is_listening(target.answer) && is_listening(reply.answer));
        if (is_better)
            target = {.text = target.text,
                      .answer = reply.answer,
                      .error = reply.error,
                      .lists_members = false,
                      .address = place.address,
                      .failure = reply.failure,
                      .answers_stream_ping = reply.answers_ping};
        if (!reply.view) return;
        for (const auto& [name, entry] : *reply.view) {
            if (entry.state == NodeState::left) continue;
            target.lists_members = true;
            if (entry.is_live()) live_.insert(entry.address);
            if (names_.emplace(name, entry.address).second)
                survey_.listed.push_back({.name = name, .address = entry.address, .state = entry.state});
        }
    }

    // Notes an address that failed, although another address of the same target answered. Skips
    // listed members, which get findings of their own, and addresses of the other IP family, which
    // may belong to the same host.
    void note_if_astray(const Place& place) {
        ObservedTarget& target = survey_.targets[place.target];
        if (place.error.empty() || !has_answered(target) || !target.address ||
            target.address->ip.is_v4() != place.address.ip.is_v4() ||
            std::ranges::count(survey_.listed, place.address, &ObservedMember::address) > 0)
            return;
        target.failing_addresses.push_back(place.address.to_string());
        if (target.error.empty()) target.error = place.error;
    }

    // Looks for the reason why targets have accepted our connection, but have listed no members.
    void explain_misunderstandings() {
        std::vector<ObservedTarget*> unexplained;
        for (ObservedTarget& target : survey_.targets) {
            const bool has_reason = target.answer == StreamAnswer::too_large || target.answers_stream_ping;
            if (!has_answered(target) && is_listening(target.answer) && !has_reason && target.address)
                unexplained.push_back(&target);
        }
        int guesses_left = 3;
        for (ObservedTarget* target : unexplained) {
            if (target->answer != StreamAnswer::understood && guesses_left-- > 0)
                target->other_transport =
                    other_transport({*target->address}, options_.frame, options_.route, options_.timeout);
        }
        try_pings(unexplained);
        Tasks tasks;
        for (ObservedTarget* target : unexplained) {
            const bool is_node = target->answers_stream_ping || target->answers_packets;
            if (!options_.route.framing && !is_node) tasks.push_back(recognize(*target, {*target->address}));
        }
        run_all(io_, std::move(tasks));
    }

    // Pings the targets that seem to have another label or key, because an answer rules that out.
    // An examination blocks, so each has a thread.
    void try_pings(const std::vector<ObservedTarget*>& targets) {
        const Duration timeout = std::min<Duration>(options_.timeout, examination_timeout_max);
        std::vector<std::pair<ObservedTarget*, std::future<Examination>>> examinations;
        for (ObservedTarget* target : targets) {
            if (!may_answer_pings(target->answer, target->failure) || !target->other_transport.empty())
                continue;
            const Contact contact{*target->address, options_.frame, options_.route, timeout};
            examinations.emplace_back(
                target, std::async(std::launch::async, [contact] { return examine(contact, ""); }));
        }
        for (auto& [target, examination] : examinations) {
            const Evidence evidence = examination.get().evidence;
            target->remedy = evidence.remedy;
            target->answers_stream_ping = evidence.stream == StreamAnswer::understood;
            target->answers_packets = evidence.answers_packets == true;
        }
    }

    asio::awaitable<void> recognize(ObservedTarget& target, std::vector<SocketAddress> addresses) {
        std::string other = co_await recognize_other_program(io_, std::move(addresses), options_.timeout);
        if (other.empty()) co_return;
        target.answer = StreamAnswer::not_memberlist;
        target.error = std::move(other);
    }

    asio::io_context& io_;
    const ObserveOptions& options_;
    TargetSurvey survey_;
    std::vector<Place> places_;
    std::set<std::pair<std::string, SocketAddress>> names_;
    std::set<SocketAddress> live_;
};

}  // namespace

TargetSurvey survey_targets(asio::io_context& io, const ObserveOptions& options, ListFetcher& fetcher) {
    return Surveyor(io, options).run(fetcher);
}

}  // namespace memberlist::tools
