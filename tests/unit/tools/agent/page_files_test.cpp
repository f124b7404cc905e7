#include "agent/page/page_files.hpp"

#include <algorithm>
#include <regex>
#include <string>

#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

bool has_file(const std::string& name) {
    return std::any_of(page_files().begin(), page_files().end(),
                       [&](const PageFile& file) { return file.path == "/" + name; });
}

}  // namespace

TEST_CASE("each file that the status page refers to is part of the program", "[tools]") {
    const std::regex reference(R"re((?:src="|href="|from "\./)([^"]+)")re");
    std::size_t count = 0;
    for (const PageFile& file : page_files()) {
        const std::string content(file.content);
        for (std::sregex_iterator found(content.begin(), content.end(), reference), end; found != end;
             ++found, ++count) {
            INFO(file.path << " refers to " << (*found)[1]);
            CHECK(has_file((*found)[1]));
        }
    }
    CHECK(count > page_files().size());
}

TEST_CASE("each file of the status page has the type that browsers expect", "[tools]") {
    for (const PageFile& file : page_files()) {
        const std::string_view type = file.path.ends_with(".js")    ? "text/javascript"
                                      : file.path.ends_with(".css") ? "text/css"
                                      : file.path.ends_with(".svg") ? "image/svg+xml"
                                                                    : "text/html";
        INFO(file.path);
        CHECK(file.type == std::string(type) + "; charset=utf-8");
    }
}

}  // namespace memberlist::agent
