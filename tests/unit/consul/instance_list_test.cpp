// Reading the answer of /v1/health/service without a tree of all of it.
#include "consul/instance_list.hpp"

#include "support/catch.hpp"

namespace memberlist::consul::instance_list_test {

Result<InstanceList> read_all(const std::string& text) {
    return read_instances(text, serf::ConsulHealth::critical);
}

std::string entry_with(const std::string& service_fields, const std::string& checks = "[]") {
    return R"({"Node":{"Node":"n"},"Checks":)" + checks + R"(,"Service":{"ID":"a",)" + service_fields + "}}";
}

TEST_CASE("unknown fields change nothing, whatever they hold and wherever they stand") {
    const auto list = read_all(R"([{
        "Later": [{"Service": {"ID": "wrong"}}, [[]], 1.5, null],
        "Checks": [{"Definition": {"Status": "critical"}, "Status": "warning", "ServiceTags": ["x"]}],
        "Service": {"Proxy": {"Port": 1, "Meta": {"k": 2}}, "ID": "a", "Port": 80, "Connect": {}, "Kind": "",
                    "Meta": {"Status": "1", "zone": "b"}, "Tags": ["t"], "Weights": {"Passing": 3, "Warning": 2}},
        "Node": {"Meta": {"Address": "wrong"}, "Node": "n", "ID": "wrong", "Address": "10.0.0.1"}
    }, {"Node": {"Node": "m"}, "Checks": [], "Service": {"ID": "b", "Tags": null, "Meta": null}}])");
    REQUIRE(list.value().offered.size() == 2);
    const serf::ConsulInstance& second = list->offered[0];
    const serf::ConsulInstance& first = list->offered[1];
    CHECK(std::tie(first.id, first.address, first.port, first.weight) ==
          std::make_tuple("a", "10.0.0.1", 80, 2));
    CHECK(first.health == serf::ConsulHealth::warning);
    CHECK(first.tags == std::vector<std::string>{"t"});
    CHECK(first.meta == decltype(first.meta){{"Status", "1"}, {"zone", "b"}});
    CHECK(std::tie(second.id, second.address, second.port) == std::make_tuple("b", "", 0));
}

TEST_CASE("an empty list has no entries") {
    CHECK_FALSE(read_all(" [ ] ").value().has_entries);
    CHECK(read_all('[' + entry_with(R"("Port":70000)") + ']').value().has_entries);
}

TEST_CASE("an answer in another form fails with its cause") {
    const std::string entry = entry_with(R"("Port":1)");
    const auto [text, cause] = GENERATE_COPY(table<std::string, std::string>({
        {"", "not JSON"},
        {'[' + entry, "not JSON"},
        {'[' + entry + "][]", "not JSON"},
        {entry, "no list"},
        {"null", "no list"},
        {'[' + entry + ",1]", "malformed instance"},
        {"[[]]", "malformed instance"},
        {'[' + entry_with(R"("Tags":[["nested"]])") + ']', "malformed instance"},
    }));
    INFO(text);
    CHECK_THAT(read_all(text).error().message(), Catch::Contains(cause));
}

TEST_CASE("the values of one entry are limited, but not those of the list") {
    std::string checks = "[{}";
    for (int i = 0; i < 60'000; ++i) checks += ",{}";
    const std::string large = entry_with(R"("Port":1)", checks + ']');
    CHECK(read_all('[' + large + ',' + large + ']'));
    CHECK_FALSE(read_all('[' + entry_with(R"("Port":1)", checks + ',' + checks.substr(1) + ']') + ']'));
}

}  // namespace memberlist::consul::instance_list_test
