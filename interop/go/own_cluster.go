package cluster

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
)

// UseOwnCluster prepares a configuration for a cluster of your own, as Config::own_cluster does in
// C++. It sets Label and SecretKey. It also sets DeadNodeReclaimTime to a second, unless config has
// one, so that a member that has crashed may return at another address. The key has 16, 24 or 32
// bytes.
//
// It fails with [ErrInvalid], and then changes nothing.
func UseOwnCluster(config *memberlist.Config, label string, key []byte) error {
	if err := checkLength("the label", label, memberlist.LabelMaxSize); err != nil {
		return err
	}
	if memberlist.ValidateKey(key) != nil {
		return fmt.Errorf("%w: the key has %d bytes, but must have 16, 24 or 32; decode it if it is Base64", ErrInvalid, len(key))
	}
	config.Label, config.SecretKey = label, bytes.Clone(key)
	config.DeadNodeReclaimTime = cmp.Or(config.DeadNodeReclaimTime, time.Second)
	return nil
}
