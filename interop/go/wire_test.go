//go:build go1.25

package cluster

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
)

func exampleNews() tablePayload {
	return tablePayload{typ: typeNews, sections: []section{{
		kind: sectionDelta, run: 7, version: 2, base: 1, size: 17, writer: "n1",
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
		"run 0":              func(_ *tablePayload, s *section) { s.run = 0 },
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
