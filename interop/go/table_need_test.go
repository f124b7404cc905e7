//go:build go1.25

package cluster

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestASyncNeedsWhatTheCasesOfBothLanguagesSay(t *testing.T) {
	cases, err := os.ReadFile("testdata/sync_needs.txt")
	if err != nil {
		t.Fatal(err)
	}
	standings := map[string]standing{"unknown": unknown, "holder": holder, "refusing": refusing, "ignoring": ignoring, "unnamed": unnamed}
	needs := map[need]string{needNothing: "nothing", needAnswer: "answer", needWaiting: "waiting"}
	covered := map[standing]bool{}
	for line := range strings.Lines(string(cases)) {
		if line[0] == '#' || line == "\n" {
			continue
		}
		var (
			p                  peer
			word, expected     string
			joined, until, now int64
			settledAt          uint64
		)
		_, err := fmt.Sscan(line, &word, &joined, &p.compares.answeredAt, &p.compares.gaveUpAt, &until, &settledAt, &now, &expected)
		given, isStanding := standings[word]
		if err != nil || !isStanding {
			t.Fatalf("malformed case: %s", line)
		}
		p.standing, p.joinedAt, p.awaitedUntil = given, time.Unix(joined, 0), time.Unix(until, 0)
		if got := needs[needOf(&p, poll{begun: 10, skipsFrom: time.Unix(100, 0)}, settledAt, time.Unix(now, 0))]; got != expected {
			t.Errorf("got %s for: %s", got, line)
		}
		covered[given] = true
	}
	expect(t, []int{len(covered)}, len(standings))
}
