// As much of the wire formats of memberlist and Serf as the imitated pool needs; neither library
// exports them. The pool reads only what its guest sends, so a malformed message ends the program.

package main

import (
	"bytes"
	"compress/lzw"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

const (
	pingType, ackType, aliveType, deadType, pushPullType       = 0, 2, 4, 5, 6
	compoundType, userType, compressType, encryptType, crcType = 7, 8, 9, 10, 12

	serfLeave, serfJoin, serfPushPull, serfEvent, serfTags = 0, 1, 2, 3, 255

	encryptionVersion, nonceBytes = 1, 12
	headerBytes                   = 5 // a type and 32 bits
)

type fields = map[string]any

var msgpack = func() *codec.MsgpackHandle {
	handle := new(codec.MsgpackHandle)
	handle.Canonical = true
	return handle
}()

func encode(kind byte, values ...any) []byte {
	buffer := bytes.NewBuffer([]byte{kind})
	encoder := codec.NewEncoder(buffer, msgpack)
	for _, value := range values {
		check(encoder.Encode(value))
	}
	return buffer.Bytes()
}

func decode[T any](message []byte) (value T) {
	check(codec.NewDecoderBytes(message[1:], msgpack).Decode(&value))
	return value
}

func serfMessage(kind byte, value fields) []byte {
	return append([]byte{userType}, encode(kind, value)...)
}

func compound(messages [][]byte) []byte {
	header := []byte{compoundType, byte(len(messages))}
	for _, message := range messages {
		header = binary.BigEndian.AppendUint16(header, uint16(len(message)))
	}
	return append(header, slices.Concat(messages...)...)
}

// compressed returns the message itself if LZW does not make it shorter.
func compressed(message []byte) []byte {
	var buffer bytes.Buffer
	writer := lzw.NewWriter(&buffer, lzw.LSB, 8)
	must(writer.Write(message))
	check(writer.Close())
	if result := encode(compressType, fields{"Algo": 0, "Buf": buffer.Bytes()}); len(result) < len(message) {
		return result
	}
	return message
}

// unwrap returns the messages inside checksums, compression and compounds.
func unwrap(message []byte) (messages [][]byte) {
	switch message[0] {
	case crcType:
		return unwrap(message[headerBytes:])
	case compressType:
		codes := bytes.NewReader(decode[struct{ Buf []byte }](message).Buf)
		return unwrap(must(io.ReadAll(lzw.NewReader(codes, lzw.LSB, 8))))
	case compoundType:
		count := int(message[1])
		rest := message[2+2*count:]
		for i := range count {
			size := binary.BigEndian.Uint16(message[2+2*i:])
			messages, rest = append(messages, unwrap(rest[:size])...), rest[size:]
		}
		return messages
	}
	return [][]byte{message}
}

type sealer struct{ cipher.AEAD }

func (s sealer) seal(plain, header []byte) []byte {
	nonce := make([]byte, nonceBytes)
	must(rand.Read(nonce))
	return s.Seal(slices.Concat(header, []byte{encryptionVersion}, nonce), nonce, plain, header)
}

func (s sealer) open(sealed, header []byte) [][]byte {
	return unwrap(must(s.Open(nil, sealed[1:][:nonceBytes], sealed[1+nonceBytes:], header)))
}

func (s sealer) packet(messages ...[]byte) []byte {
	plain := compressed(compound(messages))
	checksum := binary.BigEndian.AppendUint32([]byte{crcType}, crc32.ChecksumIEEE(plain))
	return s.seal(append(checksum, plain...), nil)
}

func (s sealer) stream(message []byte) []byte {
	plain := compressed(message)
	size := 1 + nonceBytes + len(plain) + s.Overhead()
	return s.seal(plain, binary.BigEndian.AppendUint32([]byte{encryptType}, uint32(size)))
}

func (s sealer) readStream(stream io.Reader) ([]byte, error) {
	header := make([]byte, headerBytes)
	if _, err := io.ReadFull(stream, header); err != nil {
		return nil, err
	}
	var sealed bytes.Buffer
	if _, err := io.CopyN(&sealed, stream, int64(binary.BigEndian.Uint32(header[1:]))); err != nil {
		return nil, err
	}
	return s.open(sealed.Bytes(), header)[0], nil
}
