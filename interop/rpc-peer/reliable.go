package main

import (
	"crypto/rand"
	"encoding/base64"
	"io"
	"log"
	"net"
	"slices"
	"strconv"

	"github.com/hashicorp/memberlist"
)

// counter is a delegate that only counts user messages.
type counter struct{}

func (counter) NotifyMsg([]byte)                { succeeded.Add(1) }
func (counter) NodeMeta(int) []byte             { return nil }
func (counter) GetBroadcasts(int, int) [][]byte { return nil }
func (counter) LocalState(bool) []byte          { return nil }
func (counter) MergeRemoteState([]byte, bool)   {}

func createNode(name, key, host, port string) *memberlist.Memberlist {
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort = name, host, must(strconv.Atoi(port))
	config.SecretKey = must(base64.StdEncoding.DecodeString(key))
	config.Delegate, config.LogOutput = counter{}, io.Discard
	return must(memberlist.Create(config))
}

// sender joins the receiver, and returns a function that sends it a batch of reliable messages.
func sender(key, host, port string, size, batch int) func() {
	node := createNode("caller", key, host, "0")
	must(node.Join([]string{net.JoinHostPort(host, port)}))
	members := node.Members()
	receiver := members[slices.IndexFunc(members, func(m *memberlist.Node) bool { return m.Name == serverName })]
	payload := make([]byte, size)
	must(rand.Read(payload))
	return func() {
		for range batch {
			if err := node.SendReliable(receiver, payload); err != nil {
				log.Fatal(err)
			}
			succeeded.Add(1)
		}
	}
}
