// guarantee-peer is the Go member of the scenarios in tests/interop/guarantees. members.py there
// describes its arguments and commands, and member.cpp is the same program in C++.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"memberlist-cpp/cluster"
)

const hangTimeout = 10 * time.Minute

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func number(text string) int { return must(strconv.Atoi(text)) }

// payload returns the label, a blank, and bytes that cannot be compressed.
func payload(label, size string) []byte {
	data := make([]byte, max(number(size), len(label)+1))
	rand.Read(data)
	copy(data, label+" ")
	return data
}

func describe(data []byte) string {
	label, _, _ := bytes.Cut(data, []byte(" "))
	return fmt.Sprintf("%s %d", label, len(data))
}

// outcome names an error as C++ does.
func outcome(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, cluster.ErrInvalid):
		return "invalid_argument"
	case errors.Is(err, cluster.ErrLimit), errors.Is(err, cluster.ErrBusy), errors.Is(err, cluster.ErrOverloaded):
		return "limit_exceeded"
	case errors.Is(err, cluster.ErrNoMember):
		return "unknown_node"
	case errors.Is(err, cluster.ErrNoHandler):
		return "unhandled_topic"
	case errors.Is(err, cluster.ErrNoResponse):
		return "no_response"
	case errors.Is(err, cluster.ErrFailed):
		return "remote_error"
	case errors.Is(err, context.DeadlineExceeded):
		return "timed_out"
	}
	return err.Error()
}

type member struct {
	*cluster.Node
	released chan struct{}
}

func (m *member) handle(_ context.Context, request cluster.Message) ([]byte, error) {
	fmt.Println("request", describe(request.Payload))
	switch request.Topic {
	case "fail":
		return nil, errors.New("sold out")
	case "hold":
		<-m.released
	}
	return request.Payload, nil
}

func (m *member) run(verb string, args []string) string {
	ctx := context.Background()
	switch verb {
	case "join":
		_, err := m.Join(args)
		return outcome(err)
	case "members":
		return strconv.Itoa(m.NumMembers())
	case "post":
		return outcome(m.Post(ctx, args[0], "news", payload(args[1], args[2])))
	case "send":
		return outcome(m.Send(ctx, args[0], "news", payload(args[1], args[2])))
	case "broadcast":
		return outcome(m.Broadcast("news", strings.Join(args[2:], ""), payload(args[0], args[1])))
	case "request":
		ctx, cancel := context.WithTimeout(ctx, time.Duration(number(args[4]))*time.Millisecond)
		defer cancel()
		sent := payload(args[2], args[3])
		reply, err := m.Request(ctx, args[0], args[1], sent)
		if err == nil && !bytes.Equal(reply, sent) {
			return "another reply"
		}
		return outcome(err)
	case "release":
		close(m.released)
		return "ok"
	case "leave":
		return outcome(errors.Join(m.Leave(hangTimeout), m.Shutdown()))
	}
	return runOnTable(must(m.Table("t")), verb, args)
}

func runOnTable(table *cluster.Table, verb string, args []string) string {
	switch verb {
	case "set":
		return outcome(table.Set(args[0], args[1]))
	case "lease":
		return outcome(table.SetWithTTL(args[0], args[1], time.Duration(number(args[2]))*time.Millisecond))
	case "erase":
		return outcome(table.Erase(args[0]))
	case "sync":
		return outcome(table.Sync(context.Background()))
	case "entries":
		var entries []string
		for _, entry := range table.Snapshot() {
			entries = append(entries, entry.Member+"/"+entry.Key+"="+entry.Value)
		}
		return strings.Join(entries, " ")
	}
	return "unknown command"
}

func main() {
	if len(os.Args) != 7 {
		log.Fatal("usage: guarantee-peer NAME HOST PORT ADVERTISED-PORT SUSPICION-MULT plain|sealed")
	}
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort = os.Args[1], os.Args[2], number(os.Args[3])
	config.AdvertiseAddr, config.AdvertisePort = config.BindAddr, number(os.Args[4])
	config.SuspicionMult, config.GossipInterval, config.TCPTimeout = number(os.Args[5]), 50*time.Millisecond, hangTimeout
	if config.EnableCompression = os.Args[6] == "sealed"; config.EnableCompression {
		config.Label, config.SecretKey = "blue", bytes.Repeat([]byte("k"), 32)
	}
	m := &member{released: make(chan struct{})}
	m.Node = must(cluster.Create(config, cluster.Options{
		OnMessage: func(message cluster.Message) { fmt.Println("message", describe(message.Payload)) },
		OnRequest: map[string]cluster.Handler{"echo": m.handle, "fail": m.handle, "hold": m.handle},
		Limits:    cluster.Limits{TableBytes: 8192},
	}))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() { fmt.Println(words[0], m.run(words[1], words[2:])) }()
	}
}
