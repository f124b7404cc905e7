#include "serf/core/field_scan.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace memberlist::serf {

FieldScan::FieldScan(std::span<const std::string_view> names, BytesView input) : names_(names), rest_(input) {
    MEMBERLIST_ASSERT(names.size() <= names_max);
    const auto head = take();
    if (!head || head->kind == msgpack::ValueKind::nil) return;
    if (head->kind != msgpack::ValueKind::map) has_failed_ = true;
    fields_left_ = head->argument;
}

bool FieldScan::advance(std::size_t& values) {
    for (; !has_failed_ && (values_left_ > 0 || fields_left_ > 0); --values) {
        if (values == 0) return false;
        if (values_left_ > 0) {
            skip_value();
        } else {
            begin_field();
        }
    }
    return true;
}

// Takes the head of a value and, for text and bytes, the content too.
std::optional<msgpack::ValueHead> FieldScan::take() {
    const auto head = msgpack::parse_head(rest_);
    const bool is_whole = head && rest_.size() - head->head_bytes >= head->payload_bytes();
    has_failed_ = !is_whole || head->kind == msgpack::ValueKind::invalid;
    if (has_failed_) return std::nullopt;
    rest_ = rest_.subspan(head->head_bytes + static_cast<std::size_t>(head->payload_bytes()));
    return head;
}

void FieldScan::begin_field() {
    const BytesView key = rest_;
    const auto head = take();
    has_failed_ = !head || !head->is_byte_string();
    if (has_failed_) return;
    const std::string_view name =
        as_text(key.subspan(head->head_bytes, static_cast<std::size_t>(head->payload_bytes())));
    name_ = static_cast<std::size_t>(std::find(names_.begin(), names_.end(), name) - names_.begin());
    value_ = rest_;
    values_left_ = 1;
    --fields_left_;
}

void FieldScan::skip_value() {
    const auto head = take();
    if (!head) return;
    values_left_ += head->children();
    --values_left_;
    if (values_left_ == 0 && name_ < names_.size())
        fields_.at(name_) = value_.first(value_.size() - rest_.size());
}

}  // namespace memberlist::serf
