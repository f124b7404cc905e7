// Requests and replies on topics (docs/topics.md).
package main

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	kindRequest       = 4
	kindStreamRequest = 5
	kindReply         = 6
	kindNoHandler     = 7
	// A request on this topic makes us ask its sender on the topic that its payload names. We reply
	// with the outcome. One on interopTopic gets its own payload back.
	askBackTopic   = "ask-back"
	requestTimeout = time.Minute
	packetBytesMax = 1200
)

// requests holds the calls that wait for a reply.
type requests struct {
	name string
	open sync.Map // callKey -> chan envelope
}

type callKey struct {
	member, topic string
	number        uint64
}

// receive takes an envelope of one of the four kinds, whose sender is a member.
func (r *requests) receive(list *memberlist.Memberlist, e envelope) {
	if e.kind == kindRequest || e.kind == kindStreamRequest {
		go r.answer(list, e) // memberlist's goroutine must not wait for a stream
	} else if waiting, ok := r.open.LoadAndDelete(callKey{e.sender, e.topic, e.number}); ok {
		waiting.(chan envelope) <- e
	}
}

func (r *requests) answer(list *memberlist.Memberlist, request envelope) {
	reply := envelope{kind: kindReply, topic: request.topic, number: request.number}
	switch request.topic {
	case interopTopic:
		reply.payload = request.payload
	case askBackTopic:
		payload, err := r.ask(list, request.sender, string(request.payload), []byte("from "+r.name))
		if err != nil {
			payload = []byte(err.Error())
		}
		reply.payload = payload
	default:
		reply.kind = kindNoHandler
	}
	// After a failure, the other side times out.
	_ = r.send(list, request.sender, reply, request.kind == kindStreamRequest && reply.kind == kindReply)
}

func (r *requests) ask(list *memberlist.Memberlist, member, topic string, payload []byte) ([]byte, error) {
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, err
	}
	key := callKey{member, topic, binary.BigEndian.Uint64(random[:]) | 1}
	waiting := make(chan envelope, 1)
	r.open.Store(key, waiting)
	defer r.open.Delete(key)
	request := envelope{kind: kindRequest, topic: topic, number: key.number, payload: payload}
	if err := r.send(list, member, request, false); err != nil {
		return nil, err
	}
	select {
	case reply := <-waiting:
		if reply.kind == kindNoHandler {
			return nil, errors.New("no handler")
		}
		return reply.payload, nil
	case <-time.After(requestTimeout):
		return nil, errors.New("timed out")
	}
}

func (r *requests) send(list *memberlist.Memberlist, member string, e envelope, onStream bool) error {
	e.sender = r.name
	message := e.encode()
	for _, node := range list.Members() {
		if node.Name != member {
			continue
		}
		if onStream || len(message) > packetBytesMax {
			return list.SendReliable(node, message)
		}
		return list.SendBestEffort(node, message)
	}
	return fmt.Errorf("%q is no member", member)
}
