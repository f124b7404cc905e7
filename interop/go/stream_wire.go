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

// encodeStream returns what follows the label.
func encodeStream(config *memberlist.Config, message []byte) ([]byte, error) {
	data, err := pack(streamUser, struct{ UserMsgLen int }{len(message)})
	if err != nil {
		return nil, err
	}
	data = append(data, message...)
	if config.EnableCompression {
		compressed, err := compressStream(data)
		if err != nil {
			return nil, err
		}
		// LZW adds over a third to random bytes, and receivers refuse over 20 MiB of ciphertext.
		if len(compressed) < len(data) {
			data = compressed
		}
	}
	if config.EncryptionEnabled() && config.GossipVerifyOutgoing {
		return encryptStream(config, data)
	}
	return data, nil
}

func pack(messageType byte, fields any) ([]byte, error) {
	out := bytes.NewBuffer([]byte{messageType})
	err := codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(fields)
	return out.Bytes(), err
}

func compressStream(data []byte) ([]byte, error) {
	var out bytes.Buffer
	writer := lzw.NewWriter(&out, lzw.LSB, 8)
	_, err := writer.Write(data)
	if err = errors.Join(err, writer.Close()); err != nil {
		return nil, err
	}
	return pack(streamCompressed, struct {
		Algo uint8 // 0 is LZW
		Buf  []byte
	}{Buf: out.Bytes()})
}

func encryptStream(config *memberlist.Config, data []byte) ([]byte, error) {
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
	head := be.AppendUint32([]byte{streamEncrypted}, uint32(1+len(data)+gcm.Overhead()))
	authenticated := slices.Concat(head, []byte(config.Label))
	return gcm.Seal(append(head, version), nil, data, authenticated), nil
}
