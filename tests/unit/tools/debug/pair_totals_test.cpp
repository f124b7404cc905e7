// The totals of `memberlist-debug-codec pcap --pairs`, and the lines that show them.
#include "debug/pair_totals.hpp"

#include "debug/pair_report.hpp"
#include "dissect/packet_tree.hpp"
#include "support/catch.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools::pair_totals_test {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

const Bytes unreadable(60, 1);

// The member "a" has the address 10.0.0.97, and so on.
SocketAddress address_of(char member) {
    return SocketAddress::parse("10.0.0." + std::to_string(member) + ":7946").value();
}

class Capture {
public:
    explicit Capture(PairTotals empty = PairTotals()) : totals(std::move(empty)) {}

    void add(char from, char to, const Bytes& bytes, Carrier carrier = Carrier::udp) {
        totals.add({carrier, address_of(from), address_of(to), now, bytes, {}}, reader_.packet(bytes));
    }

    template <class Message>
    void send(char from, char to, const Message& message, Carrier carrier = Carrier::udp) {
        Bytes bytes;
        wire::encode(message, bytes);
        add(from, to, bytes, carrier);
    }

    // `seen_from` is the member whose address the packet has as its source.
    void ping(char from, char to, std::uint32_t number, char seen_from = 0) {
        const SocketAddress own = address_of(from);
        send(seen_from != 0 ? seen_from : from, to,
             wire::Ping{number, {&to, 1}, {own.ip.wire_bytes(), own.port, {&from, 1}}});
    }

    void ask(char from, char helper, char target, std::uint32_t number) {
        const SocketAddress own = address_of(from);
        const SocketAddress other = address_of(target);
        send(from, helper,
             wire::IndirectPing{number,
                                other.ip.wire_bytes(),
                                other.port,
                                {&target, 1},
                                true,
                                {own.ip.wire_bytes(), own.port, {&from, 1}}});
    }

    void ack(char from, char to, std::uint32_t number) { send(from, to, wire::Ack{number, {}}); }
    void gossip(char from, char to) { send(from, to, wire::Nack{0}); }

    // Lets the capture go on, with traffic of other members.
    void pass(std::chrono::milliseconds time) {
        now += time;
        gossip('y', 'z');
    }

    // Lists the pairs with their counts that are not zero.
    std::string finish() {
        std::string text;
        for (const PairTotal& pair : totals.finish()) {
            text += (text.empty() ? "" : "; ") + pair.from + ">" + pair.to;
            for (const auto& [name, count] : {std::pair{" answered=", pair.answered},
                                              {" unanswered=", pair.unanswered},
                                              {" unknown=", pair.unknown},
                                              {" indirect=", pair.indirect_requests},
                                              {" accusations=", pair.accusations}}) {
                if (count > 0) text += name + std::to_string(count);
            }
        }
        return text;
    }

    PairTotals totals;
    WallTime now{1'000h};

private:
    TreeReader reader_{{}};
};

TEST_CASE("pings are matched with their answers, and the worst pair comes first", "[tools][pairs]") {
    Capture capture;
    for (const char from : {'a', 'b', 'c'}) {
        for (const std::uint32_t number : {1U, 2U, 3U}) {
            capture.ping(from, 'd', number);
            if (number <= static_cast<unsigned>('d' - from)) capture.ack('d', from, number);
        }
    }
    capture.pass(GENERATE(1s, 1min));
    CHECK(capture.finish() == "c>d answered=1 unanswered=2; b>d answered=2 unanswered=1; a>d answered=3");
}

TEST_CASE("a packet that was captured twice counts once", "[tools][pairs]") {
    Capture capture;
    for (int sighting = 0; sighting < 2; ++sighting) {
        capture.ping('a', 'b', 1);
        if (sighting == 0) capture.ack('b', 'a', 1);
    }
    capture.pass(1min);
    CHECK(capture.finish() == "a>b answered=1");
}

TEST_CASE("an answer counts if it is late, or stands before its ping in the capture", "[tools][pairs]") {
    Capture capture;
    capture.ack('b', 'a', 1);
    capture.ping('a', 'b', 1);
    capture.ping('a', 'b', 2);
    capture.pass(9s);
    capture.ack('b', 'a', 2);
    CHECK(capture.finish() == "a>b answered=2");
}

TEST_CASE("a ping is forgotten after ten seconds, so its number may be used again", "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 1);
    capture.ack('b', 'a', 1);
    capture.pass(GENERATE(11s, -11s));
    capture.ping('a', 'b', 1);
    capture.pass(1s);
    CHECK(capture.finish() == "a>b answered=1 unanswered=1");
}

TEST_CASE("a ping is not unanswered at the end of a capture, or where its clock jumps back",
          "[tools][pairs]") {
    Capture capture;
    capture.gossip('b', 'a');
    capture.ping('a', 'b', 1);
    capture.pass(GENERATE(999ms, -3'600'000ms));
    CHECK(capture.finish() == "a>b unknown=1");
}

TEST_CASE("a ping is unanswered only if the capture shows its way back", "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 1);
    std::string expected = "a>b unknown=1";
    SECTION("packets of another member do not show that way") { capture.gossip('c', 'a'); }
    SECTION("nor does a request to helpers in a capture of one direction") {
        capture.ask('a', 'c', 'b', 1);
        expected += " indirect=1";
    }
    SECTION("both together do, as if the target is down") {
        capture.ask('a', 'c', 'b', 1);
        capture.gossip('c', 'a');
        expected = "a>b unanswered=1 indirect=1";
    }
    SECTION("any packet of the target does, however much later") {
        capture.pass(1min);
        capture.gossip('b', 'a');
        expected = "a>b unanswered=1";
    }
    capture.pass(1min);
    CHECK(capture.finish() == expected);
}

TEST_CASE("a packet that cannot be read may be the answer to an earlier ping", "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 1);
    capture.add('b', 'a', Bytes(60, 1));
    capture.pass(1s);
    capture.ping('a', 'b', 2);
    capture.pass(1s);
    CHECK(capture.finish() == "a>b unanswered=1 unknown=1");
}

TEST_CASE("an answer that lacks a fragment counts, although it is decoded much later", "[tools][pairs]") {
    Capture capture;
    capture.gossip('b', 'a');
    capture.ping('a', 'b', 1);
    capture.pass(30s);
    capture.ping('a', 'c', 2);
    capture.now -= 30s;
    capture.add('b', 'a', Bytes(60, 1));
    capture.now += 30s;
    capture.ack('c', 'a', 2);
    CHECK(capture.finish() == "a>b unknown=1; a>c answered=1");
}

TEST_CASE("the indirect pings of our own tools are no sign of loss", "[tools][pairs]") {
    Capture capture;
    const std::string_view tool = GENERATE("memberlist-doctor", "memberlist-debug-ping");
    const SocketAddress target = address_of('b');
    capture.send('t', 'a',
                 wire::IndirectPing{1, target.ip.wire_bytes(), target.port, "b", false, {{}, 0, tool}});
    CHECK(capture.finish().empty());
}

TEST_CASE("helpers are asked once per probe, and their answer is not the target's", "[tools][pairs]") {
    Capture capture;
    for (const std::uint32_t number : {1U, 2U}) {
        capture.ping('a', 'b', number);
        capture.ask('a', 'c', 'b', number);
        capture.ask('a', 'd', 'b', number);
        capture.ack('c', 'a', number);
    }
    capture.ack('b', 'a', 2);
    capture.pass(1s);
    CHECK(capture.finish() == "a>b answered=1 unanswered=1 indirect=2");
}

TEST_CASE("an ack of another member is no direct answer, even if the request to it is missing",
          "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 1);
    if (GENERATE(false, true)) capture.add('a', 'c', unreadable);
    capture.ack('c', 'a', 1);
    const bool answers_late = GENERATE(false, true);
    if (answers_late) capture.ack('b', 'a', 1);
    capture.ping('c', 'a', 7);
    capture.ack('a', 'c', 7);
    capture.pass(1s);
    CHECK(capture.finish() ==
          std::string(answers_late ? "a>b answered=1" : "a>b unanswered=1") + " indirect=1; c>a answered=1");
}

TEST_CASE("an ack from an unknown address is in doubt only if helpers may have been asked",
          "[tools][pairs]") {
    Capture capture;
    std::string expected = "a>b answered=1";
    capture.gossip('b', 'a');
    capture.add('a', 'c', unreadable);
    capture.ping('a', 'b', 1);
    SECTION("an unreadable packet of the sender before the ack may be a request") {
        capture.add('a', 'c', unreadable);
        capture.ack('m', 'a', 1);
        expected = "a>b unknown=1";
    }
    SECTION("one after the ack is not") {
        capture.ack('m', 'a', 1);
        capture.add('a', 'c', unreadable);
        capture.ack('m', 'a', 1);
    }
    SECTION("nor is one of another member") {
        capture.add('c', 'a', unreadable);
        capture.ack('m', 'a', 1);
    }
    SECTION("an address is known once the target has pinged from it") {
        capture.add('a', 'c', unreadable);
        capture.ack('m', 'a', 1);
        capture.ping('b', 'a', 7, 'm');
        capture.ack('a', 'b', 7);
        expected += "; b>a answered=1";
    }
    capture.pass(1s);
    CHECK(capture.finish() == expected);
}

TEST_CASE("a NAT or a second address causes no loss", "[tools][pairs]") {
    Capture capture;
    // The member "a" sends from the address of "n". Both sides of the NAT are captured, or one.
    capture.ping('a', 'b', 1, 'n');
    capture.ping('a', 'b', 1);
    capture.ack('b', 'a', 1);
    capture.ping('a', 'b', 2, 'n');
    capture.ack('b', 'n', 2);
    // The member "b" answers from the address of "m".
    capture.ping('a', 'b', 3);
    capture.ack('m', 'a', 3);
    capture.pass(1min);
    CHECK(capture.finish() == "a>b answered=3");
}

TEST_CASE("an answer from a second address shows the way back", "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 1);
    capture.ack('m', 'a', 1);
    capture.ping('a', 'b', 2);
    capture.pass(1s);
    CHECK(capture.finish() == "a>b answered=1 unanswered=1");
}

TEST_CASE("a member keeps its answers if a NAT gives its address to another's packets", "[tools][pairs]") {
    Capture capture;
    capture.ping('n', 'b', 1);
    capture.ping('a', 'b', 1, 'n');
    capture.ack('b', 'n', 1);
    CHECK(capture.finish() == "a>b unknown=1; n>b answered=1");
}

TEST_CASE("only the latest pings and accusations are kept, even if the clock stands still",
          "[tools][pairs]") {
    Capture capture;
    capture.ping('a', 'b', 0);
    Layer ack{.kind = "ack",
              .place = {},
              .fields = {{"SeqNo", {}, {}, {}}},
              .problem = {},
              .unfolds = {},
              .inner = {},
              .content = {}};
    for (std::uint64_t number = 0; number < 100'000; ++number) {
        ack.fields[0].value = number;
        capture.totals.add({Carrier::udp, address_of('y'), address_of('z'), capture.now, {}, {}}, ack);
    }
    capture.ack('b', 'a', 0);
    for (std::uint32_t i = 0; i < 18; ++i) capture.send('c', 'd', wire::Suspect{i % 17, "d", "c"});
    CHECK(capture.finish() == "c>d accusations=18; a>b unknown=1");
}

TEST_CASE("packets without pings end the totals at the limit of routes, which is named", "[tools][pairs]") {
    Capture capture(PairTotals(2));
    for (const char to : {'b', 'c', 'd', 'e', 'b'}) capture.gossip('a', to);
    CHECK_FALSE(capture.totals.exceeded_limit());
    capture.gossip('a', 'f');
    CHECK(capture.totals.exceeded_limit() == "4 routes from one address to another");
}

TEST_CASE("as many pairs as the limit names are counted, with their answers", "[tools][pairs]") {
    Capture capture(PairTotals(3));
    for (const std::uint32_t number : {1U, 2U}) {
        for (const char from : {'a', 'b', 'c'}) {
            capture.ping(from, 'd', number);
            capture.ack('d', from, number);
        }
    }
    CHECK_FALSE(capture.totals.exceeded_limit());
    CHECK(capture.finish() == "a>d answered=2; b>d answered=2; c>d answered=2");
}

TEST_CASE("a pair counts once toward the limit, although its pings lack a known name", "[tools][pairs]") {
    Capture capture(PairTotals(1));
    capture.ping('a', 'b', 1);
    capture.send('a', 'b', wire::Ping{2, "b", {}});
    CHECK(capture.finish() == "a>b unknown=2");
}

TEST_CASE("an accusation counts once per incarnation, and a leave is none", "[tools][pairs]") {
    Capture capture;
    for (const std::uint32_t incarnation : {5U, 6U, 5U})
        capture.send('c', 'd', wire::Suspect{incarnation, "b", "a"});
    capture.send('d', 'c', wire::Dead{6, "b", "a"});
    capture.send('d', 'c', wire::Dead{1, "b", "c"});
    capture.send('d', 'c', wire::Dead{1, "d", "d"});
    CHECK(capture.finish() == "a>b accusations=2; c>b accusations=1");
}

TEST_CASE("a ping without names gets them from other pings, or else shows addresses", "[tools][pairs]") {
    Capture capture;
    capture.send('a', 'b', wire::Ping{1, "", {}});
    capture.ack('b', 'a', 1);
    capture.send('c', 'a', wire::Ping{1, "a", {}});
    capture.ack('a', 'c', 1);
    CHECK(capture.finish() == "10.0.0.99:7946>a answered=1; a>10.0.0.98:7946 answered=1");
}

TEST_CASE("pings over TCP are not counted", "[tools][pairs]") {
    Capture capture;
    capture.send('a', 'b', wire::Ping{1, "b", {}}, Carrier::tcp);
    CHECK(capture.finish().empty());
}

TEST_CASE("the totals end at their limit of pairs, and say so", "[tools][pairs]") {
    Capture capture(PairTotals(2));
    for (const char* accused : {"b", "c"}) capture.send('a', 'b', wire::Suspect{1, accused, "a"});
    CHECK_FALSE(capture.totals.exceeded_limit());
    SECTION("at an accusation") { capture.send('a', 'b', wire::Suspect{1, "d", "a"}); }
    SECTION("at a ping") { capture.ping('a', 'd', 1); }
    SECTION("at a request to a helper") { capture.ask('a', 'b', 'd', 1); }
    capture.send('a', 'b', wire::Suspect{2, "b", "a"});
    CHECK(capture.totals.exceeded_limit() == "2 pairs");
    CHECK(capture.finish() == "a>b accusations=1; a>c accusations=1");
}

TEST_CASE("healthy pairs share a line, and a pair without a judged ping is not healthy", "[tools][pairs]") {
    const std::string not_judged =
        "8 pings not judged: the capture ends too soon, has no readable way back, or hides who answered";
    CHECK(pair_lines(
              {{.from = "a", .to = "b", .answered = 6, .unanswered = 2, .unknown = 1, .indirect_requests = 3},
               {.from = "a", .to = "c", .unknown = 4, .indirect_requests = 1},
               {.from = "\x1b[2J", .to = "a", .accusations = 1},
               {.from = "b", .to = "a", .answered = 5},
               {.from = "b", .to = "c", .answered = 7, .unknown = 1},
               {.from = "c", .to = "a", .unknown = 2}}) ==
          Lines{"FROM       TO  PINGS  UNANSWERED  INDIRECT  ACCUSATIONS",
                "a          b   9      2 (25%)     3         0",
                "a          c   4      ?           1         0",
                "\"\\x1b[2J\"  a   0      -           0         1", "2 healthy pairs with 12 answered pings",
                not_judged});
    CHECK_THAT(pair_lines({}).at(0), Catch::Contains("no ping"));
}

TEST_CASE("a pair in JSON has all its counts, whatever the bytes of its names", "[tools][pairs]") {
    CHECK(pair_json_line({"a\xff", "b", 1, 2, 4, 5, 6}) ==
          "{\"event\":\"pair\",\"from\":\"a\xef\xbf\xbd\",\"to\":\"b\",\"pings\":7,\"unanswered\":2,"
          R"("not_judged":4,"indirect_requests":5,"accusations":6})");
}

}  // namespace
}  // namespace memberlist::tools::pair_totals_test
