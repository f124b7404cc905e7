// Two user messages in one packet, as ingestPacket in memberlist's net.go expects them.
// memberlist's SendBestEffort takes only one.

package cluster

import (
	"hash/crc32"
	"slices"

	"github.com/hashicorp/memberlist"
)

const (
	packetDead     = 5
	packetCompound = 7
	packetUser     = 8
	packetChecksum = 12

	firstProtocolWithChecksums = 5
	// Beyond a packet with one user message: a type, a count, two lengths, and one more type.
	compoundOverheadBytes = 7
)

func (n *Node) sendCompound(to *memberlist.Node, first, second []byte) error {
	packet, err := encodeCompound(&n.config, to, first, second)
	if err != nil {
		return err
	}
	n.countBytes("udp", "sent", len(packet))
	if packet, err = memberlist.AddLabelHeaderToPacket(packet, n.config.Label); err != nil {
		return err
	}
	_, err = n.transport.WriteToAddress(packet, to.FullAddress())
	return err
}

// encodeCompound returns what follows the label.
func encodeCompound(config *memberlist.Config, to *memberlist.Node, first, second []byte) ([]byte, error) {
	head := be.AppendUint16([]byte{packetCompound, 2}, uint16(1+len(first)))
	head = be.AppendUint16(head, uint16(1+len(second)))
	data, err := compress(config, slices.Concat(head, []byte{packetUser}, first, []byte{packetUser}, second))
	if err != nil {
		return nil, err
	}
	if to.PMax >= firstProtocolWithChecksums {
		data = append(be.AppendUint32([]byte{packetChecksum}, crc32.ChecksumIEEE(data)), data...)
	}
	if !encrypts(config) {
		return data, nil
	}
	return encrypt(config, data, func(int) []byte { return nil })
}
