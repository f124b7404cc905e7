#include "debug/decode_command.hpp"

#include <cerrno>
#include <memory>

#include "cli/security_options.hpp"
#include "debug/codec_name.hpp"
#include "debug/hex_text.hpp"
#include "dissect/arrival_printer.hpp"
#include "dissect/frame_tree.hpp"
#include "dissect/stream_splitter.hpp"
#include "dissect/tree_json.hpp"
#include "dissect/tree_text.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "io/os/os.hpp"
#include "memberlist/encoding.hpp"
#include "node_client/hexadecimal_key.hpp"
#include "os/descriptor.hpp"
#include "text/json_output.hpp"

namespace memberlist::tools {

namespace {

constexpr const char* standard_input = "-";

struct DecodeOptions {
    TreeOptions tree;
    bool is_stream = false;
    PrintOptions print;
    std::string hex;  // hexadecimal text, or "-" for standard input
    std::optional<std::string> base64;
    std::optional<std::string> file;
};

// Reads up to the end of the input. Unlike read_file(), it waits as long as that takes, and also
// reads devices.
Result<std::string> read_all(int descriptor, std::size_t limit) {
    if (descriptor < 0) return Error(Errc::invalid_argument, std::generic_category().message(errno));
    auto bytes = read_to_end(descriptor, limit);
    if (!bytes && bytes.error().code == Errc::limit_exceeded)
        return Error(Errc::invalid_argument, "larger than any message");
    return bytes;
}

Result<Bytes> read_raw(const std::string& path, std::size_t limit) {
    const Descriptor file(os::open_to_read(path, true));
    const auto bytes = read_all(file.number(), limit);
    if (!bytes) return bytes.error();
    return to_bytes(*bytes);
}

Result<Bytes> decode_hex(Result<std::string> input) {
    if (input) input = decode_text(std::move(*input));
    if (!input) return input.error();
    return parse_hex_list_or_dump(*input);
}

// Removes spaces and line breaks, because the base64 program wraps its output into lines.
std::string without_blanks(std::string text) {
    std::erase_if(text, [](char c) { return c == ' ' || c == '\r' || c == '\n'; });
    return text;
}

// Prefixes an error with the name of the input.
Result<Bytes> naming(const std::string& input, Result<Bytes> parsed) {
    if (parsed) return parsed;
    return Error(parsed.error().code, input + ": " + parsed.error().message());
}

Result<Bytes> read_input(const DecodeOptions& options) {
    const std::size_t limit = options.tree.limits.stream_message_bytes;
    if (options.file) return naming("--file " + *options.file, read_raw(*options.file, limit));
    if (options.base64) return naming("--base64", parse_base64(without_blanks(*options.base64)));
    if (options.hex != standard_input) return naming("HEX", decode_hex(options.hex));
    // A byte may take six characters of text, as in "0x00, ".
    const std::size_t text_limit = 6 * limit;
    return naming("standard input", decode_hex(read_all(STDIN_FILENO, text_limit)));
}

ExitCode decode(const DecodeOptions& options) {
    const auto bytes = read_input(options);
    if (!bytes) {
        complain(codec_name, bytes.error().message());
        return ExitCode::usage;
    }
    TreeReader reader(options.tree, options.print.depth());
    bool is_ok = true;
    bool has_failed_to_decrypt = false;
    std::string first_json;
    // Further trees are kept as text, which takes a fraction of the memory of JSON values.
    std::string more_json;
    const auto show = [&](const Layer& tree) {
        is_ok = is_ok && is_whole(tree);
        if (has_failed_decryption(tree)) has_failed_to_decrypt = true;
        if (!options.print.json) return print_line(to_text(tree) + summary(tree));
        if (!more_json.empty()) more_json += ',';
        (first_json.empty() ? first_json : more_json) += to_json(tree);
    };
    if (options.is_stream) {
        split_stream({Carrier::tcp, {}, {}, {}, *bytes, {}}, [&](const Arrival& message) {
            show(connection_tree(reader, message.bytes, message.dialed_label, message.position));
        });
    } else {
        show(reader.packet(*bytes));
    }
    if (options.print.json) {
        print_line(R"({"ok":)" + json_text(is_ok) + R"(,"tree":)" + first_json +
                   (more_json.empty() ? "" : R"(,"more":[)" + more_json + "]") + "}");
    }
    if (has_failed_to_decrypt && has_hexadecimal_key(options.tree.keys))
        complain(codec_name, hexadecimal_key_advice);
    return is_ok ? ExitCode::success : ExitCode::failure;
}

Manual decode_manual() {
    return {
        .summary = "show a packet or a stream as a tree of layers",
        .arguments = "[OPTIONS] (HEX | - | --base64 TEXT | --file FILE)",
        .description =
            "The tree starts with the outermost layer. The columns are offset and length in bytes, then "
            "layers and fields. Inside encrypted or compressed layers, offsets count from the start of the "
            "plaintext or of the decompressed bytes. Broken input is shown up to the point where it breaks, "
            "with the reason.\n"
            "\n"
            "A reply on a stream has no label header of its own, but needs --label to be decrypted. With "
            "--stream, the frames of dskit's and Alertmanager's transports are recognized, too, and each "
            "message of a kept connection gets a tree.\n"
            "\n"
            "On a terminal, with -v and with --json, the tree also has the content of messages: Serf's "
            "messages, state and tags, and topics, requests and tables. Bytes that only resemble these are "
            "marked as a guess, and content never counts as broken. The content of Serf's key queries and "
            "their responses shows no key, but the raw bytes of the layers around it may.",
        .sections =
            {{"JSON",
              "{\"ok\": BOOL, \"tree\": LAYER}; a LAYER has kind, offset and length, and where they "
              "apply fields, unfolds {as, bytes}, layers and problem {offset, code, message}. Bytes "
              "are {bytes, hex}; nil is null. A LAYER may have content, which has kind, and where they "
              "apply guess, fields, parts (more content) and omitted (a number of parts). Further "
              "messages of a stream are in \"more\": [LAYER]."}},
        .exit_status =
            {"0  the whole input could be read",
             "1  the input is broken (the output shows where), or the output could not be written",
             "2  the command line is invalid, or the input is not hexadecimal, not base64 or cannot be read"},
        .examples =
            {"memberlist-debug-codec decode 0282a75061796c6f6164c0a55365714e6f2a",
             "memberlist-debug-codec decode --stream --keyring-file keyring.json --json --file join.bin",
             "memberlist-debug-codec encode nack --seq-no 7 --crc | memberlist-debug-codec decode -"},
    };
}

}  // namespace

void add_decode_command(CLI::App& app, ExitCode& exit_code) {
    CLI::App& command = *app.add_subcommand("decode");
    const auto options = std::make_shared<DecodeOptions>();
    auto* input = command.add_option_group("INPUT", "one of:");
    input->add_option("HEX", options->hex,
                      "The bytes in hexadecimal, also with colons, with 0x, or as a dump with offsets; - "
                      "reads the text from standard input");
    input->add_option("--base64", options->base64, "The bytes in base64, instead of HEX")->type_name("TEXT");
    input->add_option("--file", options->file, "A file with the raw bytes, instead of HEX")
        ->type_name("FILE");
    input->require_option(1);
    command.add_flag("--stream", options->is_stream,
                     "Read the input as what one side of a stream sent (default: as a packet)");
    command.add_flag("--json", options->print.json, "Print one JSON object (default: text)");
    command.add_flag("-v,--verbose", options->print.verbose,
                     "In text output, also decode the content of messages (default: only on a terminal)");
    add_security_options(command, options->tree, KeyUse::decrypt,
                         "Label of the cluster, at most 255 bytes; any other label is an error (default: any "
                         "label is accepted)");
    set_manual(command, decode_manual());
    command.final_callback([options, &exit_code] { exit_code = decode(*options); });
}

}  // namespace memberlist::tools
