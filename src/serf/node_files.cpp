#include "serf/node_files.hpp"

#include <new>
#include <utility>

#include "base/seams/upper_layer.hpp"

namespace memberlist::serf {

NodeFiles::NodeFiles(const Config& config, OpenSnapshot& snapshot, const Telemetry& telemetry,
                     SnapshotWriter::NextPart next_part, KeyringWriter::OnSaved on_keys_saved)
    : log_(telemetry.log),
      next_part_(std::move(next_part)),
      snapshot_(
          snapshot, worker_, telemetry, [this] { return node_->now(); },
          [this](Duration pause) {
              node_->start_timer(pause,
                                 while_owned([this](auto error) { snapshot_.on_timer(error, next_part_); }));
          }) {
    if (!config.keyring_file.empty())
        keyring_.emplace(config.keyring_file, config.node.keyring, worker_, std::move(on_keys_saved));
}

void NodeFiles::attach(Memberlist& node, std::weak_ptr<void> owner) {
    node_ = &node;
    owner_ = std::move(owner);
    if (is_in_test_network(node)) return;
    const auto wake = [this] { node_->defer(while_owned([this](auto) { worker_.collect(); })); };
    const auto start_timer = [this](Duration pause) {
        node_->start_timer(pause, while_owned([this](auto error) { worker_.on_timer(error); }));
    };
    const auto resume = [this] {
        if (keyring_) keyring_->resume();
        snapshot_.resume(next_part_);
    };
    worker_.use_thread({log_, wake, start_timer, resume});
}

// Wraps `task` so that it runs only while our owner exists. A node that has stopped calls the
// completion with `shutting_down` on the calling thread. That may be the worker's thread, which
// must never hold a reference to the owner, so the error is checked first.
Completion<> NodeFiles::while_owned(std::function<void(std::error_code)> task) const {
    return [weak = owner_, run = std::move(task)](std::error_code error) {
        if (error == Errc::shutting_down) return;
        if (const auto owner = weak.lock()) run(error);
    };
}

void NodeFiles::complete() try {
    worker_.stop();
    if (keyring_) keyring_->resume();
    snapshot_.complete(next_part_);
} catch (const std::bad_alloc&) {  // the snapshot's destructor tries once more
}

}  // namespace memberlist::serf
