// One Replicator, whose members are played by the test. A cluster would repair many faults unseen.
#include "tables/replicator.hpp"

#include "support/catch.hpp"

namespace memberlist::tables {
namespace {

using namespace std::chrono_literals;
using Send = Outputs::Send;

// A map of one entry, or only its head.
Bytes message_of(Message::Type type, std::string_view writer = {}, Section::Kind kind = Section::snapshot,
                 std::uint64_t version = 1) {
    Bytes message = begin_message(type);
    Bytes record;
    append_record({version, "key", std::string(600, 'v')}, record);
    if (!writer.empty())
        append_section({.kind = kind,
                        .writer = writer,
                        .epoch = 7,
                        .version = version,
                        .map_bytes = record.size(),
                        .records = kind == Section::head ? BytesView() : BytesView(record)},
                       message);
    return message;
}

struct Member {
    std::function<Result<Bytes>(const Send&)> reply = [](const Send&) { return Errc::timed_out; };
    std::function<Presence()> presence = [] { return Presence::silent; };
    Duration round_trip = 2ms;
    std::size_t requests = 0;
    Bytes latest_news;

    void answers(const Result<Bytes>& answer) {
        reply = [answer](const Send&) { return answer; };
    }
};

struct Bench {
    explicit Bench(TableLimits limits = {}, bool is_ready = true)
        : node({"us", limits, {50ms, 1s, 1'500ms, 30s}, 1'000, Rng(1)}) {
        if (is_ready) node.syncs().on_node_ready();
    }

    Member& add(const std::string& name) {
        node.on_joined(now, name);
        return members[name];
    }
    void perform(const Send& send) {
        Member& member = members.at(send.member);
        if (send.kind == Send::ping) {
            const Presence presence = member.presence();
            due.emplace(now + member.round_trip,
                        [=, this] { node.on_ping_over(now, send.member, send.request, presence); });
        } else if (send.kind == Send::news) {
            member.latest_news = send.payload;
        } else {
            ++member.requests;
            const Result<Bytes> reply = member.reply(send);
            const std::error_code error = reply ? std::error_code() : reply.error().code;
            due.emplace(now + (error == Errc::timed_out ? send.timeout : member.round_trip), [=, this] {
                node.on_reply(now, send.member, send.request, error, reply ? *reply : Bytes());
            });
        }
    }
    // Returns early, with true, if a sync succeeds.
    bool epoch_for(Duration duration) {
        for (const TimePoint end = now + duration;;) {
            const Outputs out = node.advance(now);
            for (const Send& send : out.sends) perform(send);
            if (out.why_stuck) ++warnings;
            if (!out.ended_syncs.empty()) return !out.ended_syncs.front().result.code;
            if (now == end) return false;
            const TimePoint next = node.next_deadline(now);
            REQUIRE(next > now);
            now = std::min({end, next, due.empty() ? end : due.begin()->first});
            if (!due.empty() && due.begin()->first == now) due.extract(due.begin()).mapped()();
        }
    }
    bool sync(Duration timeout) {
        node.syncs().begin(now, OpId{1}, timeout);
        return epoch_for(timeout);
    }
    bool is_settled_for(const std::string& asker) {
        return node.on_request(now, asker, begin_message(Message::pull)) ==
               message_of(Message::settled_answer);
    }

    TimePoint now{1h};
    int warnings = 0;
    Replicator node;
    std::map<std::string, Member> members;
    std::multimap<TimePoint, std::function<void()>> due;
};

TEST_CASE("a member lacks the table only if it acks before and after the questions that it ignores") {
    Bench bench;
    Member& member = bench.add("a");
    member.presence = [] { return Presence::acks; };
    SECTION("a plain Go member") { CHECK(bench.sync(1'510ms)); }
    SECTION("two of three pings are lost") {
        member.presence = [pings = 0]() mutable {
            return ++pings % 3 == 0 ? Presence::acks : Presence::silent;
        };
        CHECK(bench.sync(1'510ms));
    }
    SECTION("it has greeted a connection") {
        member.presence = [] { return Presence::reads_requests; };
        CHECK_FALSE(bench.sync(1min));
    }
    SECTION("it pauses after each ack") {
        member.presence = [pings = 0]() mutable {
            return pings++ / 3 % 2 == 0 ? Presence::acks : Presence::silent;
        };
        CHECK_FALSE(bench.sync(1min));
    }
    SECTION("only a stream gets through") {
        member.reply = [](const Send& send) {
            return send.kind == Send::stream_request ? message_of(Message::answer)
                                                     : Result<Bytes>(Errc::timed_out);
        };
        CHECK_FALSE(bench.sync(1min));
    }
    SECTION("our questions fail before they leave") {
        member.reply = [](const Send& send) {
            return send.payload.front() == Message::pull ? Errc::limit_exceeded : Errc::timed_out;
        };
        CHECK_FALSE(bench.sync(1min));
    }
}

TEST_CASE("compares and pulls that fail at once are repeated with pauses") {
    Bench bench;
    const Message::Type failing = GENERATE(Message::compare, Message::pull);
    bench.add("a").reply = [&](const Send& send) -> Result<Bytes> {
        if (send.payload.front() == failing) return Errc::remote_error;
        return message_of(Message::settled_answer, "a", Section::head);
    };
    CHECK_FALSE(bench.sync(1min));
    CHECK(bench.members["a"].requests < 300);
    bench.members["a"].answers(message_of(Message::answer, "a"));
    REQUIRE(bench.sync(1s));
    CHECK(bench.node.syncs().is_caught_up());  // although its own sync was resting
}

TEST_CASE("a sync waits for the entries of a disputed writer until the dispute ends") {
    Bench bench;
    bench.node.set_disputed({{"b", bench.now + 1min}});
    bench.add("a").answers(message_of(Message::settled_answer, "b", Section::head));
    CHECK_FALSE(bench.sync(10s));
    bench.node.set_disputed({});
    CHECK(bench.sync(10s));
}

TEST_CASE("a member is not skipped before it has had its turn, however old the sync is") {
    const Poll poll{.begun = 5};
    CHECK(need_of({.standing = Holder{}, .failed = 4}, poll, 6, TimePoint(1h)) == Need::its_answer);
    CHECK(need_of({.standing = Holder{}, .failed = 7}, poll, 6, TimePoint(1h)) == Need::nothing);
}

TEST_CASE("it says nothing if a member ignores a node that has not joined yet") {
    Bench bench({}, false);
    bench.add("a").presence = [] { return Presence::acks; };
    bench.epoch_for(1min);
    bench.node.syncs().on_node_ready();
    CHECK_FALSE(bench.sync(1s));
}

TEST_CASE("an answer from before a member's return does not count for its new epoch") {
    Bench bench;
    bench.add("a").answers(message_of(Message::answer));
    bench.epoch_for(1ms);
    bench.node.on_gone(bench.now, "a");
    bench.add("a").answers(Errc::timed_out);
    bench.epoch_for(1s);
    CHECK_FALSE(bench.node.syncs().is_caught_up());
}

TEST_CASE("an unnamed member is skipped only while a holder speaks for it") {
    Bench bench;
    bench.add("holder").answers(message_of(Message::settled_answer));
    bench.add("silent");
    CHECK(bench.sync(10ms));
    bench.node.on_gone(bench.now, "holder");
    CHECK_FALSE(bench.sync(10s));
    bench.members["silent"].presence = [] { return Presence::acks; };
    CHECK(bench.sync(3s));
}

TEST_CASE("the first seed's holder does not speak for the members of a later seed") {
    Bench bench({}, false);
    for (const char* const name : {"a", "c"}) {
        bench.add(name).answers(message_of(Message::settled_answer));
        bench.node.on_news(bench.now, name, message_of(Message::news));
    }
    bench.epoch_for(100us);
    bench.add("b").answers(message_of(Message::settled_answer, "b"));
    bench.epoch_for(2ms);
    bench.node.syncs().on_node_ready();
    REQUIRE(bench.sync(10ms));
    CHECK(bench.node.view()->entries() == 1);
}

TEST_CASE("a sync takes an answer that comes just after a settled one") {
    Bench bench;
    bench.add("a").answers(message_of(Message::settled_answer));
    bench.add("b").answers(message_of(Message::answer, "b"));
    bench.members["b"].round_trip = 3ms;
    REQUIRE(bench.sync(10ms));
    CHECK(bench.node.view()->entries() == 1);
}

TEST_CASE("a holder that was unsettled for a moment is soon asked again") {
    Bench bench;
    bench.add("silent");
    Member& holder = bench.add("holder");
    holder.reply = [&](const Send&) {
        return message_of(holder.requests == 1 ? Message::answer : Message::settled_answer);
    };
    CHECK(bench.sync(100ms));
}

TEST_CASE("a sync ends although silent members keep joining") {
    Bench bench;
    bench.node.syncs().begin(bench.now, OpId{1}, no_timeout);
    bool has_synced = false;
    for (int i = 0; i < 5 && !has_synced; ++i) {
        bench.add("go" + std::to_string(i)).presence = [] { return Presence::acks; };
        has_synced = bench.epoch_for(1s);
    }
    CHECK(has_synced);
}

TEST_CASE("a sync gives gossip some time to bring a writer that a holder has named") {
    Bench bench;
    bench.add("a").answers(message_of(Message::settled_answer, "unlisted", Section::head));
    CHECK_FALSE(bench.sync(1s));
    CHECK(bench.sync(3s));
}

TEST_CASE("a refusal does not count if the member has opened the table since") {
    Bench bench;
    bench.add("a").answers(Errc::unhandled_topic);
    bench.epoch_for(1ms);
    bench.members["a"].answers(Errc::timed_out);
    bench.node.on_news(bench.now, "a", message_of(Message::news));
    CHECK_FALSE(bench.sync(5s));
}

TEST_CASE("a refusal does not end an epoch that was unknown when the request left") {
    Bench bench;
    bench.add("a").answers(Errc::unhandled_topic);
    bench.node.on_news(bench.now, "a", message_of(Message::news));  // a holder, of no known epoch
    bench.epoch_for(1ms);
    REQUIRE(bench.members["a"].requests == 1);
    bench.members["a"].answers(Errc::timed_out);
    bench.node.on_news(bench.now, "a", message_of(Message::news, "a"));
    CHECK_FALSE(bench.sync(5s));
    CHECK(bench.node.view()->entries() == 1);
}

TEST_CASE("a writer that refuses the pull of its map loses its entries, and the other holders are told") {
    Bench bench;
    bench.add("a").answers(message_of(Message::answer, "a"));
    bench.add("b").answers(message_of(Message::answer));
    REQUIRE(bench.sync(1s));
    REQUIRE(bench.node.view()->entries() == 1);

    bench.members["a"].reply = [](const Send& send) {
        return send.payload.front() == Message::pull ? Errc::unhandled_topic : Errc::timed_out;
    };
    bench.node.on_news(bench.now, "a", message_of(Message::news, "a", Section::head, 2));
    bench.epoch_for(100ms);
    CHECK(bench.node.view()->entries() == 0);
    const auto news = decode_message(bench.members["b"].latest_news);
    REQUIRE(news);
    REQUIRE(news->sections.size() == 1);
    CHECK(news->sections[0].writer == "a");
    CHECK(news->sections[0].kind == Section::ended);
}

TEST_CASE("a member's entries go when it refuses, whichever request gets through") {
    const auto [type, kind] = GENERATE(std::pair{Message::compare, Send::plain_request},
                                       std::pair{Message::pull, Send::plain_request},
                                       std::pair{Message::pull, Send::stream_request});
    Bench bench;
    Member& member = bench.add("a");
    member.presence = [] { return Presence::acks; };
    member.reply = [passing_type = type, passing_kind = kind](const Send& send) {
        const bool passes = send.payload.front() == passing_type && send.kind == passing_kind;
        return passes ? Errc::unhandled_topic : Errc::timed_out;
    };
    bench.node.on_news(bench.now, "a", message_of(Message::news, "a"));
    REQUIRE(bench.node.view()->entries() == 1);
    REQUIRE(bench.sync(5s));
    CHECK(bench.node.view()->entries() == 0);
}

TEST_CASE("a holder speaks for the others only while it knows of nothing that it lacks") {
    Bench bench({.total_bytes = 1'024});
    for (const char* name : {"asker", "a", "b"}) bench.add(name).answers(message_of(Message::answer));
    CHECK_FALSE(bench.is_settled_for("asker"));
    REQUIRE(bench.sync(1s));
    REQUIRE(bench.is_settled_for("asker"));
    const auto tell = [&](const char* writer, Section::Kind kind, std::uint64_t version) {
        bench.node.on_news(bench.now, writer, message_of(Message::news, writer, kind, version));
    };
    SECTION("a map that it has yet to fetch") {
        tell("a", Section::head, 1);
        CHECK_FALSE(bench.is_settled_for("asker"));
        CHECK(bench.is_settled_for("a"));
    }
    SECTION("a change that it has failed to fetch") {
        tell("a", Section::snapshot, 1);
        tell("a", Section::head, 2);
        CHECK(bench.is_settled_for("asker"));
        bench.members["a"].answers(Errc::timed_out);
        bench.epoch_for(5s);
        CHECK_FALSE(bench.is_settled_for("asker"));
        tell("a", Section::snapshot, 2);
        CHECK(bench.is_settled_for("asker"));
    }
    SECTION("a map that does not fit") {
        for (const char* writer : {"a", "b"}) tell(writer, Section::snapshot, 1);
        CHECK_FALSE(bench.is_settled_for("asker"));
    }
    SECTION("the members that only the asker lists") {
        bench.node.on_gone(bench.now, "a");
        CHECK(bench.is_settled_for("asker"));
        bench.node.on_gone(bench.now, "b");
        CHECK_FALSE(bench.is_settled_for("asker"));
    }
    SECTION("the members of another cluster") {
        for (const char* name : {"w", "x", "y", "z"}) bench.add(name).answers(Errc::unhandled_topic);
        CHECK_FALSE(bench.is_settled_for("asker"));
        bench.epoch_for(10ms);
        CHECK(bench.is_settled_for("asker"));
    }
}

TEST_CASE("a newcomer does not speak for the silent members of a cluster that it has met") {
    Bench bench;
    bench.add("newcomer").answers(message_of(Message::answer));
    REQUIRE(bench.sync(1s));
    for (const char* const name : {"a", "b", "c"}) bench.add(name);
    bench.epoch_for(5s);
    CHECK_FALSE(bench.is_settled_for("newcomer"));

    bench.members["a"].answers(message_of(Message::settled_answer, "a"));
    bench.epoch_for(10s);
    CHECK(bench.is_settled_for("newcomer"));
    CHECK(bench.node.view()->entries() == 1);
}

TEST_CASE("before a sync skips a stranger, it soon asks a holder that still answers") {
    Bench bench;
    for (int i = 0; i < 30; ++i) bench.add("h" + std::to_string(i)).answers(message_of(Message::answer));
    REQUIRE(bench.sync(1s));
    for (auto& [name, member] : bench.members) member = {};
    bench.members["h0"].answers(message_of(Message::settled_answer));
    bench.add("stranger");
    CHECK(bench.sync(3500ms));
    CHECK(bench.members["h0"].requests >= 2);
}

TEST_CASE("a sync skips a stranger if no holder is left to ask again") {
    Bench bench;
    for (int i = 0; i < 12; ++i)
        bench.add("h" + std::to_string(i)).answers(message_of(Message::settled_answer));
    REQUIRE(bench.sync(1s));
    bench.node.syncs().begin(bench.now, OpId{1}, 1min);
    bench.add("stranger");
    REQUIRE_FALSE(bench.epoch_for(100ms));
    SECTION("the holders leave") {
        for (int i = 0; i < 12; ++i) bench.node.on_gone(bench.now, "h" + std::to_string(i));
    }
    SECTION("they fall silent") {
        for (auto& [name, member] : bench.members) member = {};
    }
    CHECK(bench.epoch_for(3500ms));
}

TEST_CASE("a sync skips no stranger while the holder that has answered it is learning more") {
    Bench bench;
    for (const char* name : {"holder", "crashed"})
        bench.add(name).answers(message_of(Message::settled_answer));
    REQUIRE(bench.sync(1s));
    bench.members["crashed"] = {};
    bench.node.syncs().begin(bench.now, OpId{1}, 1min);
    bench.add("stranger");
    REQUIRE_FALSE(bench.epoch_for(100ms));
    bench.members["holder"].answers(message_of(Message::answer));
    REQUIRE_FALSE(bench.epoch_for(5s));
    bench.members["holder"].answers(message_of(Message::settled_answer));
    CHECK(bench.epoch_for(3s));
}

TEST_CASE("a search asks plain Go members ever more rarely, and ends if they ack") {
    const Presence presence = GENERATE(Presence::acks, Presence::silent);
    Bench bench;
    bench.add("holder").answers(message_of(Message::answer));
    REQUIRE(bench.sync(1s));
    for (const char* const name : {"p", "q"}) bench.add(name).presence = [presence] { return presence; };
    bench.epoch_for(3s);
    CHECK(bench.is_settled_for("holder") == (presence == Presence::acks));
    bench.epoch_for(10min);
    CHECK(bench.members["p"].requests < 20);
}

TEST_CASE("the entries of a failed member are freed after the retention, and not before") {
    Bench bench({.retention = 1min});
    bench.add("a");
    bench.node.on_news(bench.now, "a", message_of(Message::news, "a"));
    const std::weak_ptr<const WriterMap> map = bench.node.view()->maps.at(0);
    bench.node.on_gone(bench.now, "a");
    bench.epoch_for(59s);
    CHECK_FALSE(map.expired());
    bench.epoch_for(2s);
    CHECK(map.expired());
}

TEST_CASE("entries that expire together are erased over several turns") {
    Bench bench;
    for (int i = 0; i < 200; ++i) REQUIRE(bench.node.write(std::to_string(i), "v", bench.now));
    int turns = 0;
    for (; turns < 200 && bench.node.next_deadline(bench.now) <= bench.now; ++turns)
        bench.node.advance(bench.now);
    CHECK(turns > 1);
    CHECK(bench.node.view()->entries() == 0);
}

TEST_CASE("news is repeated, except while steady writes fill more than a packet") {
    Bench bench;
    std::uint64_t version = 0;
    const auto hear = [&](const char* writer) {
        bench.add(writer);
        bench.node.on_news(bench.now, writer,
                           message_of(Message::news, writer, Section::snapshot, ++version));
    };
    const auto next_round = [&] {
        std::string writers;
        for (const Send& send : bench.node.advance(bench.now += 50ms).sends) {
            if (send.kind != Send::news || send.member != "a") continue;
            const Message news = decode_message(send.payload).value();
            for (const Section& section : news.sections) writers += section.writer;
        }
        return writers;
    };
    for (int spell = 0; spell < 2; ++spell) {
        hear("a");
        CHECK(next_round() == "a");
        for (int round = 0; round < 25; ++round) {
            const char* const writer = round % 2 == 0 ? "b" : "a";
            hear(writer);
            CHECK(next_round() == (round < 20 ? "ab" : writer));
        }
        hear("a");
        hear("b");
        for (const char* const writers : {"ab", "ab", ""}) CHECK(next_round() == writers);
    }
    for (int round = 0; round < 25; ++round) {
        hear("a");
        next_round();
        REQUIRE(bench.node.write("small", std::to_string(round)));
        CHECK(next_round() == "usa");
    }
}

TEST_CASE("a sync has what a returned member wrote while its confirmation was under way") {
    Bench bench;
    Member& member = bench.add("a");
    member.answers(message_of(Message::settled_answer, "a"));
    REQUIRE(bench.sync(1s));
    bench.node.on_gone(bench.now, "a");
    bench.node.on_joined(bench.now, "a");
    const bool is_second_pull_lost = GENERATE(false, true);
    member.reply = [&, pulls = 0](const Send& send) mutable -> Result<Bytes> {
        const bool is_pull = send.payload.front() == Message::pull;
        const bool is_confirmation = is_pull && pulls++ == 0;
        if (is_pull && pulls == 2 && is_second_pull_lost) return Errc::timed_out;
        member.round_trip = is_confirmation ? 100ms : 2ms;
        return message_of(Message::settled_answer, "a", is_pull ? Section::snapshot : Section::head,
                          is_confirmation ? 1 : 2);
    };
    REQUIRE(bench.sync(is_second_pull_lost ? 3s : 1s));
    CHECK(bench.node.view()->maps.at(0)->head().version == 2);
}

TEST_CASE("a sync does not wait for the last version of an epoch that has ended") {
    Bench bench;
    Member& writer = bench.add("writer");
    writer.answers(message_of(Message::settled_answer, "writer"));
    REQUIRE(bench.sync(1s));
    writer.answers(Errc::timed_out);
    Bytes answer = begin_message(Message::settled_answer);
    append_section({.kind = Section::ended, .writer = "writer", .epoch = 7, .version = 2}, answer);
    bench.add("other").answers(answer);
    CHECK(bench.sync(5s));
}

TEST_CASE("a sync has what a writer has named while a pull from it was stalled") {
    Bench bench;
    std::uint64_t version = 1;
    Member& writer = bench.add("writer");
    writer.reply = [&](const Send& send) {
        const bool is_pull = send.payload.front() == Message::pull;
        writer.round_trip = is_pull && version == 1 ? 1'600ms : 2ms;
        return message_of(Message::settled_answer, "writer", is_pull ? Section::snapshot : Section::head,
                          version);
    };
    Member& other = bench.add("other");
    other.reply = [&](const Send& send) {
        const bool is_pull = send.payload.front() == Message::pull;
        other.round_trip = is_pull ? 60ms : 2ms;
        return message_of(Message::answer, is_pull ? "other" : "");
    };
    bench.epoch_for(1'550ms);
    // The other holder offers the old version, but has a pull open.
    bench.node.on_news(bench.now, "other", message_of(Message::news, "other", Section::head));
    bench.epoch_for(1ms);
    bench.node.on_news(bench.now, "other", message_of(Message::news, "writer", Section::head));
    version = 2;
    REQUIRE(bench.sync(5s));
    CHECK(bench.node.view()->maps.back()->head().version == 2);
}

Bytes head_of_large_map(std::string_view writer) {
    Bytes news = begin_message(Message::news);
    append_section({.writer = writer, .epoch = 7, .version = 1, .map_bytes = 2'000'000}, news);
    return news;
}

TEST_CASE("a large map is pulled at the moment when the pull before it stalls") {
    Bench bench;
    const TimePoint began = bench.now;
    std::vector<Duration> pulls;
    for (const char* const name : {"a", "b"}) {
        bench.add(name).reply = [&](const Send& send) -> Result<Bytes> {
            if (send.payload.front() == Message::compare) return message_of(Message::settled_answer);
            pulls.push_back(bench.now - began);
            return Errc::timed_out;
        };
        bench.node.on_news(bench.now, name, head_of_large_map(name));
    }
    bench.epoch_for(10s);
    CHECK(pulls == std::vector<Duration>{0ms, 3'500ms});
}

TEST_CASE("answers to large pulls do not put off the warning about a silent member") {
    Bench bench;
    bench.add("silent");
    bench.add("a").answers(message_of(Message::answer));
    for (int second = 0; second < 20; ++second) {
        bench.node.on_news(bench.now, "a", head_of_large_map("a"));
        bench.epoch_for(1s);
    }
    CHECK(bench.warnings == 1);
}

}  // namespace
}  // namespace memberlist::tables
