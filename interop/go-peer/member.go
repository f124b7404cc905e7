//go:build !plain

// A member with our Go package. member_plain.go has the one without it.
package main

import (
	"log"

	"github.com/hashicorp/memberlist"
	"memberlist-cpp/cluster"
)

const hasPackage = true

type member struct {
	*cluster.Node
	table *cluster.Table // nil without -table
}

func createMember(c *memberlist.Config, events *eventPrinter) (*member, error) {
	node, err := cluster.Create(c, cluster.Options{OnMessage: events.printMessage, OnRequest: requestHandlers})
	return &member{Node: node}, err
}

// startExtensions opens the table and begins to send on a topic, if the options ask for these.
func (m *member) startExtensions(o *options, events *eventPrinter, logger *log.Logger, stop <-chan struct{}) (err error) {
	if m.table, err = openTable(m.Node, o, events); err != nil {
		return err
	}
	go sendOnTopic(m.Node, o.topicsEvery, logger, stop)
	return nil
}

func (m *member) rereadEntries(o *options) error { return updateEntries(m.table, o) }
func (m *member) messagesOnTopics() int64        { return int64(m.Stats().Received) }
