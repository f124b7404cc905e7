package main

import (
	"fmt"
	"math"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// The disturbances of sim-false-deaths, each for a minute. Go's code cannot be paused.
var disturbances = []script{
	{"loss-0", "run 1min"},
	{"loss-5", "loss 5%\nrun 1min"},
	{"loss-10", "loss 10%\nrun 1min"},
	{"loss-25", "loss 25%\nrun 1min"},
	{"loss-40", "loss 40%\nrun 1min"},
	{"one-way", "loss 40% to a,b\nrun 1min"},
	{"delay", "delay 225ms\njitter 50ms\nrun 1min"},
	{"cut-offs", "repeat 3 partition a; run 4s; heal; run 16s"},
}

// The simulator is a model, and its nodes have longer names and ping numbers.
const simulatorTolerance = 0.15

// checkSimulator returns whether the simulator's Go-like mode behaves as Go's code does.
func checkSimulator(run runner, program string, runs int) bool {
	const nodes, seconds = 8, 60
	agrees := true
	for _, d := range disturbances {
		text := fmt.Sprintf("nodes %d\nmesh\nrun 20s..21s\nmeasure\n%s\n", nodes, d.text)
		before := run.samples(script{d.name, text}, 1, runs)
		// This run's traffic does not count, and compression takes most of the time.
		after := run.samples(script{d.name, text + "compression off\nmeasure\ncrash h\n" + d.text}, 1, runs)
		simulated := simulate(program, "--nodes", fmt.Sprint(nodes), "--seeds", fmt.Sprint(runs), "--disturbance", d.name)
		fmt.Printf("\n%-36s %10s %10s\n", fmt.Sprintf("%s, %d runs", d.name, runs), "simulator", "Go")
		// The simulator prints no spread, so Go's stands for both. Rare events may have none there.
		row := func(column string, actual sample, leastError float64) {
			chance := beyondChance * max(leastError, math.Sqrt(2*actual.variance()/float64(len(actual.known()))))
			remark := ""
			if math.Abs(simulated(column)-actual.mean()) > chance+simulatorTolerance*actual.mean() {
				agrees, remark = false, "  DIFFERENT"
			}
			fmt.Printf("  %-34s %10.1f %10.1f%s\n", column, simulated(column), actual.mean(), remark)
		}
		row("false deaths", before[falseDeaths].scaled(float64(runs)), math.Sqrt(2*simulated("false deaths")))
		row("first detection, s", after[firstDetection], 0)
		row("bytes/s per node", before[bytesSent].scaled(1.0/nodes/seconds), 0)
	}
	return agrees
}

// simulate runs the simulator, and returns its row "Go" as a function of the column's title.
func simulate(program string, arguments ...string) func(string) float64 {
	rows := map[string][]string{}
	for line := range strings.Lines(string(must(exec.Command(program, arguments...).Output()))) {
		if cells := strings.Split(line, " | "); len(cells) > 1 {
			rows[cells[1]] = cells
		}
	}
	return func(column string) float64 {
		index := slices.Index(rows["cluster"], column)
		if index < 0 || index >= len(rows["Go"]) {
			check(fmt.Errorf("%s prints no '%s' for Go", program, column))
		}
		return must(strconv.ParseFloat(strings.Fields(rows["Go"][index])[0], 64))
	}
}
