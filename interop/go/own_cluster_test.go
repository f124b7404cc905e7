//go:build go1.25

package cluster

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func TestUseOwnClusterSetsLabelKeyAndReclaimTime(t *testing.T) {
	for given, expected := range map[time.Duration]time.Duration{0: time.Second, time.Hour: time.Hour} {
		config, key := &memberlist.Config{DeadNodeReclaimTime: given}, []byte("0123456789abcdef")
		expect(t, []error{UseOwnCluster(config, "jobs", key)}, nil)
		clear(key)
		expect[any](t, []any{config.Label, string(config.SecretKey), config.DeadNodeReclaimTime}, "jobs", "0123456789abcdef", expected)
	}
}

func TestUseOwnClusterNeedsALabelAndAKey(t *testing.T) {
	for label, keyBytes := range map[string]int{"": 16, strings.Repeat("l", 256): 16, "no key": 0, "Base64": 44} {
		config := &memberlist.Config{}
		err := UseOwnCluster(config, label, make([]byte, keyBytes))
		expect[any](t, []any{errors.Is(err, ErrInvalid), config.Label, len(config.SecretKey)}, true, "", 0)
	}
}
