//go:build !plain

// The requests that a peer answers.
package main

import (
	"context"
	"errors"
	"time"

	"memberlist-cpp/cluster"
)

const requestTimeout = time.Minute

var requestHandlers = map[string]cluster.Handler{interopTopic: echo, "ask-back": askBack}

func echo(_ context.Context, request cluster.Message) ([]byte, error) { return request.Payload, nil }

// askBack asks the sender on the topic that the payload names, and replies with the outcome.
func askBack(ctx context.Context, request cluster.Message) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, errors.New("timed out"))
	defer cancel()
	node := request.Node
	reply, err := node.Request(ctx, request.Sender, string(request.Payload), []byte("from "+node.LocalNode().Name))
	if err != nil {
		reply = []byte(err.Error())
	}
	return reply, nil
}
