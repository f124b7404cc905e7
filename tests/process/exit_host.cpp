// A program that ends while its node runs. exit.py starts it, and sets these variables, which the
// constructor of a global can read, too:
//   WAY           how it ends; see main(). `peer` is the other member, which sends it messages.
//   KIND          key, serf, md5, tls, dskit-tls, http or https; the last two talk to Consul
//   CERTIFICATES  a folder with node.pem and node.key
//   SEED, CONSUL  addresses
#include <openssl/ssl.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"
#include "support/eventually.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

constexpr int own_exit_code = 7;

std::string setting(const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr ? value : "";
}
bool way_is(std::string_view way) { return setting("WAY") == way; }
bool kind_is(std::string_view kind) { return setting("KIND") == kind; }
bool uses_consul() { return kind_is("http") || kind_is("https"); }
bool uses_serf() { return kind_is("serf") || uses_consul(); }
bool gossips_over_tls() { return kind_is("tls") || kind_is("dskit-tls"); }
constexpr bool openssl_cleans_up = OPENSSL_VERSION_MAJOR < 4;
// OpenSSL cleans up before the destructors of older globals, unless the program started it first.
bool outlives_tls() { return openssl_cleans_up && !way_is("constructor") && !way_is("openssl-first"); }

void say(const std::string& line) {
    std::printf("%s\n", line.c_str());
    std::fflush(stdout);
}

void require(bool holds, const std::string& claim) {
    if (holds) return;
    say("FAILED: " + claim);
    std::_Exit(1);
}

Bytes first_key() { return Bytes(32, 1); }
Bytes second_key() { return Bytes(16, 2); }

transports::TlsOptions tls_options() {
    const std::string folder = setting("CERTIFICATES");
    return {folder + "/node.pem", folder + "/node.key", folder + "/node.pem"};
}

std::atomic<int> messages = 0;
std::atomic<bool> has_tls_ended = false;

void write_log(const LogRecord& record) {
    const std::string line = render(record);
    say("log: " + line);
    if (line.find("TLS has ended") != std::string::npos) has_tls_ended = true;
}

class Service {
public:
    Service() {
        if (way_is("constructor")) require(start().has_value(), "a global's constructor starts a node");
    }
    ~Service() {
        if (way_is("late")) {
            const auto started = start();
            if (!openssl_cleans_up) say("this OpenSSL lasts");
            say(started ? "started" : "refused: " + started.error().message());
        } else if (node_) {
            work_on();
            leave();
        }
    }
    Service(const Service&) = delete;
    Service& operator=(const Service&) = delete;

    Result<void> start() {
        if (auto created = uses_serf() ? create_serf() : create_memberlist(); !created) return created;
        if (way_is("peer")) return {};
        require(serf_ ? serf_->join({setting("SEED")}).has_value() : node_->join(setting("SEED")).has_value(),
                "it joins");
        if (uses_consul()) use_consul();
        await_messages();
        return {};
    }

    [[noreturn]] void send_messages() {
        say("address " + node_->bound_address().to_string());
        for (int count = 0;; ++count, std::this_thread::sleep_for(1ms)) {
            if (serf_) std::ignore = serf_->user_event("event", as_bytes(std::to_string(count)));
            for (const Node& member : node_->members()) {
                if (member.name == "peer") continue;
                // Serf has no such message, and drops it after it has been decrypted.
                std::ignore = node_->send_reliable(member, Bytes(40'000, 99), 1s);
            }
        }
    }

private:
    void adapt(Config& config) {
        config.name = way_is("peer") ? "peer" : "host";
        config.bind_host = "127.0.0.1";
        config.bind_port = 0;
        config.probe_interval = 1h;  // so that a busy machine kills nobody
        config.tcp_timeout = test::patience;
        config.gossip_interval = 10ms;
        config.log = way_is("peer") ? LogSink() : write_log;
        if (config.transport) return;
        config.keyring = keyring_ = Keyring::create(first_key()).value();
        if (way_is("peer")) keyring_->add(second_key()).value();
    }

    Result<void> create_memberlist() {
        Config config = Config::local();
        const auto tls =
            gossips_over_tls() ? transports::Tls::create(tls_options()) : std::shared_ptr<transports::Tls>();
        if (!tls) return tls.error();
        if (!kind_is("key")) {
            config.transport = transports::make_transport(
                kind_is("tls") ? transports::Framing::alertmanager : transports::Framing::dskit, *tls,
                {.timeout = test::patience});
        }
        adapt(config);
        config.on_event = [](const Event& event) {
            if (std::holds_alternative<UserMessage>(event)) ++messages;
            const auto* const gone = std::get_if<NodeLeft>(&event);
            if (gone != nullptr && gone->node.state == NodeState::left) say("left " + gone->node.name);
        };
        auto created = Memberlist::create(std::move(config));
        if (!created) return created.error();
        node_ = *created;
        return {};
    }

    Result<void> create_serf() {
        const std::string id = way_is("peer") ? "1" : "2";
        auto config =
            serf::consul_config({.node_id = "00000000-0000-0000-0000-00000000000" + id, .build = "1.20.0"})
                .value();
        adapt(config.node);
        config.leave_propagate_delay = 1ms;
        config.on_event = [](const serf::Event& event) {
            if (std::holds_alternative<serf::UserEvent>(event)) ++messages;
            const auto* const change = std::get_if<serf::MemberEvent>(&event);
            if (change == nullptr) return;
            for (const serf::Member& member : change->members) {
                if (member.status == serf::MemberStatus::left) say("left " + member.name);
            }
        };
        auto created = serf::Serf::create(std::move(config));
        if (!created) return created.error();
        serf_ = *created;
        node_ = serf_->memberlist();
        return {};
    }

    void use_consul() {
        serf::ConsulApi api{.address = setting("KIND") + "://" + setting("CONSUL")};
        if (kind_is("https")) api.tls = tls_options();
        registration_ =
            serf::register_services(*serf_, {{.name = "web", .port = 80}}, api, write_log).value();
        watch_ = serf::watch_service(*serf_, {.name = "db"}, api, write_log).value();
        require(watch_->wait_until_known(test::patience).has_value(), "Consul answers");
    }

    static void await_messages() {
        require(test::eventually([wanted = messages + 5] { return messages >= wanted; }), "messages arrive");
    }

    // What a slow destructor would witness.
    void work_on() {
        if (outlives_tls() && (gossips_over_tls() || kind_is("https")))
            require(test::eventually([] { return has_tls_ended.load(); }), "it logs the end of TLS");
        if (outlives_tls() && gossips_over_tls()) {
            const Node peer = node_->members().back();
            return require(!node_->send_reliable(peer, Bytes(1, 1)), "nothing is sent without TLS");
        }
        if (keyring_)
            require(keyring_->replace(std::array{second_key(), first_key()}).has_value(), "new key");
        await_messages();
        require((serf_ ? serf_->join({setting("SEED")}) : node_->join(setting("SEED"))).has_value(),
                "it exchanges its state over a stream");
        if (!watch_ || (kind_is("https") && outlives_tls())) return;
        require(test::eventually(
                    [this, last = watch_->instances()->list] { return watch_->instances()->list != last; }),
                "Consul still answers");
    }

    void leave() {
        const bool can_leave = !(gossips_over_tls() && outlives_tls());
        const auto left = serf_ ? serf_->leave() : node_->leave(test::patience);
        require(left.has_value() == can_leave, "its leave succeeds exactly if somebody can hear it");
        serf_ ? serf_->shutdown() : node_->shutdown();
    }

    std::shared_ptr<Keyring> keyring_;
    std::optional<serf::Serf> serf_;
    std::optional<Memberlist> node_;
    std::unique_ptr<serf::ConsulRegistration> registration_;
    std::unique_ptr<serf::ConsulWatch> watch_;
};

Service global;

Service& singleton() {
    static Service service;
    return service;
}

}  // namespace

int main() {
    if (way_is("late") || way_is("openssl-first")) OPENSSL_init_ssl(OPENSSL_INIT_LOAD_SSL_STRINGS, nullptr);
    if (way_is("late") || way_is("constructor")) return own_exit_code;
    static Service* const service = way_is("running")                                ? new Service
                                    : way_is("singleton") || way_is("openssl-first") ? &singleton()
                                                                                     : &global;
    service->start().value();
    if (way_is("peer")) service->send_messages();
    if (way_is("thread")) std::thread([] { std::exit(own_exit_code); }).join();
    return own_exit_code;
}
