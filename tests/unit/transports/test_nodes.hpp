// Certificates, and nodes on loopback whose logs a test can search.
#pragma once

#include <cstdlib>
#include <future>
#include <mutex>

#include "memberlist/memberlist.hpp"
#include "memberlist/transports.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"
#include "unit/tools/scratch_folder.hpp"

namespace memberlist::transports {

// A CA that issues certificates with the program openssl.
class Authority {
public:
    explicit Authority(const std::string& name = "ours") {
        openssl("req -x509" + new_key_ + "-keyout ca.key -out ca.pem -subj /CN=" + name);
    }

    // Replaces the certificate and the key of this name. Negative `days` make it an expired one.
    TlsOptions issue(const std::string& name, const std::string& extensions = "subjectAltName=IP:127.0.0.1",
                     int days = 2) const {
        folder.write(extensions, "extensions");
        openssl("req" + new_key_ + "-keyout " + name + ".key -out request -subj /CN=node");
        sign("-req -in request -CA ca.pem -CAkey ca.key -extfile extensions -out " + name + ".pem", days);
        return {folder.path(name + ".pem"), folder.path(name + ".key"), folder.path("ca.pem")};
    }

    void sign(const std::string& arguments, int days) const {
        const std::string command = "x509 " + arguments;
        // Newer versions refuse negative days, and older ones take no dates.
        const std::string dated =
            command + " -not_before 20200101000000Z -not_after 20200102000000Z 2>output || openssl ";
        openssl((days < 0 ? dated : "") + command + " -days " + std::to_string(days));
    }

    void openssl(const std::string& arguments) const {
        const std::string command = "cd '" + folder.path("") + "' && openssl " + arguments + " >output 2>&1";
        const int status = std::system(command.c_str());  // NOLINT(cert-env33-c)
        INFO(folder.read("output"));
        REQUIRE(status == 0);
    }

    const test::ScratchFolder folder;

private:
    const std::string new_key_ = " -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 ";
};

inline constexpr TransportLimits patient{.timeout = test::patience};

class TestNode {
public:
    TestNode(const std::string& name, Config config) : list(start(name, std::move(config))) {}
    TestNode(const std::string& name, Framing framing, const std::shared_ptr<Tls>& tls,
             const TransportLimits& limits = patient)
        : TestNode(name, with_transport(make_transport(framing, tls, limits))) {}
    ~TestNode() { list.shutdown(); }
    TestNode(const TestNode&) = delete;
    TestNode& operator=(const TestNode&) = delete;

    // Returns why this node cannot join `seed`, or nothing.
    std::error_code join(const TestNode& seed) {
        std::promise<JoinSummary> tried;
        list.start_join({seed.list.bound_address().to_string()}, no_timeout,
                        [&](std::error_code, JoinSummary summary) { tried.set_value(std::move(summary)); });
        const auto failures = tried.get_future().get().failures();
        return failures.empty() ? std::error_code() : failures.front().error.code;
    }
    // Waits for a line of the log, or a message, with this text.
    bool notes(std::string_view text) const {
        return test::eventually([&] {
            const std::lock_guard lock(mutex_);
            return notes_.find(text) != std::string::npos;
        });
    }
    std::uint64_t drops(Errc reason) const {
        for (const DropCount& drop : list.stats().drops) {
            if (drop.reason == errc_name(reason)) return drop.count;
        }
        return 0;
    }

private:
    static Config with_transport(std::shared_ptr<Transport> transport) {
        Config config;
        config.transport = std::move(transport);
        return config;
    }

    void note(std::string_view line) {
        const std::lock_guard lock(mutex_);
        notes_.append(line).append("\n");
    }

    Memberlist start(const std::string& name, Config config) {
        config.name = name;
        if (config.bind_host == "0.0.0.0") config.bind_host = "127.0.0.1";
        config.bind_port = 0;
        config.tcp_timeout = config.probe_timeout = test::patience;
        config.probe_interval = std::chrono::hours(1);
        config.log = [this](const LogRecord& record) { note(render(record)); };
        config.on_event = [this](const Event& event) {
            if (const auto* message = std::get_if<UserMessage>(&event))
                note("message of " + std::to_string(message->payload.size()) + " bytes from " +
                     message->from.to_string());
        };
        return Memberlist::create(std::move(config)).value();
    }

    mutable std::mutex mutex_;
    std::string notes_;

public:
    Memberlist list;  // last, because it calls the others
};

}  // namespace memberlist::transports
