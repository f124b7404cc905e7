// The answer to `members` in Serf's RPC, which is encoded without a tree of values.
#include "agent/commands/members_reply.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using serf::rpc::AddressForm;

serf::KnownMember member_with_metadata(Bytes metadata) {
    serf::KnownMember member;
    member.name = "web-1";
    member.address.ip = IpAddress::parse("10.0.1.2").value();
    member.address.port = 7946;
    member.metadata = std::move(metadata);
    member.versions = {.protocol_min = 1,
                       .protocol_max = 200,
                       .protocol = 3,
                       .delegate_min = 4,
                       .delegate_max = 255,
                       .delegate = 6};
    return member;
}

void check_against_values(const std::vector<serf::KnownMember>& members) {
    for (const AddressForm form : {AddressForm::announced, AddressForm::mapped}) {
        MembersReply reply(form);
        std::vector<serf::Member> decoded;
        for (const serf::KnownMember& member : members) {
            reply.add(member);
            decoded.push_back(member.with_tags());
        }
        CHECK(reply.finish() ==
              serf::rpc::Value::to_msgpack({{"Members", serf::rpc::to_value(decoded, form)}}));
    }
}

}  // namespace

TEST_CASE("the reply to members has the tags that decode_tags() finds") {
    const std::vector<std::pair<std::string, Bytes>> rows{
        {"no metadata", {}},
        {"a plain node", {'w', 'e', 'b'}},
        {"only the mark of tags", {0xff}},
        {"nil for the map", {0xff, 0xc0}},
        {"an empty map", {0xff, 0x80}},
        {"unsorted names", {0xff, 0x83, 0xa1, 0xe4, 0xa0, 0xa2, 'a', 'b', 0xa1, '2', 0xa1, 'a', 0xa1, '3'}},
        {"equal names", {0xff, 0x83, 0xa1, 'b', 0xa1, '1', 0xa1, 'a', 0xa1, '2', 0xa1, 'b', 0xa1, '3'}},
        {"nil for a name and a value", {0xff, 0x82, 0xc0, 0xa1, '1', 0xa1, 'a', 0xc0}},
        {"str8 and bin8", {0xff, 0x81, 0xd9, 1, 'a', 0xc4, 1, 0xff}},
        {"a number after a good tag", {0xff, 0x82, 0xa1, 'a', 0xa1, '1', 0xa1, 'b', 7}},
        {"a number for a name", {0xff, 0x81, 7, 0xa1, '1'}},
        {"bytes after the map", {0xff, 0x81, 0xa1, 'a', 0xa1, '1', 0xc1}},
        {"an array", {0xff, 0x92, 0xa1, 'a', 0xa1, '1'}},
    };
    for (const auto& [what, metadata] : rows) {
        for (std::size_t size = 0; size <= metadata.size(); ++size) {
            INFO(what << ", the first " << size << " bytes");
            check_against_values({member_with_metadata(to_bytes(BytesView(metadata).first(size)))});
        }
    }
}

TEST_CASE("the reply to members writes each size in the form that other replies use") {
    for (const std::size_t size : {0u, 1u, 15u, 16u, 31u, 32u, 127u, 128u, 255u, 256u, 65'535u, 65'536u}) {
        INFO("size " << size);
        serf::Tags tags{{std::string(size, 'n'), std::string(size, 'v')}};
        for (std::size_t i = 1; i < std::min<std::size_t>(size, 300); ++i) tags[std::to_string(i)] = "";
        serf::KnownMember member = member_with_metadata(serf::encode_tags(tags));
        member.name = std::string(size, '\xfe');
        member.address.port = static_cast<std::uint16_t>(size);
        check_against_values({member});
        if (size <= 256) check_against_values(std::vector(size, member_with_metadata({'x'})));
    }
}

TEST_CASE("the reply to members has each kind of address and status") {
    using Status = serf::MemberStatus;
    std::vector<serf::KnownMember> members;
    for (const Status status : {Status::alive, Status::leaving, Status::left, Status::failed}) {
        for (const IpAddress& ip : {IpAddress(), IpAddress::parse("fd00::1").value(),
                                    IpAddress::parse("::ffff:10.0.0.1").value()}) {
            members.push_back(member_with_metadata({}));
            members.back().status = status;
            members.back().address.ip = ip;
        }
    }
    check_against_values(members);
}

}  // namespace memberlist::agent
