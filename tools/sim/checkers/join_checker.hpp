// JoinChecker: checks that the results of a node's joins are consistent and come in time.
//
// - join summary: the count of joined addresses matches the lists. A joined address was tried, and
//   is not listed as failed. A join fails exactly if it has failures and has joined nothing.
// - join deadline: a join ends by its deadline.
// - founding: a node whose seeds may lead to other nodes does not start a cluster of its own before
//   `founding_delay` is over.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "memberlist/operation.hpp"
#include "memberlist/time.hpp"
#include "sim/checkers/findings.hpp"

namespace memberlist::sim {

class JoinChecker {
public:
    explicit JoinChecker(Findings& findings) : findings_(findings) {}

    void on_summary(const std::string& node, const JoinSummary& summary, const Error& error) {
        const auto expect = [&](bool holds, const char* otherwise) {
            if (!holds) findings_.add("join summary", node + otherwise);
        };
        std::set<SocketAddress> joined;
        for (const SeedOutcome& outcome : summary.seeds) {
            for (const SocketAddress& address : outcome.joined) {
                joined.insert(address);
                expect(std::ranges::count(outcome.tried, address) == 1, " has joined an untried address");
            }
        }
        const auto failures = summary.failures();
        for (const SeedFailure& failure : failures) {
            expect(!failure.address || !joined.contains(*failure.address),
                   " lists an address as joined and as failed");
        }
        expect(joined.size() == summary.joined, " miscounts the joined addresses");
        if (error.code == Errc::operation_canceled || error.code == Errc::shutting_down) return;
        const bool has_failed = joined.empty() && !failures.empty();
        expect(has_failed == static_cast<bool>(error.code), " reports an error that contradicts the summary");
    }

    // Call it when a join has ended. `overdue` is the time from the join's deadline to its end.
    void on_end(const std::string& node, Duration overdue) {
        if (overdue > Duration::zero()) findings_.add("join deadline", node + " ends a join too late");
    }

    // Call it when a node has founded a cluster: it has become ready without any peer, `age` after
    // its start, although at least one of its seeds did not lead back to the node itself.
    void on_founding(const std::string& node, Duration age, Duration founding_delay) {
        if (age < founding_delay) findings_.add("founding", node + " founds a cluster during its delay");
    }

private:
    Findings& findings_;
};

}  // namespace memberlist::sim
