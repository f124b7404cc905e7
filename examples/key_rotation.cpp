// Changes the key of a running cluster in three steps. Each step is done on all nodes before the
// next one begins, so every node can always read the messages of every other node.
#include <memberlist/memberlist.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

Memberlist start(const std::string& name, const Bytes& key) {
    Config config = Config::own_cluster("key-rotation", key);
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;       // picks a free port
    config.tcp_timeout = 1min;  // enough even for a busy machine
    return Memberlist::create(config).value();
}

// An answer may be lost or late, so this asks again, for up to a minute.
bool answers(Memberlist& from, const Node& to) {
    for (int tries = 0; tries < 120; ++tries) {
        if (from.ping(to)) return true;
    }
    return false;
}

// Pings in both directions, encrypted with the current primary keys.
void check_contact(Memberlist& alice, Memberlist& bob) {
    if (!answers(alice, bob.local_node()) || !answers(bob, alice.local_node()))
        throw std::runtime_error("the members no longer understand each other");
}

// --- steps ---
void rotate(Memberlist& alice, Memberlist& bob, const Bytes& old_key, const Bytes& new_key) {
    for (Memberlist* node : {&alice, &bob}) {
        node->keyring()->add(new_key).value();  // it can decrypt with the new key
        check_contact(alice, bob);
    }
    for (Memberlist* node : {&alice, &bob}) {
        node->keyring()->use(new_key).value();  // it encrypts with the new key
        check_contact(alice, bob);
    }
    for (Memberlist* node : {&alice, &bob}) {
        node->keyring()->remove(old_key).value();
        check_contact(alice, bob);
    }
}

// --- the program ---
int main() try {
    const Bytes old_key = generate_key().value();
    Memberlist alice = start("alice", old_key);
    Memberlist bob = start("bob", old_key);
    bob.join(alice.bound_address().to_string(), 1min).value();

    rotate(alice, bob, old_key, generate_key().value());
    std::cout << "both members have only the new key\n";
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
