// Command scheduler is a small job scheduler on Serf, written as Go programs usually are. It is the
// original of examples/scheduler.cpp, which describes its commands. `scripts/interop scheduler`
// runs both in one cluster.
package main

import (
	"fmt"
	"log"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/serf/serf"
)

type scheduler struct {
	node *serf.Serf
	name string
	turn int // counts the jobs that this member has assigned
}

// workers returns the names of the living workers, sorted.
func (s *scheduler) workers() []string {
	var names []string
	for _, member := range s.node.Members() {
		if member.Status == serf.StatusAlive && member.Tags["role"] == "worker" {
			names = append(names, member.Name)
		}
	}
	slices.Sort(names)
	return names
}

// assign gives the job of a query to the next worker, and answers with that worker's name.
func (s *scheduler) assign(query *serf.Query) error {
	workers := s.workers()
	if len(workers) == 0 {
		return query.Respond([]byte("no worker"))
	}
	worker := workers[s.turn%len(workers)]
	s.turn++
	if err := s.node.UserEvent("run:"+worker, query.Payload, false); err != nil {
		return err
	}
	return query.Respond([]byte(worker))
}

// runJob does the work, and tells the cluster which job this worker has finished last.
func (s *scheduler) runJob(job string) error {
	time.Sleep(time.Second) // stands in for the work
	fmt.Println("ran", job)
	return s.node.SetTags(map[string]string{"role": "worker", "last": job})
}

func report(err error) {
	if err != nil {
		log.Print(err)
	}
}

func (s *scheduler) handleEvents(eventCh <-chan serf.Event) {
	for e := range eventCh {
		switch event := e.(type) {
		case serf.MemberEvent:
			for _, member := range event.Members {
				fmt.Println(event.Type, member.Name)
			}
		case *serf.Query:
			if event.Name == "submit" {
				report(s.assign(event))
			}
		case serf.UserEvent:
			if event.Name == "run:"+s.name {
				report(s.runJob(string(event.Payload)))
			} else if event.Name == "stop:"+s.name {
				report(s.node.Leave())
				return
			}
		}
	}
}

func run(name, bind, snapshot string, seeds []string) error {
	address, err := netip.ParseAddrPort(bind)
	if err != nil {
		return err
	}

	eventCh := make(chan serf.Event, 4096)
	config := serf.DefaultConfig()
	config.NodeName = name
	config.MemberlistConfig.BindAddr = address.Addr().String()
	config.MemberlistConfig.BindPort = int(address.Port())
	config.Tags = map[string]string{"role": "worker"}
	config.SnapshotPath = snapshot
	config.EventCh = eventCh

	node, err := serf.Create(config)
	if err != nil {
		return err
	}
	defer node.Shutdown()
	if _, err := node.Join(seeds, true); err != nil {
		return fmt.Errorf("cannot join %s: %w", strings.Join(seeds, ", "), err)
	}

	s := scheduler{node: node, name: name}
	s.handleEvents(eventCh)
	return nil
}

func main() {
	if len(os.Args) < 5 {
		fmt.Fprintln(os.Stderr, "usage: scheduler NAME IP:PORT SNAPSHOT SEED...")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3], os.Args[4:]); err != nil {
		log.Fatal(err)
	}
}
