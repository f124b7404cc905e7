// The port of a Go program, which runs in one cluster with the original
// (interop/go-peer/registry.go). Each member publishes a record, and holds those of all members.
//
// It reads commands, one per line: join ADDRESS, set VALUE, meta TEXT, list, and leave. The command
// jobs NAME sends that member a burst of messages, each of which takes its handler 30 ms.
#include <memberlist/broadcast_queue.hpp>
#include <memberlist/memberlist.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>

using namespace memberlist;
using namespace std::chrono_literals;

// Writes the line in one piece, because two threads print.
void print(const std::string& line) { std::cout << line + '\n' << std::flush; }

struct Record {
    std::int64_t version = 0;
    std::string value;  // one word
};

std::string encode(const std::string& name, const Record& record) {
    return name + ' ' + std::to_string(record.version) + ' ' + record.value + '\n';
}

class Registry final : public Delegate {
public:
    explicit Registry(std::string name) : name_(std::move(name)) {}

    // --- hooks ---
    void on_event(const Event& event) {
        const std::lock_guard lock(mutex_);
        if (const auto* joined = std::get_if<NodeJoined>(&event)) {  // NotifyJoin
            members_.insert(joined->node.name);
            print("join " + joined->node.name);
        } else if (const auto* updated = std::get_if<NodeUpdated>(&event)) {  // NotifyUpdate
            print("update " + updated->node.name + ' ' + std::string(as_text(updated->node.meta)));
        } else if (const auto* left = std::get_if<NodeLeft>(&event)) {  // NotifyLeave
            members_.erase(left->node.name);
            if (left->node.name != name_) records_.erase(left->node.name);
            print((left->graceful ? "left " : "failed ") + left->node.name);
        } else if (const auto* message = std::get_if<UserMessage>(&event)) {  // NotifyMsg
            merge("broadcast", message->payload);
        }
    }

    // GetBroadcasts
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        const std::lock_guard lock(mutex_);
        return queue_.take(overhead, limit, members_.size());
    }

    // LocalState
    Bytes local_state(bool /*join*/) override {
        const std::lock_guard lock(mutex_);
        std::string state;
        for (const auto& [name, record] : records_) state += encode(name, record);
        return to_bytes(state);
    }

    // MergeRemoteState
    void merge_remote_state(BytesView state, bool /*join*/) override {
        const std::lock_guard lock(mutex_);
        merge("state", state);
    }

    // --- commands ---
    void set(const std::string& value) {
        // Versions come from the clock, so that they keep growing after a restart.
        const std::int64_t now = std::chrono::system_clock::now().time_since_epoch() / 1ms;
        const std::lock_guard lock(mutex_);
        Record& own = records_[name_];
        own = {std::max(own.version + 1, now), value};
        queue_.queue(name_, to_bytes(encode(name_, own))).value();
    }

    void list() {
        const std::lock_guard lock(mutex_);
        std::string line = "records";
        for (const auto& [name, record] : records_) line += ' ' + name + '=' + record.value;
        print(line);
    }

private:
    // Accepts only the records of members, because nothing would ever delete any other.
    void merge(const char* source, BytesView encoded) {
        std::istringstream lines{std::string(as_text(encoded))};
        std::string name;
        Record record;
        while (lines >> name >> record.version >> record.value) {
            const auto held = records_.find(name);
            if (held != records_.end() && held->second.version >= record.version) continue;
            print(source + (' ' + name + ' ' + record.value));
            if (members_.contains(name)) records_[name] = record;
        }
    }

    const std::string name_;
    std::mutex mutex_;
    std::set<std::string> members_;
    std::map<std::string, Record> records_;
    BroadcastQueue queue_;
};

constexpr std::string_view job = "job";

bool is_job(const Event& event) {
    const auto* message = std::get_if<UserMessage>(&event);
    return message != nullptr && as_text(message->payload) == job;
}

// Stands for slow work in NotifyMsg, such as a write to a database.
void do_job() {
    std::this_thread::sleep_for(30ms);
    print("job done");
}

void send_jobs(Memberlist& node, const std::string& name) {
    const auto member = node.find_node(name);
    if (!member) return print("error no member is called " + name);
    for (int i = 0; i < 1000; ++i) {
        node.send_best_effort(*member, as_bytes(job)).value();
        std::this_thread::sleep_for(1ms);
    }
}

// Holds no lock while it waits for the node, because the node's thread needs the registry's.
void run_commands(Memberlist& node, Registry& registry) {
    std::string command;
    std::string word;
    while (std::cin >> command && command != "leave") {
        if (command == "join" && std::cin >> word) {
            if (const auto joined = node.join(word, 1min); !joined)
                print("error " + joined.error().message());
        } else if (command == "set" && std::cin >> word) {
            registry.set(word);
        } else if (command == "meta" && std::cin >> word) {
            node.set_metadata(to_bytes(word), 1min).value();
        } else if (command == "jobs" && std::cin >> word) {
            send_jobs(node, word);
        } else if (command == "list") {
            registry.list();
        } else {
            print("error unknown command " + command);
        }
    }
}

int main(int argc, char** argv) try {
    if (argc != 3) {
        std::cerr << "usage: ported_registry NAME IP:PORT\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();  // throws on an error

    // --- starting ---
    const auto registry = std::make_shared<Registry>(argv[1]);
    Config config = Config::production(Config::lan());  // DefaultLANConfig
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.delegate = registry;
    config.on_event = [registry](const Event& event) {
        if (is_job(event)) return do_job();  // slow work, without the registry's lock
        registry->on_event(event);
    };

    Memberlist node = Memberlist::create(config).value();
    // --- end ---
    run_commands(node, *registry);
    if (const auto left = node.leave(1min); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
