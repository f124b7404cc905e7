//go:build !plain

// A table: the peer's own entries come from a file, and all changes become events.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"memberlist-cpp/cluster"
)

// openTable returns nil without -table.
func openTable(node *cluster.Node, o *options, events *eventPrinter) (*cluster.Table, error) {
	if o.table == "" {
		return nil, nil
	}
	table, err := node.Table(o.table)
	if err != nil {
		return nil, fmt.Errorf("-table: %w", err)
	}
	go func() {
		for change := range table.Watch(context.Background(), "") {
			e := event{Event: "entry", Node: &change.Member, Key: &change.Key}
			if !change.Erased {
				e.Value = &change.Value
			}
			events.print(e)
		}
	}()
	return table, updateEntries(table, o)
}

// updateEntries makes the peer's own entries equal to those of -table-file, if it was given. It
// stops at an entry that the table refuses.
func updateEntries(table *cluster.Table, o *options) (err error) {
	if o.tableFile == "" {
		return nil
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("-table-file %s: %w", o.tableFile, err)
		}
	}()
	content, err := os.ReadFile(o.tableFile)
	if err != nil {
		return err
	}
	var wanted map[string]string
	if err := json.Unmarshal(content, &wanted); err != nil {
		return err
	}
	for _, entry := range table.Snapshot() {
		if _, stays := wanted[entry.Key]; entry.Member == o.name && !stays {
			if err := table.Erase(entry.Key); err != nil {
				return err
			}
		}
	}
	for key, value := range wanted {
		if err := table.Set(key, value); err != nil {
			return err
		}
	}
	return nil
}
