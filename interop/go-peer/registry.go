// With -registry, the peer is the program of which examples/ported_registry.cpp is the port. It has
// the same commands and output, and uses memberlist without our package.
package main

import (
	"bytes"
	"fmt"
	"log"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

type record struct {
	version int64
	value   string
}

func (r record) encode(name string) []byte {
	return []byte(fmt.Sprintf("%s %d %s\n", name, r.version, r.value))
}

// ownRecord is a broadcast that replaces the one before it.
type ownRecord struct{ userBroadcast }

func (ownRecord) Invalidates(memberlist.Broadcast) bool { return true }

// registry takes the metadata and the queue of broadcasts from the delegate.
type registry struct {
	*delegate
	logger       *log.Logger
	trustsStates bool // stores all records of a state, not only those of members

	mutex    sync.Mutex
	isMember map[string]bool
	records  map[string]record
}

func (r *registry) NotifyJoin(node *memberlist.Node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.isMember[node.Name] = true
	fmt.Println("join", node.Name)
}

func (r *registry) NotifyUpdate(node *memberlist.Node) {
	fmt.Println("update", node.Name, string(node.Meta))
}

func (r *registry) NotifyLeave(node *memberlist.Node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	delete(r.isMember, node.Name)
	if node.Name != r.name {
		delete(r.records, node.Name)
	}
	if r.leftByItself(node.Name) {
		fmt.Println("left", node.Name)
	} else {
		fmt.Println("failed", node.Name)
	}
}

// A job stands for slow work in NotifyMsg, such as a write to a database.
const job = "job"

func (r *registry) NotifyMsg(message []byte) {
	if string(message) == job {
		time.Sleep(30 * time.Millisecond)
		fmt.Println("job done")
		return
	}
	r.merge("broadcast", message, false)
}

func (r *registry) LocalState(bool) (state []byte) {
	r.logger.Print("[DEBUG] go-peer: LocalState")
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for name, held := range r.records {
		state = append(state, held.encode(name)...)
	}
	return state
}

func (r *registry) MergeRemoteState(state []byte, _ bool) { r.merge("state", state, r.trustsStates) }

func (r *registry) merge(source string, encoded []byte, isTrusted bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for lines := bytes.NewReader(encoded); ; {
		var name string
		var offered record
		if _, err := fmt.Fscan(lines, &name, &offered.version, &offered.value); err != nil {
			return
		}
		if r.records[name].version >= offered.version {
			continue
		}
		fmt.Println(source, name, offered.value)
		if isTrusted || r.isMember[name] {
			r.records[name] = offered
		}
	}
}

func (r *registry) set(value string) {
	own := record{time.Now().UnixMilli(), value}
	r.mutex.Lock()
	if last := r.records[r.name].version; own.version <= last {
		own.version = last + 1
	}
	r.records[r.name] = own
	r.mutex.Unlock()
	r.broadcasts.QueueBroadcast(ownRecord{own.encode(r.name)})
}

func (r *registry) printRecords() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	var entries []string
	for name, held := range r.records {
		entries = append(entries, " "+name+"="+held.value)
	}
	sort.Strings(entries)
	fmt.Println("records" + strings.Join(entries, ""))
}

func sendJobs(list *memberlist.Memberlist, name string) error {
	for _, member := range list.Members() {
		if member.Name != name {
			continue
		}
		for i := 0; i < 1000; i++ {
			if err := list.SendBestEffort(member, []byte(job)); err != nil {
				return err
			}
			time.Sleep(time.Millisecond)
		}
		return nil
	}
	return fmt.Errorf("no member is called %s", name)
}

// nextWord returns "" at the end of standard input.
func nextWord() (word string) {
	_, _ = fmt.Scan(&word)
	return word
}

func (r *registry) runCommands(list *memberlist.Memberlist) {
	for command := nextWord(); command != "" && command != "leave"; command = nextWord() {
		var err error
		switch command {
		case "join":
			_, err = list.Join([]string{nextWord()})
		case "set":
			r.set(nextWord())
		case "meta":
			r.meta.Store(nextWord())
			err = list.UpdateNode(time.Minute)
		case "jobs":
			err = sendJobs(list, nextWord())
		case "list":
			r.printRecords()
		default:
			err = fmt.Errorf("unknown command %s", command)
		}
		if err != nil {
			fmt.Println("error", err)
		}
	}
}

func runRegistry(o *options, c *memberlist.Config) error {
	r := &registry{
		delegate: newDelegate(o, c.RetransmitMult, nil, nil), logger: c.Logger, trustsStates: o.registry == "all",
		isMember: map[string]bool{}, records: map[string]record{},
	}
	c.Delegate, c.Events = r, r
	list, err := memberlist.Create(c)
	if err != nil {
		return err
	}
	r.list.Store(list)
	r.runCommands(list)
	if err := list.Leave(time.Minute); err != nil {
		log.Printf("[WARN] go-peer: leave: %v", err)
	}
	return list.Shutdown()
}
