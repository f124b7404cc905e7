#include "endpoint/streams/session_table.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::endpoint {

StreamId SessionTable::add(TimePoint now, TimePoint deadline, Session session) {
    const StreamId id{++last_id_};
    session.opened = now;
    session.due = deadline;
    Session& added = sessions_.emplace(id, std::move(session)).first->second;
    try {
        if (added.is_accepted()) accepted_.add(added.peer.ip, id);
        added.deadline = deadlines_.schedule(deadline, id);
    } catch (const std::bad_alloc&) {
        accepted_.remove(added.peer.ip, id);
        sessions_.erase(id);
        throw;
    }
    return id;
}

Session* SessionTable::find(StreamId id) {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : &found->second;
}

void SessionTable::erase(StreamId id) {
    Session* session = find(id);
    MEMBERLIST_ASSERT(session != nullptr);
    release(*session, session->held_bytes);
    accepted_.remove(session->peer.ip, id);
    push_pulls_.remove(session->peer.ip, id);
    deadlines_.cancel(session->deadline);
    sessions_.erase(id);
    MEMBERLIST_ASSERT(push_pulls_.total() <= accepted_.total() && accepted_.total() <= sessions_.size());
    MEMBERLIST_ASSERT(!sessions_.empty() || (held_bytes_ == 0 && held_by_source_.empty()));
}

void SessionTable::renew_deadline(StreamId id, TimePoint due) {
    Session* session = find(id);
    deadlines_.cancel(session->deadline);
    session->deadline = deadlines_.schedule(due, id);
    session->due = due;
}

void SessionTable::postpone_arrivals(Duration time) {
    for (const StreamId id : accepted_.all()) {
        Session& session = sessions_.at(id);
        if (session.state != SessionState::listening || session.conversation->is_kept()) continue;
        session.opened += time;
        session.progressed += time;
        renew_deadline(id, session.due + time);
    }
}

void SessionTable::hold(Session& session, std::size_t bytes) {
    if (bytes == 0) return;
    // Update the map first, because it may run out of memory, and the counts must then stay
    // unchanged.
    if (session.is_accepted()) held_by_source_[StreamSlots::source_of(session.peer.ip)] += bytes;
    session.held_bytes += bytes;
    held_bytes_ += bytes;
}

void SessionTable::release(Session& session, std::size_t bytes) {
    MEMBERLIST_ASSERT(bytes <= session.held_bytes && bytes <= held_bytes_);
    if (bytes == 0) return;
    session.held_bytes -= bytes;
    held_bytes_ -= bytes;
    if (!session.is_accepted()) return;
    const auto source = held_by_source_.find(StreamSlots::source_of(session.peer.ip));
    MEMBERLIST_ASSERT(source != held_by_source_.end() && source->second >= bytes);
    source->second -= bytes;
    if (source->second == 0) held_by_source_.erase(source);
}

void SessionTable::mark_push_pull(StreamId id) {
    Session& session = *find(id);
    MEMBERLIST_ASSERT(session.is_accepted() && !session.is_push_pull);
    session.is_push_pull = true;
    push_pulls_.add(session.peer.ip, id);
}

std::optional<StreamId> SessionTable::largest_accepted() const {
    const auto source = std::max_element(held_by_source_.begin(), held_by_source_.end(),
                                         [](const auto& a, const auto& b) { return a.second < b.second; });
    if (source == held_by_source_.end()) return std::nullopt;
    std::optional<StreamId> largest;
    std::size_t most = 0;
    for (const auto& [address, ids] : accepted_.by_address(source->first)) {
        std::size_t held = 0;
        for (const StreamId id : ids) held += sessions_.at(id).held_bytes;
        if (held <= most) continue;
        most = held;
        largest = *std::max_element(ids.begin(), ids.end(), [&](StreamId a, StreamId b) {
            return sessions_.at(a).held_bytes < sessions_.at(b).held_bytes;
        });
    }
    return largest;
}

std::vector<StreamId> SessionTable::ids() const {
    std::vector<StreamId> ids;
    for (const auto& entry : sessions_) ids.push_back(entry.first);
    return ids;
}

Outgoing::Outgoing(const frame::FrameConfig& config, security::MessageCipher& cipher, frame::StreamRole role,
                   Bytes message)
    : config_(config), cipher_(cipher), role_(role) {
    framed_.emplace(config_, cipher_, std::move(message), role_).skip_futile_compression();
}

Outgoing::Outgoing(const frame::FrameConfig& config, security::MessageCipher& cipher, frame::StreamRole role,
                   core::LocalState state)
    : config_(config), cipher_(cipher), role_(role), state_(std::move(state)) {}

Result<bool> Outgoing::advance(TimePoint now, core::Swim& swim, StateBlocks& blocks) {
    if (state_) {
        const bool is_large = swim.expected_state_bytes() > config_.compressed_per_slice();
        if (is_large && !std::exchange(has_waited_, true)) return false;
        if (!state_->has_begun && config_.compression == wire::Compression::lzw)
            blocks_ = blocks.take(now, swim.state().members.size());
        state_->is_in_parts = blocks_ != nullptr;
        if (!swim.encode(*state_)) return false;
        framed_.emplace(config_, cipher_, std::move(state_->message), role_,
                        wire::KnownParts{std::move(blocks_), std::move(state_->part_ends)});
        // Compression always shrinks a member list, but the application's state may be compressed
        // already.
        const bool is_mostly_user_state = state_->user_state.size() > 4 * swim.state().members.bytes();
        if (is_mostly_user_state && !state_->is_in_parts) framed_->skip_futile_compression();
        state_.reset();
    }
    return framed_->advance();
}

}  // namespace memberlist::endpoint
