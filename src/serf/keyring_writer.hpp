// KeyringWriter: saves a node's keys through its FileWorker, and confirms each change once the file
// has it. Changes that come during a write share the next one. For the node's thread only.
#pragma once

#include <functional>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "base/keyring_file.hpp"
#include "memberlist/keyring.hpp"
#include "serf/core/outputs.hpp"
#include "serf/file_worker.hpp"

namespace memberlist::serf {

class KeyringWriter {
public:
    using OnSaved = std::function<void(const SaveKeys& change, const Result<void>& saved)>;

    // Further changes are reported as failed at once, although the next write includes them.
    static constexpr std::size_t waiting_max = 256;

    // `worker` outlives this object.
    KeyringWriter(KeyringFile file, std::shared_ptr<Keyring> keyring, FileWorker& worker, OnSaved on_saved)
        : file_(std::move(file)),
          keyring_(std::move(keyring)),
          worker_(worker),
          on_saved_(std::move(on_saved)) {}

    void save(const SaveKeys& change) {
        if (waiting_.size() == waiting_max)
            return on_saved_(change,
                             Error{Errc::limit_exceeded, "too many changes of keys wait for " + file_.path});
        waiting_.push_back(change);
        resume();
    }

    // Starts the next write, unless one is open.
    void resume() try {
        if (!writing_.empty() || waiting_.empty()) return;
        writing_.swap(waiting_);
        const auto on_end = [this](const Result<void>& saved) {
            for (const SaveKeys& change : std::exchange(writing_, {})) on_saved_(change, saved);
        };
        worker_.start(
            {file_.path, [file = file_, keyring = keyring_] { return file(keyring->keys()); }, on_end});
    } catch (const std::bad_alloc&) {
        writing_.swap(waiting_);
        throw;
    }

private:
    const KeyringFile file_;
    const std::shared_ptr<Keyring> keyring_;
    FileWorker& worker_;
    const OnSaved on_saved_;
    std::vector<SaveKeys> writing_;
    std::vector<SaveKeys> waiting_;
};

}  // namespace memberlist::serf
