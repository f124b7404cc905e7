//go:build plain

// A member on memberlist alone. parseOptions refuses the flags that need our Go package.
package main

import (
	"log"

	"github.com/hashicorp/memberlist"
)

const hasPackage = false

type member struct{ *memberlist.Memberlist }

func createMember(c *memberlist.Config, _ *eventPrinter) (*member, error) {
	list, err := memberlist.Create(c)
	return &member{list}, err
}

func (*member) startExtensions(*options, *eventPrinter, *log.Logger, <-chan struct{}) error {
	return nil
}
func (*member) rereadEntries(*options) error { return nil }
func (*member) messagesOnTopics() int64      { return 0 }
