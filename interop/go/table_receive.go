package cluster

import (
	"context"
	"errors"
	"slices"
	"time"
)

var errMalformed = errors.New("malformed message")

// peer is a member as a table sees it. Its times of type uint64 are those of Table.clock.
type peer struct {
	writer
	want, fetching *want // for its map: before and during a pull
	failedPulls    int   // of its map, in a row

	standing         standing
	heldAt           uint64    // the latest evidence that it is a holder
	awaitedUntil     time.Time // by syncs, if it is unnamed
	compares         compareHistory
	inquiry          inquiryStage
	isPulling        bool // a pull from it is open
	mustConfirm      bool // its epoch is in doubt, so pull its map from itself
	isReturning      bool // it had failed or left, so only its answer to a pull counts for its map
	joinedAt, goneAt time.Time
}

// expireReturns stops waiting for returning members to confirm their maps.
func (t *Table) expireReturns() {
	for _, p := range t.members {
		if p.isReturning && t.hasPassed(p.joinedAt.Add(t.answerTimeout())) {
			t.endReturn(p)
		}
	}
}

func (t *Table) endReturn(p *peer) {
	p.isReturning = false
	for s := range t.syncs {
		s.mustRepeat = true // we have ignored what its answers said about this map
	}
}

func (t *Table) onJoin(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.members[name] != nil || len(name) > maxNameBytes {
		return
	}
	// A new peer even for a known name, so that requests from before the failure cannot affect it.
	p := &peer{writer: writer{name: name}, joinedAt: time.Now()}
	if _, wasSuspect := t.node.suspects.all()[name]; wasSuspect {
		p.joinedAt = time.Time{} // it is no latecomer, but has been a member all along
	}
	if i := slices.IndexFunc(t.departed, func(d *peer) bool { return d.name == name }); i >= 0 {
		p.writer, p.mustConfirm, p.isReturning = t.departed[i].writer, true, true
		t.departed = slices.Delete(t.departed, i, i+1)
	}
	t.members[name] = p
	if len(t.members) >= 2*t.search.members {
		t.search = search{isActive: true, members: len(t.members)}
	}
	if !t.hasMetMember {
		t.hasMetMember = true
		t.beginCatchingUp()
	}
	t.wake.raise()
}

func (t *Table) onLeave(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.members[name]
	if p == nil || p == t.self {
		return
	}
	delete(t.members, name)
	t.search.members = min(t.search.members, len(t.members))
	t.setHidden(p, true)
	if p.epoch != 0 {
		t.departed = append(t.departed, &peer{writer: p.writer, goneAt: time.Now()})
	}
	if len(t.departed) > maxFormerMembers {
		t.replace(t.departed[0], nil)
		t.departed = slices.Delete(t.departed, 0, 1)
	}
	t.wake.raise()
}

func (t *Table) isMember(p *peer) bool { return t.members[p.name] == p }

// decode accepts a payload of one of these types, and counts all others.
func (n *Node) decode(data []byte, types ...byte) (tablePayload, error) {
	payload, ok := decodeTablePayload(data)
	if !ok || !slices.Contains(types, payload.typ) {
		n.malformed.Add(1)
		return tablePayload{}, errMalformed
	}
	return payload, nil
}

func (t *Table) onNews(sender string, data []byte) {
	if news, err := t.node.decode(data, typeNews); err == nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.receive(origin{sender: t.members[sender], isNews: true}, news.sections)
	}
}

func (t *Table) onRequest(_ context.Context, m Message) ([]byte, error) {
	request, err := t.node.decode(m.Payload, typeCompare, typePull)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	answer := tablePayload{typ: typeAnswer}
	from := origin{sender: t.members[m.Sender], isNews: true}
	if request.typ == typeCompare {
		t.receive(from, request.sections)
		answer.sections = t.answerCompare(request.digests)
	} else {
		t.receive(from, nil)
		answer.sections = t.answerPull(request.sections)
	}
	if t.isSettledFor(from.sender) {
		answer.typ = typeSettledAnswer
	}
	return answer.encode(), nil
}

func (t *Table) digests(count int) []uint64 {
	digests := make([]uint64, count)
	for _, p := range t.members {
		if p.isShown() {
			digests[p.epoch%uint64(count)] += mix(p.epoch + p.version)
		}
	}
	return digests
}

func (t *Table) answerCompare(theirs []uint64) (sections []section) {
	ours := t.digests(len(theirs))
	for _, p := range t.members {
		i := p.epoch % uint64(len(ours))
		if ours[i] != theirs[i] && (p.isShown() || p.hasEnded()) && len(sections) < maxSections {
			sections = append(sections, p.head())
		}
	}
	return sections
}

func (t *Table) answerPull(heads []section) (sections []section) {
	size, answered := payloadHeadBytes, map[*peer]bool{}
	for _, named := range heads {
		p := t.members[named.writer]
		if p == nil || !p.isShown() || answered[p] {
			continue
		}
		answered[p] = true
		s := p.head()
		switch {
		case size >= cutBytes:
		case named.epoch == p.epoch:
			s = p.since(named.version)
		case named.epoch == 0 || p.isFormer(named.epoch) || p == t.self:
			s = p.since(0)
		}
		size += s.bytes()
		sections = append(sections, s)
	}
	return sections
}

// origin says how sections have arrived.
type origin struct {
	sender *peer
	isNews bool            // or the head in a compare
	pulled map[*peer]*want // by writer, if they answer a pull
	isCut  bool
}

func (t *Table) receive(from origin, sections []section) {
	if from.sender == nil || from.sender == t.self {
		return
	}
	t.noteHolder(from.sender)
	for _, s := range sections {
		p := t.members[s.writer]
		if p == nil && !from.isNews {
			t.noteUnlistedWriter(s)
		}
		if p == nil || p == t.self || (p.isReturning && (from.sender != p || from.pulled[p] == nil)) {
			continue
		}
		if p.isReturning {
			t.endReturn(p)
		}
		t.receiveSection(from, p, s)
	}
	t.wake.raise()
}

// receiveSection follows the numbered rules of docs/internals/tables.md.
func (t *Table) receiveSection(from origin, p *peer, s section) {
	if s.kind == sectionEnded { // 1
		p.mustConfirm = p.mustConfirm || (s.epoch == p.epoch && !p.hasEnded())
		return
	}
	if p.isFormer(s.epoch) && from.sender != p { // 2
		return
	}
	if p.standing != holder {
		t.noteHolder(p)
	}
	pulled := from.pulled[p]
	if p.epoch != 0 && (s.epoch != p.epoch || p.hasEnded()) { // 3
		if s.kind != sectionSnapshot || pulled == nil || pulled.namedEpoch != p.epoch {
			t.wantSection(from, p, s)
			return
		}
		p.retireEpoch()
		p.formerEpochs = slices.DeleteFunc(p.formerEpochs, func(epoch uint64) bool { return epoch == s.epoch })
		p.epoch, p.version = s.epoch, 0
		t.replace(p, nil)
	}
	before := p.version
	switch {
	case s.version < p.version || (s.version == p.version && p.contents != nil): // 4
		t.setHidden(p, false)
		return
	case !t.makeRoom(p, s.size): // 5
		t.replace(p, nil)
		p.epoch, p.version, p.isTooLarge = s.epoch, s.version, true
		return
	case s.kind == sectionSnapshot: // 6
		t.replace(p, newContents(s.base, s.records))
		p.epoch, p.version = s.epoch, s.version
	case s.kind == sectionDelta && p.contents != nil && s.base <= p.version: // 7
		if p.contents.sizeWith(s.records...) != s.size {
			t.node.malformed.Add(1)
			return
		}
		t.setHidden(p, false)
		t.apply(p, s.version, s.records...)
	default: // 8
		p.isTooLarge = false
		t.wantSection(from, p, s)
		return
	}
	if from.isNews || (pulled != nil && pulled.isNews) {
		t.announce(p, before)
	}
}
