//go:build go1.25

package cluster

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestTheRuleOfReadiness(t *testing.T) {
	const (
		pending, connected, joined, taken = joinPending, joinConnected, joinSucceeded, joinShowedNameTaken
		us, refused, hungUp, down         = joinReachedUs, joinRefused, joinHungUp, joinUnanswered
		step                              = time.Second // the ProbeTimeout
	)
	type seeds = []joinOutcome
	for _, row := range []struct {
		name      string
		seeds     seeds
		members   int
		asked     joinOutcome
		since     time.Duration
		listsLast bool // the last seed is a member
		expected  readiness
	}{
		{name: "a node without seeds is ready at once", members: 1, expected: ready},
		{name: "a successful join counts", seeds: seeds{joined, down}, members: 2, expected: ready},
		{name: "a join counts no longer when its members are gone", seeds: seeds{joined}, members: 1, expected: findsNoCluster},
		{name: "a node that is no seed founds nothing", seeds: seeds{down, down}, members: 1, since: time.Hour, expected: findsNoCluster},
		{name: "the only seed founds the cluster", seeds: seeds{us}, members: 1, expected: ready},
		{name: "a seed founds after trying the others in vain", seeds: seeds{down, us}, members: 1, expected: ready},
		{name: "a founder waits for each dial", seeds: seeds{us, pending}, members: 1, since: time.Hour, expected: awaitsSeeds},
		{name: "a founder waits for each answer", seeds: seeds{us, connected}, members: 1, since: time.Hour, expected: awaitsSeeds},

		{name: "a list is no acceptance", seeds: seeds{joinUnlisted, us}, members: 3, expected: unlisted},
		{name: "one seed that lists us is enough", seeds: seeds{joinUnlisted, joined}, members: 3, expected: ready},
		{name: "a member that does not list us has not accepted us", seeds: seeds{down}, members: 2, asked: joinUnlisted, expected: needsMemberList},

		{name: "gossip is no member list", seeds: seeds{down}, members: 2, expected: needsMemberList},
		{name: "a seed that has heard gossip founds nothing", seeds: seeds{us, down}, members: 2, expected: needsMemberList},
		{name: "the list of a member counts", seeds: seeds{down}, members: 2, asked: joined, expected: ready},
		{name: "a member that does not answer has sent no list", seeds: seeds{down}, members: 2, asked: down, expected: needsMemberList},

		{name: "other seeds get one timeout", seeds: seeds{joined, pending}, members: 2, since: step - 1, expected: awaitsSeeds},
		{name: "other seeds get no more", seeds: seeds{joined, pending}, members: 2, since: step, expected: ready},
		{name: "a connected stranger gets four", seeds: seeds{joined, connected}, members: 2, since: 4*step - 1, expected: awaitsSeeds},
		{name: "a connected stranger gets no more", seeds: seeds{joined, connected}, members: 2, since: 4 * step, expected: ready},
		{name: "a connected member gets one", seeds: seeds{joined, connected}, members: 3, since: step - 1, listsLast: true, expected: awaitsSeeds},
		{name: "a connected member gets no more", seeds: seeds{joined, connected}, members: 3, since: step, listsLast: true, expected: ready},

		{name: "a seed with a wrong key founds nothing", seeds: seeds{us, refused}, members: 1, expected: outvoted},
		{name: "two with a wrong key do not outvote two seeds", seeds: seeds{joined, refused, refused}, members: 2, expected: outvoted},
		{name: "one seed with a wrong key stops nobody", seeds: seeds{joined, refused}, members: 2, expected: ready},

		{name: "a hang-up forbids founding", seeds: seeds{hungUp, us}, members: 1, expected: doubtsLabel},
		{name: "the first seed founds despite a hang-up", seeds: seeds{us, hungUp}, members: 1, expected: ready},
		{name: "no other seed does, although the first is down", seeds: seeds{down, hungUp, us}, members: 1, expected: doubtsLabel},
		{name: "a hang-up does not undo a join", seeds: seeds{hungUp, joined}, members: 2, expected: ready},

		{name: "a seed has our name elsewhere", seeds: seeds{joined, taken}, members: 9, expected: nameIsTaken},
		{name: "a member has our name elsewhere", seeds: seeds{joined}, members: 9, asked: taken, expected: nameIsTaken},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := readinessFacts{members: row.members, askedMember: row.asked, sinceFirstDial: row.since, probeTimeout: step}
			for i, outcome := range row.seeds {
				isMember := row.listsLast && i == len(row.seeds)-1
				f.seeds = append(f.seeds, seedFacts{address: strconv.Itoa(i), outcome: outcome, isFirstSeed: i == 0, isMember: isMember})
			}
			expect(t, []readiness{decideReadiness(f)}, row.expected)
		})
	}
}

func TestAnAddressThatTwoSeedsShareRefusesOnce(t *testing.T) {
	refusing := seedFacts{address: "a", outcome: joinRefused}
	f := readinessFacts{seeds: []seedFacts{refusing, refusing, {address: "b", outcome: joinSucceeded}}, members: 2}
	expect(t, []readiness{decideReadiness(f)}, ready)
}

func TestEachCauseNamesItsSeedsAndARemedy(t *testing.T) {
	f := readinessFacts{seeds: []seedFacts{
		{address: "refuses", outcome: joinRefused}, {address: "hangs up", outcome: joinHungUp},
		{address: "is down", outcome: joinUnanswered}, {address: "is slow", outcome: joinConnected},
	}}
	for verdict, part := range map[readiness]string{
		nameIsTaken:     "at another address. Give each node a name of its own",
		outvoted:        `with "refuses". Give all members the same key`,
		awaitsSeeds:     `of "is slow". Check that TCP`,
		needsMemberList: "none has sent its member list. Check that TCP",
		doubtsLabel:     `at "hangs up". Give all members the same label`,
		findsNoCluster:  `from "is down". Check the addresses`,
	} {
		if text := f.explain(verdict); !strings.Contains(text, part) {
			t.Errorf("%q lacks %q", text, part)
		}
	}
}
