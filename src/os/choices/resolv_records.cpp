// SRV records from the system's resolver library, which reads the same resolv.conf as
// getaddrinfo().
// clang-format off
#include <netinet/in.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>
// clang-format on

#include <algorithm>
#include <array>

#include "os/service_records.hpp"

namespace memberlist::os {

Result<Bytes> ask_for_service(const std::string& name) {
    // The largest DNS message: if a UDP answer is truncated, the resolver asks again over TCP.
    Bytes answer(65'535);
    const int size =
        ::res_search(name.c_str(), ns_c_in, ns_t_srv, answer.data(), static_cast<int>(answer.size()));
    if (size >= 0) {
        answer.resize(std::min(static_cast<std::size_t>(size), answer.size()));
        return answer;
    }
    switch (h_errno) {
        case HOST_NOT_FOUND: return Error{Errc::resolve_failed, no_such_name};
        case NO_DATA: return Error{Errc::resolve_failed, no_service_records};
        default: return Error{Errc::resolve_failed, no_name_server};
    }
}

std::vector<ServiceRecord> parse_service_records(BytesView answer) {
    constexpr std::size_t fixed_bytes = 6;  // priority, weight and port, before the target's name
    ns_msg message{};
    if (ns_initparse(answer.data(), static_cast<int>(answer.size()), &message) < 0) return {};
    std::vector<ServiceRecord> records;
    for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
        ns_rr record{};
        if (ns_parserr(&message, ns_s_an, i, &record) < 0) break;
        const unsigned char* const data = ns_rr_rdata(record);
        std::array<char, NS_MAXDNAME> name{};
        if (ns_rr_type(record) != ns_t_srv || ns_rr_rdlen(record) <= fixed_bytes ||
            ns_name_uncompress(ns_msg_base(message), ns_msg_end(message), data + fixed_bytes, name.data(),
                               name.size()) < 0)
            continue;
        records.push_back({ns_get16(data), ns_get16(data + 2), name.data(),
                           static_cast<std::uint16_t>(ns_get16(data + 4))});
    }
    return records;
}

}  // namespace memberlist::os
