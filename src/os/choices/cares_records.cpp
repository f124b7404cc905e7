// SRV records from c-ares, which reads the system's configuration.
#include "os/sockets.hpp"  // before c-ares, which expects the system's types

// We use deprecated functions of c-ares, because their successors are missing before version 1.28.
#define CARES_NO_DEPRECATED
#include <ares.h>

#include <algorithm>
#include <map>
#include <memory>
#include <new>
#include <optional>

#include "os/service_records.hpp"

namespace memberlist::os {

namespace {

struct Query {
    std::map<Socket, short> watched;  // with the events to wait for
    std::optional<int> status;
    Bytes answer;
};

// No exception may pass through c-ares.
template <class Change>
void change_query(void* any, Change change) {
    Query& query = *static_cast<Query*>(any);
    try {
        change(query);
    } catch (const std::bad_alloc&) {
        query.status = ARES_ENOMEM;
    }
}

void on_socket(void* any, ares_socket_t socket, int reads, int writes) {
    change_query(any, [&](Query& query) {
        query.watched[socket] = static_cast<short>((reads != 0 ? POLLIN : 0) | (writes != 0 ? POLLOUT : 0));
        if (reads == 0 && writes == 0) query.watched.erase(socket);
    });
}

void on_answer(void* any, int status, int /*timeouts*/, unsigned char* answer, int size) {
    change_query(any, [&](Query& query) {
        if (status == ARES_SUCCESS) query.answer.assign(answer, answer + size);
        query.status = status;
    });
}

// c-ares ends the query after its own timeouts, which it checks in each call.
void wait_once(ares_channel channel, const Query& query) {
    std::vector<pollfd> sockets;
    sockets.reserve(query.watched.size());
    for (const auto& [socket, events] : query.watched) sockets.push_back({socket, events, 0});
    await_sockets(sockets, std::chrono::milliseconds(100));
    for (const pollfd& socket : sockets) {
        ares_process_fd(channel, (socket.revents & ~POLLOUT) != 0 ? socket.fd : ARES_SOCKET_BAD,
                        (socket.revents & POLLOUT) != 0 ? socket.fd : ARES_SOCKET_BAD);
    }
    ares_process_fd(channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
}

}  // namespace

Result<Bytes> ask_for_service(const std::string& name) {
    constexpr int internet = 1;
    constexpr int srv = 33;
    static const int started = ares_library_init(ARES_LIB_INIT_ALL);
    Query query;
    ares_options options{};
    options.sock_state_cb = on_socket;
    options.sock_state_cb_data = &query;
    options.tries = 2;  // as in glibc; with c-ares's four, a silent server takes over a minute
    ares_channel channel = nullptr;
    const int opened = started != ARES_SUCCESS
                           ? started
                           : ares_init_options(&channel, &options, ARES_OPT_SOCK_STATE_CB | ARES_OPT_TRIES);
    if (opened != ARES_SUCCESS) return Error{Errc::resolve_failed, ares_strerror(opened)};
    const std::unique_ptr<ares_channeldata, decltype(&ares_destroy)> owner(channel, &ares_destroy);
    ares_search(channel, name.c_str(), internet, srv, on_answer, &query);
    while (!query.status) wait_once(channel, query);
    switch (*query.status) {
        case ARES_SUCCESS: return std::move(query.answer);
        case ARES_ENOTFOUND: return Error{Errc::resolve_failed, no_such_name};
        case ARES_ENODATA: return Error{Errc::resolve_failed, no_service_records};
        default: return Error{Errc::resolve_failed, no_name_server};
    }
}

std::vector<ServiceRecord> parse_service_records(BytesView answer) {
    ares_srv_reply* list = nullptr;
    if (answer.empty() ||
        ares_parse_srv_reply(answer.data(), static_cast<int>(answer.size()), &list) != ARES_SUCCESS)
        return {};
    const std::unique_ptr<void, decltype(&ares_free_data)> owner(list, &ares_free_data);
    std::vector<ServiceRecord> records;
    for (const ares_srv_reply* entry = list; entry != nullptr; entry = entry->next)
        records.push_back({entry->priority, entry->weight, entry->host, entry->port});
    return records;
}

}  // namespace memberlist::os
