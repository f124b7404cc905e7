// Whether a node with seeds is ready. This file does no I/O; seeds.go gathers the facts.

package cluster

import (
	"slices"
	"time"
)

// A seed that has taken our connection is probably sending its member list.
const probeTimeoutsForConnectedSeed = 4

// joinOutcome is how the last exchange of member lists with one address has ended, or how far the
// first one has come.
type joinOutcome int

const (
	// The first attempt has no connection yet.
	joinPending joinOutcome = iota
	// The first attempt has a connection, and waits for the answer.
	joinConnected
	// Another node has sent its member list, we have merged it, and that node now lists us.
	joinSucceeded
	// The same, but it does not list us, or could not be asked.
	joinUnlisted
	// The same, but its list has our name at another address, so it has not accepted us.
	joinShowedNameTaken
	// The address is ours, or leads back to us.
	joinReachedUs
	// A memberlist node has answered, but no lists were merged. Usually, the keys differ.
	joinRefused
	// The connection has closed without a byte, as with another label, or a proxy whose node is down.
	joinHungUp
	// The name has no address, or no memberlist node has answered there.
	joinUnanswered
)

// seedFacts describes one address of a seed.
type seedFacts struct {
	address     string
	outcome     joinOutcome
	isFirstSeed bool // it belongs to the first seed in the list
	isMember    bool // we list a live member there
	isEarly     bool // the outcome is that of an attempt that began within FoundingDelay
}

type readinessFacts struct {
	seeds []seedFacts
	// Of the last exchange with a member that gossip or its own join has named. joinPending if there was none.
	askedMember joinOutcome
	members     int // that we list, including ourselves

	sinceFirstDial, probeTimeout time.Duration
}

type readiness int

const (
	ready readiness = iota
	// The cluster lists our name at another address, and ignores us until that node has failed or left.
	nameIsTaken
	// The seeds that refuse us may be the real cluster, and the members that we list a stray part.
	outvoted
	// A seed that may have more members still has time to answer.
	awaitsSeeds
	// We have a member list, but its node has not accepted us.
	unlisted
	// We list members, but have no member list. Gossip names single members.
	needsMemberList
	// No seed has answered, and the node is no seed itself.
	findsNoCluster
	// The node is a seed, but one that has hung up may be a cluster with another label.
	doubtsLabel
	// The node is a seed, but its own network may be what fails.
	delaysFounding
)

// callsForMemberList reports whether to ask a member, because the seeds may all be down.
func (r readiness) callsForMemberList() bool { return r == needsMemberList || r == nameIsTaken }

// decideReadiness applies the rule of "When a node is ready" in README.md.
func decideReadiness(f readinessFacts) readiness {
	hasCompany := f.members > 1
	switch {
	case len(f.seeds) == 0:
		return ready
	case f.count(joinShowedNameTaken) > 0 || f.askedMember == joinShowedNameTaken:
		return nameIsTaken
	case f.count(joinRefused) >= f.members:
		return outvoted
	// The first seed to answer may be a newcomer, too.
	case hasCompany && slices.ContainsFunc(f.seeds, f.isAwaited):
		return awaitsSeeds
	case hasCompany && (f.count(joinSucceeded) > 0 || f.askedMember == joinSucceeded):
		return ready
	case f.count(joinUnlisted) > 0:
		return unlisted
	case hasCompany: // there is a cluster, so the node founds none
		return needsMemberList
	}
	return f.decideFounding()
}

// decideFounding is for a node without other members.
func (f readinessFacts) decideFounding() readiness {
	// Somebody has to found a cluster whose seeds all stand behind proxies.
	isFirstSeed := !slices.ContainsFunc(f.seeds, func(s seedFacts) bool { return s.isFirstSeed && s.outcome != joinReachedUs })
	switch {
	case f.count(joinPending)+f.count(joinConnected) > 0:
		return awaitsSeeds
	case f.count(joinHungUp) > 0 && !isFirstSeed:
		return doubtsLabel
	case f.count(joinReachedUs) == 0:
		return findsNoCluster
	case slices.ContainsFunc(f.seeds, func(s seedFacts) bool { return s.isEarly && s.outcome != joinReachedUs }):
		return delaysFounding
	}
	return ready
}

// isAwaited reports whether a seed still has time for its first answer. One that is down must not
// hold the node up for long, and one that we list can tell us little.
func (f readinessFacts) isAwaited(s seedFacts) bool {
	if s.outcome == joinConnected && !s.isMember {
		return f.sinceFirstDial < probeTimeoutsForConnectedSeed*f.probeTimeout
	}
	return (s.outcome == joinPending || s.outcome == joinConnected) && f.sinceFirstDial < f.probeTimeout
}

func (f readinessFacts) count(outcome joinOutcome) int { return len(f.addressesWith(outcome)) }

// addressesWith names each address once, although several seeds may have it.
func (f readinessFacts) addressesWith(outcomes ...joinOutcome) (addresses []string) {
	for _, s := range f.seeds {
		if slices.Contains(outcomes, s.outcome) {
			addresses = append(addresses, s.address)
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// explain gives the cause and the remedy for a node that is not ready.
func (f readinessFacts) explain(r readiness) string {
	seeds := func(outcomes ...joinOutcome) string { return someOf(f.addressesWith(outcomes...)) }
	const adviceOnRefusal = "Check the allowed networks of the members, and their Merge and Alive delegates"
	switch r {
	case nameIsTaken:
		return "the cluster lists its name at another address. Give each node a name of its own. If that was an " +
			"earlier run, this ends once the members have declared it dead and their DeadNodeReclaimTime has passed"
	case outvoted:
		return "the join fails with " + seeds(joinRefused) + ". Give all members the same key, and check their Merge delegates"
	case awaitsSeeds:
		return "it waits for the answers of " + seeds(joinPending, joinConnected) + ". Check that TCP gets through"
	case unlisted:
		return "it has the member list of " + seeds(joinUnlisted) + ", but is not listed there. " + adviceOnRefusal
	case needsMemberList:
		if f.askedMember == joinUnlisted {
			return "it has the list of a member, but is not listed there. " + adviceOnRefusal
		}
		return "it has heard of members, but none has sent its member list. Check that TCP gets through to them"
	case doubtsLabel:
		return "the connection closes without an answer at " + seeds(joinHungUp) +
			". Give all members the same label. If that is a proxy, start its node or the first seed"
	case delaysFounding:
		return "no answer has come from " + seeds(joinUnanswered, joinHungUp, joinSucceeded) +
			". It founds a cluster once its FoundingDelay has passed"
	default:
		return "no answer has come from " + seeds(joinUnanswered, joinSucceeded) +
			". Check the addresses and ports, and start a seed. Only a node that is among its own seeds founds a cluster"
	}
}
