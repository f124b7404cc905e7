// The deprecated functions of Memberlist. Each calls its replacement.
#include "memberlist/memberlist.hpp"

namespace memberlist {

void Memberlist::start_join(OpId id, std::vector<std::string> seeds, Duration timeout,
                            Completion<JoinSummary> done) {
    start_join(std::move(seeds), timeout, std::move(done), id);
}

void Memberlist::start_join(OpId id, std::vector<std::string> seeds, Completion<JoinSummary> done) {
    start_join(std::move(seeds), no_timeout, std::move(done), id);
}

void Memberlist::start_rejoin(OpId id, Duration timeout, Completion<JoinSummary> done) {
    start_rejoin(timeout, std::move(done), id);
}

void Memberlist::start_leave(OpId id, Duration timeout, Completion<> done) {
    start_leave(timeout, std::move(done), id);
}

void Memberlist::start_ping(OpId id, Node target, Duration timeout, Completion<Duration> done) {
    start_ping(std::move(target), timeout, PingPath{}, std::move(done), id);
}

void Memberlist::start_ping(OpId id, Node target, Completion<Duration> done) {
    start_ping(std::move(target), no_timeout, PingPath{}, std::move(done), id);
}

void Memberlist::start_update_metadata(OpId id, Duration timeout, Completion<> done) {
    start_update_metadata(timeout, std::move(done), id);
}

void Memberlist::start_send_reliable(OpId id, Node to, Bytes payload, Duration timeout, Completion<> done) {
    start_send_reliable(std::move(to), std::move(payload), timeout, std::move(done), id);
}

void Memberlist::start_send_reliable(OpId id, Node to, Bytes payload, Completion<> done) {
    start_send_reliable(std::move(to), std::move(payload), no_timeout, std::move(done), id);
}

void Memberlist::start_send(OpId id, std::string_view node_name, std::string_view topic, BytesView payload,
                            SendMode mode, Duration timeout, Completion<> done) {
    start_send(node_name, topic, payload, mode, timeout, std::move(done), id);
}

}  // namespace memberlist
