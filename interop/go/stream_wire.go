// The bytes of a user message on a stream, as readStream and readUserMsg in memberlist's net.go
// expect them. memberlist does not export its encoder.

package cluster

import (
	"bytes"
	"compress/lzw"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"slices"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

const (
	streamPushPull   = 6
	streamUser       = 8
	streamCompressed = 9
	streamEncrypted  = 10
	streamFailure    = 13

	encryptionPadded   = 0 // of protocol version 1
	encryptionUnpadded = 1
)

// A small message may get any buffers of the pool, and only its own size counts as held.
const maxPooledMessageBytes = 128 << 10

// streamBuffers hold the stages of one outgoing stream. They are reused, because allocating and
// collecting them costs more than the encryption.
type streamBuffers struct{ message, plain, sealed []byte }

var streamBufferPool = sync.Pool{New: func() any { return new(streamBuffers) }}

// recycle ends the use of the buffers, and of all that their methods have returned.
func (b *streamBuffers) recycle() {
	if len(b.message) <= maxPooledMessageBytes {
		streamBufferPool.Put(b)
	}
}

// encodeStream returns what follows the label in the stream of b.message.
func (b *streamBuffers) encodeStream(config *memberlist.Config) ([]byte, error) {
	data, err := pack(streamUser, struct{ UserMsgLen int }{len(b.message)})
	if err != nil {
		return nil, err
	}
	b.plain = append(append(b.plain[:0], data...), b.message...)
	return b.frameStream(config, b.plain)
}

// frameStream compresses and encrypts one of memberlist's messages, as the configuration says.
func (b *streamBuffers) frameStream(config *memberlist.Config, data []byte) ([]byte, error) {
	data, err := compress(config, data)
	if err != nil || !encrypts(config) {
		return data, err
	}
	b.sealed, err = encrypt(config, data, func(size int) []byte {
		return be.AppendUint32(append(b.sealed[:0], streamEncrypted), uint32(size))
	})
	return b.sealed, err
}

func pack(messageType byte, fields any) ([]byte, error) {
	out := bytes.NewBuffer([]byte{messageType})
	err := codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(fields)
	return out.Bytes(), err
}

// compress is the same for streams and packets.
func compress(config *memberlist.Config, data []byte) ([]byte, error) {
	if !config.EnableCompression {
		return data, nil
	}
	var out bytes.Buffer
	writer := lzw.NewWriter(&out, lzw.LSB, 8)
	_, err := writer.Write(data)
	if err = errors.Join(err, writer.Close()); err != nil {
		return nil, err
	}
	compressed, err := pack(streamCompressed, struct {
		Algo uint8 // 0 is LZW
		Buf  []byte
	}{Buf: out.Bytes()})
	// LZW adds over a third to random bytes, and receivers refuse over 20 MiB of ciphertext.
	if len(compressed) >= len(data) {
		return data, err
	}
	return compressed, err
}

func encrypts(config *memberlist.Config) bool {
	return config.EncryptionEnabled() && config.GossipVerifyOutgoing
}

// encrypt puts a head before the ciphertext, and authenticates it with the label. A packet has
// none.
func encrypt(config *memberlist.Config, data []byte, headOf func(size int) []byte) ([]byte, error) {
	block, err := aes.NewCipher(config.Keyring.GetPrimaryKey())
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block) // it puts the nonce before the ciphertext
	if err != nil {
		return nil, err
	}
	version := byte(encryptionUnpadded)
	if config.ProtocolVersion == 1 {
		padding := aes.BlockSize - len(data)%aes.BlockSize
		version, data = encryptionPadded, append(data, bytes.Repeat([]byte{byte(padding)}, padding)...)
	}
	head := headOf(1 + len(data) + gcm.Overhead())
	authenticated := slices.Concat(head, []byte(config.Label))
	return gcm.Seal(append(head, version), nil, data, authenticated), nil
}
