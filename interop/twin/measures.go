package main

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An observation is what an application saw, or the traffic since the last such observation:
//
//	NODE lists MEMBER METADATA
//	NODE drops MEMBER SERF-EVENT
//	NODE got   MESSAGE -             (of a query: the answer of NODE has reached the sender)
//	-    sent  PACKETS BYTES
type observation struct {
	at                         time.Duration
	node, verb, subject, value string
}

// A runner performs a plan and returns the observations, in order of time.
type runner func(plan) []observation

// A measure is something that users notice. Less is always better. README.md defines them.
type measure string

const (
	incomplete       measure = "incomplete-%"
	incompleteTime   measure = "incomplete-s"
	firstDetection   measure = "first-detection-s"
	detectionTime    measure = "detection-s"
	leaveTime        measure = "leave-s"
	updateTime       measure = "update-s"
	partialMessages  measure = "partial-messages-%"
	missedDeliveries measure = "missed-deliveries-%"
	falseDeaths      measure = "false-deaths"
	bystanderDeaths  measure = "bystander-deaths"
	failedLeaves     measure = "failed-leaves"
	merged           measure = "merged-%"
	packetsSent      measure = "packets"
	bytesSent        measure = "bytes"
)

// These are zero unless the script has a flow or a burst.
const (
	worstMember            measure = "worst-member-missed-%"
	missingAfterHalfSecond measure = "missing-after-0.5s-%"
	missingAfterTwoSeconds measure = "missing-after-2s-%"
	missingAfterTenSeconds measure = "missing-after-10s-%"
	followUpTime           measure = "follow-up-s"
)

var measures = []measure{incomplete, incompleteTime, firstDetection, detectionTime, leaveTime, updateTime,
	partialMessages, missedDeliveries, worstMember, missingAfterHalfSecond, missingAfterTwoSeconds,
	missingAfterTenSeconds, followUpTime, falseDeaths, bystanderDeaths, failedLeaves, merged, packetsSent, bytesSent}

// These are not judged. They count the occasions for which README.md accepts a cost.
const (
	meetings        measure = "meeting"
	topicReceivers  measure = "topic-receiver"
	lonelyTime      measure = "lonely-second"
	missingTime     measure = "missing-second"
	troubledTime    measure = "troubled-second"
	blockedMeetings measure = "blocked-meeting"
	loneRestarts    measure = "lone-restart"
	unknownSenders  measure = "unknown-sender"
	doubtfulJoins   measure = "doubtful-join"
	leaves          measure = "leave"
	loadedPackets   measure = "loaded-packet"
	broadcasts      measure = "broadcast"
)

var everything = slices.Concat(measures, []measure{meetings, topicReceivers, lonelyTime, missingTime,
	troubledTime, blockedMeetings, loneRestarts, unknownSenders, doubtfulJoins, leaves, loadedPackets, broadcasts})

// The figures of one run. NaN means that the run cannot tell.
type figures map[measure]float64

// A process is one life of a node: the truth about it, and its view of the others.
type process struct {
	name, address, meta string
	key                 byte
	cluster             string // the same for all that the script has joined, even in vain
	end                 string // "crash" or "leave"; empty while it runs
	isDetected          bool   // somebody has dropped it since its end
	wasAway             bool   // it was restarted or cut off, so its death is no mistake
	wasUpdated          bool   // in this life or an earlier one
	isOrphan            bool   // it was restarted, and has not joined or listed anybody
	list                map[string]entry
	got                 map[string]time.Duration // when each message first arrived
}

type entry struct {
	meta string
	life *process // the latest when the entry was made
}

// A referee follows a plan and its observations, and compares the nodes' views with the truth.
type referee struct {
	now          time.Duration
	processes    []*process      // the latest of each name, in the order of their starts
	cutOff       map[string]bool // by address
	sendings     []sending
	figures      figures
	network      quality
	hasLossyLink bool
	wasSplit     bool
}

func measureRun(p plan, seen []observation) figures {
	r := referee{cutOff: map[string]bool{}, figures: figures{}}
	for _, s := range p.steps {
		if s.verb == "measure" {
			r.now = s.at // earlier times are discarded, and take long to add up in a large cluster
		}
	}
	for _, s := range p.steps {
		for ; len(seen) > 0 && (seen[0].at < s.at || s.verb == "end"); seen = seen[1:] {
			r.advance(seen[0].at)
			r.onObservation(seen[0])
		}
		r.advance(s.at)
		r.onStep(s)
	}
	if r.clocks()[incompleteTime] > 0 {
		r.figures[incomplete] = 100
	}
	r.countDeliveries()
	return r.figures
}

// named returns the latest process with this name or address, if any.
func (r *referee) named(word string) *process {
	for _, p := range slices.Backward(r.processes) {
		if p.name == word || p.address == word {
			return p
		}
	}
	return nil
}

func (r *referee) onStep(s step) {
	switch p := r.named(s.node); s.verb {
	case "start":
		next := &process{name: s.node, address: s.arg, meta: firstMeta, cluster: s.node, key: s.key,
			list: map[string]entry{}, got: map[string]time.Duration{}}
		if p != nil {
			next.cluster, next.wasAway, next.wasUpdated = p.cluster, true, p.wasUpdated
			next.isOrphan = true
			r.figures[loneRestarts]++
		}
		r.processes = append(slices.DeleteFunc(r.processes, func(old *process) bool { return old == p }), next)
		for _, address := range s.seeds {
			// A restarted node whose seeds are gone joins nobody.
			if seed := r.named(address); seed != nil && seed != next && (p == nil || seed.end == "") {
				r.onJoin(next, seed)
			}
		}
	case "quality":
		r.network = s.link
	case "link":
		r.hasLossyLink = true
	case "join":
		r.onJoin(p, r.named(s.arg))
	case "broadcast", "topic", "event", "query":
		r.onSend(p, s)
	case "update":
		p.meta, p.wasUpdated = s.arg, true
	case "crash", "leave":
		if p.end == "" {
			r.onEnd(p, s.verb)
		}
	case "partition":
		r.wasSplit = true
		clear(r.cutOff)
		for name := range strings.SplitSeq(s.node, ",") {
			r.cutOff[r.named(name).address], r.named(name).wasAway = true, true
		}
	case "heal":
		r.hasLossyLink = false
		clear(r.cutOff)
	case "measure":
		clear(r.figures)
		r.sendings = nil
	}
}

func (r *referee) onSend(p *process, s step) {
	var audience []*process
	for _, other := range r.processes {
		if r.arePeers(p, other) {
			audience = append(audience, other)
			if _, isKnown := other.list[p.name]; !isKnown && s.verb == "topic" {
				r.figures[unknownSenders]++
			}
		}
	}
	if len(audience) > 0 {
		r.sendings = append(r.sendings, sending{s, audience})
	}
	if s.verb == "topic" {
		r.figures[topicReceivers] += float64(len(r.processes))
	}
	if s.verb == "broadcast" || s.verb == "topic" {
		r.figures[broadcasts]++
	}
}

func (r *referee) onJoin(p, seed *process) {
	if p.key != seed.key {
		return
	}
	if p.isOrphan {
		p.isOrphan = false
		r.figures[loneRestarts]--
	}
	if seed.isOrphan && p.cluster != seed.cluster && p.key == 0 {
		r.figures[doubtfulJoins]++
	}
	from, to := p.cluster, seed.cluster
	for _, other := range r.processes {
		if other.cluster == from {
			other.cluster = to
		}
	}
}

func (r *referee) onEnd(p *process, how string) {
	// A node that does not list this life of the member would seem to notice its end early, and so
	// would one that lacks other members, because smaller clusters have shorter suspicions.
	isUnaware := func(other *process) bool { return r.arePeers(other, p) && other.list[p.name].life != p }
	wasUnknown := slices.ContainsFunc(r.processes, isUnaware)
	p.end = how
	if wasUnknown || r.clocks()[incompleteTime] > 0 {
		if how == "leave" {
			r.figures[leaveTime], r.figures[failedLeaves] = math.NaN(), math.NaN()
		} else {
			r.figures[firstDetection], r.figures[detectionTime] = math.NaN(), math.NaN()
		}
	}
	if how == "leave" {
		r.figures[leaves]++
	}
}

func (r *referee) onObservation(o observation) {
	switch p, subject := r.named(o.node), r.named(o.subject); o.verb {
	case "lists":
		if _, wasListed := p.list[o.subject]; !wasListed && p != subject {
			r.figures[meetings]++
			p.isOrphan = false
			if r.network.loss == 1 {
				r.figures[blockedMeetings]++
			}
		}
		p.list[o.subject] = entry{o.value, subject}
		if p.cluster != subject.cluster {
			r.figures[merged] = 100
		}
	case "drops":
		if _, wasListed := p.list[o.subject]; wasListed && r.arePeers(p, subject) && !subject.wasAway {
			r.figures[falseDeaths]++
			if r.wasSplit && !p.wasAway && r.network.loss < 1 {
				r.figures[bystanderDeaths]++
			}
		}
		if subject.end == "leave" && o.value == "member-failed" {
			r.figures[failedLeaves]++
		}
		subject.isDetected = subject.end != ""
		delete(p.list, o.subject)
	case "got":
		if _, isRepeat := p.got[o.subject]; !isRepeat {
			p.got[o.subject] = o.at
		}
	case "sent":
		r.figures[packetsSent] = must(strconv.ParseFloat(o.subject, 64))
		r.figures[bytesSent] = must(strconv.ParseFloat(o.value, 64))
	}
}

// arePeers reports whether two processes should list each other now.
func (r *referee) arePeers(a, b *process) bool {
	return a != b && a.end == "" && b.end == "" && a.cluster == b.cluster &&
		r.cutOff[a.address] == r.cutOff[b.address]
}

// clocks returns how fast each measure of time grows now.
func (r *referee) clocks() figures {
	rates := figures{}
	for _, p := range r.processes {
		if p.end != "" {
			continue
		}
		if r.network.loss > 0 || r.network.delay > 100*time.Millisecond || r.hasLossyLink || len(r.cutOff) > 0 {
			rates[troubledTime]++
		}
		if len(p.list) <= 2 {
			rates[lonelyTime]++
		}
		for _, other := range r.processes {
			listed, isListed := p.list[other.name]
			switch {
			case isListed && other.end == "crash" && !other.isDetected:
				rates[detectionTime], rates[firstDetection] = 1, 1
			case isListed && other.end == "crash":
				rates[detectionTime] = 1
			case isListed && other.end == "leave":
				rates[leaveTime] = 1
			case !isListed && r.arePeers(p, other):
				rates[incompleteTime] = 1
				rates[missingTime]++
			}
			if other.wasUpdated && listed.meta != other.meta && r.arePeers(p, other) {
				rates[updateTime] = 1
			}
		}
	}
	return rates
}

func (r *referee) advance(to time.Duration) {
	if to > r.now {
		for m, rate := range r.clocks() {
			r.figures[m] += rate * (to - r.now).Seconds()
		}
		r.now = to
	}
}
