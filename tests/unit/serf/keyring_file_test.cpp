// Config::keyring_file.
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::keyring_file_test {

namespace fs = std::filesystem;
using Catch::Contains;
using Keys = std::vector<Bytes>;

Bytes key(std::uint8_t byte) {
    Bytes bytes(16, byte);
    return bytes;
}

struct Host {
    Host() {
        config.keyring_file = folder.path("keys");
        config.node.secret_key = key(1);
        config.node.log = [this](const LogRecord& line) {
            if (line.message.find("key is ignored") != std::string_view::npos) ++warnings;
            if (line.message.find("are not saved") != std::string_view::npos) ++unsaved;
        };
    }
    Serf start() { return create(network, config).serf; }
    std::string refusal() const {
        const auto node =
            Serf::create(config, [](const auto&) -> Result<Memberlist> { return Errc::bind_failed; });
        REQUIRE(node.error().code == Errc::invalid_argument);
        return node.error().message();
    }

    SnapshotFolder folder;
    int warnings = 0;
    int unsaved = 0;
    Config config = named("a");
    Network network;
};

TEST_CASE_METHOD(Host, "the given keys start a missing keyring file, which is private and in Go's format") {
    config.node.keyring = Keyring::create(key(2), Keys{key(1)}).value();
    start();
    CHECK(folder.read("keys") == "[\n  \"AQEBAQEBAQEBAQEBAQEBAQ==\",\n  \"AgICAgICAgICAgICAgICAg==\"\n]");
    CHECK(warnings == 0);
#ifndef _WIN32
    CHECK(fs::status(config.keyring_file).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
#endif
}

TEST_CASE_METHOD(Host, "after a rotation, a node starts with the keys of its file") {
    const bool is_complete = GENERATE(false, true);
    Serf before = start();
    REQUIRE(before.install_key(key(2)).value().failures == 0);
    REQUIRE(before.use_key(key(2)).value().failures == 0);
    if (is_complete) REQUIRE(before.remove_key(key(1)).value().failures == 0);
    before.shutdown();

    config.node.keyring = std::make_shared<Keyring>();
    start();
    CHECK(config.node.keyring->keys() == (is_complete ? Keys{key(2)} : Keys{key(2), key(1)}));
    CHECK(warnings == (is_complete ? 1 : 0));
}

#ifndef _WIN32
TEST_CASE_METHOD(Host, "a keyring file that everybody can read opens, and is closed to them by a change") {
    folder.write(R"(["AQEBAQEBAQEBAQEBAQEBAQ=="])", "keys");
    fs::permissions(config.keyring_file, static_cast<fs::perms>(0664));
    REQUIRE(start().install_key(key(2)));
    CHECK(fs::status(config.keyring_file).permissions() == static_cast<fs::perms>(0660));
}
#endif

TEST_CASE_METHOD(Host, "only a node that does not save another's new key warns of it, and only once") {
    const bool saves = GENERATE(false, true);
    if (!saves) config.keyring_file.clear();
    config.node.log = [this](const LogRecord& line) {
        if (line.level == LogLevel::warn && line.message.find("not saved") != std::string_view::npos)
            ++unsaved;
    };
    Serf node = start();
    REQUIRE(node.install_key(key(3)));
    CHECK(unsaved == 0);

    Config of_asker = named("asker");
    of_asker.node.secret_key = key(1);
    Serf asker = create(network, of_asker).serf;
    REQUIRE(asker.join({"a"}));
    for (const Bytes& installed : {key(1), key(2), key(2)})
        CHECK(asker.install_key(installed).value().messages.empty());
    CHECK(unsaved == (saves ? 0 : 1));
}

TEST_CASE_METHOD(Host, "a keyring file needs no other key, and may be saved on Windows") {
    folder.write("\xef\xbb\xbf[\r\n\"AgICAgICAgICAgICAgICAg==\"\r\n]\r\n", "keys");
    config.node.secret_key.clear();
    config.node.has_own_key = true;
    config.node.keyring = std::make_shared<Keyring>();
    start();
    CHECK(config.node.keyring->keys() == Keys{key(2)});
    CHECK(warnings == 0);
}

TEST_CASE_METHOD(Host, "a broken keyring file stops the start, and stays as it is") {
    const auto [text, cause] = GENERATE(table<std::string, std::string>({
        {"", "the file is empty"},
        {"[]", "a JSON list"},
        {"AgICAgICAgICAgICAgICAg==\n", "a JSON list"},
        {"[\n\"AgICAgICAgICAgICAgICAg==", "line 2"},
        {"[\"AgICAgIC\"]", "key 1 must be base64"},
    }));
    folder.write(text, "keys");
    CHECK_THAT(refusal(),
               Contains(config.keyring_file) && Contains(cause) && !Contains("AgIC") && !Contains("\n"));
    CHECK(folder.read("keys") == text);
}

TEST_CASE_METHOD(Host, "a keyring file that cannot be started stops the start") {
    SECTION("there is no key") {
        config.node.secret_key.clear();
        CHECK_THAT(refusal(), Contains("give a key"));
    }
    SECTION("there is no folder") {
        config.keyring_file = folder.path("absent/keys");
        CHECK_THAT(refusal(), Contains("cannot write"));
    }
    CHECK(folder.files() == 0);
}

TEST_CASE_METHOD(Host, "a change of keys goes to the file and to save_keys, and either can fail it") {
    Keys saved;
    Result<void> outcome;
    config.save_keys = [&](const Keys& keys) {
        saved = keys;
        return outcome;
    };
    Serf node = start();
    CHECK(node.install_key(key(2)).value().failures == 0);

    outcome = Errc::limit_exceeded;
    CHECK(node.install_key(key(3)).error().code == Errc::remote_error);
    CHECK_THAT(folder.read("keys"), Contains("AwMDAwMD"));

    outcome = {};
    fs::remove(config.keyring_file);
    fs::create_directory(config.keyring_file);
    CHECK(node.install_key(key(4)).error().code == Errc::remote_error);
    CHECK(saved == Keys{key(1), key(2), key(3), key(4)});
    CHECK(unsaved == 2);
}

TEST_CASE_METHOD(Host, "a keyring file stays in its place when the program changes its directory") {
    const fs::path original = fs::current_path();
    fs::current_path(folder.path(""));
    config.keyring_file = "keys";
    Serf node = start();
    fs::current_path(original);
    CHECK(node.install_key(key(2)).value().failures == 0);
    CHECK_THAT(folder.read("keys"), Contains("AgICAgIC"));
}

}  // namespace memberlist::serf::keyring_file_test
