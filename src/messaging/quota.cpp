#include "messaging/quota.hpp"

#include <utility>

#include "base/assert.hpp"

namespace memberlist::messaging {

Quota::Share Quota::take(std::string_view receiver, std::size_t bytes) const {
    Share share;
    const std::lock_guard lock(accounts_->mutex);
    auto account = accounts_->receivers.find(receiver);
    const bool is_new = account == accounts_->receivers.end();
    const Amount own = is_new ? Amount{} : account->second;
    if (!has_room(limit_.messages, accounts_->total.messages + 1, own.messages + 1) ||
        !has_room(limit_.bytes, accounts_->total.bytes + bytes, own.bytes + bytes))
        return share;
    if (is_new) account = accounts_->receivers.emplace(receiver, Amount{}).first;
    for (Amount* held : {&accounts_->total, &account->second}) {
        ++held->messages;
        held->bytes += bytes;
    }
    share.accounts_ = accounts_;
    share.receiver_ = account;
    share.bytes_ = bytes;
    return share;
}

Quota::Share& Quota::Share::operator=(Share&& other) noexcept {
    const Share previous(std::move(*this));
    accounts_ = std::move(other.accounts_);
    receiver_ = other.receiver_;
    bytes_ = other.bytes_;
    return *this;
}

Quota::Share::~Share() {
    if (accounts_ == nullptr) return;
    const std::lock_guard lock(accounts_->mutex);
    for (Amount* held : {&accounts_->total, &receiver_->second}) {
        MEMBERLIST_ASSERT(held->messages > 0 && held->bytes >= bytes_);
        --held->messages;
        held->bytes -= bytes_;
    }
    if (receiver_->second.messages == 0) accounts_->receivers.erase(receiver_);
}

}  // namespace memberlist::messaging
