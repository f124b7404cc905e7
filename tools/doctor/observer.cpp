#include "doctor/observer.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <ctime>
#include <random>

#include "common/endpoints.hpp"
#include "common/route_options.hpp"
#include "common/udp_drops.hpp"
#include "debug/other_transport.hpp"
#include "doctor/member_pinger.hpp"
#include "doctor/other_program.hpp"
#include "doctor/stream_question.hpp"

namespace memberlist::tools {

namespace {

using Tasks = std::vector<asio::awaitable<void>>;

constexpr std::size_t every_pair_up_to = 16;  // members
constexpr std::size_t helpers = 3;            // asked about each member of a larger cluster
constexpr std::size_t misunderstood_max = 3;  // targets that are asked for their transport
constexpr std::size_t listed_max = 100'000;
constexpr std::size_t answers_bytes_max = 128 * 1024 * 1024;  // of all members together
constexpr std::size_t entries_max = 200'000;                  // in all lists together

class Observer {
public:
    explicit Observer(const ObserveOptions& options) : options_(options), frame_(options.frame) {
        frame_.limits.push_pull_nodes = listed_max;
        seen_.uses_udp = !options.route.framing;
        seen_.packet_bytes = seen_.uses_udp ? options.packet_bytes : 0;  // TCP carries any size
    }

    Observations run() {
        ask_targets();
        seen_.members = choose_sample(std::move(listed_), options_.members_max);
        for (const ObservedMember& member : seen_.members) {
            if (seen_.uses_udp) pingers_.push_back(make_pinger(member));
        }
        seen_.time = std::time(nullptr);
        ask_members();
        watch_members();
        look_again();
        if (seen_.uses_udp) read_buffer_drops();
        if (!seen_.uses_udp && options_.tests_way_back) test_way_back();
        return std::move(seen_);
    }

private:
    std::unique_ptr<MemberPinger> make_pinger(const ObservedMember& member) {
        return std::make_unique<MemberPinger>(
            io_, MemberPinger::Settings{frame_, options_.timeout, seen_.accusations, options_.route}, member);
    }

    // Runs all tasks at once, until the last one ends.
    void run_all(Tasks tasks) {
        std::size_t running = tasks.size();
        if (running == 0) return;
        for (auto& task : tasks)
            asio::co_spawn(io_, std::move(task), [&](const std::exception_ptr& failure) {
                if (failure) std::rethrow_exception(failure);
                if (--running == 0) io_.stop();
            });
        io_.restart();
        io_.run();
    }

    void ask_targets() {
        seen_.targets.reserve(options_.targets.size());
        Tasks tasks;
        for (const std::string& text : options_.targets) {
            ObservedTarget& target = seen_.targets.emplace_back(ObservedTarget{.text = text});
            auto addresses = resolve(io_, text, default_port(options_.route.framing));
            if (addresses) {
                if (first_target_.empty()) first_target_ = *addresses;
                tasks.push_back(ask_target(target, std::move(*addresses)));
            } else {
                target.is_resolved = false;
                target.error = addresses.error().message();
            }
        }
        run_all(std::move(tasks));
        seen_.listed = listed_.size();
        for (const auto& [target, addresses] : misunderstood_)
            target->other_transport = other_transport(addresses, frame_, options_.route, options_.timeout);
    }

    asio::awaitable<void> ask_target(ObservedTarget& target, std::vector<SocketAddress> addresses) {
        const StreamReply reply =
            co_await ask_for_members(io_, frame_, addresses, options_.timeout, options_.route);
        target.answer = reply.answer;
        target.error = reply.error;
        const bool is_listening = reply.answer != StreamAnswer::none && reply.answer != StreamAnswer::refused;
        if (is_listening && !reply.view && misunderstood_.size() < misunderstood_max)
            misunderstood_.emplace_back(&target, addresses);
        if (is_listening && seen_.uses_udp && (!reply.view || reply.view->empty())) {
            std::string other = co_await recognize_other_program(io_, std::move(addresses), options_.timeout);
            if (!other.empty()) {
                target.answer = StreamAnswer::not_memberlist;
                target.error = std::move(other);
            }
        }
        if (!reply.view) co_return;
        view_bytes_ = std::max(view_bytes_, reply.view_bytes);
        target.lists_members = false;
        for (const auto& [name, entry] : *reply.view) {
            if (entry.state == NodeState::left) continue;
            target.lists_members = true;
            if (names_.emplace(name, entry.address).second)
                listed_.push_back({.name = name, .address = entry.address, .state = entry.state});
        }
    }

    // How many members are asked for their lists, so that these fit into memory even if the members
    // send much more than the targets did.
    std::size_t limit_views() {
        constexpr std::size_t views_min = 3;
        constexpr std::size_t reserve_bytes = 1024 * 1024;
        const std::size_t answer_bytes = 2 * view_bytes_ + reserve_bytes;
        wire::Limits& limits = frame_.limits;
        for (std::size_t* limit : {&limits.stream_message_bytes, &limits.decompressed_bytes,
                                   &limits.compressed_bytes, &limits.sealed_stream_bytes})
            *limit = std::min(*limit, answer_bytes);
        return std::max(views_min, std::min(answers_bytes_max / answer_bytes,
                                            entries_max / std::max<std::size_t>(1, names_.size())));
    }

    void ask_members() {
        const std::size_t views = limit_views();
        Tasks tasks;
        for (std::size_t i = 0; i < seen_.members.size(); ++i) {
            if (seen_.uses_udp) {
                tasks.push_back(ping_member(i));
                tasks.push_back(ping_any_name(i));
            } else {
                tasks.push_back(ping_over_streams(seen_.members[i]));
            }
            tasks.push_back(ask_over_stream(seen_.members[i], i < views));
        }
        run_all(std::move(tasks));
        for (ObservedMember& member : seen_.members) member.is_other_node &= !member.answers_packets;
    }

    asio::awaitable<void> ping_member(std::size_t index) {
        ObservedMember& member = seen_.members[index];
        member.answers_packets = co_await pingers_[index]->ping(member.name);
    }

    asio::awaitable<void> ping_any_name(std::size_t index) {
        seen_.members[index].is_other_node = co_await pingers_[index]->ping("");
    }

    asio::awaitable<void> ping_over_streams(ObservedMember& member) {
        member.answers_packets = co_await answers_to(member.address, member.name);
        if (member.answers_packets) co_return;
        member.is_other_node = co_await answers_to(member.address, "");
        // The first ping may have failed by chance.
        if (member.is_other_node) member.answers_packets = co_await answers_to(member.address, member.name);
    }

    asio::awaitable<bool> answers_to(SocketAddress address, std::string_view name) {
        const StreamReply reply =
            co_await ping_over_stream(io_, frame_, address, options_.timeout, options_.route, name);
        co_return reply.answer == StreamAnswer::understood;
    }

    asio::awaitable<void> ask_over_stream(ObservedMember& member, bool for_members) {
        std::vector<SocketAddress> addresses{member.address};
        StreamReply reply;
        if (for_members) {
            reply =
                co_await ask_for_members(io_, frame_, std::move(addresses), options_.timeout, options_.route);
        } else {
            reply = co_await ping_over_stream(io_, frame_, member.address, options_.timeout, options_.route);
        }
        member.stream = reply.answer;
        member.stream_error = std::move(reply.error);
        member.is_alertmanager = reply.is_alertmanager;
        member.first_view = std::move(reply.view);
        member.first_rings = std::move(reply.rings);
        note_rings_error(member, reply.rings_error);
    }

    // With other transports, the state may be that of any application.
    void note_rings_error(ObservedMember& member, const std::string& error) const {
        if (options_.route.framing == transports::Framing::dskit && !error.empty())
            member.rings_error = error;
    }

    // Tries paths and packet sizes, and listens to gossip, all at once.
    void watch_members() {
        const auto end = std::chrono::steady_clock::now() + options_.watch;
        Tasks tasks;
        if (!seen_.members.empty()) tasks.push_back(wait_until(end));
        if (!seen_.uses_udp) return run_all(std::move(tasks));
        choose_paths();
        for (ObservedPath& path : seen_.paths) tasks.push_back(try_path(path));
        for (std::size_t i = 0; i < seen_.members.size(); ++i) {
            if (!seen_.members[i].answers_packets) continue;
            for (std::size_t eighths = 2; eighths <= 8; ++eighths)
                tasks.push_back(try_packet_size(i, options_.packet_bytes * eighths / 8));
            tasks.push_back(listen(i, end));
        }
        run_all(std::move(tasks));
    }

    // In a small cluster, every member is asked to ping every other. In a larger one, each is
    // pinged by some others; the sample is in random order.
    //
    // Pings carry gossip. Members are asked to ping only those that they list anyway, or else two
    // clusters would merge because the doctor looked at both.
    void choose_paths() {
        std::vector<std::size_t> answering;
        for (std::size_t i = 0; i < seen_.members.size(); ++i) {
            if (seen_.members[i].answers_packets && seen_.members[i].first_view) answering.push_back(i);
        }
        const std::size_t each = answering.size() <= every_pair_up_to ? answering.size() : helpers;
        for (std::size_t to = 0; to < seen_.members.size(); ++to) {
            if (seen_.members[to].is_other_node) continue;
            for (std::size_t i = 1; i <= each; ++i) {
                const std::size_t from = answering[(to + i) % answering.size()];
                if (from != to && lists(seen_.members[from], seen_.members[to]))
                    seen_.paths.push_back({.from = from, .to = to});
            }
        }
    }

    static bool lists(const ObservedMember& viewer, const ObservedMember& member) {
        const auto entry = viewer.first_view->find(member.name);
        return entry != viewer.first_view->end() && entry->second.is_live() &&
               entry->second.address == member.address;
    }

    asio::awaitable<void> try_path(ObservedPath& path) {
        MemberPinger& from = *pingers_[path.from];
        MemberPinger& to = *pingers_[path.to];
        path.is_answered = co_await from.reaches(seen_.members[path.to]);
        if (path.is_answered || !seen_.members[path.to].answers_packets) co_return;
        path.passes_forward = co_await to.hears(from);
        path.passes_back = co_await from.hears(to);
    }

    asio::awaitable<void> try_packet_size(std::size_t index, std::size_t bytes) {
        const bool is_answered = co_await pingers_[index]->ping_with(bytes);
        std::size_t& largest = seen_.members[index].packet_bytes;
        if (is_answered) largest = std::max(largest, bytes);
    }

    asio::awaitable<void> wait_until(std::chrono::steady_clock::time_point end) {
        asio::steady_timer timer(io_, end);
        std::error_code ignored;
        co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }

    // Answers to pings carry gossip, and with it suspicions.
    asio::awaitable<void> listen(std::size_t index, std::chrono::steady_clock::time_point end) {
        constexpr std::chrono::milliseconds pause{250};
        while (std::chrono::steady_clock::now() < end) {
            co_await pingers_[index]->ping(seen_.members[index].name);
            co_await wait_until(std::chrono::steady_clock::now() + pause);
        }
    }

    void look_again() {
        Tasks tasks;
        for (ObservedMember& member : seen_.members) {
            if (member.first_view) tasks.push_back(ask_again(member));
        }
        run_all(std::move(tasks));
    }

    asio::awaitable<void> ask_again(ObservedMember& member) {
        std::vector<SocketAddress> addresses{member.address};
        StreamReply reply =
            co_await ask_for_members(io_, frame_, std::move(addresses), options_.timeout, options_.route);
        member.last_view = std::move(reply.view);
        member.last_rings = std::move(reply.rings);
        note_rings_error(member, reply.rings_error);
    }

    // This comes last, so that a member that it stalls causes no other finding.
    void test_way_back() {
        ObservedMember* chosen = nullptr;
        for (ObservedMember& member : seen_.members) {
            const bool is_target = std::ranges::count(first_target_, member.address) > 0;
            if (member.answers_packets && (chosen == nullptr || is_target)) chosen = &member;
        }
        Tasks tasks;
        if (chosen != nullptr) tasks.push_back(ask_to_dial_back(*chosen));
        run_all(std::move(tasks));
    }

    asio::awaitable<void> ask_to_dial_back(ObservedMember& member) {
        const auto pinger = make_pinger(member);
        member.dials_back = co_await pinger->dials_back();
    }

    void read_buffer_drops() {
        for (std::size_t i = 0; i < seen_.members.size(); ++i) {
            ObservedMember& member = seen_.members[i];
            if (pingers_[i]->is_on_this_host()) member.buffer_drops = udp_buffer_drops(member.address);
        }
    }

    const ObserveOptions& options_;
    frame::FrameConfig frame_;
    Observations seen_;
    std::set<std::pair<std::string, SocketAddress>> names_;
    std::vector<ObservedMember> listed_;
    std::vector<SocketAddress> first_target_;
    std::vector<std::pair<ObservedTarget*, std::vector<SocketAddress>>> misunderstood_;
    std::size_t view_bytes_ = 0;  // of the longest list from a target
    asio::io_context io_;
    std::vector<std::unique_ptr<MemberPinger>> pingers_;  // with UDP, one per member
};

}  // namespace

std::vector<ObservedMember> choose_sample(std::vector<ObservedMember> members, std::size_t most) {
    std::shuffle(members.begin(), members.end(), std::mt19937{std::random_device{}()});
    if (members.size() <= most) return members;
    const auto healthy = std::partition(members.begin(), members.end(), [](const ObservedMember& member) {
        return member.state != NodeState::alive;
    });
    const auto troubled = static_cast<std::size_t>(healthy - members.begin());
    const auto surplus = static_cast<std::ptrdiff_t>(troubled - std::min(troubled, most / 2));
    // If there are too few others, troubled ones fill the rest.
    std::rotate(healthy - surplus, healthy, members.end());
    members.resize(most);
    return members;
}

Observations observe(const ObserveOptions& options) { return Observer(options).run(); }

}  // namespace memberlist::tools
