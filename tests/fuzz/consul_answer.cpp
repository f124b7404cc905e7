// The readers of Consul's answers. Input: what a server sends, from its status line on.
#include "consul/catalog.hpp"
#include "consul/lookup.hpp"
#include "fuzz_target.hpp"

namespace memberlist::fuzz {

namespace {

void give_to_watch(const consul::HttpAnswer& answer) {
    consul::Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, consul::HttpAnswer{.status = 200, .body = "[]", .index = 1});
    const auto before = lookup.instances({})->list;
    lookup.on_answer({}, answer);
    const auto after = lookup.instances({})->list;
    FUZZ_CHECK(lookup.status() || after == before);
    for (const serf::ConsulInstance& instance : *after)
        FUZZ_CHECK(instance.health != serf::ConsulHealth::critical);
    FUZZ_CHECK(!lookup.on_answer({}, answer));
}

void give_to_catalog(const consul::HttpAnswer& answer) {
    const std::vector<consul::WantedService> wanted{
        {{.name = "web", .port = 80, .health = serf::ConsulHealth::passing}}};
    const auto ask = [&](const consul::HttpRequest& request) -> Result<consul::HttpAnswer> {
        FUZZ_CHECK(request.body.find(R"(ID":"")") == std::string::npos);
        return answer;
    };
    consul::Catalog catalog(consul::Catalog::Foreign::prune);
    if (catalog.sync({}, wanted, ask)) catalog.write_health({}, wanted, ask);
}

}  // namespace

void fuzz_one(BytesView input) {
    consul::AnswerReader reader(2'048);
    for (const BytesView piece :
         {input.first(input.size() / 2), input.subspan(input.size() / 2), BytesView()}) {
        const auto read = reader.feed(piece);
        if (!read) return;
        if (const auto& answer = *read) {
            give_to_watch(*answer);
            return give_to_catalog(*answer);
        }
        FUZZ_CHECK(!piece.empty());
    }
}

}  // namespace memberlist::fuzz
