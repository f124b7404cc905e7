// KeyringWriter: saves a node's encryption keys through its FileWorker, and confirms each change of
// the keys once it is in the file. Changes that come during a write are saved together by the next
// write. For the node's thread only.
#pragma once

#include <functional>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "memberlist/keyring.hpp"
#include "serf/core/outputs.hpp"
#include "serf/file_worker.hpp"
#include "serf/keyring_file.hpp"

namespace memberlist::serf {

class KeyringWriter {
public:
    using OnSaved = std::function<void(const SaveKeys& change, const Result<void>& saved)>;

    // How many changes may wait for a write. Further changes are reported as failed at once,
    // although the next write includes them.
    static constexpr std::size_t waiting_max = 256;

    // `worker` outlives this object.
    KeyringWriter(std::string path, std::shared_ptr<Keyring> keyring, FileWorker& worker, OnSaved on_saved)
        : path_(std::move(path)),
          keyring_(std::move(keyring)),
          worker_(worker),
          on_saved_(std::move(on_saved)) {}

    // Saves the keys, and then confirms `change`. `elsewhere` is the result of the application's
    // own `save_keys`. The change counts as saved only if both that function and our write succeed.
    void save(const SaveKeys& change, const Result<void>& elsewhere = {}) {
        if (waiting_.size() == waiting_max)
            return on_saved_(change,
                             Error{Errc::limit_exceeded, "too many changes of keys wait for " + path_});
        waiting_.emplace_back(change, elsewhere);
        resume();
    }

    // Starts the next write, unless a write is in progress.
    void resume() try {
        if (!writing_.empty() || waiting_.empty()) return;
        writing_.swap(waiting_);
        const auto on_end = [this](const Result<void>& saved) {
            for (const auto& [change, elsewhere] : std::exchange(writing_, {}))
                on_saved_(change, saved ? elsewhere : saved);
        };
        const auto write = [path = path_, keyring = keyring_] {
            return write_keyring_file(path, keyring->keys());
        };
        worker_.start({path_, write, on_end});
    } catch (const std::bad_alloc&) {
        writing_.swap(waiting_);
        throw;
    }

private:
    using Changes = std::vector<std::pair<SaveKeys, Result<void>>>;

    const std::string path_;
    const std::shared_ptr<Keyring> keyring_;
    FileWorker& worker_;
    const OnSaved on_saved_;
    Changes writing_;
    Changes waiting_;
};

}  // namespace memberlist::serf
