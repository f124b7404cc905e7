// JsonWriter against the text of a tree.
#include <nlohmann/json.hpp>

#include "support/catch.hpp"
#include "text/json_output.hpp"

namespace memberlist::tools::json_writer_test {
namespace {

TEST_CASE("JSON that is written piece by piece is that of its tree, for every byte", "[tools]") {
    using Tree = nlohmann::ordered_json;
    std::vector<std::string> texts{"", "Zürich", "\xe2\x80\xa8", "\xc2\x9b", "a:", "[", "{"};
    for (int byte = 0; byte < 256; ++byte) texts.push_back(std::string("a") + static_cast<char>(byte));
    for (const std::string& text : texts) {
        JsonWriter out;
        out.open('{').key(text).open('[').text(text).text(text).open('{').close('}').value(nullptr).close(
            ']');
        out.fields(nullptr).fields({{"one", 1}, {"two", text}}).close('}');
        const Tree tree{
            {text, Tree::array({text, text, Tree::object(), nullptr})}, {"one", 1}, {"two", text}};
        CHECK(out.take() == json_text(tree));
    }
}

}  // namespace
}  // namespace memberlist::tools::json_writer_test
