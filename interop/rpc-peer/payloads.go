// `rpc-peer payloads` has the arguments, input and output of tests/bench/live/payloads.cpp. Of its
// tasks, members and push-pull use memberlist alone, guest uses Serf, and the echoes and service
// use net/rpc. Our Go package does read and write, and package-echo. The tasks find, loop,
// changed-loop and record are those of lookups.cpp. pool.go has the guests' counterpart.

package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net"
	"net/rpc"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"
	"memberlist-cpp/cluster"
)

const (
	openRequests = 64
	tableEntries = 10_000
	keyStride    = 7_919
	valueBytes   = 32
)

// operation returns the number of bytes that it has handled.
type operation func() int

// batch does a number of operations, and returns their sum.
type batch func(count int) int

func repeated(operate operation) batch {
	return func(count int) (size int) {
		for range count {
			size += operate()
		}
		return size
	}
}

type setup struct {
	key, host, port string
	payload         []byte
	isCaller        bool
}

func (s setup) address() string { return net.JoinHostPort(s.host, s.port) }

func (s setup) config() *memberlist.Config {
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort = serverName, s.host, must(strconv.Atoi(s.port))
	if s.isCaller {
		config.Name, config.BindPort = "caller", 0
	}
	config.PushPullInterval, config.LogOutput = 0, io.Discard
	check(cluster.UseOwnCluster(config, "bench", must(base64.StdEncoding.DecodeString(s.key))))
	return config
}

func (s setup) verified(received []byte) int {
	if !bytes.Equal(received, s.payload) {
		log.Fatal("rpc-peer: the payload has changed on its way")
	}
	return len(received)
}

func (*Responder) Echo(request []byte, reply *[]byte) error {
	*reply = request
	return nil
}

func rpcEcho(s setup) operation {
	if !s.isCaller {
		answer(must(tls.Listen("tcp", s.address(), tlsConfig(s.key))), 0)
		return nil
	}
	client := rpc.NewClient(must(tls.Dial("tcp", s.address(), tlsConfig(s.key))))
	return func() int {
		var reply []byte
		check(client.Call("Responder.Echo", s.payload, &reply))
		return s.verified(reply)
	}
}

// asyncEchoes keeps several calls open, and starts the next one whenever one ends.
func asyncEchoes(s setup) batch {
	if !s.isCaller {
		return repeated(rpcEcho(s))
	}
	client := rpc.NewClient(must(tls.Dial("tcp", s.address(), tlsConfig(s.key))))
	done := make(chan *rpc.Call, openRequests)
	return func(count int) (size int) {
		for started, ended := 0, 0; ended < count; ended++ {
			for ; started < min(count, ended+openRequests); started++ {
				client.Go("Responder.Echo", s.payload, new([]byte), done)
			}
			call := <-done
			check(call.Error)
			size += s.verified(*call.Reply.(*[]byte))
		}
		return size
	}
}

func packageEcho(s setup) operation {
	node := must(cluster.Create(s.config(), cluster.Options{OnRequest: map[string]cluster.Handler{
		"echo": func(_ context.Context, request cluster.Message) ([]byte, error) { return request.Payload, nil },
	}}))
	if s.isCaller {
		must(node.Join([]string{s.address()}))
	}
	return func() int {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		reply, err := node.Request(ctx, serverName, "echo", s.payload)
		if err != nil && (ctx.Err() != nil || os.IsTimeout(err)) {
			return 0
		}
		return s.verified(must(reply, err))
	}
}

// state is a delegate whose state is the payload.
type state struct {
	counter
	setup
}

func (s state) LocalState(bool) []byte { return bytes.Clone(s.payload) }

func (s state) MergeRemoteState(remote []byte, _ bool) { succeeded.Add(uint64(s.verified(remote))) }

func pushPull(s setup) operation {
	config := s.config()
	config.Delegate = state{setup: s}
	node := must(memberlist.Create(config))
	return func() int {
		must(node.Join([]string{s.address()}))
		return int(succeeded.Swap(0))
	}
}

func loopOverMembers(s setup) operation {
	node := must(memberlist.Create(s.config()))
	return func() (size int) {
		for _, member := range node.Members() {
			size += len(member.Meta)
		}
		return size
	}
}

func useTable(s setup, writes bool) operation {
	table := must(must(cluster.Create(s.config(), cluster.Options{})).Table("bench"))
	keys, values, step := make([]string, tableEntries), string(s.payload), 0
	for i := range keys {
		keys[i] = "service-" + strconv.Itoa(tableEntries+i)
		check(table.Set(keys[i], values[i:][:valueBytes]))
	}
	return func() int {
		step++
		key := keys[step*keyStride%tableEntries]
		if !writes {
			return len(table.Entries(key)[0].Value)
		}
		check(table.Set(key, values[step%(len(values)-valueBytes):][:valueBytes]))
		return valueBytes
	}
}

var payloadTasks = map[string]func(setup) operation{
	"echo":          rpcEcho,
	"package-echo":  packageEcho,
	"plain-echo":    rpcEcho,
	"service":       serviceMember,
	"guest":         serfGuest,
	"find":          findByRole,
	"loop":          loopOverPool,
	"changed-loop":  loopAfterChanges,
	"record":        recordPool,
	"pool":          func(s setup) operation { return imitatePool(s, webRole).runSecond },
	"mixed-pool":    func(s setup) operation { return imitatePool(s, mixedRole).runSecond },
	"changing-pool": func(s setup) operation { return imitatePool(s, webRole).changeMember },
	"failing-pool":  func(s setup) operation { return imitatePool(s, webRole).failMembers },
	"push-pull":     pushPull,
	"members":       loopOverMembers,
	"read":          func(s setup) operation { return useTable(s, false) },
	"write":         func(s setup) operation { return useTable(s, true) },
}

func startTask(name string, s setup) batch {
	if name == "async-echo" {
		return asyncEchoes(s)
	}
	if payloadTasks[name] == nil {
		log.Fatal("rpc-peer: unknown task")
	}
	return repeated(payloadTasks[name](s))
}

// atEndOfInput lets a task end in good order.
var atEndOfInput = func() {}

func runPayloads(args []string) {
	if len(args) != 6 {
		log.Fatal("rpc-peer: unknown arguments")
	}
	operate := startTask(args[0], setup{
		isCaller: args[1] == "caller", key: args[2], payload: must(os.ReadFile(args[3])), host: args[4], port: args[5],
	})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(operate(must(strconv.Atoi(lines.Text()))))
	}
	atEndOfInput()
}
