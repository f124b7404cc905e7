// rpc-peer is one side of net/rpc over TLS or of memberlist's SendReliable, the baselines for
// requests and reliable messages in scripts/bench --live. It has the arguments, input and output of
// tests/bench/live/requests.cpp. payloads.go has further baselines.
package main

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"math/big"
	"net"
	"net/rpc"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	serverName      = "responder"
	distinctReplies = 256
)

var succeeded, failed atomic.Uint64

// Responder answers with its replies in turn.
type Responder struct {
	replies [distinctReplies][]byte
	next    atomic.Uint64
}

func (r *Responder) Get(_ string, reply *[]byte) error {
	*reply = r.replies[r.next.Add(1)%distinctReplies]
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// tlsConfig derives a certificate from the key, so that both sides know it.
func tlsConfig(key string) *tls.Config {
	seed := sha256.Sum256([]byte(key))
	private := ed25519.NewKeyFromSeed(seed[:])
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		DNSNames:     []string{serverName},
		NotAfter:     time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	certificate := must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))
	roots := x509.NewCertPool()
	roots.AddCert(must(x509.ParseCertificate(certificate)))
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}},
		RootCAs:      roots,
		ServerName:   serverName,
	}
}

func answer(listener net.Listener, replyBytes int) {
	responder := new(Responder)
	for i := range responder.replies {
		responder.replies[i] = make([]byte, replyBytes)
		must(rand.Read(responder.replies[i]))
	}
	if err := rpc.Register(responder); err != nil {
		log.Fatal(err)
	}
	go rpc.Accept(listener)
}

// ask makes one request after the other, until the connection is closed.
func ask(client *rpc.Client, replyBytes int) {
	for err := error(nil); err != rpc.ErrShutdown; {
		var reply []byte
		if err = client.Call("Responder.Get", "key", &reply); err == nil && len(reply) == replyBytes {
			succeeded.Add(1)
		} else {
			failed.Add(1)
		}
	}
}

func main() {
	args := os.Args
	if len(args) < 6 {
		log.Fatal("rpc-peer: unknown arguments")
	}
	if args[1] == "payloads" {
		runPayloads(args[2:])
		return
	}
	config, replyBytes, address := tlsConfig(args[2]), must(strconv.Atoi(args[3])), net.JoinHostPort(args[4], args[5])
	onLine := func() {}
	switch task := args[1]; {
	case task == "ask" && len(args) == 7:
		client := rpc.NewClient(must(tls.Dial("tcp", address, config)))
		for range must(strconv.Atoi(args[6])) {
			go ask(client, replyBytes)
		}
	case task == "answer":
		answer(must(tls.Listen("tcp", address, config)), replyBytes)
	case task == "send" && len(args) == 7:
		onLine = sender(args[2], args[4], args[5], replyBytes, must(strconv.Atoi(args[6])))
	case task == "receive":
		createNode(serverName, args[2], args[4], args[5])
	default:
		log.Fatal("rpc-peer: unknown arguments")
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		onLine()
		fmt.Println(succeeded.Load(), failed.Load())
	}
}
