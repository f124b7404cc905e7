// StreamReader: assembles the one message of a stream from its bytes as they arrive.
//
// Removes the label (of accepted streams), encryption and at most one compression. Holds only bytes
// that have arrived, and checks each length against the limits before it waits for that many bytes.
// One reader per stream. Not thread-safe.
//
// A large message is decrypted, decompressed and decoded in slices (FrameConfig::slice_bytes). A
// call takes about 1 ms, and up to 3 ms when it goes on to the next step. An LZ4 block is
// decompressed in one step; see wire/compress.hpp.
#pragma once

#include <optional>
#include <utility>

#include "frame/arrived_bytes.hpp"
#include "frame/frame_config.hpp"
#include "frame/stream_writer.hpp"
#include "wire/decode.hpp"
#include "wire/message.hpp"
#include "wire/message_extent.hpp"

namespace memberlist::frame {

class StreamReader {
public:
    // `config` and `cipher` must outlive this object.
    StreamReader(const FrameConfig& config, security::MessageCipher& cipher, StreamRole role);

    // Takes bytes that have arrived. Returns the message once it is complete, and nullopt before
    // and after that. The message's views are valid until the next call on this reader. After an
    // error, close the stream.
    Result<std::optional<wire::StreamMessage>> feed(BytesView data);

    // True if all bytes of a message have arrived, but it is still being decrypted, decompressed or
    // decoded. Then `feed({})` does the next slice. Further bytes are ignored, and whether the peer
    // closes its side no longer matters.
    bool has_work() const {
        return stage_ == Stage::opening || stage_ == Stage::expanding || stage_ == Stage::decoding;
    }

    // Releases all buffers, once nobody needs the message any more. The reader may live on for as
    // long as the peer takes to read an answer.
    void give_back_memory();

    // Returns a buffer that ends with `part`, a view into the message. If the decrypted or
    // decompressed bytes end with `part`, hands over that whole buffer; otherwise returns a copy of
    // `part`. The message's views must not be used afterwards.
    Bytes take_ending_with(BytesView part);

    // The length announced by the header of an encrypted message. Returned once per stream, as soon
    // as it is known.
    std::optional<std::size_t> take_announced_bytes() {
        return std::exchange(announced_bytes_, std::nullopt);
    }

    // The length announced by the header of an encrypted message, however often it is asked for.
    // Zero for a message that is not encrypted.
    std::size_t sealed_bytes() const { return sealed_bytes_; }

    // The type of the message inside encryption and compression, once it is known.
    std::optional<std::uint8_t> message_type() const { return message_type_; }

    // Whether the message is wire::keep_request.
    bool is_keep_request() const { return is_keep_request_; }
    std::size_t expanded_bytes() const { return expansion_.size(); }

    // The error to report if the peer closes its side before a message is complete.
    Error on_end() const;

    // Whether an acceptor answers the error that feed() returned with an ERROR message. It does if
    // encryption or compression could not be read. It does not answer errors in the label or in the
    // message, nor a stream that ended too early. A dialer answers nothing.
    bool error_is_answered() const { return answers_error_; }
    // Whether that error is about a limit that wire::Limits::accept_states_of() raises.
    bool is_state_too_large() const { return is_state_too_large_; }

private:
    enum class Stage : std::uint8_t {
        label,
        type,
        sealed_header,
        sealed,
        plain,
        opening,
        expanding,
        decoding,
        done
    };

    // Each take_...() function moves to the next stage if the bytes that it needs have arrived, and
    // otherwise does nothing.
    Result<void> take_label();
    Result<void> take_type();
    Result<void> take_sealed_length();
    void take_sealed();

    Result<std::optional<wire::StreamMessage>> advance();
    Result<std::optional<wire::StreamMessage>> read_plain();
    Result<std::optional<wire::StreamMessage>> open();
    Result<bool> decrypt_slice();
    // `message` is complete, and may be compressed.
    Result<std::optional<wire::StreamMessage>> read_message(BytesView message);
    Result<std::optional<wire::StreamMessage>> expand();
    Result<std::optional<wire::StreamMessage>> decode(BytesView message);
    Result<std::optional<wire::StreamMessage>> decode_push_pull();

    BytesView unread() const { return received_.view().subspan(label_bytes_); }
    bool has_hit_state_limit() const;
    void note_type(BytesView message);
    Error answered(Error error);

    const FrameConfig& config_;
    security::MessageCipher& cipher_;
    StreamRole role_;
    Stage stage_;
    bool answers_error_ = false;
    bool is_state_too_large_ = false;
    bool is_keep_request_ = false;
    std::optional<std::size_t> announced_bytes_;  // until take_announced_bytes() is called
    std::optional<std::uint8_t> message_type_;
    std::size_t sealed_bytes_ = 0;
    std::size_t label_bytes_ = 0;  // size of the label header at the start of `received_`
    wire::MessageExtent extent_;
    std::optional<security::OpenJob> opening_;
    std::optional<wire::DecompressJob> expanding_;
    std::optional<wire::PushPullDecoder> decoding_;
    ArrivedBytes received_;
    Bytes plaintext_;
    Bytes expansion_;
};

}  // namespace memberlist::frame
