package main

import "time"

// A sending is a message of the script, with the peers that its sender had at that time.
type sending struct {
	step
	audience []*process
}

// The delay of a load is judged by the share that is still missing after these times. A quantile of
// the delays would favor the side that loses its slowest messages.
var deadlines = map[measure]time.Duration{
	missingAfterHalfSecond: 500 * time.Millisecond,
	missingAfterTwoSeconds: 2 * time.Second,
	missingAfterTenSeconds: 10 * time.Second,
}

// A delivery is a pair of a message and a peer that should get it.
type delivery struct {
	receiver *process
	isMissed bool
	wait     time.Duration // until the end of the run if it is missed, so no late one waits longer
}

// deliveries leaves out the peers that have ended.
func (s sending) deliveries(end time.Duration) (all []delivery) {
	for _, p := range s.audience {
		if p.end != "" {
			continue
		}
		arrival, hasArrived := p.got[s.arg]
		if !hasArrived {
			arrival = end
		}
		all = append(all, delivery{p, !hasArrived, arrival - s.at})
	}
	return all
}

// percent returns the share of the deliveries that have a fault, or 0 if there are none.
func percent(all []delivery, hasFault func(delivery) bool) float64 {
	faults := 0
	for _, d := range all {
		if hasFault(d) {
			faults++
		}
	}
	return 100 * float64(faults) / float64(max(1, len(all)))
}

func isMissed(d delivery) bool { return d.isMissed }

// countDeliveries sets the measures of messages, at the end of a run.
func (r *referee) countDeliveries() {
	var all, ofLoads, followUps []delivery
	for _, s := range r.sendings {
		due := s.deliveries(r.now)
		all = append(all, due...)
		if s.isOfLoad {
			ofLoads = append(ofLoads, due...)
		} else if len(ofLoads) > 0 {
			followUps = append(followUps, due...)
		}
		if percent(due, isMissed) > 0 {
			r.figures[partialMessages]++
		}
	}
	r.figures[partialMessages] *= 100 / float64(max(1, len(r.sendings)))
	r.figures[missedDeliveries] = percent(all, isMissed)
	r.countLoads(ofLoads)
	for _, d := range followUps {
		r.figures[followUpTime] += d.wait.Seconds() / float64(len(followUps))
	}
}

func (r *referee) countLoads(all []delivery) {
	if len(all) == 0 {
		return
	}
	r.figures[loadedPackets] = r.figures[packetsSent]
	for m, deadline := range deadlines {
		r.figures[m] = percent(all, func(d delivery) bool { return d.isMissed || d.wait > deadline })
	}
	byReceiver := map[*process][]delivery{}
	for _, d := range all {
		byReceiver[d.receiver] = append(byReceiver[d.receiver], d)
	}
	for _, due := range byReceiver {
		r.figures[worstMember] = max(r.figures[worstMember], percent(due, isMissed))
	}
}
