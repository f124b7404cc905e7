package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// randomScript forms a small cluster, disturbs it a few times, and lets it recover.
func randomScript(seed uint64) script {
	random := rand.New(rand.NewPCG(seed, 1))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	size, send := 2+random.IntN(6), pick("event", "event", "broadcast", "topic")
	// Go spends most of a run's time on setting up its compressor.
	lines := []string{"compression off", "timing " + pick("lan", "lan", "local")}
	if send == "event" {
		lines = append(lines, "serf")
	}
	key, seeds := pick("", "", "key 1", "own-cluster"), pick("none", "none", "none", "none", "a", "a,b")
	lines = append(lines, key, pick("", "", "", "", "delay 20ms;jitter 10ms", "delay 70ms", "delay 140ms", "loss 100%"))
	if seeds == "none" {
		lines = append(lines, pick(fmt.Sprintf("nodes %d;mesh;run 5s..6s;measure", size),
			fmt.Sprintf("nodes 1%s;run 2s..3s", strings.Repeat(";grow;run "+pick("20ms", "0s..1s"), size-1))))
	} else {
		lines = append(lines, "nodes 1;seeds a;nodes 1;seeds "+seeds+strings.Repeat(";nodes 1", size-2), "run 2s..3s")
	}
	var running []string
	for i := range size {
		running = append(running, nodeName(i))
	}
	formed, mayReconnect := len(lines), false
	for range 1 + random.IntN(4) {
		if len(running) < 2 {
			break
		}
		random.Shuffle(len(running), func(i, j int) { running[i], running[j] = running[j], running[i] })
		action := pick(actions...)
		foreign, home := "seeds none", "seeds "+seeds
		if key != "" { // each cluster has its own
			foreign, home = fmt.Sprint(foreign, ";key ", size), home+";key 1"
		}
		lines = append(lines, strings.NewReplacer(
			"SEND", send, "NODE", running[0], "PEER", running[1], "NEW", nodeName(size), "OTHER", nodeName(size+1),
			"SOME", strings.Join(running[:1+random.IntN(len(running)/2)], ","), "STOP", pick("crash", "crash", "leave"),
			"WAIT", "run "+pick("0s..1s", "3s..5s", "10s..15s", "30s..60s"), "SHARE", pick("5%", "25%", "40%", "100%"),
			"TIME", pick("10ms", "70ms", "140ms", "260ms"), "FOREIGN", foreign, "HOME", home,
		).Replace(action), "run "+pick("10ms", "0s..1s", "2s..4s", "8s"))
		if strings.Contains(action, "join NEW") {
			running = append(running, nodeName(size))
		}
		if strings.HasPrefix(action, "STOP") && !strings.Contains(action, "restart") {
			running = running[1:]
		}
		if strings.Contains(action, "NEW") {
			size += 2
		}
		mayReconnect = mayReconnect || strings.Contains(action, "SOME") || strings.Contains(action, "WAIT")
	}
	calm := "run 12s"
	if mayReconnect {
		calm = "heal;run 40s"
	}
	if mayReconnect && send == "event" {
		// Go's Serf reconnects every 30 s from its start; no phase of that timer may be favored.
		lines = slices.Insert(lines, formed, "run 0s..30s")
	}
	lines = strings.FieldsFunc(strings.Join(append(lines, calm), ";"), func(r rune) bool { return r == ';' })
	return script{fmt.Sprint("random-", seed), strings.Join(lines, "\n") + "\n"}
}

var actions = []string{
	"SEND NODE",
	"SEND NODE;SEND PEER;SEND NODE",
	"update NODE",
	"start NEW;join NEW PEER",
	"start NEW;SEND PEER;join NEW PEER",
	"STOP NODE",
	"crash NODE;WAIT;restart NODE",
	"STOP NODE;WAIT;restart NODE;join NODE PEER",
	"crash NODE;WAIT;restart NODE;start NEW;join NEW NODE",
	"STOP NODE;WAIT;FOREIGN;start NEW at NODE;start OTHER;join OTHER NEW;HOME",
	"partition SOME",
	"partition SOME;WAIT;heal",
	"lose-packets NODE",
	"loss SHARE",
	"loss SHARE to NODE",
	"delay TIME",
}

// A measure must look worse in each of these rounds, which have seeds of their own. The early
// rounds only save time; the last one decides.
var rounds = []struct {
	runs   int
	excess float64
}{{1, 0}, {2, 0.9}, {5, 1.6}, {40, beyondChance}}

// Confirming a finding takes most of the time, and more of one kind tell little.
const findingsPerMeasure = 3

// search runs random scripts, prints those in which we are worse, and returns whether none was.
func (t twin) search(first uint64, count int) bool {
	findings := map[measure]int{}
	total := comparison{script: script{name: "random scripts"}, ours: map[measure]sample{}, theirs: map[measure]sample{}}
	for i := range uint64(count) {
		s, seed := randomScript(first+i), (first+i)*1000
		suspects := slices.DeleteFunc(slices.Clone(measures), func(m measure) bool { return findings[m] >= findingsPerMeasure })
		var c comparison
		for number, round := range rounds {
			c = t.compare(s, seed, round.runs)
			seed += uint64(round.runs)
			if number == 0 {
				total.add(c)
			}
			suspects = slices.DeleteFunc(suspects, func(m measure) bool { return c.excess(m) <= round.excess })
			if len(suspects) == 0 {
				break
			}
		}
		for _, m := range suspects {
			findings[m]++
		}
		if len(suspects) > 0 {
			c.report(nil)
			fmt.Printf("\n# scripts/interop twin random-%d\n%s", first+i, s.text)
		}
	}
	// Together, the first runs show differences that are too small to see in one script.
	passes := total.report(nil)
	for _, m := range slices.Sorted(maps.Keys(findings)) {
		fmt.Printf("%s: worse in %d scripts; the search stops at %d\n", m, findings[m], findingsPerMeasure)
	}
	return passes && len(findings) == 0
}

func (c comparison) add(other comparison) {
	for _, m := range everything {
		c.ours[m] = append(c.ours[m], other.ours[m]...)
		c.theirs[m] = append(c.theirs[m], other.theirs[m]...)
	}
}
