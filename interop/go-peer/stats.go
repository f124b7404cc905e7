// The counters of a peer: memberlist's own metrics, and refutations, which appear only in its log.
package main

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-metrics"
)

// counter stands for atomic.Int64, which Go 1.18 lacks. On 32 bits, it is only aligned at the start
// of a struct.
type counter int64

func (c *counter) Add(amount int64) { atomic.AddInt64((*int64)(c), amount) }
func (c *counter) Load() int64      { return atomic.LoadInt64((*int64)(c)) }

// counters is the metrics sink of the process. Many goroutines use it at once.
type counters struct {
	metrics.BlackholeSink // of gauges and samples

	suspicions, deaths, refutations  counter
	packetsSent, bytesSent           counter
	packetsReceived, bytesReceived   counter
	userMessages                     counter
	streamsAccepted, pushPullsDialed counter

	node *member // counts the messages on topics; set before the first snapshot
}

// installCounters must run before the first node is created, because memberlist uses the installed
// sink.
func installCounters() (*counters, error) {
	c := &counters{}
	_, err := metrics.NewGlobal(&metrics.Config{FilterDefault: true}, c)
	return c, err
}

// IncrCounterWithLabels receives memberlist's counters. For packets, the value is the length of
// each.
func (c *counters) IncrCounterWithLabels(key []string, value float32, _ []metrics.Label) {
	if len(key) != 3 || key[0] != "memberlist" {
		return
	}
	switch key[1] + "." + key[2] {
	case "msg.suspect":
		c.suspicions.Add(1)
	case "msg.dead":
		c.deaths.Add(1)
	case "udp.sent":
		c.packetsSent.Add(1)
		c.bytesSent.Add(int64(value))
	case "udp.received":
		c.packetsReceived.Add(1)
		c.bytesReceived.Add(int64(value))
	case "tcp.accept":
		c.streamsAccepted.Add(1)
	case "tcp.connect":
		c.pushPullsDialed.Add(1)
	}
}

// countLine receives each line of memberlist's log, whatever its level.
func (c *counters) countLine(line []byte) {
	if bytes.Contains(line, []byte("memberlist: Refuting a")) { // an alive, suspect or dead message
		c.refutations.Add(1)
	}
}

// stats are the fields of a stats event.
type stats struct {
	Suspicions      int64 `json:"suspicions"`
	Deaths          int64 `json:"deaths"`
	Refutations     int64 `json:"refutations"`
	PacketsSent     int64 `json:"packets_sent"`
	PacketsReceived int64 `json:"packets_received"`
	BytesSent       int64 `json:"bytes_sent"`
	BytesReceived   int64 `json:"bytes_received"`
	UserMessages    int64 `json:"user_messages"`
	StreamsAccepted int64 `json:"streams_accepted"`
	PushPullsDialed int64 `json:"push_pulls_dialed"`
}

func (c *counters) snapshot() *stats {
	return &stats{
		Suspicions:      c.suspicions.Load(),
		Deaths:          c.deaths.Load(),
		Refutations:     c.refutations.Load(),
		PacketsSent:     c.packetsSent.Load(),
		PacketsReceived: c.packetsReceived.Load(),
		BytesSent:       c.bytesSent.Load(),
		BytesReceived:   c.bytesReceived.Load(),
		UserMessages:    c.userMessages.Load() + c.node.messagesOnTopics(),
		StreamsAccepted: c.streamsAccepted.Load(),
		PushPullsDialed: c.pushPullsDialed.Load(),
	}
}

// text returns `suspicions=0 deaths=1`, with the names of the JSON form.
func (s *stats) text() string {
	var parts []string
	fields := reflect.ValueOf(*s)
	for i := 0; i < fields.NumField(); i++ {
		parts = append(parts, fmt.Sprintf("%s=%d", fields.Type().Field(i).Tag.Get("json"), fields.Field(i).Int()))
	}
	return strings.Join(parts, " ")
}

// printStats prints the counters since the start at each interval.
func printStats(c *counters, every time.Duration, events *eventPrinter, stop <-chan struct{}) {
	if every == 0 {
		return
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-stop:
			return
		case <-ticker.C:
			events.print(event{Event: "stats", stats: c.snapshot()})
		}
	}
}
