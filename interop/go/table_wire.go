package cluster

const (
	tablePrefix       = "$table/"
	maxTableNameBytes = 128
	maxKeyBytes       = 1024
	maxMapBytes       = 16 << 20
	maxSections       = 65536
	cutBytes          = 1 << 20
	payloadHeadBytes  = 2
	sectionHeadBytes  = 35
	recordHeadBytes   = 14
	tombstoneLength   = 0xffffffff
)

const (
	typeNews = 1 + iota
	typeCompare
	typePull
	typeAnswer
	typeSettledAnswer
)

const (
	sectionHead = iota
	sectionDelta
	sectionSnapshot
	sectionEnded
)

type tablePayload struct {
	typ      byte
	digests  []uint64
	sections []section
}

type section struct {
	kind                 byte
	epoch, version, base uint64
	size                 int
	writer               string
	records              []record
}

type record struct {
	version    uint64
	key, value string
	erased     bool
}

func (r record) bytes() int { return recordHeadBytes + len(r.key) + len(r.value) }

// isLive is false for a tombstone, and for the zero record, which stands for an absent key.
func (r record) isLive() bool { return r.version != 0 && !r.erased }

// size is what the record adds to the size of its map.
func (r record) size() int {
	if !r.isLive() {
		return 0
	}
	return r.bytes()
}

func (s section) recordBytes() (sum int) {
	for _, r := range s.records {
		sum += r.bytes()
	}
	return sum
}

func (s section) bytes() int { return sectionHeadBytes + len(s.writer) + s.recordBytes() }

func (p tablePayload) encode() []byte {
	out := []byte{p.typ, byte(len(p.digests))}
	for _, digest := range p.digests {
		out = be.AppendUint64(out, digest)
	}
	for _, s := range p.sections {
		out = s.appendTo(out)
	}
	return out
}

func (s section) appendTo(out []byte) []byte {
	out = append(out, s.kind)
	out = be.AppendUint64(out, s.epoch)
	out = be.AppendUint64(out, s.version)
	out = be.AppendUint64(out, s.base)
	out = be.AppendUint32(out, uint32(s.size))
	out = be.AppendUint16(out, uint16(len(s.writer)))
	out = be.AppendUint32(out, uint32(s.recordBytes()))
	out = append(out, s.writer...)
	for _, r := range s.records {
		length := uint32(len(r.value))
		if r.erased {
			length = tombstoneLength
		}
		out = be.AppendUint64(out, r.version)
		out = be.AppendUint16(out, uint16(len(r.key)))
		out = be.AppendUint32(out, length)
		out = append(append(out, r.key...), r.value...)
	}
	return out
}

// reader returns zeros once its input has run out.
type reader struct {
	rest  []byte
	short bool
}

func (in *reader) take(count uint64) (taken []byte) {
	if count > uint64(len(in.rest)) {
		*in = reader{short: true}
		return nil
	}
	taken, in.rest = in.rest[:count], in.rest[count:]
	return taken
}

func (in *reader) number(bytes uint64) (value uint64) {
	for _, b := range in.take(bytes) {
		value = value<<8 | uint64(b)
	}
	return value
}

func decodeTablePayload(data []byte) (p tablePayload, ok bool) {
	in := reader{rest: data}
	p.typ = byte(in.number(1))
	for range in.number(1) {
		p.digests = append(p.digests, in.number(8))
	}
	if in.short || p.typ < typeNews || p.typ > typeSettledAnswer || (p.typ == typeCompare) != (len(p.digests) > 0) {
		return p, false
	}
	isRequest := p.typ == typeCompare || p.typ == typePull
	for len(in.rest) > 0 {
		s, ok := decodeSection(&in)
		if !ok || len(p.sections) == maxSections || (s.epoch == 0 && p.typ != typePull) || (isRequest && s.kind != sectionHead) {
			return p, false
		}
		p.sections = append(p.sections, s)
	}
	return p, true
}

func decodeSection(in *reader) (s section, ok bool) {
	s.kind, s.epoch, s.version, s.base = byte(in.number(1)), in.number(8), in.number(8), in.number(8)
	size, writerBytes, recordBytes := in.number(4), in.number(2), in.number(4)
	s.size, s.writer = int(size), string(in.take(writerBytes))
	records := reader{rest: in.take(recordBytes)}
	hasRecords := s.kind == sectionDelta || s.kind == sectionSnapshot
	if in.short || s.kind > sectionEnded || s.base > s.version || size > maxMapBytes ||
		writerBytes == 0 || writerBytes > maxNameBytes || (!hasRecords && (s.base != 0 || recordBytes != 0)) {
		return s, false
	}
	previous, sum := "", 0
	for len(records.rest) > 0 {
		version, keyBytes, valueBytes := records.number(8), records.number(2), records.number(4)
		r := record{version: version, key: string(records.take(keyBytes)), erased: valueBytes == tombstoneLength}
		if !r.erased {
			r.value = string(records.take(valueBytes))
		}
		if records.short || r.key <= previous || keyBytes > maxKeyBytes ||
			version == 0 || version > s.version || (s.kind == sectionDelta && version <= s.base) {
			return s, false
		}
		previous, sum = r.key, sum+r.size()
		s.records = append(s.records, r)
	}
	return s, s.kind != sectionSnapshot || sum == s.size
}
