// Interfaces that the application implements and the node calls while it handles a packet, timer or
// request. Return quickly: the node waits.
//
// All functions are called on the node's thread, one at a time, with no lock held. Only the first
// calls may come from Memberlist::create() or create_on(), on the thread that called it, which then
// also gets their exceptions. They are callbacks (memberlist.hpp): they may call the Memberlist,
// but its blocking functions return `would_deadlock`. shutdown() releases the implementations. If
// several nodes share an implementation, they may call it at the same time.
#pragma once

#include <cstddef>
#include <span>
#include <system_error>
#include <vector>

#include "memberlist/export.hpp"
#include "memberlist/node.hpp"

namespace memberlist {

// Supplies the application's own data: metadata, gossip and state. Go: Delegate.
struct MEMBERLIST_API Delegate {
    virtual ~Delegate() = default;

    // Returns the metadata to advertise for this node, at most `limit` bytes: 512, or fewer if that
    // would not fit into a gossip packet. Called by Memberlist::create(), by update_metadata(), and
    // by a join() that brings the node back after leave(); these fail if the metadata is longer. If
    // it returns nothing, as it does unless you override it, Config::metadata and
    // Memberlist::set_metadata() apply. Go: NodeMeta.
    virtual Bytes node_meta([[maybe_unused]] std::size_t limit) { return {}; }
    // Returns user messages to gossip in the packet being built. Each costs `overhead` bytes in
    // addition to its size, and `limit` bytes fit into the packet. Any excess goes in further
    // packets. A message that fits no datagram (64 kB) is dropped and counted, and the log warns.
    // The application can keep its messages in a BroadcastQueue (broadcast_queue.hpp), which
    // chooses them and limits how many times each is sent. Go: GetBroadcasts.
    virtual std::vector<Bytes> broadcasts([[maybe_unused]] std::size_t overhead,
                                          [[maybe_unused]] std::size_t limit) {
        return {};
    }
    // Returns the application's state to send in a full state exchange (push/pull). `join` is true
    // for a join, and false for the periodic exchange and for the last one at a leave
    // (Config::leave_hands_over_state). Go: LocalState.
    virtual Bytes local_state([[maybe_unused]] bool join) { return {}; }
    // Merges the state sent by the application on the peer. Not called if that state is empty. As
    // in Go, the members that came in the same push/pull are already in the member list, and their
    // events have been reported. The exception is a state that comes with its sender's leave: it is
    // merged before that NodeLeft. `state` is valid only during the call. Go: MergeRemoteState.
    virtual void merge_remote_state([[maybe_unused]] BytesView state, [[maybe_unused]] bool join) {}
    // Whether broadcasts() may return something. While it is false, an idle node sleeps through its
    // rounds of gossip instead of waking to ask. After you have queued a message, call
    // Memberlist::wake_gossip(). Called after every packet and timer. Go always asks.
    virtual bool needs_gossip_rounds() { return true; }
};

// Decides which nodes become members. Return an error to refuse them; the refusal is logged and
// counted. Go: AliveDelegate and MergeDelegate.
struct MEMBERLIST_API AdmissionPolicy {
    virtual ~AdmissionPolicy() = default;

    // Called for every alive message (one that announces `peer` as a member), even if it is stale
    // or about this node. An error drops the message, unless it is about this node. Go:
    // NotifyAlive.
    virtual std::error_code on_alive([[maybe_unused]] const Node& peer) { return {}; }
    // Called before the state received in a join is merged, on both sides. `peers` are the nodes in
    // that state. An error cancels the whole merge. Partition healing (Config::heal_interval)
    // counts as a join; the periodic exchange does not. `peers` is valid only during the call. Go:
    // NotifyMerge.
    virtual std::error_code on_merge([[maybe_unused]] std::span<const Node> peers) { return {}; }
};

// Lets an application measure network distances, as Serf does for its coordinates. Go:
// PingDelegate.
struct MEMBERLIST_API PingDelegate {
    virtual ~PingDelegate() = default;

    // Returns a payload to add to our acknowledgement of a ping. It travels in the same datagram,
    // so keep it small. Go: AckPayload.
    virtual Bytes ack_payload() { return {}; }
    // Called when a probe was answered directly. `round_trip` is how long the answer took.
    // `payload` is what the peer added to its acknowledgement, and is valid only during the call.
    // Go: NotifyPingComplete.
    virtual void on_ping_complete([[maybe_unused]] const Node& peer, [[maybe_unused]] Duration round_trip,
                                  [[maybe_unused]] BytesView payload) {}
};

}  // namespace memberlist
