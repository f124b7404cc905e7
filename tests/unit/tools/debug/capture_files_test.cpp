// memberlist-debug-codec pcap on several files.
#include <sys/resource.h>

#include <filesystem>
#include <fstream>

#include "captured_output.hpp"
#include "debug/ip_headers.hpp"
#include "support/catch.hpp"
#include "support/traffic.hpp"

namespace memberlist::test::capture_files_test {
namespace {

using namespace traffic;
using Catch::Matchers::Contains;

struct Frame {
    std::size_t second = 0;
    Bytes packet;
};

// A classic capture of raw IP, with big-endian numbers.
Bytes capture_of(const std::vector<Frame>& frames) {
    Bytes file = from_hex("a1b2c3d4 0002 0004 00000000 00000000 0000ffff 00000065");
    for (const auto& [second, packet] : frames) {
        const Bytes size = concat({u16(0), u16(packet.size())});
        append(file, concat({u16(0), u16(second), Bytes(4), size, size, packet}));
    }
    return file;
}

Bytes ack(std::uint32_t number) {
    Bytes message;
    wire::encode(wire::Ack{number, {}}, message);
    return ip({}, udp(message));
}

// The numbers of the acks that the run has shown, each followed by a blank.
std::string acks_in(const ToolRun& run) {
    constexpr std::string_view field = "SeqNo=";
    std::string numbers;
    for (auto at = run.out.find(field); at != std::string::npos; at = run.out.find(field, at + 1))
        numbers += std::to_string(std::stoul(run.out.substr(at + field.size(), 5))) + " ";
    return numbers;
}

class Files {
public:
    Files() { std::filesystem::create_directory(folder_); }
    ~Files() { std::filesystem::remove_all(folder_); }
    Files(const Files&) = delete;
    Files& operator=(const Files&) = delete;

    std::string path(const std::string& name) const { return (folder_ / name).string(); }
    void add(const std::string& name, BytesView content) {
        std::ofstream(path(name), std::ios::binary) << as_text(content);
        arguments.push_back(path(name));
    }
    ToolRun run() const { return run_codec(arguments); }

    std::vector<std::string> arguments{"pcap"};

private:
    std::filesystem::path folder_ =
        std::filesystem::temp_directory_path() / ("capture-files-" + std::to_string(getpid()));
};

TEST_CASE_METHOD(Files, "files are read in the order of time, whatever their names", "[tools][pcap]") {
    add("ring0", capture_of({{5, ack(5)}}));
    add("ring1", capture_of({{1, ack(1)}, {2, ack(2)}}));
    add("ring2", capture_of({{3, ack(3)}, {4, ack(4)}}));
    add("ring3", capture_of({}));
    const ToolRun all = run();
    CHECK(all.code == 0);
    CHECK(acks_in(all) == "1 2 3 4 5 ");
    CHECK(all.err.empty());
}

TEST_CASE_METHOD(Files, "files of the same time are read by their numbers, and each once", "[tools][pcap]") {
    add("cap", capture_of({{1, ack(0)}, {1, ack(1)}}));
    add("cap10", capture_of({{1, ack(10)}}));
    add("cap2", capture_of({{1, ack(2)}}));
    arguments.push_back(path("cap2"));
    CHECK(acks_in(run()) == "0 1 2 10 ");
}

TEST_CASE_METHOD(Files, "a stream and a packet that span two files are put together", "[tools][pcap]") {
    const Bytes message = in_stream(Bytes(50));
    const auto parts = fragments({}, udp(in_packet(Bytes(20))), 16);
    add("cap10", capture_of({{2, parts[1]},
                             {2, tcp_packet(false, 31, tools::tcp_fin, BytesView(message).subspan(30))}}));
    add("cap9", capture_of({{1, tcp_packet(false, 0, tools::tcp_syn, {})},
                            {1, tcp_packet(false, 1, tools::tcp_ack, BytesView(message).first(30))},
                            {1, parts[0]}}));
    const ToolRun all = run();
    CHECK(all.code == 0);
    CHECK_THAT(all.out, Contains("1 packet of 21 bytes, 1 stream of 64 bytes, 0 of them broken\n"));
}

TEST_CASE_METHOD(Files, "a key among the files is refused, and not repeated", "[tools][pcap]") {
    add("cap", capture_of({{1, ack(1)}}));
    arguments.emplace_back("AAECAwQFBgcICQoLDA0ODw==");
    const ToolRun refused = run();
    CHECK(refused.code == 2);
    CHECK_THAT(refused.err, Contains("a key stands among") && !Contains("AAECAw"));
}

TEST_CASE_METHOD(Files, "files that overlap in time are merged, without their copies", "[tools][pcap]") {
    add("bridge", capture_of({{1, ack(1)}, {3, ack(3)}, {4, ack(4)}}));
    add("uplink", capture_of({{2, ack(2)}, {3, ack(3)}, {5, ack(5)}}));
    CHECK(acks_in(run()) == "1 2 3 4 5 ");
}

TEST_CASE_METHOD(Files, "a packet that is repeated in the following file is no copy", "[tools][pcap]") {
    add("cap", capture_of({{1, ack(1)}, {2, ack(2)}}));
    add("cap1", capture_of({{2, ack(2)}}));
    CHECK(acks_in(run()) == "1 2 2 ");
}

TEST_CASE_METHOD(Files, "a bad file gets one line, and the other files are read", "[tools][pcap]") {
    const Bytes whole = capture_of({{2, ack(2)}, {2, ack(9)}});
    std::string shown = "1 3 ";
    add("first", capture_of({{1, ack(1)}}));
    SECTION("it is missing") { arguments.push_back(path("bad")); }
    SECTION("it is empty") { add("bad", {}); }
    SECTION("it is no capture") { add("bad", Bytes(100, 'x')); }
    SECTION("it ends in its first frame") { add("bad", BytesView(whole).first(50)); }
    SECTION("it ends in a later frame") {
        add("bad", BytesView(whole).first(whole.size() - 1));
        shown = "1 2 3 ";
    }
    add("last", capture_of({{3, ack(3)}}));
    const ToolRun all = run();
    CHECK(all.code == 1);
    CHECK(acks_in(all) == shown);
    CHECK_THAT(all.err, Contains(path("bad") + ": "));
    CHECK(std::ranges::count(all.err, '\n') == 1);
}

TEST_CASE_METHOD(Files, "files of which none is a capture are refused, each by name", "[tools][pcap]") {
    for (const char* name : {"one", "two"}) add(name, Bytes(100, 'x'));
    const ToolRun all = run();
    CHECK(all.code == 2);
    CHECK(all.out.empty());
    CHECK_THAT(all.err, Contains(path("one")) && Contains(path("two")));
}

TEST_CASE_METHOD(Files, "a pipe may be one of several files", "[tools][pcap]") {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    const Bytes piped = capture_of({{2, ack(2)}});
    CHECK(::write(ends[1], piped.data(), piped.size()) == std::ssize(piped));
    ::close(ends[1]);
    arguments.push_back("/dev/fd/" + std::to_string(ends[0]));
    add("cap", capture_of({{1, ack(1)}, {3, ack(3)}}));
    CHECK(acks_in(run()) == "1 2 3 ");
    ::close(ends[0]);
}

TEST_CASE_METHOD(Files, "more files can be read than a process may have open", "[tools][pcap]") {
    for (std::uint32_t i = 0; i < 300; ++i) add("cap" + std::to_string(i), capture_of({{i, ack(i)}}));
    rlimit before{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
    const rlimit few{200, before.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
    const ToolRun all = run();
    ::setrlimit(RLIMIT_NOFILE, &before);
    CHECK_THAT(all.out, Contains("\n300 packets"));
}

}  // namespace
}  // namespace memberlist::test::capture_files_test
