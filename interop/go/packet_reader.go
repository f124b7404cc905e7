// Reading the envelopes of a packet, with the checks of ingestPacket in memberlist's net.go.
// memberlist does not export its decoder.

package cluster

import (
	"bytes"
	"compress/lzw"
	"hash/crc32"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

const (
	packetDead     = 5
	packetCompound = 7
	packetUser     = 8
	packetChecksum = 12
)

// packetReader is for one goroutine.
type packetReader struct {
	config *memberlist.Config
	handle codec.MsgpackHandle
	lzw    lzw.Reader // is reused, because its tables take 20 kB
	// onLeave, if set, hears of each leave in a packet. NotifyLeave does not tell it from a failure.
	onLeave func(member string)
}

// envelopesOf returns the user messages of a packet if it is valid and all of them have envelopes.
// For any other packet it returns nil, and memberlist decides. It does not change the packet.
func (r *packetReader) envelopesOf(packet []byte) [][]byte {
	data := r.decompress(withoutChecksum(r.open(packet)))
	parts := [][]byte{data}
	if len(data) > 0 && data[0] == packetCompound {
		parts = splitCompound(data[1:])
	}
	for _, part := range parts {
		r.noteLeave(part)
	}
	for i, part := range parts {
		if len(part) == 0 || part[0] != packetUser || !bytes.HasPrefix(part[1:], []byte(magic)) {
			return nil
		}
		parts[i] = part[1:]
	}
	return parts
}

func (r *packetReader) noteLeave(message []byte) {
	if r.onLeave == nil || len(message) == 0 || message[0] != packetDead {
		return
	}
	var dead struct{ Node, From string }
	if codec.NewDecoderBytes(message[1:], &r.handle).Decode(&dead) == nil && dead.Node == dead.From {
		r.onLeave(dead.Node)
	}
}

// open checks the label and decrypts. Like the steps below, it returns nil if it fails.
func (r *packetReader) open(packet []byte) []byte {
	expected := r.config.Label
	if r.config.SkipInboundLabelCheck { // something in front of the transport has removed it
		expected = ""
	}
	data, label, err := memberlist.RemoveLabelHeaderFromPacket(packet)
	if err != nil || label != expected {
		return nil
	}
	if !r.config.EncryptionEnabled() {
		return data
	}
	if plain := decrypt(r.config.Keyring, nil, data, []byte(r.config.Label)); plain != nil {
		return plain
	}
	if r.config.GossipVerifyIncoming {
		return nil
	}
	return data
}

func withoutChecksum(data []byte) []byte {
	const headBytes = 5
	if len(data) < headBytes || data[0] != packetChecksum {
		return data
	}
	if be.Uint32(data[1:]) != crc32.ChecksumIEEE(data[headBytes:]) {
		return nil
	}
	return data[headBytes:]
}

func (r *packetReader) decompress(data []byte) []byte {
	if len(data) == 0 || data[0] != streamCompressed {
		return data
	}
	var compressed struct {
		Algo uint8 // 0 is LZW
		Buf  []byte
	}
	if codec.NewDecoderBytes(data[1:], &r.handle).Decode(&compressed) != nil || compressed.Algo != 0 {
		return nil
	}
	r.lzw.Reset(bytes.NewReader(compressed.Buf), lzw.LSB, 8)
	plain, err := io.ReadAll(io.LimitReader(&r.lzw, maxPacketBytes+1))
	if err != nil || len(plain) > maxPacketBytes {
		return nil
	}
	return plain
}

// splitCompound takes a count, that many lengths of two bytes, and the parts.
func splitCompound(data []byte) (parts [][]byte) {
	if len(data) == 0 || len(data) < 1+2*int(data[0]) {
		return nil
	}
	count := int(data[0])
	lengths, rest := data[1:], data[1+2*count:]
	for i := range count {
		length := int(be.Uint16(lengths[2*i:]))
		if length > len(rest) {
			return nil
		}
		parts, rest = append(parts, rest[:length]), rest[length:]
	}
	return parts
}
