#include "dissect/topic_content.hpp"

#include "api/tables/table_topics.hpp"
#include "dissect/content_parts.hpp"
#include "messaging/frames.hpp"
#include "messaging/topic_envelope.hpp"
#include "tables/codec.hpp"

namespace memberlist::tools {

namespace {

using messaging::CallPart;

const char* kind_of(tables::Message::Type type) {
    switch (type) {
        case tables::Message::news: return "table-news";
        case tables::Message::compare: return "table-compare";
        case tables::Message::pull: return "table-pull";
        case tables::Message::answer: return "table-answer";
        case tables::Message::settled_answer: break;
    }
    return "table-settled-answer";
}

const char* kind_of(tables::Section::Kind kind) {
    switch (kind) {
        case tables::Section::head: return "head";
        case tables::Section::delta: return "delta";
        case tables::Section::snapshot: return "snapshot";
        case tables::Section::ended: break;
    }
    return "ended";
}

const char* kind_of(const messaging::TopicEnvelope& envelope) {
    switch (envelope.part.role) {
        case CallPart::request:
        case CallPart::stream_request: return "request";
        case CallPart::reply: return "reply";
        case CallPart::failure: return "failure";
        case CallPart::none: break;
    }
    return envelope.number ? "broadcast" : "message";
}

Content section_content(const tables::Section& section, TreeBudget& budget) {
    Content content{kind_of(section.kind)};
    add_value("Writer", section.writer, content);
    add_value("Epoch", section.epoch, content);
    add_value("Version", section.version, content);
    add_value("Base", section.base, content);
    add_value("MapBytes", section.map_bytes, content);
    BytesView records = section.records;
    while (const auto record = tables::take_record(records)) {
        if (!admit_part(content, budget)) continue;
        Content& entry = add_part(record->value ? "entry" : "tombstone", content);
        add_value("Key", record->key, entry);
        add_value("Version", record->version, entry);
        if (record->value) add_value("Value", as_bytes(*record->value), entry);
    }
    return content;
}

std::optional<Content> table_content(const messaging::TopicEnvelope& envelope, TreeBudget& budget) {
    if (!api::is_of_table(envelope.topic)) return std::nullopt;
    const auto message = tables::decode_message(envelope.payload);
    if (!message) return std::nullopt;
    Content content{kind_of(message->type)};
    add_value("Table", envelope.topic.substr(api::table_prefix.size()), content);
    if (!message->digests.empty()) add_value("Digests", message->digests.size(), content);
    for (const tables::Section& section : message->sections) {
        if (admit_part(content, budget)) content.inner.push_back(section_content(section, budget));
    }
    return content;
}

Content head_content(const messaging::TopicEnvelope& envelope) {
    Content content{kind_of(envelope)};
    add_value("Topic", envelope.topic, content);
    add_value("Sender", envelope.sender, content);
    if (envelope.number) add_value("Number", *envelope.number, content);
    if (!envelope.key.empty()) add_value("Key", envelope.key, content);
    if (envelope.part.role != CallPart::none) add_value("Call", envelope.part.call, content);
    if (envelope.part.role == CallPart::stream_request) add_value("ReplyOnStream", true, content);
    return content;
}

void add_failure(BytesView payload, Content& content) {
    constexpr auto implied = static_cast<std::uint8_t>(messaging::StatusCode::no_handler);
    add_value("Verdict", status_name(payload.empty() ? implied : payload[0]), content);
    if (payload.size() > 1) add_value("Error", as_text(payload.subspan(1)), content);
}

Content preface_content(const messaging::Preface& preface) {
    Content content{"preface"};
    add_value("Sender", preface.sender, content);
    add_value("To", preface.addressee, content);
    if (preface.time_left) add_value("TimeLeftNs", std::int64_t{preface.time_left->count()}, content);
    return content;
}

Content number_content(const messaging::NumberMessage& message) {
    Content content{message.highest ? "number-answer" : "number-question"};
    add_value("Sender", message.sender, content);
    if (message.highest) add_value("Highest", *message.highest, content);
    return content;
}

}  // namespace

std::optional<Content> topic_content(BytesView message, TreeBudget& budget) {
    if (!messaging::has_topic_envelope(message)) return std::nullopt;
    if (const auto preface = messaging::decode_preface(message)) return preface_content(*preface);
    if (const auto number = messaging::decode_number_message(message)) return number_content(*number);
    const auto envelope = messaging::decode_topic_envelope(message);
    if (!envelope) {
        // This is only a guess: a cluster that does not use topics may send the same magic bytes
        // for its own purposes.
        return Content{.kind = "malformed-envelope",
                       .fields = {{"Error", envelope.error().message(), {}, {}}},
                       .is_guess = true};
    }
    Content content = head_content(*envelope);
    if (envelope->part.role == CallPart::failure) {
        add_failure(envelope->payload, content);
    } else if (auto table = table_content(*envelope, budget)) {
        content.inner.push_back(std::move(*table));
    } else {
        add_value("Payload", envelope->payload, content);
    }
    return content;
}

std::optional<Content> topic_head_content(BytesView piece) {
    const auto envelope = messaging::decode_topic_envelope(piece);
    if (!envelope) return std::nullopt;
    Content content = head_content(*envelope);
    content.kind += "-beginning";
    return content;
}

std::string_view status_name(std::uint8_t status) {
    using messaging::StatusCode;
    switch (static_cast<StatusCode>(status)) {
        case StatusCode::accepted: return "accepted";
        case StatusCode::no_handler: return "no-handler";
        case StatusCode::leaving: return "leaving";
        case StatusCode::forgotten: return "forgotten";
        case StatusCode::failed: return "failed";
        case StatusCode::dropped: return "dropped";
        case StatusCode::overloaded: return "overloaded";
        case StatusCode::held: return "held";
        case StatusCode::piece: return "piece";
        case StatusCode::full: return "full";
    }
    return "unknown";
}

}  // namespace memberlist::tools
