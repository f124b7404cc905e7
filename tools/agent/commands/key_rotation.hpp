// KeyRotation: gives a Serf cluster a new key, step by step, so that no member known to this agent
// is locked out. The agent does not know members that failed before it started.
//
// All members install the new key, then all encrypt with it, then all remove the others. Each step
// reports the members that confirm it, and the next one waits until all have. Failed members must
// return first, or be removed with `force-leave`. Members that have left are not waited for; they
// need the new key to return. Each step may be repeated, so an interrupted rotation continues where
// it stopped.
//
// In a large cluster, a few answers are lost at each step. So a confirmation also counts in the
// next two attempts. A member that restarts in between still has the new key if it keeps its keys
// in a file. Before the old keys are removed, all members have to answer once more.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "agent/commands/command_table.hpp"
#include "agent/system/wiped.hpp"

namespace memberlist::agent {

class KeyRotation {
public:
    // Receives a line about the progress.
    using Report = std::function<void(const std::string& line)>;

    // `key`: the new key in base64, or the fingerprint of one that is installed.
    KeyRotation(std::string key, CallAgent call, Report report);

    // Returns the fingerprint of the new key.
    const std::string& fingerprint() const { return fingerprint_; }

    // Runs as many steps as possible. Returns true when the rotation is complete, and false if a
    // member is missing or has refused: then call it again. The first report has the fingerprint of
    // a new key. Errors:
    // - `invalid_argument`: the agent runs without --serf, a key or --keyring-file, or with
    //   --consul.
    // - `remote_error`: a member says that it does not save its keys.
    // - `unknown_key`: no member has a key with this fingerprint.
    // - Any error of the command `keys`.
    Result<bool> advance();

private:
    // The texts to report after a step: one for each member that has confirmed it, such as "has the
    // new key", and one for when all have.
    struct Done {
        std::string each;
        std::string all;
    };
    Result<Json> take_step(const std::string& command, const std::string& key) const;
    bool everybody_confirms(const Result<Json>& answer, const Done& done);
    bool is_complete(const Json& answer, const std::string& step = {});
    bool has_confirmed(const std::string& member, const std::string& step) const;
    Result<Json> list_all_keys() const;
    static bool lists(const Json& keys, const std::string& fingerprint);
    Result<bool> remove_old_keys();
    bool remove_others(const Json& keys);
    void report_once(const std::string& line);

    const Wiped<std::string> key_;
    const std::string fingerprint_;
    const CallAgent call_;
    const Report report_;
    unsigned attempt_ = 0;
    // Maps each progress line to the number of the last attempt that produced it.
    std::map<std::string, unsigned> reported_;
};

// The command `keys rotate`. Tries for `wait` seconds, because members may be missing.
Result<void> rotate_keys(const CallAgent& call, const Json& arguments);

}  // namespace memberlist::agent
