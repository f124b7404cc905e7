package main

import (
	"bytes"
	"crypto/tls"
	"log"
	"net"
	"net/rpc"
	"strconv"
)

const serviceMembers = 10

// serviceMember asks the other members in turn, each on one connection. It opens a new one when
// that member has restarted.
func serviceMember(s setup) operation {
	config := tlsConfig(s.key)
	answer(must(tls.Listen("tcp", s.address(), config)), 0)
	prefix, own := s.host[:len(s.host)-1], must(strconv.Atoi(s.host[len(s.host)-1:]))
	documents, step := bytes.Split(s.payload, []byte("\n")), 0
	var clients [serviceMembers]*rpc.Client
	return func() int {
		step++
		other, document := (own+1+step%(serviceMembers-1))%serviceMembers, documents[step%len(documents)]
		var reply []byte
		if clients[other] == nil || clients[other].Call("Responder.Echo", document, &reply) != nil {
			if clients[other] != nil {
				_ = clients[other].Close() // it is broken already
			}
			address := net.JoinHostPort(prefix+strconv.Itoa(other), s.port)
			clients[other] = rpc.NewClient(must(tls.Dial("tcp", address, config)))
			check(clients[other].Call("Responder.Echo", document, &reply))
		}
		if !bytes.Equal(reply, document) {
			log.Fatal("rpc-peer: the payload has changed on its way")
		}
		return 1
	}
}
