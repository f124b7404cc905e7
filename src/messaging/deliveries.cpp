#include "messaging/deliveries.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/lasting.hpp"

namespace memberlist::messaging {

void Deliveries::Pace::on_handler(TimePoint now) {
    if (count_++ % handlers != 0) return;
    if (count_ > 1) last_ = {last_[1], now - began_};
    began_ = now;
}

// Chooses the lane (a queue of one sender) for a delivery. A packet takes its sender's second lane
// while messages from a connection wait in the first. A batch of those may hold seconds of work,
// and no order is promised between batches and packets.
Deliveries::LaneId Deliveries::lane_for(const Delivery& delivery) const {
    LaneId id{delivery.message.sender.name, Track::main};
    if (delivery.record) return id;
    const auto main = lanes_.find(id);
    id.second = Track::packets;
    if ((main == lanes_.end() || main->second.held == 0) && !lanes_.contains(id)) id.second = Track::main;
    return id;
}

// Whether the delivery takes `prompt_`, the queue that bypasses the senders' own queues. An answer
// does so only if it overtakes no message that its sender has posted before it.
bool Deliveries::is_prompt(const Delivery& delivery) const {
    if (delivery.traffic == Traffic::background) return true;
    if (!delivery.part.is_answer()) return false;
    const auto lane = lanes_.find(lane_for(delivery));
    return lane == lanes_.end() || lane->second.messages == 0;
}

bool Deliveries::has_room(const Delivery& delivery) const {
    static const Lasting<Lane> none;
    const auto found = lanes_.find(lane_for(delivery));
    const Lane& own = found == lanes_.end() ? none.value() : found->second;
    const Lane& lane = is_prompt(delivery) ? prompt_ : own;
    const std::size_t bytes = delivery.message.payload.size();
    return size() == 0 || (Quota::has_room(count_max, size() + 1, lane.waiting.size() + 1) &&
                           Quota::has_room(bytes_max_, total_.bytes + bytes, lane.bytes + bytes));
}

bool Deliveries::is_overloaded(const Delivery& request, Duration time_left) const {
    const auto lane = lanes_.find(lane_for(request));
    if (lane == lanes_.end() || is_prompt(request)) return false;
    const std::list<Delivery>& waiting = lane->second.waiting;
    const std::size_t ahead = std::min(size() - prompt_.waiting.size(), waiting.size() * lanes_.size());
    const Duration wait = pace_.per_handler() * static_cast<Duration::rep>(ahead);
    // A request may wait for half of its time. The rest is for the handler and the answer's way
    // back.
    return wait > time_left / 2;
}

// While other deliveries wait, a request is served only if it has time left for about four
// handlers. Its answer needs a few passes of our event loop to get through a connection, and each
// pass runs a handler. Serving each request at its last moment would make every answer late.
bool Deliveries::is_too_late(Duration time_left, Duration timeout) const {
    return !lanes_.empty() && time_left < std::clamp(4 * pace_.per_handler(), timeout / 4, timeout / 2);
}

void Deliveries::add(Delivery delivery) {
    // All allocations come first, so that std::bad_alloc leaves the queue unchanged.
    std::set<RecordId> record;
    if (delivery.is_held()) record.insert(*delivery.record);
    std::list<Delivery> entry;
    const Delivery& added = entry.emplace_back(std::move(delivery));
    Lane& lane = is_prompt(added) ? prompt_ : lanes_[lane_for(added)];
    lane.bytes += added.message.payload.size();
    total_.bytes += added.message.payload.size();
    ++total_.messages;
    if (added.part.role == CallPart::none) ++lane.messages;
    lane.held += record.size();
    records_.merge(record);
    lane.waiting.splice(lane.waiting.end(), entry);
}

std::optional<Delivery> Deliveries::take(TimePoint now) {
    MEMBERLIST_ASSERT(size() >= prompt_.waiting.size() + lanes_.size());
    MEMBERLIST_ASSERT(!lanes_.empty() || (size() == prompt_.waiting.size() && total_.bytes == prompt_.bytes));
    const bool is_contested = !prompt_.waiting.empty() && !lanes_.empty();
    if (contested_since_) {
        // A delivery counts as at least a microsecond, so that `prompt_` and the senders' queues
        // alternate even if the clock stands still.
        const Duration spent = std::max<Duration>(now - *contested_since_, std::chrono::microseconds(1));
        prompt_lead_ += prompt_lead_ <= Duration::zero() ? spent : -spent;
    }
    if (!is_contested) prompt_lead_ = Duration::zero();
    contested_since_ = is_contested ? std::optional(now) : std::nullopt;
    if (!prompt_.waiting.empty() && prompt_lead_ <= Duration::zero()) return pop(prompt_);
    if (lanes_.empty()) return std::nullopt;

    auto lane = lanes_.upper_bound(last_served_);
    if (lane == lanes_.end()) lane = lanes_.begin();
    last_served_ = lane->first;
    return take_from(lane);
}

// Looking in the priority queue `prompt_` first keeps the sender's order: an answer is there only
// if it came before all of that sender's waiting messages.
std::optional<Delivery> Deliveries::take_of(const std::string& sender) {
    std::list<Delivery>& prompt = prompt_.waiting;
    const auto answer = std::ranges::find_if(prompt, [&](const Delivery& any) {
        return any.traffic == Traffic::application && any.message.sender.name == sender;
    });
    if (answer != prompt.end()) {
        prompt.splice(prompt.begin(), prompt, answer);
        return pop(prompt_);
    }
    const auto lane = lanes_.lower_bound({sender, Track::main});
    if (lane == lanes_.end() || lane->first.first != sender) return std::nullopt;
    return take_from(lane);
}

Delivery Deliveries::take_from(Lanes::iterator lane) {
    Delivery delivery = pop(lane->second);
    if (lane->second.waiting.empty()) lanes_.erase(lane);
    if (lanes_.empty()) pace_ = {};
    return delivery;
}

Delivery Deliveries::pop(Lane& lane) {
    MEMBERLIST_ASSERT(!lane.waiting.empty());
    Delivery delivery = std::move(lane.waiting.front());
    lane.waiting.pop_front();
    lane.bytes -= delivery.message.payload.size();
    total_.bytes -= delivery.message.payload.size();
    --total_.messages;
    if (delivery.part.role == CallPart::none) --lane.messages;
    if (delivery.is_held()) {
        --lane.held;
        records_.erase(*delivery.record);
    }
    MEMBERLIST_ASSERT(lane.held <= lane.messages && lane.messages <= lane.waiting.size());
    MEMBERLIST_ASSERT(!lane.waiting.empty() || lane.bytes == 0);
    return delivery;
}

bool Deliveries::has_any_until(TimePoint time) const {
    return std::ranges::any_of(lanes_,
                               [&](const auto& lane) { return lane.second.waiting.front().arrived <= time; });
}

std::size_t Deliveries::messages_until(TimePoint time) const {
    const auto counts = [&](const Delivery& any) {
        return any.part.role == CallPart::none && any.arrived <= time;
    };
    std::ptrdiff_t messages = 0;
    for (const auto& [id, lane] : lanes_) messages += std::ranges::count_if(lane.waiting, counts);
    return static_cast<std::size_t>(messages);
}

StatusCode Deliveries::status_of(RecordId record) const {
    if (records_.contains(record)) return StatusCode::held;
    return unhandled_.contains(record) ? StatusCode::no_handler : StatusCode::accepted;
}

// Each sender's next batch makes us forget its entries, so only those of senders that have fallen
// silent can add up to the limit.
void Deliveries::note_unhandled(RecordId record) {
    if (unhandled_.size() == count_max) unhandled_.erase(unhandled_.begin());
    unhandled_.insert(record);
}

void Deliveries::forget_before(RecordId record) {
    unhandled_.erase(unhandled_.lower_bound({record.channel, 0}), unhandled_.lower_bound(record));
}

// `records_` is kept, so that the dropped messages are never confirmed as handled.
std::size_t Deliveries::clear() {
    std::size_t messages = 0;
    for (const auto& [sender, lane] : lanes_) messages += lane.messages;
    lanes_.clear();
    prompt_ = {};
    total_ = {};
    return messages;
}

}  // namespace memberlist::messaging
