package main

import (
	"slices"
	"testing"
	"time"
)

func messagesOf(p plan) []step {
	return slices.DeleteFunc(slices.Clone(p.steps), func(s step) bool { return !isMessage(s.verb) })
}

func TestALoadIsMeasuredByTimeAndByMember(t *testing.T) {
	p := must(script{text: "start a\ngrow\ngrow\nbroadcast a\nburst broadcast a 2\nrun 15s\nbroadcast a\nrun 5s"}.plan(1))
	sent := messagesOf(p)
	early, first, second, followUp := sent[0].arg, sent[1].arg, sent[2].arg, sent[3].arg
	got := measureRun(p, []observation{
		{100 * time.Millisecond, "b", "got", first, "-"},
		{1 * time.Second, "b", "got", second, "-"},
		{3 * time.Second, "c", "got", first, "-"},
		{12 * time.Second, "c", "got", first, "-"},
		{13 * time.Second, "b", "got", early, "-"},
		{16 * time.Second, "b", "got", followUp, "-"},
	})
	for m, want := range (figures{missedDeliveries: 37.5, worstMember: 50, missingAfterHalfSecond: 75,
		missingAfterTwoSeconds: 50, missingAfterTenSeconds: 25, followUpTime: (1 + 5) / 2}) {
		if got[m] != want {
			t.Errorf("%s is %g, not %g", m, got[m], want)
		}
	}
}

func TestALateMessageIsNeverWorseThanALostOne(t *testing.T) {
	p := must(script{text: "start a\ngrow\nburst broadcast a 1\nbroadcast a\nrun 1min"}.plan(1))
	lost := measureRun(p, nil)
	for _, s := range messagesOf(p) {
		for _, delay := range []time.Duration{time.Second, 5 * time.Second, time.Minute} {
			late := measureRun(p, []observation{{delay, "b", "got", s.arg, "-"}})
			for _, m := range measures {
				if late[m] > lost[m] {
					t.Errorf("%s is %g if %s takes %v, and %g if it is lost", m, late[m], s.arg, delay, lost[m])
				}
			}
		}
	}
}

func TestEachSenderOfAFlowHasItsRate(t *testing.T) {
	p := must(script{text: "start a\ngrow\npayload 30\nflow broadcast a,b 10/s for 3s"}.plan(1))
	counts := map[string]int{}
	for _, s := range messagesOf(p) {
		if s.at >= time.Second && s.at < 2*time.Second && len(s.payload) == 30 {
			counts[s.node]++
		}
	}
	if end := p.steps[len(p.steps)-1].at; counts["a"] != 10 || counts["b"] != 10 || end != 3*time.Second {
		t.Errorf("the flow ends after %v, and its middle second has %v", end, counts)
	}
}

func TestGoNodesAnswerQueriesAndPassOnOnlyIfTheScriptSaysSo(t *testing.T) {
	for text, want := range map[string]float64{
		"serf\nnodes 2\nmesh\nrun 2s\npayload 450\nburst query a 1":                       0,
		"passing-on off\nqueue-multiplier 1\nnodes 3\nmesh\nrun 5s\nburst broadcast a 10": 50,
	} {
		p := must(script{text: text + "\nrun 3s"}.plan(1))
		if got := measureRun(p, goRunner(t, false)(p))[missedDeliveries]; got != want {
			t.Errorf("%q misses %g %%, not %g", text, got, want)
		}
	}
}
