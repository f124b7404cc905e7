// serf-recorder prints messages of Serf as JSON, with their meaning: what a member of a cluster of
// Serf nodes receives from them. tests/unit/serf/recorded.json has such messages, and a test reads
// and writes them.
//
//	go run ./serf-recorder
package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// Vector is one message, in the form of recorded.json.
type Vector struct {
	What string `json:"what"`
	From string `json:"from"`
	Hex  string `json:"hex"`
	Is   any    `json:"is"`
}

var kinds = map[byte]string{
	0: "leave intent", 1: "join intent", 2: "state of a push/pull", 3: "user event", 4: "query", 5: "answer to a query",
}

// Listener is a member without Serf, which keeps the first message of each kind and size.
type Listener struct {
	mutex   sync.Mutex
	vectors []Vector
	seen    map[string]bool
}

func (l *Listener) add(message []byte) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	kind, known := kinds[message[0]]
	key := fmt.Sprintf("%s of %d bytes", kind, len(message))
	if !known || l.seen[key] {
		return
	}
	l.seen[key] = true
	var body any
	if err := codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&body); err != nil {
		log.Fatalf("%s: %v", key, err)
	}
	l.vectors = append(l.vectors, Vector{What: kind, From: "serf 0.11.0", Hex: hex.EncodeToString(message), Is: readable(body)})
}

// count returns how many messages of this kind it has kept.
func (l *Listener) count(kind string) (count int) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, vector := range l.vectors {
		if vector.What == kind {
			count++
		}
	}
	return count
}

// await polls until the condition holds.
func await(what string, happened func() bool) {
	for end := time.Now().Add(2 * time.Minute); !happened(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			log.Fatalf("%s never arrived", what)
		}
	}
}

// readable turns a decoded value into one that JSON can hold. Text that cannot be printed becomes
// {"hex": ...}.
func readable(value any) any {
	switch value := value.(type) {
	case []byte:
		for _, c := range value {
			if c < ' ' || c > '~' {
				return map[string]string{"hex": hex.EncodeToString(value)}
			}
		}
		return string(value)
	case string:
		return readable([]byte(value))
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = readable(item)
		}
		return list
	case map[any]any:
		fields := map[string]any{}
		for key, item := range value {
			fields[fmt.Sprint(readable(key))] = readable(item)
		}
		return fields
	}
	return value
}

// The methods of memberlist.Delegate.

func (l *Listener) NodeMeta(int) []byte             { return nil }
func (l *Listener) NotifyMsg(message []byte)        { l.add(message) }
func (l *Listener) GetBroadcasts(int, int) [][]byte { return nil }
func (l *Listener) LocalState(bool) []byte          { return nil }
func (l *Listener) MergeRemoteState(state []byte, _ bool) {
	l.add(state)
}

func start(name string, host int, tags map[string]string) *serf.Serf {
	config := serf.DefaultConfig()
	config.Init()
	config.NodeName, config.Tags, config.ProtocolVersion = name, tags, 5
	config.LogOutput, config.MemberlistConfig.LogOutput = io.Discard, io.Discard
	config.MemberlistConfig.BindAddr = fmt.Sprintf("127.82.0.%d", host)
	node, err := serf.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	return node
}

func main() {
	listener := &Listener{seen: map[string]bool{}}
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.Delegate, config.LogOutput = "listener", "127.82.0.9", listener, io.Discard
	config.DelegateProtocolMin, config.DelegateProtocolMax, config.DelegateProtocolVersion = 2, 5, 5
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	first, second := start("a", 1, map[string]string{"role": "web"}), start("b", 2, nil)
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	_, err = second.Join([]string{"127.82.0.1"}, false)
	check(err)
	_, err = list.Join([]string{"127.82.0.1", "127.82.0.2"})
	check(err)
	check(first.UserEvent("deploy", []byte("v1"), true))
	check(first.UserEvent("bare", nil, false))
	for _, options := range []*serf.QueryParam{
		{Timeout: 200 * time.Millisecond},
		{Timeout: time.Second, RequestAck: true, RelayFactor: 1, FilterNodes: []string{"a", "b"}, FilterTags: map[string]string{"role": "w.*"}},
	} {
		_, err = first.Query("load", []byte("now"), options)
		check(err)
	}
	await("both events and both queries", func() bool { return listener.count("user event") == 2 && listener.count("query") == 2 })
	check(second.Leave())
	await("the leave", func() bool {
		hasLeft := func(member serf.Member) bool { return member.Status == serf.StatusLeft }
		return listener.count("leave intent") > 0 && slices.ContainsFunc(first.Members(), hasLeft)
	})
	_, err = list.Join([]string{"127.82.0.1"}) // for a state with a member that left
	check(err)
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetIndent("", " ")
	check(encoder.Encode(map[string]any{"about": "Recorded by interop/serf-recorder.", "vectors": listener.vectors}))
}
