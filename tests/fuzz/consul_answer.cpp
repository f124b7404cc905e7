// The readers of Consul's answers. Input: what a server sends, from its status line on.
#include "consul/catalog.hpp"
#include "consul/lookup.hpp"
#include "fuzz_target.hpp"

namespace memberlist::fuzz {

namespace {

// Above one piece of the inflater's output.
constexpr std::size_t text_bytes_max = 100'000;

void give_to_watch(const consul::HttpAnswer& answer) {
    consul::Lookup lookup({.name = "web"}, {});
    // An empty list is published once a second answer confirms it.
    lookup.on_answer({}, consul::HttpAnswer{.status = 200, .body = "[]", .index = 1});
    lookup.on_answer({}, consul::HttpAnswer{.status = 200, .body = "[]", .index = 1});
    const auto before = lookup.instances({})->list;
    lookup.on_answer({}, answer);
    const auto after = lookup.instances({})->list;
    FUZZ_CHECK(lookup.status() || after == before);
    for (const serf::ConsulInstance& instance : *after)
        FUZZ_CHECK(instance.health != serf::ConsulHealth::critical);
    lookup.on_answer({}, answer);  // the first time, it may have been too old to count
    FUZZ_CHECK(!lookup.on_answer({}, answer).is_news);
}

void give_to_catalog(const consul::HttpAnswer& answer) {
    const std::vector<consul::WantedService> wanted{
        {{.name = "web", .port = 80, .health = serf::ConsulHealth::passing}}};
    consul::Catalog catalog(consul::Catalog::Foreign::prune);
    const auto finish_pass = [&] {
        while (const consul::CatalogCall* const call = catalog.next_call()) {
            FUZZ_CHECK(call->request.body.find(R"(ID":"")") == std::string::npos);
            catalog.on_answer(consul::json_of(answer, ""));
        }
    };
    catalog.begin_sync({}, wanted);
    finish_pass();
    if (!catalog.result()) return;
    catalog.begin_health_writes({}, wanted);
    finish_pass();
}

}  // namespace

void fuzz_one(BytesView input) {
    consul::AnswerReader reader(2'048);
    for (const BytesView piece :
         {input.first(input.size() / 2), input.subspan(input.size() / 2), BytesView()}) {
        const auto read = reader.feed(piece);
        if (!read) return;
        if (const auto& answer = *read) {
            const auto plain = consul::decompressed(*answer, text_bytes_max);
            if (!plain) return;
            FUZZ_CHECK(plain->body.size() <= text_bytes_max);
            give_to_watch(*plain);
            return give_to_catalog(*plain);
        }
        FUZZ_CHECK(!piece.empty());
    }
}

}  // namespace memberlist::fuzz
