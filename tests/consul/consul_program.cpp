// consul_program NAME IP PORT UUID ROLE KEY [SEEDS...]
//
// A program that registers, serves, watches and calls services, for consul_program.py. It reads one
// command per line, and answers each with a line that begins with "= ". KEY may be empty.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <iostream>
#include <mutex>
#include <sstream>
#include <thread>

#include "memberlist/encoding.hpp"
#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"

namespace {

namespace serf = memberlist::serf;
using namespace std::chrono_literals;

constexpr std::uint16_t service_port = 8080;

void print(const std::string& line) {
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    std::cout << line << std::endl;
}

std::string outcome_of(const auto& result) { return result ? "ok" : result.error().message(); }

std::string nodes_of(const serf::ConsulInstances& found) {
    std::string nodes;
    for (const auto& instance : found) nodes += (nodes.empty() ? "" : ",") + instance.node;
    return '[' + nodes + ']';
}

serf::ConsulHealth health_of(const std::string& word) {
    return word == "passing" ? serf::ConsulHealth::passing : serf::ConsulHealth::critical;
}

memberlist::Duration timeout_of(const std::string& seconds) {
    return seconds == "max" ? memberlist::Duration::max() : std::stoi(seconds) * 1s;
}

sockaddr_in address_of(const std::string& ip, std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    inet_pton(AF_INET, ip.c_str(), &address.sin_addr);
    return address;
}

bool call(const serf::ConsulInstance& instance) {
    const sockaddr_in to = address_of(instance.address, instance.port);
    const int stream = socket(AF_INET, SOCK_STREAM, 0);
    char answer = 0;
    const bool is_answered = connect(stream, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0 &&
                             read(stream, &answer, 1) == 1;
    close(stream);
    return is_answered;
}

class Program {
public:
    explicit Program(serf::Serf node) : node_(std::move(node)) {}
    ~Program() { stop_working(); }

    std::string run(const std::string& verb, const std::string& name, const std::string& value) {
        if (verb == "members") return std::to_string(node_.memberlist().member_count());
        if (verb == "failover") return set_failover(name);
        if (verb == "register") return add(name, health_of(value));
        if (verb == "health") return outcome_of(services_->set_health(name, health_of(value)));
        if (verb == "note") return outcome_of(services_->set_health(name, health_of("passing"), value));
        if (verb == "ttl") return set_ttl(std::stoi(name) * 1s);
        if (verb == "tag")
            return outcome_of(services_->update({.name = name, .port = service_port, .tags = {value}}));
        if (verb == "synced") return outcome_of(services_->wait_until_synced(timeout_of(name)));
        if (verb == "watch") return watch(name, value);
        if (verb == "known") return outcome_of(watches_.at(name)->wait_until_known(timeout_of(value)));
        if (verb == "list") return list(*watches_.at(name));
        if (verb == "serve") return serve(name);
        if (verb == "call") return keep_calling(*watches_.at(name));
        if (verb == "stop") return stop_working();
        if (verb == "leave") return outcome_of(node_.leave());
        return "unknown command";
    }

private:
    std::string set_failover(const std::string& mode) {
        api_.failover = mode == "any" ? serf::ConsulFailover::any : serf::ConsulFailover::off;
        return "ok";
    }

    std::string set_ttl(memberlist::Duration ttl) {
        ttl_ = ttl;
        return "ok";
    }

    std::string add(const std::string& name, serf::ConsulHealth health) {
        auto made = serf::register_services(
            node_, {{.name = name, .port = service_port, .health = health, .health_ttl = ttl_}}, api_);
        if (!made) return made.error().message();
        services_ = std::move(*made);
        return "ok";
    }

    std::string watch(const std::string& name, const std::string& datacenter) {
        const auto report = [name](const serf::ConsulInstances& found) {
            const auto time_ns = std::chrono::steady_clock::now().time_since_epoch() / 1ns;
            print(name + ' ' + nodes_of(found) + ' ' + std::to_string(time_ns));
        };
        auto made =
            serf::watch_service(node_, {.name = name, .on_change = report, .datacenter = datacenter}, api_);
        if (!made) return made.error().message();
        watches_[name] = std::move(*made);
        return "ok";
    }

    static std::string list(const serf::ConsulWatch& watch) {
        const auto found = watch.instances();
        return found ? nodes_of(*found) + ' ' + outcome_of(found->status) : "unknown " + outcome_of(found);
    }

    std::string serve(const std::string& ip) {
        const sockaddr_in at = address_of(ip, service_port);
        const int on = 1;
        listener_ = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
        if (bind(listener_, reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
            listen(listener_, 64) != 0)
            return "cannot listen";
        worker_ = std::thread([this] {
            for (int stream = 0; (stream = accept(listener_, nullptr, nullptr)) >= 0; close(stream))
                ++(write(stream, "!", 1) == 1 ? answered_ : lost_);
        });
        return "ok";
    }

    // Calls the instances in turn, and never repeats a call.
    std::string keep_calling(const serf::ConsulWatch& watch) {
        worker_ = std::thread([this, &watch] {
            for (std::size_t turn = 0; !is_stopped_; ++turn) {
                const auto found = watch.instances();
                ++(found && !found->empty() && call((*found)[turn % found->size()]) ? answered_ : lost_);
                std::this_thread::sleep_for(5ms);
            }
        });
        return "ok";
    }

    std::string stop_working() {
        is_stopped_ = true;
        if (listener_ >= 0) shutdown(listener_, SHUT_RDWR);
        if (worker_.joinable()) worker_.join();
        return std::to_string(answered_) + ' ' + std::to_string(lost_);
    }

    serf::Serf node_;
    serf::ConsulApi api_ = serf::ConsulApi::from_environment();
    std::optional<memberlist::Duration> ttl_;
    std::unique_ptr<serf::ConsulRegistration> services_;
    std::map<std::string, std::unique_ptr<serf::ConsulWatch>> watches_;
    int listener_ = -1;
    int answered_ = 0;
    int lost_ = 0;
    std::atomic<bool> is_stopped_ = false;
    std::thread worker_;  // serves or calls
};

}  // namespace

int main(int argc, char** argv) try {
    if (argc < 7) return 2;
    serf::Config config = serf::consul_config({.node_id = argv[4], .build = "1.7.3"}).value();
    config.node.name = argv[1];
    config.node.bind_host = argv[2];
    config.node.bind_port = static_cast<std::uint16_t>(std::stoi(argv[3]));
    config.tags["role"] = argv[5];
    if (*argv[6] != '\0') config.node.secret_key = memberlist::parse_base64(argv[6]).value();
    config.node.seeds.assign(argv + 7, argv + argc);
    Program program(serf::Serf::create(config).value());
    for (std::string line; std::getline(std::cin, line);) {
        std::string verb, name, value;
        std::istringstream(line) >> verb >> name >> value;
        print("= " + program.run(verb, name, value));
    }
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
