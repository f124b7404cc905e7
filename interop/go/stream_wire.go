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
	streamPing       = 0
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
	var err error
	if config.EnableCompression {
		data, err = compress(data)
	}
	if err != nil || !encrypts(config) {
		return data, err
	}
	b.sealed, err = appendEncrypted(b.sealed[:0], config, data)
	return b.sealed, err
}

func pack(messageType byte, fields any) ([]byte, error) {
	out := bytes.NewBuffer([]byte{messageType})
	err := codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(fields)
	return out.Bytes(), err
}

// compress uses LZW. It returns the data if that does not shrink.
func compress(data []byte) ([]byte, error) {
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

// cipherOf returns a cipher that puts the nonce before the ciphertext.
func cipherOf(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// appendEncrypted puts the type and the length before the ciphertext, and authenticates them with
// the label.
func appendEncrypted(out []byte, config *memberlist.Config, data []byte) ([]byte, error) {
	gcm, err := cipherOf(config.Keyring.GetPrimaryKey())
	if err != nil {
		return nil, err
	}
	version := byte(encryptionUnpadded)
	if config.ProtocolVersion == 1 {
		padding := aes.BlockSize - len(data)%aes.BlockSize
		version, data = encryptionPadded, append(data, bytes.Repeat([]byte{byte(padding)}, padding)...)
	}
	head := be.AppendUint32([]byte{streamEncrypted}, uint32(1+len(data)+gcm.Overhead()))
	return gcm.Seal(append(append(out, head...), version), nil, data, slices.Concat(head, []byte(config.Label))), nil
}

// decrypt is the same for packets and streams. It tries each key, and returns nil if none fits.
func decrypt(keyring *memberlist.Keyring, buffer, data, authenticated []byte) []byte {
	if len(data) == 0 || data[0] > encryptionUnpadded {
		return nil
	}
	for _, key := range keyring.GetKeys() {
		gcm, err := cipherOf(key)
		if err != nil {
			continue
		}
		plain, err := gcm.Open(buffer, nil, data[1:], authenticated)
		if err != nil || len(plain) == 0 {
			continue
		}
		if data[0] == encryptionPadded {
			return plain[:max(0, len(plain)-int(plain[len(plain)-1]))]
		}
		return plain
	}
	return nil
}
