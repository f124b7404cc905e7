// Quota: bounds the messages that the node has accepted and not yet sent. The calling thread takes
// a share, so it learns at once of a full queue.
//
// A receiver that stalls must not block the others. So a receiver that holds at most a sixteenth of
// the limit may still add messages when the limit is reached, until the total exceeds the limit by
// a quarter. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include "base/fork.hpp"

namespace memberlist::messaging {

class Quota {
    struct Accounts;

public:
    struct Amount {
        std::size_t messages = 0;
        std::size_t bytes = 0;
    };
    using Receivers = std::map<std::string, Amount, std::less<>>;

    // One message's part of the quota, which the destructor gives back. It may outlive the Quota.
    class Share {
    public:
        Share() = default;
        Share(Share&&) noexcept = default;
        Share& operator=(Share&& other) noexcept;
        ~Share();
        explicit operator bool() const { return accounts_ != nullptr; }

    private:
        friend class Quota;
        std::shared_ptr<Accounts> accounts_;
        Receivers::iterator receiver_;
        std::size_t bytes_ = 0;
    };

    explicit Quota(Amount limit) : limit_(limit) {}

    // Whether it is allowed that all receivers together hold `total`, of which the receiver that
    // asks holds `own`.
    static bool has_room(std::size_t limit, std::size_t total, std::size_t own) {
        return total <= limit || (own <= limit / 16 && total - limit <= limit / 4);
    }
    // Reserves room for one message. Returns an empty share if there is no room.
    Share take(std::string_view receiver, std::size_t bytes) const;

private:
    struct Accounts {
        Mutex mutex;
        Amount total;
        Receivers receivers;
    };

    const Amount limit_;
    const std::shared_ptr<Accounts> accounts_ = std::make_shared<Accounts>();
};

}  // namespace memberlist::messaging
