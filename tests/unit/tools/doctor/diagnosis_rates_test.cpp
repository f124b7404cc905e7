// How often the doctor is right if packets get lost at random. The doctor's questions go through a
// model of the network into its real logs, and its real rules judge what they have recorded.
#include <algorithm>
#include <random>

#include "doctor/ping_log.hpp"
#include "observation_fixture.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t member_count = 5;
constexpr std::size_t faulty = 4;             // n5
constexpr std::size_t doctor = member_count;  // on a host of its own

enum class Fault : std::uint8_t { none, udp_closed, tcp_closed, small_mtu, pair_cut, crashed, stalls };

struct Condition {
    Fault fault = Fault::none;
    unsigned loss_percent = 0;         ///< Of all packets.
    unsigned faulty_loss_percent = 0;  ///< Further loss on the link of n5, in each direction.
};

class Recording {
public:
    Recording(const Condition& condition, unsigned seed) : condition_(condition), random_(seed) {}

    Observations run() {
        Observations seen = healthy_cluster({"n1", "n2", "n3", "n4", "n5"});
        for (std::size_t i = 0; i < member_count; ++i) observe(i, seen.members[i]);
        std::erase_if(seen.paths, [&](const ObservedPath& path) {
            return !seen.members[path.from].answers_packets || !seen.members[path.from].first_view;
        });
        for (ObservedPath& path : seen.paths) {
            const std::size_t from = path.from;
            const std::size_t to = path.to;
            path.is_answered = repeats({doctor, from, to, from, doctor});
            if (path.is_answered || !seen.members[to].answers_packets) continue;
            path.passes_forward = repeats({doctor, to, doctor, from, to, doctor});
            path.passes_back = repeats({doctor, from, doctor, to, from, doctor});
        }
        return seen;
    }

private:
    using Hosts = std::vector<std::size_t>;

    bool has(Fault fault, std::size_t member) const { return condition_.fault == fault && member == faulty; }

    bool survives_loss(std::size_t from, std::size_t to) {
        const bool is_on_faulty_link = from == faulty || to == faulty;
        return random_() % 100 >= condition_.loss_percent &&
               (!is_on_faulty_link || random_() % 100 >= condition_.faulty_loss_percent);
    }

    // Whether a packet makes all hops, from each host to the next.
    bool passes(const Hosts& hosts, std::size_t bytes = 0) {
        for (std::size_t i = 1; i < hosts.size(); ++i) {
            const std::size_t from = hosts[i - 1];
            const std::size_t to = hosts[i];
            const bool is_cut = has(Fault::pair_cut, std::max(from, to)) && std::min(from, to) == 3;
            const bool is_blocked = has(Fault::udp_closed, to) || has(Fault::crashed, to) ||
                                    (has(Fault::small_mtu, to) && bytes > 1200);
            if (is_cut || is_blocked || !survives_loss(from, to)) return false;
        }
        return true;
    }

    bool repeats(const Hosts& hosts) {
        for (std::uint32_t attempt = 0; attempt < PingLog::attempts_max; ++attempt) {
            if (passes(hosts)) return true;
        }
        return false;
    }

    bool ping(std::size_t member, PingLog& log, std::size_t bytes = 0) {
        const std::uint32_t question = log.open(PingLog::Answerer::member);
        for (std::uint32_t attempt = 0; attempt < PingLog::attempts_max; ++attempt) {
            const std::uint32_t seq_no = log.on_sent(question, {});
            if (!passes({doctor, member, doctor}, bytes)) continue;
            const auto stall = has(Fault::stalls, member) ? random_() % 1000 : 0;
            log.on_answer(seq_no, PingLog::Time(1ms * (1 + stall)));
            return true;
        }
        return false;
    }

    StreamAnswer connect(std::size_t member) {
        for (int dial = 0; dial < 16 && !has(Fault::tcp_closed, member); ++dial) {
            if (survives_loss(doctor, member) && survives_loss(member, doctor))
                return has(Fault::crashed, member) ? StreamAnswer::refused : StreamAnswer::understood;
        }
        return StreamAnswer::none;
    }

    void observe(std::size_t index, ObservedMember& member) {
        PingLog log;
        member.stream = connect(index);
        if (member.stream != StreamAnswer::understood) member.first_view = member.last_view = std::nullopt;
        member.answers_packets = ping(index, log);
        member.is_other_node = !member.answers_packets && ping(index, log);
        member.packet_bytes = 0;
        if (!member.answers_packets && !member.is_other_node) return;
        for (std::size_t bytes = 350; bytes <= 1400 && member.answers_packets; bytes += 175) {
            if (ping(index, log, bytes)) member.packet_bytes = bytes;
        }
        bool is_answered = true;
        for (int turn = 0; turn < 12; ++turn) is_answered = ping(index, log);
        if (!is_answered) member.pace = Pace::stopped;
        member.pings = log.count();
        member.slowest_answer = log.slowest_answer();
    }

    Condition condition_;
    std::mt19937 random_;
};

// Of 400 runs, how many have a finding of the kind `right`, and how many name another cause.
struct Rates {
    int right = 0;
    int wrong = 0;
};

Rates rates_of(const Condition& condition, std::string_view right) {
    const bool has_loss = condition.loss_percent >= 10 || condition.faulty_loss_percent > 0;
    Rates rates;
    for (unsigned seed = 0; seed < 400; ++seed) {
        const auto findings = diagnose(Recording(condition, seed).run());
        rates.right += std::ranges::count(findings, right, &Finding::kind) > 0;
        rates.wrong += std::ranges::any_of(findings, [&](const Finding& finding) {
            return finding.kind != right && !(has_loss && finding.kind == "loss");
        });
    }
    return rates;
}

TEST_CASE("the doctor names a fault, and no other, with and without loss", "[tools][doctor]") {
    const auto [fault, kind] = GENERATE(table<Fault, std::string_view>({{Fault::udp_closed, "udp-blocked"},
                                                                        {Fault::tcp_closed, "tcp-blocked"},
                                                                        {Fault::small_mtu, "packet-size"},
                                                                        {Fault::pair_cut, "no-path"},
                                                                        {Fault::crashed, "unreachable"},
                                                                        {Fault::stalls, "slow"}}));
    const unsigned loss = GENERATE(0U, 10U);
    INFO(kind << " at " << loss << " % loss");
    const Rates rates = rates_of({.fault = fault, .loss_percent = loss}, kind);
    CHECK(rates.right >= 392);
    CHECK(rates.wrong <= 2);
}

TEST_CASE("the doctor names loss, and no other cause for it", "[tools][doctor]") {
    const auto [loss, faulty_loss] =
        GENERATE(table<unsigned, unsigned>({{10, 0}, {20, 0}, {40, 0}, {0, 20}, {10, 20}, {0, 40}}));
    INFO(loss << " % everywhere, and " << faulty_loss << " % at n5");
    const Rates rates = rates_of({.loss_percent = loss, .faulty_loss_percent = faulty_loss}, "loss");
    CHECK(rates.right >= 380);
    CHECK(rates.wrong <= 4);
}

TEST_CASE("a network that loses one packet in a hundred seldom has a finding", "[tools][doctor]") {
    CHECK(rates_of({}, "").wrong == 0);
    CHECK(rates_of({.loss_percent = 1}, "").wrong <= 4);
}

}  // namespace
}  // namespace memberlist::tools
