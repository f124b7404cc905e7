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

func (s sample) known() sample { return slices.DeleteFunc(slices.Clone(s), math.IsNaN) }

func (s sample) mean() (mean float64) {
	s = s.known()
	for _, value := range s {
		mean += value
	}
	return mean / float64(len(s))
}

func (s sample) variance() float64 {
	s = s.known()
	mean, squares := s.mean(), 0.0
	for _, value := range s {
		squares += (value - mean) * (value - mean)
	}
	return squares / float64(max(1, len(s)-1))
}

// tailPrefix turns the name of a measure into that of its tail.
const tailPrefix = "p99-"

// tail returns the 99th percentile.
func (s sample) tail() float64 {
	if s = s.known(); len(s) == 0 {
		return math.NaN()
	}
	slices.Sort(s)
	return s[(99*len(s)-1)/100]
}

// above has a 1 for each run that exceeds the limit, and a 0 for the others.
func (s sample) above(limit float64) sample {
	result := make(sample, len(s))
	for run, value := range s {
		if value > limit {
			result[run] = 1
		}
	}
	return result
}

func (s sample) scaled(factor float64) (result sample) {
	for _, value := range s {
		result = append(result, value*factor)
	}
	return result
}

// excess says by how many standard deviations a exceeds b, where the deviation is that of swapping
// the two values of each run at random (a paired permutation test). It is at most the root of the
// number of runs that differ, so a few outliers cannot make it large.
func excess(a, b sample) float64 {
	var sum, squares float64
	for run := range a {
		if difference := a[run] - b[run]; !math.IsNaN(difference) {
			sum, squares = sum+difference, squares+difference*difference
		}
	}
	return sum / math.Sqrt(max(squares, 1e-12))
}

// A goal bounds our mean by a number, or by a multiple of Go's mean.
type goal struct {
	measure      measure
	bound        float64
	isRelative   bool
	isOfTail     bool // it is about the tails instead of the means
	usesDefaults bool // Go has its default timing, whatever ours is
}

func (g goal) hasOwnRow() bool { return g.isOfTail || g.usesDefaults }

func (g goal) String() string {
	if g.isRelative {
		return fmt.Sprintf("at most %g times Go's", g.bound)
	}
	return fmt.Sprintf("at most %g", g.bound)
}

// judge returns a remark, and whether we pass. Our runs repeat exactly and Go's do not, so only a
// relative goal must be missed beyond chance.
func (g goal) judge(ours, theirs sample) (string, bool) {
	bound := sample{g.bound}
	if g.isRelative {
		bound = theirs.scaled(g.bound)
	}
	isMet := ours.mean() <= bound.mean()
	if g.isOfTail {
		limit := bound.tail()
		isMet, ours, bound = ours.tail() <= limit, ours.above(limit), bound.above(limit)
	}
	switch {
	case isMet:
		return "goal met", true
	case g.isRelative && excess(ours, bound) <= beyondChance:
		return "goal missed, perhaps by chance", true
	}
	return "GOAL MISSED", false
}

// A cost is a row of the table "Accepted costs" in README.md.
type cost struct {
	measures      []measure
	occasions     []measure // `amount` applies to each of these; if there are none, to each run
	share, amount float64
}

//go:embed README.md
var readme string

var costs = readCosts(readme)

func readCosts(page string) (all []cost) {
	quoted := func(cell string) (words []measure) {
		for _, match := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(cell, -1) {
			if !slices.Contains(everything, measure(match[1])) {
				check(fmt.Errorf("README.md: the accepted costs name the unknown %s", match[0]))
			}
			words = append(words, measure(match[1]))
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
		c := cost{measures: quoted(cells[1]), occasions: quoted(cells[3])}
		c.amount = must(strconv.ParseFloat(strings.Fields(cells[2])[0], 64))
		if strings.Contains(cells[2], "%") {
			c.share, c.amount = c.amount/100, 0
		}
		all = append(all, c)
	}
	return all
}

// A comparison has the figures of both sides for one script.
type comparison struct {
	script       script
	ours, theirs map[measure]sample
	defaults     map[measure]sample // Go with its default timing, if a goal needs that
}

// allowance returns by how much we may exceed Go in one run.
func (c comparison) allowance(m measure, run int) (sum float64) {
	for _, cost := range costs {
		if !slices.Contains(cost.measures, m) {
			continue
		}
		if cost.occasions == nil {
			sum += cost.amount + cost.share*c.theirs[m][run]
		}
		for _, occasion := range cost.occasions {
			count := max(c.ours[occasion][run], c.theirs[occasion][run])
			if occasion == missingTime { // only as far as Go misses more than we do
				count -= c.ours[occasion][run]
			}
			if occasion == blockedMeetings { // only those that Go does not have
				count -= c.theirs[occasion][run]
			}
			sum += cost.amount * count
		}
	}
	if m == bytesSent { // accepted packets may have Go's average size
		sum += c.allowance(packetsSent, run) * c.theirs[bytesSent][run] / max(1, c.theirs[packetsSent][run])
	}
	return sum
}

func (c comparison) excess(m measure) float64 {
	allowed := slices.Clone(c.theirs[m])
	for run := range allowed {
		allowed[run] += c.allowance(m, run)
	}
	return excess(c.ours[m], allowed)
}

// report prints the means side by side, and returns whether we pass.
func (c comparison) report(goals []goal) bool {
	passes := true
	fmt.Printf("\n%-36s %10s %10s\n", fmt.Sprintf("%s, %d runs", c.script.name, len(c.ours[bytesSent])), "ours", "Go")
	for _, m := range measures {
		ours, theirs, remarks := c.ours[m], c.theirs[m], ""
		if c.excess(m) > beyondChance {
			passes, remarks = false, "  WORSE"
		} else if excess(ours, theirs) > beyondChance {
			remarks = "  higher"
		}
		for _, g := range goals {
			if g.measure == m && !g.hasOwnRow() {
				remark, isMet := g.judge(ours, theirs)
				passes, remarks = passes && isMet, fmt.Sprintf("%s  %s: %s", remarks, remark, g)
			}
		}
		if ours.mean() > 0 || theirs.mean() > 0 || remarks != "" {
			fmt.Printf("  %-34s %10.2f %10.2f%s\n", m, ours.mean(), theirs.mean(), remarks)
		}
	}
	for _, g := range goals {
		if g.hasOwnRow() && !c.reportGoal(g) {
			passes = false
		}
	}
	return passes
}

func (c comparison) reportGoal(g goal) bool {
	title, figure, ours, theirs := string(g.measure), sample.mean, c.ours[g.measure], c.theirs[g.measure]
	if g.isOfTail {
		title, figure = tailPrefix+title, sample.tail
	}
	if g.usesDefaults {
		title, theirs = title+", Go's defaults", c.defaults[g.measure]
	}
	remark, isMet := g.judge(ours, theirs)
	fmt.Printf("  %-34s %10.2f %10.2f  %s: %s\n", title, figure(ours), figure(theirs), remark, g)
	return isMet
}
