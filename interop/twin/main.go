// twin runs the same scripts on HashiCorp's memberlist and Serf and on this library, both on
// virtual time, and fails where we are worse. See README.md.
package main

import (
	"cmp"
	"embed"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const usage = `scripts/interop twin [--preset P] [OPTIONS] [SCRIPT...]

Runs scripts on Go's code and on ours. A SCRIPT is a name from interop/twin/scripts (default: all),
random-SEED, or a file. Exit code 1 if we are worse or miss a goal, 2 on errors.

`

var (
	options   = flag.NewFlagSet("twin", flag.ExitOnError)
	bin       = options.String("bin", filepath.Dir(must(os.Executable())), "the `folder` of twin-runner and sim-false-deaths")
	firstSeed = options.Uint64("seed", 1, "the first seed")
	runs      = options.Uint("runs", 0, "run each script `N` times, whatever it says")
	searches  = options.Uint("random", 0, "run `N` random scripts")
	traces    = options.Bool("trace", false, "print the steps and observations of one run")
	simulates = options.Bool("simulator", false, "compare the simulator's Go-like mode with Go")
)

//go:embed scripts
var builtIn embed.FS

func main() {
	options.Usage = func() { fmt.Fprint(os.Stderr, usage); options.PrintDefaults() }
	var names []string
	for options.Parse(os.Args[1:]); options.NArg() > 0; options.Parse(options.Args()[1:]) {
		names = append(names, options.Arg(0))
	}
	// On virtual time, goroutines mostly take turns, and they leave much garbage on a small heap.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	// Only a test gets virtual time, so the program poses as one. That prints PASS at the end.
	os.Args = os.Args[:1]
	testing.Main(nil, []testing.InternalTest{{Name: "twin", F: func(t *testing.T) {
		if !run(t, names) {
			fmt.Println("FAIL: see the remarks in capitals")
			os.Exit(1)
		}
	}}}, nil, nil)
}

func run(test *testing.T, names []string) bool {
	if len(names) > 0 && (*simulates || *searches > 0) {
		check(errors.New("--random and --simulator take no scripts"))
	}
	if *simulates {
		return checkSimulator(goRunner(test, true), filepath.Join(*bin, "sim-false-deaths"), cmp.Or(int(*runs), 100))
	}
	t := twin{cppRunner(filepath.Join(*bin, "twin-runner")), goRunner(test, false)}
	if *searches > 0 {
		return t.search(*firstSeed, int(*searches))
	}
	if len(names) == 0 {
		for _, file := range must(fs.Glob(builtIn, "scripts/*.txt")) {
			names = append(names, strings.TrimSuffix(path.Base(file), ".txt"))
		}
	}
	passes := true
	for _, name := range names {
		s := load(name)
		if p := must(s.plan(*firstSeed)); *traces {
			t.trace(p)
		} else if !t.compare(s, *firstSeed, cmp.Or(int(*runs), p.runs)).report(p.goals) {
			passes = false
		}
	}
	return passes
}

func load(name string) script {
	if text, err := builtIn.ReadFile("scripts/" + name + ".txt"); err == nil {
		return script{name, string(text)}
	}
	if digits, isRandom := strings.CutPrefix(name, "random-"); isRandom {
		if seed, err := strconv.ParseUint(digits, 10, 64); err == nil {
			return randomScript(seed)
		}
	}
	return script{name, string(must(os.ReadFile(name)))}
}

type twin struct{ ours, theirs runner }

func (t twin) compare(s script, seed uint64, runs int) comparison {
	c := comparison{script: s, ours: t.ours.samples(s, seed, runs), theirs: t.theirs.samples(s, seed, runs)}
	if slices.ContainsFunc(must(s.plan(seed)).goals, func(g goal) bool { return g.usesDefaults }) {
		c.defaults = t.theirs.samples(script{s.name, s.text + "\ntiming lan"}, seed, runs)
	}
	for _, m := range measures {
		for run := range runs {
			if math.IsNaN(c.ours[m][run] + c.theirs[m][run]) { // it counts on both sides or on neither
				c.ours[m][run], c.theirs[m][run] = math.NaN(), math.NaN()
			}
		}
	}
	return c
}

func (run runner) samples(s script, seed uint64, runs int) map[measure]sample {
	samples := map[measure]sample{}
	for i := range uint64(runs) {
		p := must(s.plan(seed + i))
		figures := measureRun(p, run(p))
		for _, m := range everything {
			samples[m] = append(samples[m], figures[m])
		}
	}
	return samples
}

func (t twin) trace(p plan) {
	for _, s := range p.steps {
		fmt.Printf("step %8.3f %s %s %s\n", s.at.Seconds(), s.verb, s.node, s.arg)
	}
	show := func(side string, run runner) {
		for _, o := range run(p) {
			fmt.Printf("%-4s %8.3f %s %s %s %s\n", side, o.at.Seconds(), o.node, o.verb, o.subject, o.value)
		}
	}
	show("ours", t.ours)
	show("Go", t.theirs)
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "twin:", err)
		os.Exit(2)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
