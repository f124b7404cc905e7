package main

import (
	_ "embed"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Chance exceeds this many standard deviations in about one of 30,000 comparisons.
const beyondChance = 4

// A sample has one value for each run.
type sample []float64

func (s sample) mean() (mean float64) {
	for _, value := range s {
		mean += value
	}
	return mean / float64(len(s))
}

func (s sample) variance() float64 {
	mean, squares := s.mean(), 0.0
	for _, value := range s {
		squares += (value - mean) * (value - mean)
	}
	return squares / float64(max(1, len(s)-1))
}

func (s sample) scaled(factor, offset float64) (result sample) {
	for _, value := range s {
		result = append(result, value*factor+offset)
	}
	return result
}

// excess says by how many standard deviations a's mean exceeds b's, where the deviation is that of
// dealing all values to the two sides at random (a permutation test). The samples must be equally
// large. A few outliers cannot make the result large, however extreme they are.
func excess(a, b sample) float64 {
	variance := slices.Concat(a, b).variance()
	if variance < 1e-12 {
		return 0
	}
	return (a.mean() - b.mean()) / math.Sqrt(2*variance/float64(len(a)))
}

// A goal bounds our mean by a number, or by a multiple of Go's mean.
type goal struct {
	measure    measure
	bound      float64
	isRelative bool
}

func (g goal) String() string {
	if g.isRelative {
		return fmt.Sprintf("at most %g times Go's", g.bound)
	}
	return fmt.Sprintf("at most %g", g.bound)
}

// Our runs repeat exactly and Go's do not, so only a relative goal must be missed beyond chance.
func (g goal) isMet(ours, theirs sample) bool {
	if g.isRelative {
		return excess(ours, theirs.scaled(g.bound, 0)) <= beyondChance
	}
	return ours.mean() <= g.bound
}

// A cost is a row of the table "Accepted costs" in README.md.
type cost struct {
	measures, verbs []string // without verbs, it applies to all scripts
	share, amount   float64
}

//go:embed README.md
var readme string

var costs = readCosts(readme)

func readCosts(page string) (all []cost) {
	quoted := func(cell string) (words []string) {
		for _, match := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(cell, -1) {
			words = append(words, match[1])
		}
		return words
	}
	_, section, _ := strings.Cut(page, "\n## Accepted costs\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		cells := strings.Split(line, "|")
		c := cost{measures: quoted(cells[1]), verbs: quoted(cells[2])}
		c.amount = must(strconv.ParseFloat(strings.Fields(cells[3])[0], 64))
		if strings.Contains(cells[3], "%") {
			c.share, c.amount = c.amount/100, 0
		}
		for _, name := range c.measures {
			if !slices.Contains(measures, measure(name)) {
				check(fmt.Errorf("README.md accepts a cost in the unknown measure %s", name))
			}
		}
		all = append(all, c)
	}
	return all
}

// A comparison has the figures of both sides for one script.
type comparison struct {
	script       script
	ours, theirs map[measure]sample
}

// allowed returns Go's figures plus the accepted costs.
func (c comparison) allowed(m measure) sample {
	factor, offset := 1.0, 0.0
	for _, cost := range costs {
		causes := func(words []string) bool { return slices.Contains(cost.verbs, words[0]) }
		if slices.Contains(cost.measures, string(m)) &&
			(cost.verbs == nil || slices.ContainsFunc(c.script.statements(), causes)) {
			factor, offset = factor+cost.share, offset+cost.amount
		}
	}
	return c.theirs[m].scaled(factor, offset)
}

func (c comparison) excess(m measure) float64 { return excess(c.ours[m], c.allowed(m)) }

// report prints the means side by side, and returns whether we pass.
func (c comparison) report(goals []goal) bool {
	passes := true
	fmt.Printf("\n%-36s %10s %10s\n", fmt.Sprintf("%s, %d runs", c.script.name, len(c.ours[bytesSent])), "ours", "Go")
	for _, m := range measures {
		ours, theirs, remarks := c.ours[m], c.theirs[m], ""
		if c.excess(m) > beyondChance {
			passes, remarks = false, "  WORSE"
		} else if excess(ours, theirs) > beyondChance {
			remarks = "  accepted cost"
		}
		for _, g := range goals {
			if g.measure == m && g.isMet(ours, theirs) {
				remarks += fmt.Sprint("  goal met: ", g)
			} else if g.measure == m {
				passes, remarks = false, fmt.Sprint(remarks, "  GOAL MISSED: ", g)
			}
		}
		if ours.mean() > 0 || theirs.mean() > 0 || remarks != "" {
			fmt.Printf("  %-34s %10.2f %10.2f%s\n", m, ours.mean(), theirs.mean(), remarks)
		}
	}
	return passes
}
