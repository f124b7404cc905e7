// Hexadecimal as other programs print it.
#include "debug/hex_text.hpp"

#include "captured_output.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"

namespace memberlist::test {
namespace {

TEST_CASE("hexadecimal is read with separators, prefixes and comments", "[tools]") {
    for (const char* const text :
         {"0282a7", "0 282 A7\r\n", "02:82:a7", "2:82:a7", "02-82-A7", "0x0282a7", "0x02, 0X82, 0xa7,",
          R"("\x02\x82\xa7")", "[]byte{0x2, 0x82, 0xa7}", "# an ack\n02 # type\n82a7\n",
          "char packet_1[] = { /* 3 bytes */\n0x02, 0x82, // ab\n0xa7 };\nint length = 3;"}) {
        CAPTURE(text);
        CHECK(tools::parse_hex_list_or_dump(text).value() == Bytes{0x02, 0x82, 0xa7});
    }
    CHECK(tools::parse_hex_list_or_dump("0000 0102").value() == Bytes{0, 0, 1, 2});
    CHECK(tools::parse_hex_list_or_dump("0982 a4 41").value() == Bytes{0x09, 0x82, 0xa4, 0x41});
}

TEST_CASE("neither the offsets of a dump nor its column of text are taken for bytes", "[tools]") {
    const std::string bytes = "30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 66";
    const std::string halves = "30 31 32 33 34 35 36 37  38 39 61 62 63 64 65 66";
    const std::string pairs = "3031 3233 3435 3637 3839 6162 6364 6566";
    const std::string dumps[] = {
        "0000   " + bytes + "\n0010   61 62\n",
        "0020   " + bytes + "   0123456789abcdef\r\n0030   61 62             ab\r\n",
        "    00000000  " + halves + "   01234567 89abcdef\n    00000010  61 62      ab",
        "00000000  " + halves + "  |0123456789abcdef|\n00000010  61 62     |ab|\n00000012\n",
        "00000000: " + pairs + "  0123456789abcdef\n00000010: 6162        ab\n",
        "\t0x0000:  " + pairs + "\n\t0x0010:  6162\n",
        "0000000 " + bytes + "\n0000020 61 62\n0000022\n",
    };
    for (const std::string& dump : dumps) {
        CAPTURE(dump);
        CHECK(tools::parse_hex_list_or_dump(dump).value() == to_bytes("0123456789abcdefab"));
    }
}

TEST_CASE("hexadecimal that could be misread is refused with its place", "[tools]") {
    const std::pair<const char*, const char*> cases[] = {
        {"00\n0zz", "line 2: not hexadecimal at character 2"},
        {"[2 130 167 1]", "an odd number of hexadecimal digits at character 2"},
        {R"(\x02ab)", "not hexadecimal at character 5"},
        {"a[] = {0x01};\nb[] = {0x02};", "line 1: "},
        {"0000000 8202 50a7\n0000004\n", "line 1: the dump has words instead of bytes"},
        {"0000  01 02\n0010  03", "line 2: the offset does not match the 2 bytes before it"},
        {"0000  01 02\n*\n0010  03", "line 2: the dump leaves out repeated lines"},
        {"0000  01 0g", "line 1: not hexadecimal"},
    };
    for (const auto& [text, complaint] : cases)
        CHECK_THAT(tools::parse_hex_list_or_dump(text).error().message(), Catch::Contains(complaint));
}

TEST_CASE("the command decode reads a dump that was saved on Windows", "[tools]") {
    const auto run = run_codec({"decode",
                                "\xef\xbb\xbf"
                                "0000   0b 81 a5 53 65 71 4e 6f 07\r\n"});
    CHECK(run.code == 0);
    CHECK_THAT(run.out, Catch::Contains("nack SeqNo=7"));
}

}  // namespace
}  // namespace memberlist::test
