// Text from the network in events: cut, and still distinct. docs/agent.md describes the fields.
package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"unicode/utf8"
)

const (
	nameBytesShown    = 128
	payloadBytesShown = 256
	maxNameBytes      = 512
)

// shown returns the text up to the limit, without a part of a character at its end, and the size of
// the text if that is not all of it.
func shown(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	end := limit
	for end > 0 && limit-end < utf8.UTFMax-1 && !utf8.RuneStart(text[end]) {
		end--
	}
	if !utf8.RuneStart(text[end]) {
		end = limit // not UTF-8
	}
	return fmt.Sprintf("%s… %d bytes", text[:end], len(text))
}

// showName returns what an event shows of a name. If that is not all of it, or not UTF-8, it also
// returns the first bytes of the name and its digest.
func showName(name *string) (text, nameBytes, digest *string) {
	if name == nil || (len(*name) <= nameBytesShown && utf8.ValidString(*name)) {
		return name, nil, nil
	}
	sum := sha256.Sum256([]byte(*name))
	return ptr(shown(*name, nameBytesShown)), ptr(hex.EncodeToString([]byte((*name)[:smaller(len(*name), maxNameBytes)]))),
		ptr(hex.EncodeToString(sum[:]))
}

// withPayload adds the payload to the event, and its size and checksum if the event does not show
// all of it.
func withPayload(e event, payload []byte) event {
	e.Payload = ptr(shown(string(payload), payloadBytesShown))
	if len(payload) > payloadBytesShown {
		e.Bytes, e.CRC32 = ptr(len(payload)), ptr(fmt.Sprintf("%08x", crc32.ChecksumIEEE(payload)))
	}
	return e
}
