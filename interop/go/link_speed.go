// What the times of earlier batches say about the next one. This file does no I/O.

package cluster

import "time"

const (
	minBatchLimit   = 16 << 10
	firstBatchLimit = 64 << 10

	// Smaller batches fit one segment, so compression would save no time.
	minCompressedBytes = 1400
	// A batch is swift if it takes no longer than on a local link of 500 Mbit/s. On faster links,
	// LZ4 takes about as long as the bytes that it saves.
	swiftRoundTrip   = 250 * time.Microsecond
	swiftTimePerByte = 16 * time.Nanosecond
	maxCredit        = 20 * time.Millisecond
)

// linkSpeed sizes batches, and decides whether they are compressed.
type linkSpeed struct {
	limit int // on the bytes of a batch's messages
	// Swift batches add to the credit, and the others use up what they are late by. So a short
	// pause of either process changes nothing, and a link that turns slow wastes little time.
	credit time.Duration
	// The largest swift batch while there has been credit. A shaper lets small bursts through at
	// full speed, so they say little about much larger ones.
	swiftBytes int
}

func (s *linkSpeed) isSwiftFor(bytes int) bool { return bytes <= 4*s.swiftBytes }

func (s *linkSpeed) compresses(bytes int) bool {
	return bytes >= minCompressedBytes && !s.isSwiftFor(bytes)
}

// onConfirmed takes the bytes of a batch's messages, and those on the wire in both directions.
func (s *linkSpeed) onConfirmed(bytes, wireBytes int, took, roundTrip time.Duration) {
	if max(bytes, wireBytes) < minCompressedBytes {
		return
	}
	if allowed := swiftRoundTrip + time.Duration(wireBytes)*swiftTimePerByte; took <= allowed {
		s.credit, s.swiftBytes = min(s.credit+allowed, maxCredit), max(s.swiftBytes, wireBytes)
	} else {
		s.credit = max(s.credit-(took-allowed), -maxCredit)
	}
	if s.credit <= 0 {
		s.swiftBytes = 0
	}
	// The connection idles for a round trip between batches, so a batch should last several. It
	// must not last much longer, or silence would be noticed late.
	switch target := 200*time.Millisecond + 4*roundTrip; {
	case took > target:
		s.limit = max(minBatchLimit, min(s.limit, bytes/2))
	case took < target/4:
		s.limit = max(s.limit, min(4*bytes, maxBatchPayloadBytes))
	case took < target/2:
		s.limit = max(s.limit, min(2*bytes, maxBatchPayloadBytes))
	}
}
