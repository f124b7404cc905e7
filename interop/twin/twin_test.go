package main

import (
	"io/fs"
	"slices"
	"testing"
	"time"
)

func TestTheRefereeTimesAndCountsWhatNodesSaw(t *testing.T) {
	p := must(script{text: "start a\nstart b\nstart x\njoin b a\nbroadcast b\nbroadcast b\nrun 10s\ncrash b\nrun 10s"}.plan(1))
	got := measureRun(p, []observation{
		{1 * time.Second, "a", "lists", "b", firstMeta},
		{2 * time.Second, "b", "lists", "a", firstMeta},
		{3 * time.Second, "a", "got", p.steps[4].arg, "-"},
		{7 * time.Second, "b", "drops", "a", "-"},
		{8 * time.Second, "x", "lists", "a", firstMeta},
		{16 * time.Second, "a", "drops", "b", "-"},
	})
	want := figures{incompleteTime: 2 + 3, firstDetection: 6, detectionTime: 6, falseDeaths: 1, merged: 100,
		partialMessages: 50, missedDeliveries: 50}
	for _, m := range measures {
		if got[m] != want[m] {
			t.Errorf("%s is %g, not %g", m, got[m], want[m])
		}
	}
}

func TestASteadyLossFailsAndAnOutlierDoesNot(t *testing.T) {
	passes := func(ours sample) bool {
		c := comparison{ours: map[measure]sample{}, theirs: map[measure]sample{}}
		for _, m := range everything {
			c.ours[m], c.theirs[m] = make(sample, len(ours)), make(sample, len(ours))
		}
		c.ours[falseDeaths] = ours
		return c.report(nil)
	}
	if passes(slices.Repeat(sample{1}, 20)) {
		t.Error("a false death in every run passes")
	}
	if !passes(append(make(sample, 19), 1000)) {
		t.Error("one bad run fails")
	}
}

func TestAJoinTakesTwoRoundTripsOnBothKindsOfGoNode(t *testing.T) {
	for _, kind := range []string{"", "serf\n"} {
		p := must(script{text: kind + "delay 250ms\nloss 100%\nstart a\ngrow\nrun 2s"}.plan(1))
		if got := measureRun(p, goRunner(t, false)(p))[incompleteTime]; got != 1 {
			t.Errorf("%sthe join takes %g s", kind, got)
		}
	}
}

func TestOnlyNodesThatWereNeverCutOffAreBystanders(t *testing.T) {
	p := must(script{text: "start a\ngrow\ngrow\nrun 2s\npartition c\nheal\nrun 2s"}.plan(1))
	var seen []observation
	for _, at := range []time.Duration{time.Second, 3 * time.Second} {
		for _, pair := range [][2]string{{"a", "b"}, {"a", "c"}, {"c", "a"}} {
			seen = append(seen, observation{at, pair[0], "lists", pair[1], firstMeta}, observation{at, pair[0], "drops", pair[1], "-"})
		}
	}
	if got := measureRun(p, seen)[bystanderDeaths]; got != 1 {
		t.Errorf("%g bystanders died", got)
	}
}

func TestNoJoinIsDoubtfulWithAKey(t *testing.T) {
	for key, want := range map[string]float64{"": 1, "key 1": 0, "own-cluster": 0} {
		p := must(script{text: key + "\nstart a\nseeds a\nstart b\ncrash a\nrestart a\nstart c"}.plan(1))
		if got := measureRun(p, nil)[doubtfulJoins]; got != want {
			t.Errorf("with '%s', %g joins are doubtful", key, got)
		}
	}
}

func TestAGoNodeRetriesItsSeedAndNeedsItsKey(t *testing.T) {
	for key, want := range map[string]float64{"key 1": 2, "key 2": 0} {
		p := must(script{text: "key 1\nstart a\ncrash a\nseeds a\n" + key + "\nstart b\nrun 2s\nrestart a\nrun 2s"}.plan(1))
		if got := measureRun(p, goRunner(t, false)(p)); got[meetings] != want || got[incomplete] != 0 {
			t.Errorf("with '%s', the figures are %v", key, got)
		}
	}
}

func TestASlowTailMissesItsGoalDespiteABetterMean(t *testing.T) {
	g, theirs := goal{bound: 1, isRelative: true, isOfTail: true}, slices.Repeat(sample{5}, 1000)
	for slow, want := range map[int]bool{10: true, 30: false} {
		ours := append(make(sample, len(theirs)-slow), slices.Repeat(sample{6}, slow)...)
		if remark, passes := g.judge(ours, theirs); passes != want {
			t.Errorf("%d slow runs: %s", slow, remark)
		}
	}
}

func TestOnlyValidScriptsGiveAPlan(t *testing.T) {
	var valid []script
	for _, file := range must(fs.Glob(builtIn, "scripts/*")) {
		valid = append(valid, script{file, string(must(builtIn.ReadFile(file)))})
	}
	for seed := range uint64(2000) {
		valid = append(valid, randomScript(seed))
	}
	for _, s := range valid {
		if _, err := s.plan(1); err != nil {
			t.Error(err)
		}
	}
	for _, line := range []string{"dance", "crash z", "start a", "event a", "loss 101%", "run -1s", "expect luck at most 1",
		"key 0", "seeds z", "own-cluster", "nodes 249", "start A", "query a", "payload 451", "burst update a 5",
		"burst broadcast z 5", "burst broadcast a 0", "flow broadcast a 5 for 1s", "flow broadcast a 5/s for 0s"} {
		if _, err := (script{text: "nodes 2\n" + line}).plan(1); err == nil {
			t.Errorf("'%s' is accepted", line)
		}
	}
}
