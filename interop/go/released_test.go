//go:build go1.25

// What this package offered at commit 509b388a and in the releases since; see
// docs/compatibility.md. If one of these tests fails, change the package, not the test.

package cluster

import (
	"context"
	"encoding/hex"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// These only have to compile.
var (
	_ func(*memberlist.Config, Options) (*Node, error)         = Create
	_ func([]*memberlist.Node, string) *memberlist.Node        = Owner
	_ func([]*memberlist.Node, string, int) []*memberlist.Node = Owners
	_ func(*memberlist.Config, string, []byte) error           = UseOwnCluster

	_ interface {
		Broadcast(topic, key string, payload []byte) error
		Join(seeds []string) (int, error)
		JoinUntilReady(ctx context.Context, seeds []string) error
		Leave(timeout time.Duration) error
		Request(ctx context.Context, member, topic string, payload []byte) ([]byte, error)
		RequestOwner(ctx context.Context, key, topic string, payload []byte, filter func(*memberlist.Node) bool) ([]byte, error)
		RequestReliable(ctx context.Context, member, topic string, payload []byte) ([]byte, error)
		Send(ctx context.Context, member, topic string, payload []byte) error
		Shutdown() error
		Stats() Stats
		Table(name string) (*Table, error)
	} = &Node{Memberlist: (*memberlist.Memberlist)(nil)}

	_ interface {
		CaughtUp() bool
		Entries(key string) []Entry
		Erase(key string) error
		Missing() []string
		Set(key, value string) error
		SetWithTTL(key, value string, ttl time.Duration) error
		Snapshot() []Entry
		Sync(ctx context.Context) error
		Watch(ctx context.Context, key string) iter.Seq[Change]
	} = (*Table)(nil)

	_ = []error{ErrBusy, ErrFailed, ErrInvalid, ErrLimit, ErrNoHandler, ErrNoMember, ErrShutdown}
	_ = []error{ErrLeaving, ErrNoResponse, ErrOverloaded, ErrStream}
	_ = Change{Entry: Entry{Member: "", Key: "", Value: ""}, Erased: true} == Change{}
	_ = Limits{ValueBytes: int(1), OwnEntries: int(1), OwnBytes: int(1), TableBytes: int(1), Retention: time.Hour} == Limits{}
	_ = Stats{Received: uint64(1), Malformed: uint64(1)} == Stats{}
	_ = Message{Node: (*Node)(nil), Sender: "", Topic: "", Payload: []byte{}, Broadcast: true}
	_ = Options{OnMessage: func(Message) {}, OnRequest: map[string]Handler{}, Limits: Limits{}}
	_ = Options{FoundingDelay: time.Second}
	_ = Handler(func(context.Context, Message) ([]byte, error) { return nil, nil })
)

func TestReleasedLimitsAndErrorsStay(t *testing.T) {
	simulate(t, func(w *network) {
		n := w.start("a", Options{})
		for valueBytes, entries := range map[int]int{1: 10_000, 64 << 10: 127, 64<<10 + 1: 0} {
			table, err := n.Table(strconv.Itoa(valueBytes))
			w.ok(err)
			value := strings.Repeat("v", valueBytes)
			for i := range entries {
				w.ok(table.Set(strconv.Itoa(i), value))
			}
			w.fails(table.Set("one more", value), ErrLimit)
		}
		_, err := n.Table("")
		w.fails(err, ErrInvalid)
		w.fails(n.Send(w.Context(), "b", "topic", nil), ErrNoMember)
		w.ok(n.Shutdown())
		w.fails(n.Broadcast("topic", "", nil), ErrShutdown)
	})
}

// tests/released/numbers_test.cpp expects the same of the C++ library.
func TestReleasedOwnersStay(t *testing.T) {
	members := []*memberlist.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}, {Name: "e"}}
	var owners, ranking string
	for i := range 30 {
		owners += Owner(members, "clé "+strconv.Itoa(i)).Name
	}
	for _, owner := range Owners(members, "clé 0", 9) {
		ranking += owner.Name
	}
	expect(t, []string{owners, ranking}, "ccedeeabdccaecccecccacbcceacdd", "cebad")
}

// The member b sends the bytes of docs/internals/tables.md. A dot in an expected answer matches any
// digit.
func TestReleasedBytesOfTablesStay(t *testing.T) {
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
