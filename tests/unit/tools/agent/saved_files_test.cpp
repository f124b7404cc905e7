// The agent's files and values, as editors, Windows, secret stores and Go write them.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <thread>

#include "agent/options/flag_values.hpp"
#include "agent/options/json_files.hpp"
#include "agent/options/keys_file.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/options/option_parser.hpp"
#include "agent/options/options.hpp"
#include "agent/system/error_output.hpp"
#include "captured_output.hpp"
#include "files/saved_text.hpp"
#include "os/descriptor.hpp"
#include "scratch_folder.hpp"
#include "support/eventually.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent::saved_files {
namespace {

using namespace std::literals;
using Catch::Contains;
using memberlist::test::ScratchFolder;

constexpr const char* secret = "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0";

// Puts `before` and `after` around each character.
std::string widened(const std::string& text, std::string_view before, std::string_view after) {
    std::string wide;
    for (const char c : text) wide.append(before).append(1, c).append(after);
    return wide;
}

// Ways to save one line of ASCII.
std::vector<std::string> saved_forms(const std::string& line) {
    return {line,
            line + "\n",
            line + "\r",
            line + "\r\r\n",
            "\xef\xbb\xbf" + line + "\r\n",
            "\xff\xfe" + widened(line + "\r\n", "", "\0"sv),
            "\xfe\xff" + widened(line + "\n", "\0"sv, "")};
}

std::vector<std::string> with_blanks(const std::string& line) {
    auto forms = saved_forms(line);
    forms.push_back("\r\n \t" + line + " \r\n\r\n");
    return forms;
}

std::vector<std::string> with_comments(const std::string& line) {
    auto forms = with_blanks(line);
    forms.push_back("# from the vault\n" + line + "  # the current one\n");
    return forms;
}

struct Start {
    Options options;
    bool is_refused = false;
    std::string errors;
};

Start start_with(const std::vector<std::string>& arguments) {
    std::vector<const char*> argv{"memberlist-agent"};
    for (const std::string& argument : arguments) argv.push_back(argument.c_str());
    const memberlist::test::Captured errors(STDERR_FILENO);
    auto parsed = parse_command_line(static_cast<int>(argv.size()), argv.data());
    finish_errors(memberlist::test::patience);
    auto* const options = std::get_if<Options>(&parsed);
    return {options != nullptr ? std::move(*options) : Options(), options == nullptr, errors.text()};
}

TEST_CASE("keys, tokens and ids are the same however their files were saved", "[tools]") {
    const ScratchFolder folder;
    const std::vector<Bytes> keys{to_bytes("secretsecretsecretsecret")};
    for (const std::string& form : with_comments(secret)) {
        CHECK(*read_keys_file(folder.write(form)).value() == keys);
        CHECK(read_http_token(folder.path()).value() == secret);
    }
    for (const std::string& form : with_blanks(secret))
        CHECK(read_rpc_key(folder.write(form)).value() == secret);
    for (const std::string& form : with_blanks("[\""s + secret + "\"]"))
        CHECK(read_keyring_file(folder.write(form)).value() == keys);
    const std::string id = "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11";
    for (const std::string& form : with_comments(id)) {
        const Start start =
            start_with({"--consul", "--build", "1.20.1", "--node-id-file", folder.write(form)});
        CHECK(start.options.serf.consul.client.node_id == id);
    }
}

TEST_CASE("metadata, tags and options are the same however their files were saved", "[tools]") {
    const ScratchFolder folder;
    for (const std::string& form : saved_forms("role=db"))
        CHECK(read_meta_file(folder.write(form)).value() == "role=db");
    for (const std::string& form : with_blanks(R"({"a": "b", "c": null})"))
        CHECK(read_tags_file(folder.write(form)).value() == serf::Tags{{"a", "b"}, {"c", ""}});
    for (const char* const form : {"null", "{}\n"}) CHECK(read_tags_file(folder.write(form)).value().empty());
    for (const std::string& form : with_comments("name = \"n\""))
        CHECK(start_with({"--config", folder.write(form)}).options.config.name == "n");
}

TEST_CASE("UTF-16 is converted beyond ASCII, and refused with the line if it is broken", "[tools]") {
    CHECK(decode_text("\xff\xfe\xfc\0\xac\x20\x3d\xd8\0\xde"s).value() == "ü€😀");
    for (const std::string& broken : {"\xff\xfe\n\0\x3d\xd8"s, "\xff\xfe\n\0x"s, "\xfe\xff\0\n\xde\0\0x"s})
        CHECK_THAT(decode_text(broken).error().message(), Contains("line 2 is invalid UTF-16"));
    CHECK_THAT(decode_text("a\r\nb\0"s).error().message(), Contains("line 2 has a zero byte"));
}

TEST_CASE("UTF-32, and UTF-16 without its mark, are refused as the likely cause of zero bytes", "[tools]") {
    for (const std::string& form : {widened(secret, "", "\0"sv), widened(secret, "\0"sv, ""),
                                    "\xff\xfe\0\0"s + widened(secret, "", "\0\0\0"sv),
                                    "\0\0\xfe\xff"s + widened(secret, "\0\0\0"sv, "")})
        CHECK_THAT(decode_text(form).error().message(),
                   Contains("line 1 has a zero byte") && Contains("UTF-32 and UTF-16 without"));
}

TEST_CASE("binary data is raw metadata byte for byte, but neither text nor a key for the RPC", "[tools]") {
    const ScratchFolder folder;
    const std::string bytes = GENERATE("\x01\x02\r\n"s, "\xef\xbb\xbf\0\r"s, "\x81\xa1x\n"s,
                                       "\xc0\xa8\x32\n"s, "d@2\x1a"s, "d\r2A"s, "a\x7f"s, "a\xc2\x85"s,
                                       "a\xc2"s, "a\xef\xbf"s, "Z\xfcrich\n"s, "P\0d\0"s, "\xff\xfe\x01\0"s);
    const std::string path = folder.write(bytes);
    const Start raw = start_with({"--raw-meta-file", path});
    CHECK(raw.options.meta == bytes);
    CHECK(read_meta_file(path, raw.options.meta_form).value() == bytes);
    const Start text = start_with({"--meta-file", path});
    CHECK(text.is_refused);
    CHECK_THAT(text.errors, Contains("line 1") && Contains("--raw-meta-file"));
    CHECK(start_with({"--serf", "--rpc", "a:1", "--rpc-auth-file", path}).is_refused);
}

TEST_CASE("metadata in text may have tabs, several lines and any letters", "[tools]") {
    const ScratchFolder folder;
    CHECK(read_meta_file(folder.write("\xff\xfe\xac\x20\xac\x20\xac\x20\n\0"s)).value() == "€€€");
    CHECK(read_meta_file(folder.write("€\t°\r\n😀\r\n")).value() == "€\t°\n😀");
    CHECK(start_with({"--raw-meta-file", folder.write("a\r\n")}).options.meta == "a\r\n");
    CHECK(start_with({"--raw-meta-file", folder.write(std::string(513, 'x'))}).is_refused);
}

TEST_CASE("blanks and comments that become part of a value cause a warning", "[tools]") {
    const ScratchFolder folder;
    const Start tag = start_with({"--config", folder.write("serf = true\ntag = [\"role = db\"]")});
    CHECK(tag.options.serf.tags == serf::Tags{{"role ", " db"}});
    CHECK_THAT(tag.errors, Contains(R"(blanks are part of the tag "role " and its value " db")"));
    CHECK_THAT(start_with({"--meta-file", folder.write("# a\nb \n")}).errors,
               Contains("comment in line 1") && Contains("white space in line 2"));
    CHECK_THAT(
        start_with({"--serf", "--rpc", "a:1", "--rpc-auth-file", folder.write(secret + " # new"s)}).errors,
        Contains("comments in line 1 are part of the key") && !Contains(secret));
    CHECK(start_with({"--serf", "--tag", "a=b c"}).errors.empty());
}

TEST_CASE("a given key only starts a missing --keyring-file", "[tools]") {
    const ScratchFolder folder;
    const std::string other = "AQEBAQEBAQEBAQEBAQEBAQ==";
    const auto start = [&](const std::string& key) {
        const Start started = start_with({"--serf", "--keyring-file", folder.path(), "--encrypt", key});
        REQUIRE_FALSE(started.is_refused);
        CHECK(started.options.serf.keyring_file == folder.path());
        CHECK(started.options.config.keyring->keys() == parse_keys(secret).value());
        return started.options.sources.warnings;
    };
    CHECK_THAT(start_with({"--serf", "--keyring-file", folder.path()}).errors, Contains("add --encrypt"));
    CHECK(start(secret).empty());
    folder.write("[\""s + secret + "\"]");
    CHECK(start(secret).empty());
    CHECK_THAT(start(other).at(0), Contains("key is ignored"));
}

TEST_CASE("the options for addresses take rules and templates, with or without a port", "[tools]") {
    for (const std::string rule : {"interface:lo", "cidr:127.0.0.0/8", R"({{ GetInterfaceIP "lo" }})"}) {
        for (const char* mode : {"--serf", "--serf-defaults"}) {
            CAPTURE(rule, mode);
            const Config config =
                start_with({mode, "--bind", rule + ":8311", "--advertise", rule}).options.config;
            CHECK(config.bind_host == "127.0.0.1");
            CHECK(config.bind_port == 8311);
            CHECK(config.advertise.value().to_string() == "127.0.0.1:0");
        }
        CHECK(parse_bind_address(rule, 8301).value().port == 8301);
        CHECK_FALSE(parse_bind_address(rule + ":65536"));
    }
}

TEST_CASE("a faulty file is refused with the cause, and without its secret", "[tools]") {
    const std::string key = secret;
    const std::array<std::string, 3> cases[] = {
        {"--rpc-auth-file", "# token\n\n" + key, "must have one line, but there is more in line 3"},
        {"--http-token-file", key + "\n" + key, "must have one line"},
        {"--node-id-file", "\n" + key, "line 2 must be a UUID"},
        {"--node-id-file", " \n", "the file is empty"},
        {"--keys-file", "# a\n\"" + key + "\"",
         "line 2 must be base64 of 16, 24 or 32 bytes, without quotes"},
        {"--keys-file", "[\"" + key + "\"]", "a JSON list is for --keyring-file"},
        {"--keyring-file", key, "one key per line is for --keys-file"},
        {"--keyring-file", "[\n\"" + key + "\n]", "line 2: invalid JSON: invalid string"},
        {"--keyring-file", "[\"" + key + "\", 1]", "key 2 must be base64"},
        {"--tags-file", "{\"a\": \"b\",\n}", "line 2: invalid JSON: unexpected '}'"},
        {"--tags-file", "", "the file is empty"},
        {"--tags-file", "// a\n{}", "line 1: invalid JSON: it cannot have comments"},
        {"--tags-file", R"({"a": 1e999})", "put the value in quotes"},
        {"--config", "serf = \"\"", "line 1: 'serf' must be true or false"},
        {"--config", "\nheal-interval = 30s", "saw 's'; put the value in quotes"},
        {"--config", "rpc-auth = " + key, "put the value in quotes"},
        {"--config", "rpc-auth = 98765432109876543210987", "put the value in quotes"},
        {"--config", key + " = 1", "line 1: this is not the name of an option"},
        {"--config", "keys-file = \"" + key + "\"", "not the key itself"},
        {"--config", "retry_join = []", "did you mean 'join'"},
        {"--config", "Log_Level = 1", "did you mean 'log-level'"},
        {"--config", std::string(500'000, 'k') + " = 1", "line 1: this is not the name of an option"},
        {"--config", widened(std::string(250'000, 'k'), "", ".") + "k = 1",
         "line 1: the key has too many parts"},
    };
    const ScratchFolder folder;
    for (const auto& [option, content, complaint] : cases) {
        const Start start = start_with({option, folder.write(content)});
        CHECK(start.is_refused);
        CHECK_THAT(start.errors, Contains(complaint) && !Contains(key.substr(0, 8)) && !Contains("98765432"));
    }
}

TEST_CASE("a pipe is read to its end at the start, and never again", "[tools][loopback]") {
    const ScratchFolder folder;
    const auto with_pipe = [&](const std::string& content, const std::vector<std::string>& arguments) {
        std::filesystem::remove(folder.path());
        REQUIRE(::mkfifo(folder.path().c_str(), 0600) == 0);
        // The writer is there before the agent looks, and stays until it has written everything.
        auto held = std::make_unique<Descriptor>(::open(folder.path().c_str(), O_RDWR));
        const std::jthread writer([&] {
            folder.write(std::string(300'000, '\n') + content);  // more than a pipe holds
            held.reset();
        });
        return start_with(arguments);
    };
    CHECK(with_pipe("name = 'piped'", {"--config", folder.path()}).options.config.name == "piped");
    CHECK_THAT(with_pipe("serf = true", {"--config", folder.path(), "--meta", "x"}).errors,
               Contains("'serf' in " + folder.path()));
    const auto ring = with_pipe(secret, {"--keys-file", folder.path()}).options.config.keyring;
    REQUIRE(ring);
    CHECK_THAT(KeysFile(folder.path(), ring).reread().error().message(), Contains("only at the start"));
    CHECK(ring->keys() == std::vector<Bytes>{to_bytes("secretsecretsecretsecret")});
}

TEST_CASE("a pipe whose writer has failed is not taken for an empty configuration", "[tools][loopback]") {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    const Descriptor output(ends[0]);
    ::close(ends[1]);
    CHECK_THAT(start_with({"--config", "/dev/fd/" + std::to_string(ends[0])}).errors,
               Contains("nothing came through it"));
}

TEST_CASE("durations are read in every form that Go reads", "[tools]") {
    const std::pair<const char*, Duration> cases[] = {{"1m30s", 90s},
                                                      {"24h0m0s", 24h},
                                                      {"1.5s", 1'500ms},
                                                      {".5h", 30min},
                                                      {"+2.s", 2s},
                                                      {"1s1h1s", 3'602s},
                                                      {"1500us", 1'500us},
                                                      {"1000µs1000μs", 2ms},
                                                      {"1000001ns", 1'000'001ns},
                                                      {"0.333333333333333333333333h", 20min - 1ns}};
    for (const auto& [text, time] : cases) CHECK(tools::parse_duration(text).value() == time);
    for (const char* const wrong : {".s", "1m30", "1.2.3s", "1 s", "1S", "1m-1s", "+", "1e3s", "999us",
                                    "9223372036854775808ns", "2562047h2562047h2562047h"})
        CHECK_FALSE(tools::parse_duration(wrong));
    for (const char* const zero : {"0", "0s", "-0", "0h0m0.0s"})
        CHECK(parse_duration_or_zero(zero).value() == 0s);
}

TEST_CASE("names of levels, profiles and other choices may be in any case", "[tools]") {
    CHECK(parse_log_level("INFO").value() == LogLevel::info);
    CHECK(parse_log_level("ERR").value() == LogLevel::error);
    CHECK(parse_log_level("Warning").value() == LogLevel::warn);
    CHECK(parse_profile("WAN").value().probe_interval == Config::wan().probe_interval);
    CHECK(parse_output_format("JSON").value() == OutputFormat::json);
    CHECK(parse_bool("True").value());
}

}  // namespace
}  // namespace memberlist::agent::saved_files
