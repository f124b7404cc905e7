// plain-peer is a node on memberlist alone, whose memory scripts/bench measures. go-peer would not
// be a fair baseline, because it also holds the state of our Go package. plain-peer has those of
// go-peer's flags and events that the benchmarks need, and runs until it is killed.
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"net/netip"

	"github.com/hashicorp/memberlist"
)

// counter prints the number of members. memberlist calls it under a lock.
type counter struct{ members int }

func (c *counter) NotifyJoin(*memberlist.Node)   { c.add("join", 1) }
func (c *counter) NotifyLeave(*memberlist.Node)  { c.add("leave", -1) }
func (c *counter) NotifyUpdate(*memberlist.Node) {}

func (c *counter) add(event string, change int) {
	c.members += change
	fmt.Printf("{\"event\":%q,\"members\":%d}\n", event, c.members)
}

func main() {
	name := flag.String("name", "", "the node's name")
	bind := flag.String("bind", "", "its IP:PORT")
	seed := flag.String("join", "", "the address of a member")
	profile := flag.String("profile", "lan", "lan or local")
	compression := flag.String("compression", "lzw", "lzw or none")
	flag.String("events", "", "ignored")
	flag.String("log-level", "", "ignored")
	flag.Parse()
	address, err := netip.ParseAddrPort(*bind)
	if err != nil {
		log.Fatal("--bind: ", err)
	}

	config := memberlist.DefaultLANConfig()
	if *profile == "local" {
		config = memberlist.DefaultLocalConfig()
	}
	config.Name, config.BindAddr, config.BindPort = *name, address.Addr().String(), int(address.Port())
	config.EnableCompression = *compression != "none"
	config.Events, config.LogOutput = new(counter), io.Discard
	node, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(`{"event":"listening"}`)
	if *seed != "" {
		if _, err := node.Join([]string{*seed}); err != nil {
			log.Fatal(err)
		}
		fmt.Println(`{"event":"joined"}`)
	}
	select {}
}
