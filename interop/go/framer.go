// Reading and writing the user messages that carry the frames of a kept connection, with the checks
// of readStream in memberlist's net.go. memberlist reads only one message from each stream.

package cluster

import (
	"bufio"
	"bytes"
	"compress/lzw"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"
	"github.com/pierrec/lz4/v4"
)

// The msgpack before the numbers of the two headers. A general decoder would allocate a field
// before its length has been checked.
const (
	beforeUserLength       = "\x08\x81\xaaUserMsgLen"
	beforeAlgorithm        = "\x09\x82\xa4Algo"
	beforeCompressedLength = "\xa3Buf"

	algorithmLZW = 0
	algorithmLZ4 = 196

	labelHeader = 244
	// It covers the longest label, and also memberlist's headers with those of its encryption.
	wrappingBytes   = 255
	readBufferBytes = 16 << 10
)

var errFrame = errors.New("the member has sent a malformed frame")

// A connection holds buffers only while it reads or writes a frame.
var frameBufferPool = sync.Pool{New: func() any { return new(streamBuffers) }}

// framer reads one end of a connection. It is for one goroutine.
type framer struct {
	config   *memberlist.Config
	in       *bufio.Reader
	isDialer bool // it then gets no labels
}

func newFramer(config *memberlist.Config, in io.Reader, isDialer bool) *framer {
	return &framer{config, bufio.NewReaderSize(in, readBufferBytes), isDialer}
}

// readFrame passes the next frame to decode, which must keep none of its bytes.
func (f *framer) readFrame(maxBytes int, decode func(frame []byte) (ok bool)) error {
	return f.readMessage(maxBytes, func(s *scanner) bool {
		s.expect(beforeUserLength)
		frame := s.take(s.number())
		return s.err == nil && decode(frame)
	})
}

// readMessage passes the next of memberlist's messages to decode, decrypted and decompressed.
func (f *framer) readMessage(maxBytes int, decode func(*scanner) (ok bool)) error {
	if _, err := f.in.Peek(1); err != nil {
		return err
	}
	buffers := frameBufferPool.Get().(*streamBuffers)
	defer frameBufferPool.Put(buffers)
	s := &scanner{stream: f.in, spare: &buffers.sealed, maxBytes: maxBytes + wrappingBytes}
	if !f.isDialer {
		f.readLabel(s)
	}
	if s.peek() == streamEncrypted {
		f.decrypt(s, &buffers.plain)
	} else {
		s.require(!f.config.EncryptionEnabled() || !f.config.GossipVerifyIncoming)
	}
	if s.peek() == streamCompressed {
		decompress(s, &buffers.message)
	}
	s.require(s.err == nil && decode(s))
	return s.err
}

func (f *framer) readLabel(s *scanner) {
	if s.peek() == labelHeader {
		s.require(string(s.take(int(s.fixed(2)&0xff))) == f.config.Label)
	} else {
		s.require(f.config.Label == "" || f.config.SkipInboundLabelCheck)
	}
}

func (f *framer) decrypt(s *scanner, buffer *[]byte) {
	size := uint32(s.fixed(5))
	authenticated := append(be.AppendUint32([]byte{streamEncrypted}, size), f.config.Label...)
	sealed := s.take(int(size))
	if s.require(f.config.EncryptionEnabled()); s.err != nil {
		return
	}
	plain := decrypt(f.config.Keyring, (*buffer)[:0], sealed, authenticated)
	s.require(plain != nil)
	*buffer, s.stream, s.rest = plain, nil, plain
}

func decompress(s *scanner, buffer *[]byte) {
	s.expect(beforeAlgorithm)
	algorithm := s.number()
	s.expect(beforeCompressedLength)
	data := s.take(s.number())
	var err error
	switch {
	case s.err != nil:
		return
	case algorithm == algorithmLZW:
		plain := bytes.NewBuffer((*buffer)[:0])
		_, err = plain.ReadFrom(io.LimitReader(lzw.NewReader(bytes.NewReader(data), lzw.LSB, 8), int64(s.maxBytes)))
		*buffer = plain.Bytes()
	case algorithm == algorithmLZ4 && len(data) > 4 && uint64(be.Uint32(data)) <= uint64(s.maxBytes):
		size, filled := int(be.Uint32(data)), 0
		*buffer = slices.Grow((*buffer)[:0], size)[:size]
		filled, err = lz4.UncompressBlock(data[4:], *buffer)
		s.require(filled == size)
	default:
		err = errFrame
	}
	s.require(err == nil)
	s.stream, s.rest = nil, *buffer
}

// scanner takes bytes from a stream, or from what is left of an unwrapped message. After the first
// error, its methods do nothing.
type scanner struct {
	stream   *bufio.Reader // nil if rest has the bytes
	rest     []byte
	spare    *[]byte // for more bytes than the stream's buffer holds
	maxBytes int
	err      error
}

func (s *scanner) require(holds bool) {
	if !holds && s.err == nil {
		s.err = errFrame
	}
}

// take returns bytes that last until the next call.
func (s *scanner) take(count int) (taken []byte) {
	s.require(count >= 0 && count <= s.maxBytes && (s.stream != nil || count <= len(s.rest)))
	switch {
	case s.err != nil:
	case s.stream == nil:
		taken, s.rest = s.rest[:count], s.rest[count:]
	case count <= s.stream.Size():
		taken, s.err = s.stream.Peek(count)
		_, _ = s.stream.Discard(len(taken)) // they are in its buffer
	default: // memory follows the bytes that have arrived, not those that are announced
		for taken = (*s.spare)[:0]; len(taken) < count && s.err == nil; *s.spare = taken {
			had := len(taken)
			taken = slices.Grow(taken, min(count-had, max(had, readBufferBytes)))
			taken = taken[:min(count, cap(taken))]
			_, s.err = io.ReadFull(s.stream, taken[had:])
		}
	}
	if s.err != nil {
		return nil
	}
	return taken
}

// peek returns the next byte, or 0 if there is none.
func (s *scanner) peek() byte {
	next := s.rest
	if s.stream != nil && s.err == nil {
		next, s.err = s.stream.Peek(1)
	}
	if len(next) == 0 {
		return 0
	}
	return next[0]
}

// expect stops at the first byte that differs, because the stream may have no more.
func (s *scanner) expect(text string) {
	for i := range len(text) {
		s.require(s.fixed(1) == uint64(text[i]))
	}
}

// fixed takes a big-endian number.
func (s *scanner) fixed(size int) (value uint64) {
	for _, digit := range s.take(size) {
		value = value<<8 | uint64(digit)
	}
	return value
}

// number takes an integer of msgpack, or the header of a string of bytes, and returns its length.
func (s *scanner) number() int {
	switch first := s.fixed(1); {
	case first < 0x80:
		return int(first)
	case first>>5 == 0b101:
		return int(first & 0x1f)
	case first == 0xc4, first == 0xcc, first == 0xd9:
		return int(s.fixed(1))
	case first == 0xc5, first == 0xcd, first == 0xd1, first == 0xda:
		return int(s.fixed(2))
	case first == 0xc6, first == 0xce, first == 0xd2, first == 0xdb:
		return int(s.fixed(4))
	}
	s.require(false)
	return 0
}

// reader returns all that is left.
func (s *scanner) reader() io.Reader {
	if s.stream != nil {
		return io.LimitReader(s.stream, int64(s.maxBytes))
	}
	return bytes.NewReader(s.rest)
}

// compression is how a frame is compressed.
type compression int

const (
	uncompressed compression = iota
	withLZW
	withLZ4
)

// setFrame makes a user message of what appendTo appends.
func (b *streamBuffers) setFrame(appendTo func(out []byte) []byte) {
	const header = beforeUserLength + "\xce\x00\x00\x00\x00"
	b.plain = appendTo(append(b.plain[:0], header...))
	be.PutUint32(b.plain[len(header)-4:], uint32(len(b.plain)-len(header)))
}

// wrapFrame returns the bytes on the wire for the message of setFrame.
func (b *streamBuffers) wrapFrame(config *memberlist.Config, isDialer bool, method compression) (data []byte, err error) {
	switch method {
	case uncompressed:
		data = b.plain
	case withLZW:
		data, err = compress(b.plain)
	case withLZ4:
		data = b.compressWithLZ4()
	}
	if err != nil {
		return nil, err
	}
	b.sealed = b.sealed[:0]
	if isDialer && config.Label != "" {
		b.sealed = append(append(b.sealed, labelHeader, byte(len(config.Label))), config.Label...)
	}
	if encrypts(config) {
		b.sealed, err = appendEncrypted(b.sealed, config, data)
	} else {
		b.sealed = append(b.sealed, data...)
	}
	return b.sealed, err
}

// compressWithLZ4 returns b.plain if that does not shrink.
func (b *streamBuffers) compressWithLZ4() []byte {
	const header = beforeAlgorithm + "\xcc\xc4" + beforeCompressedLength + "\xdb"
	const start = len(header) + 8 // the lengths of the field and of the plain bytes follow
	room := max(start, len(b.plain))
	b.message = slices.Grow(append(b.message[:0], header...), room)[:room]
	size, err := lz4.CompressBlock(b.plain, b.message[start:], nil)
	if size == 0 || err != nil { // both mean that the room is too small
		return b.plain
	}
	be.PutUint32(b.message[len(header):], uint32(4+size))
	be.PutUint32(b.message[len(header)+4:], uint32(len(b.plain)))
	return b.message[:start+size]
}
