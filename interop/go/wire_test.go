//go:build go1.25

package cluster

import (
	"bytes"
	"encoding/hex"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func exampleNews() tablePayload {
	return tablePayload{typ: typeNews, sections: []section{{
		kind: sectionDelta, epoch: 7, version: 2, base: 1, size: 17, writer: "n1",
		records: []record{{version: 2, key: "a", value: "hi"}},
	}}}
}

var exampleEnvelope = envelope{topic: "chat", sender: "n1", payload: []byte("hi")}

func TestEncodingsEqualTheExamplesInTheDocs(t *testing.T) {
	for text, encoded := range map[string][]byte{
		"894d4c54 01 00 04 00 0002 0000000000000000 63686174 6e31 6869": exampleEnvelope.encode(),
		"01 00 01 0000000000000007 0000000000000002 0000000000000001 00000011 0002 00000011 6e31" +
			"0000000000000002 0001 00000002 61 6869": exampleNews().encode(),
	} {
		expect(t, []string{hex.EncodeToString(encoded)}, strings.ReplaceAll(text, " ", ""))
	}
}

func TestPayloadsThatBreakARuleAreRefused(t *testing.T) {
	for name, damage := range map[string]func(*tablePayload, *section){
		"type":               func(p *tablePayload, _ *section) { p.typ = 6 },
		"digests in news":    func(p *tablePayload, _ *section) { p.digests = []uint64{1} },
		"no digests":         func(p *tablePayload, _ *section) { *p = tablePayload{typ: typeCompare} },
		"delta in a pull":    func(p *tablePayload, _ *section) { p.typ = typePull },
		"run 0":              func(_ *tablePayload, s *section) { s.epoch = 0 },
		"records in a head":  func(_ *tablePayload, s *section) { s.kind, s.base = sectionHead, 0 },
		"record at the base": func(_ *tablePayload, s *section) { s.base = 2 },
		"record too new":     func(_ *tablePayload, s *section) { s.version = 1 },
		"map too large":      func(_ *tablePayload, s *section) { s.size = maxMapBytes + 1 },
		"snapshot's size":    func(_ *tablePayload, s *section) { s.kind, s.size = sectionSnapshot, 18 },
		"no writer":          func(_ *tablePayload, s *section) { s.writer = "" },
		"no key":             func(_ *tablePayload, s *section) { s.records[0].key = "" },
		"key twice":          func(_ *tablePayload, s *section) { s.records = append(s.records, s.records...) },
	} {
		p := exampleNews()
		damage(&p, &p.sections[0])
		if _, ok := decodeTablePayload(p.encode()); ok {
			t.Error("accepted: " + name)
		}
	}
}

func FuzzWhatIsDecodedEncodesToTheSameBytes(f *testing.F) {
	for _, data := range [][]byte{exampleNews().encode(), exampleEnvelope.encode()} {
		for length := range len(data) + 1 {
			f.Add(data[:length])
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if p, ok := decodeTablePayload(data); ok {
			expect(t, p.encode(), data...)
		}
		if e, ok := decodeEnvelope(data); ok && bytes.HasPrefix(data, []byte(magic)) {
			expect(t, e.encode(), data...)
		}
	})
}

// The member b sends the bytes of docs/internals/tables.md. A dot in an expected answer matches any
// digit.
func TestATableAnswersTheBytesInTheDocs(t *testing.T) {
	const topic, zero, one = " 247461626c652f74 ", " 0000000000000000 ", " 0000000000000001 "
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", Options{})
		table, err := a.Table("t")
		w.ok(err)
		w.ok(table.Set("k", "v"))
		exchange := func(sent, answer string) {
			pattern := regexp.MustCompile(strings.ReplaceAll(answer, " ", ""))
			var heard atomic.Bool
			w.drop(func(from, _ string, packet []byte) bool {
				text := hex.EncodeToString(packet)
				if from == "a" && pattern.MatchString(text) {
					heard.Store(true)
				}
				// The package in b has not opened the table, and would refuse.
				return from == "a" && (packet == nil || strings.Contains(text, "894d4c54"))
			})
			data, err := hex.DecodeString(strings.ReplaceAll(sent, " ", ""))
			w.ok(err)
			w.ok(b.SendBestEffort(a.LocalNode(), data))
			w.eventually("a sends "+answer, heard.Load)
		}
		const anyNumber = " .{16} "
		time.Sleep(time.Minute) // until a has finished its search

		// A pull gets a snapshot.
		exchange("894d4c54 01 04 08 00 0001"+one+topic+"62 0300 00"+zero+zero+zero+"00000000 0001 00000000 61",
			"894d4c54 01 06 08 00 0001"+one+topic+"61 0[45]00 02"+anyNumber+one+zero+"00000010 0001 00000010 61"+
				one+"0001 00000001 6b 76")
		// News with a snapshot is applied, and its sender gets compares.
		exchange("894d4c54 01 00 08 00 0001"+zero+topic+"62 0100 02"+one+one+zero+"00000010 0001 00000010 62"+
			one+"0001 00000001 6b 77",
			topic+"61 0201"+anyNumber+"00"+anyNumber+one+zero+"00000010 0001 00000000 61")
		expect(t, table.Entries("k"), Entry{Member: "a", Key: "k", Value: "v"}, Entry{Member: "b", Key: "k", Value: "w"})
		// News with a later head leads to a pull.
		exchange("894d4c54 01 00 08 00 0001"+zero+topic+"62 0100 00"+one+"0000000000000002"+zero+"00000010 0001 00000000 62",
			topic+"61 0300 00"+one+one+zero+"00000000 0001 00000000 62")
	})
}
