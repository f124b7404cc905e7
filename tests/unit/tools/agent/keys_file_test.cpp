// Files named by the agent's flags: what is read, and what a keyring becomes.
#include "agent/options/keys_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "agent/options/flag_values.hpp"
#include "files/small_file.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::agent;

namespace {

const std::string key_a = "AAECAwQFBgcICQoLDA0ODw==";
const std::string key_b = "EBESExQVFhcYGRobHB0eHw==";

Bytes bytes_of(const std::string& key) { return parse_keyring(key).value()->keys().front(); }

// A path of its own in the folder for temporary files, removed at the end.
class TemporaryPath {
public:
    TemporaryPath() {
        std::string folder = (std::filesystem::temp_directory_path() / "keys_file.XXXXXX").string();
        REQUIRE(::mkdtemp(folder.data()) != nullptr);
        folder_ = folder;
    }
    ~TemporaryPath() { std::filesystem::remove_all(folder_); }
    TemporaryPath(const TemporaryPath&) = delete;
    TemporaryPath& operator=(const TemporaryPath&) = delete;

    std::string path() const { return (folder_ / "file").string(); }
    const std::string write(const std::string& text) const {
        std::ofstream(path(), std::ios::binary) << text;
        return path();
    }

private:
    std::filesystem::path folder_;
};

}  // namespace

TEST_CASE("a keys file may have blank lines, CRLF and white space around keys") {
    const TemporaryPath file;
    const auto keys = read_keys_file(file.write("\r\n  " + key_a + "\t\r\n\n" + key_b + " \r\n \n"));
    REQUIRE(keys);
    CHECK(**keys == std::vector<Bytes>{bytes_of(key_a), bytes_of(key_b)});
    CHECK(read_keys_file(file.write(key_a)).value()->size() == 1);
}

TEST_CASE("an error in a keys file names the line, blank lines included, but not the key") {
    const TemporaryPath file;
    const auto keys = read_keys_file(file.write(key_a + "\n\n\nc2VjcmV0\n"));
    REQUIRE_FALSE(keys);
    CHECK(keys.error().message() == "line 4 must be base64 of 16, 24 or 32 bytes");
    CHECK_FALSE(read_keys_file(file.write(" \n\n")));
}

TEST_CASE("a key on the command line may end in a line break") {
    CHECK(bytes_of(key_a + "\n") == bytes_of(key_a));
    CHECK(bytes_of(" " + key_a + "\r\n") == bytes_of(key_a));
    CHECK_FALSE(parse_keyring(key_a.substr(0, 8) + "\n" + key_a.substr(8)));
}

TEST_CASE("a file with many keys is read completely") {
    const TemporaryPath file;
    std::string text;
    while (text.size() < 100'000) text += key_a + "\n";
    text += key_b + "\n";
    const auto keys = read_keys_file(file.write(text));
    REQUIRE(keys);
    CHECK((*keys)->back() == bytes_of(key_b));
}

TEST_CASE("a file above its limit is refused, not cut") {
    const TemporaryPath file;
    CHECK(read_file(file.write("12345"), 5).value() == "12345");
    CHECK(read_file(file.path(), 4).error().message() == "must be a file of at most 4 bytes");
    CHECK(read_file(file.write(std::string(1024 * 1024, 'x'))).value().size() == 1024 * 1024);
    CHECK_FALSE(read_file(file.write(std::string(1024 * 1024 + 1, 'x'))));
}

TEST_CASE("a pipe that nobody writes to, a folder or a device in the place of a file is refused") {
    const TemporaryPath pipe;
    REQUIRE(::mkfifo(pipe.path().c_str(), 0600) == 0);
    for (const std::string& path : {pipe.path(), std::string("/"), std::string("/dev/zero")}) {
        CHECK_THAT(read_file(path).error().message(), Catch::Contains("must be a regular file"));
    }
    CHECK_THAT(read_file(pipe.path() + "x").error().message(), Catch::Contains("No such file"));
}

TEST_CASE("rereading makes the ring hold the keys of the file") {
    const TemporaryPath file;
    const auto ring = parse_keyring(key_a).value();
    KeysFile keys(file.path(), ring);
    file.write(key_b + "\n" + key_a);
    CHECK(keys.reread());
    CHECK(keys.keys_in_ring() == 2);
    CHECK(ring->keys() == std::vector<Bytes>{bytes_of(key_b), bytes_of(key_a)});
    file.write(key_a + "\n" + key_b);
    CHECK(keys.reread());
    CHECK(ring->keys() == std::vector<Bytes>{bytes_of(key_a), bytes_of(key_b)});
    file.write(key_a);
    CHECK(keys.reread());
    CHECK(ring->keys() == std::vector<Bytes>{bytes_of(key_a)});
    CHECK(keys.has_keys_of_ring());
}

TEST_CASE("rereading a file whose keys are the same does not undo a rotation") {
    const TemporaryPath file;
    const auto ring = parse_keyring(key_a).value();
    KeysFile keys(file.path(), ring);
    const std::vector<Bytes> rotated{bytes_of(key_b)};
    REQUIRE(ring->replace(rotated));
    file.write("# saved again\r\n" + key_a + "\r\n" + key_a);
    CHECK(keys.reread());
    CHECK(ring->keys() == rotated);
    CHECK_FALSE(keys.has_keys_of_ring());
}

TEST_CASE("a keys file that cannot be used leaves the ring as it is") {
    const TemporaryPath file;
    const auto ring = parse_keyring(key_a).value();
    const auto generation = ring->generation();
    CHECK_FALSE(KeysFile(file.write(key_b + "\nnot a key\n"), ring).reread());
    CHECK(ring->keys() == std::vector<Bytes>{bytes_of(key_a)});
    CHECK(ring->generation() == generation);
}

TEST_CASE("a file that every user may read or change is open to everyone") {
    const TemporaryPath file;
    const std::string path = file.write(key_a);
    const auto is_open = [&](mode_t mode) {
        REQUIRE(::chmod(path.c_str(), mode) == 0);
        return is_open_to_everyone(path);
    };
    CHECK_FALSE(is_open(0600));
    CHECK_FALSE(is_open(0640));
    CHECK(is_open(0644));
    CHECK(is_open(0602));
    CHECK(is_open(0666));
}

TEST_CASE("a secret is overwritten when it is destroyed") {
    Bytes key(32, 7);
    wipe(key);
    CHECK(key == Bytes(32, 0));
    std::vector<Bytes> keys{Bytes(16, 1), Bytes(24, 2)};
    wipe(keys);
    CHECK(keys == std::vector<Bytes>{Bytes(16), Bytes(24)});
}
