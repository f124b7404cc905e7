//go:build go1.25

package cluster

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// script is one conversation of testdata/conversations.txt.
type script struct {
	title string
	steps [][]string
}

type namedBytes map[string][]byte

func (names namedBytes) join(t testing.TB, words []string) (all []byte) {
	for _, word := range words {
		part, isNamed := names[word]
		if !isNamed {
			var err error
			part, err = hex.DecodeString(word)
			expect(t, []error{err}, nil)
		}
		all = append(all, part...)
	}
	return all
}

func readScripts(t testing.TB) (scripts []script, names namedBytes) {
	text, err := os.ReadFile("testdata/conversations.txt")
	expect(t, []error{err}, nil)
	names = namedBytes{}
	for line := range strings.Lines(string(text)) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "bytes":
			names[words[1]] = names.join(t, words[2:])
		case words[0] == "conversation":
			scripts = append(scripts, script{title: strings.Join(words[1:], " ")})
		default:
			last := &scripts[len(scripts)-1]
			last.steps = append(last.steps, words)
		}
	}
	return scripts, names
}

// player is the member b.
type player struct {
	*network
	node     *Node
	port     *port
	conn     net.Conn
	framer   *framer
	token    uint64 // the node's last one
	own      uint64 // our last one
	messages chan Message
	requests *service
	sends    []chan error
	results  []string
}

func (w *network) play(hasHandler bool) *player {
	p := &player{network: w, port: w.configure("b").Transport.(*port), messages: make(chan Message, 100), requests: &service{}}
	options := Options{OnRequest: map[string]Handler{"t": p.requests.options().OnRequest["work"]}}
	if hasHandler {
		options.OnMessage = func(m Message) { p.messages <- m }
	}
	p.node = w.create("a", options, quiet)
	p.node.onAlive(&memberlist.Node{Name: "b", Addr: p.port.address.IP, Port: 1})
	return p
}

func (p *player) write(frame []byte) {
	var b streamBuffers
	b.setFrame(func(out []byte) []byte { return append(out, frame...) })
	_, err := p.conn.Write(b.plain)
	p.ok(err)
}

func (p *player) read() (frame []byte, err error) {
	err = p.framer.readFrame(maxBatchBytes, func(got []byte) bool { frame = bytes.Clone(got); return true })
	return frame, err
}

func (p *player) use(conn net.Conn) {
	p.conn, p.framer = conn, newFramer(&p.node.config, conn, true)
	extendDeadline(conn, time.Minute)
}

func (p *player) connect() {
	conn, err := p.port.DialTimeout(seed("a")[0], time.Minute)
	p.ok(err)
	p.use(conn)
	_, err = conn.Write([]byte(keepRequest))
	p.ok(err)
	frame, err := p.read()
	p.ok(err)
	g, ok := decodeGreeting(frame)
	expect[any](p, []any{g.name, ok}, "a", true)
	p.token = g.token
}

func (p *player) sendRecords(records []byte) {
	p.own = newToken(0)
	p.write(append(batch{returned: p.token, fresh: p.own, channel: 7}.appendTo(nil), records...))
}

func (p *player) step(words []string, names namedBytes) {
	switch arguments := words[1:]; words[0] {
	case "accepts":
		p.connect()
	case "reads":
		p.sendRecords(names.join(p, arguments))
	case "confirms":
		frame, err := p.read()
		p.ok(err)
		expect(p, frame, slices.Concat(be.AppendUint64(nil, p.own), frame[8:16], names.join(p, arguments))...)
		p.token = be.Uint64(frame[8:])
	case "closes":
		_, err := p.read()
		p.fails(err, io.EOF)
	case "handled":
		requests := len(p.requests.handled())
		expect(p, []string{strconv.Itoa(len(p.messages)), strconv.Itoa(requests)}, arguments...)
	case "sends":
		p.sends = append(p.sends, inBackground(func() error { return p.node.Send(p.Context(), "b", "t", nil) }))
	case "dials":
		p.use(<-p.port.streams)
		request := make([]byte, len(keepRequest))
		_, _ = io.ReadFull(p.conn, request)
		expect(p, []string{hex.EncodeToString(request)}, "0882a44b656570c3aa557365724d73674c656e00")
		p.own = newToken(0)
		p.write(greeting{uint64(arguments[0][0])<<24 | markFormat, p.own, "b"}.appendTo(nil))
	case "writes":
		frame, err := p.read()
		p.ok(err)
		expect(p, frame, slices.Concat(be.AppendUint64(nil, ^p.own), frame[8:24], names.join(p, arguments))...)
		p.token = be.Uint64(frame[8:])
	case "hears":
		p.own = newToken(0)
		p.write(confirmation{returned: p.token, fresh: p.own, verdicts: names.join(p, arguments)}.appendTo(nil))
	case "breaks":
		p.conn.Close()
	case "results":
		p.collectResults()
		expect(p, p.results, arguments...)
	default:
		p.Fatalf("unknown step %q", words)
	}
}

func (p *player) collectResults() {
	for synctest.Wait(); len(p.sends) > 0 && len(p.sends[0]) > 0; p.sends = p.sends[1:] {
		switch err := <-p.sends[0]; {
		case err == nil:
			p.results = append(p.results, "ok")
		case errors.Is(err, ErrNoHandler):
			p.results = append(p.results, "unhandled")
		default:
			p.results = append(p.results, "failed")
		}
	}
}

func TestTheConversationsOfBothLanguages(t *testing.T) {
	scripts, names := readScripts(t)
	expect(t, []bool{len(scripts) >= 20}, true)
	for _, s := range scripts {
		t.Run(s.title, func(t *testing.T) {
			simulate(t, func(w *network) {
				p := w.play(!strings.Contains(s.title, "deaf"))
				for _, words := range s.steps {
					w.Log(words)
					p.step(words, names)
				}
			})
		})
	}
}

func TestARecordedBatchCannotBeReplayed(t *testing.T) {
	simulate(t, func(w *network) {
		p := w.play(true)
		p.connect()
		p.sendRecords(nil)
		_, err := p.read()
		w.ok(err)
		p.sendRecords(nil) // with the token of the greeting again
		_, err = p.read()
		w.fails(err, io.EOF)
	})
}

func TestAnEnclosedAnswerEndsItsRequest(t *testing.T) {
	simulate(t, func(w *network) {
		p, replies := w.play(true), make(chan string, 1)
		go func() {
			reply, _ := p.node.RequestReliable(w.within(time.Minute), "b", "t", nil)
			replies <- string(reply)
		}()
		p.step([]string{"dials", "1"}, nil)
		frame, err := p.read()
		w.ok(err)
		b, _ := decodeBatch(frame)
		request, _ := decodeEnvelope(b.records[0].piece)
		expect[any](w, []any{uint16(b.fresh), b.records[0].timeLeft}, uint16(markSmallAnswer), time.Minute)
		answer := envelope{kind: kindReply, topic: "t", sender: "b", number: request.number, payload: []byte("enclosed")}
		p.write(confirmation{b.fresh, 1, []byte{verdictAccepted}, &answer}.appendTo(nil))
		expect(w, []string{<-replies}, "enclosed")
	})
}

func TestSilentDialersHoldLittleAndNotForLong(t *testing.T) {
	simulate(t, func(w *network) {
		p, firstPiece := w.play(true), batch{records: []batchRecord{{number: 1, age: noAge, piece: []byte{1}, after: 16<<20 - 1}}}
		var verdicts []byte
		for range 9 {
			p.connect()
			p.sendRecords(firstPiece.appendTo(nil)[24:])
			frame, err := p.read()
			w.ok(err)
			verdicts = append(verdicts, frame[16:]...)
		}
		expect(w, verdicts, 8, 8, 8, 8, 8, 8, 8, 8, 9)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range 100 { // each announces 4 MiB
			p.connect()
			_, err := p.conn.Write([]byte(beforeUserLength + "\xce\x00\x40\x00\x00some"))
			w.ok(err)
		}
		synctest.Wait()
		runtime.ReadMemStats(&after)
		expect(w, []bool{after.TotalAlloc-before.TotalAlloc < 20<<20}, true)
		time.Sleep(2 * time.Minute)
		expect(w, []int{int(p.node.heldBytes.Load()), len(p.node.accepted)}, 0, 0)
	})
}

func TestTheMemoryOfChannelsIsBounded(t *testing.T) {
	var all channels
	first := all.find(0)
	for id := range uint64(5 * minRememberedChannels) {
		if all.find(id); id%(minRememberedChannels-1) == 0 {
			expect(t, []*channel{all.find(0)}, first)
		}
	}
	expect(t, []bool{len(all.recent)+len(all.older) <= 2*minRememberedChannels}, true)
}

func framerSettings(bits uint8) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	if c.Label = "name"[:bits&4]; bits&1 != 0 {
		c.Keyring, _ = memberlist.NewKeyring(nil, make([]byte, 16))
	}
	return c
}

func wrapped(config *memberlist.Config, frame []byte, method compression) []byte {
	var b streamBuffers
	b.setFrame(func(out []byte) []byte { return append(out, frame...) })
	data, _ := b.wrapFrame(config, true, method)
	return data
}

func unwrapped(config *memberlist.Config, data []byte) (frame []byte, err error) {
	err = newFramer(config, bytes.NewReader(data), false).readFrame(1<<16, func(got []byte) bool {
		frame = bytes.Clone(got)
		return true
	})
	return frame, err
}

func TestAFrameNeedsTheKeyAndTheLabelAndHasALimit(t *testing.T) {
	for _, method := range []compression{uncompressed, withLZW, withLZ4} {
		for _, sender := range []uint8{0, 1, 4, 5} {
			for _, receiver := range []uint8{0, 1, 4, 5} {
				_, err := unwrapped(framerSettings(receiver), wrapped(framerSettings(sender), []byte(large), method))
				expect(t, []bool{err == nil}, sender == receiver)
			}
			_, err := unwrapped(framerSettings(sender), wrapped(framerSettings(sender), make([]byte, 1<<17), method))
			expect(t, []error{err}, errFrame)
		}
	}
}

func FuzzFramesKeepTheirBytesAndNoInputPanics(f *testing.F) {
	scripts, names := readScripts(f)
	for i, s := range scripts {
		for _, words := range s.steps {
			if words[0] == "reads" {
				frame := append(make([]byte, 24), names.join(f, words[1:])...)
				f.Add(frame, uint8(i))
				f.Add(wrapped(framerSettings(0), bytes.Repeat(frame, 3), compression(i%3)), uint8(0))
			}
		}
	}
	f.Add(greeting{markFormat, 1, "a"}.appendTo(nil), uint8(0))
	f.Add(confirmation{markSmallAnswer, 1, []byte{0}, &envelope{kind: kindReply, topic: "t", sender: "b", number: 2}}.appendTo(nil), uint8(0))
	f.Fuzz(func(t *testing.T, data []byte, bits uint8) {
		config := framerSettings(bits)
		_, _ = unwrapped(config, data)
		if len(data) <= 1<<16 {
			frame, err := unwrapped(config, wrapped(config, data, compression(bits%3)))
			expect(t, []error{err}, nil)
			expect(t, frame, data...)
		}
		if g, ok := decodeGreeting(data); ok {
			expect(t, g.appendTo(nil), data...)
		}
		if c, ok := decodeConfirmation(data); ok {
			expect(t, c.appendTo(nil), data...)
		}
		if b, ok := decodeBatch(data); ok {
			expect(t, b.appendTo(nil), data...)
			if a := (&accepted{node: &Node{}}); a.canContinue(b) {
				a.onBatch(b) // nobody is a member
				a.onBatch(batch{})
				expect(t, []int64{a.node.heldBytes.Load()}, 0)
			}
		}
	})
}
