package cluster

import (
	"bytes"
	"net"
	"sync"

	"github.com/hashicorp/memberlist"
)

// completion is what memberlist.Create has written into a configuration: the port that it has
// picked, and the keyring that it has made of SecretKey.
type completion struct {
	config        *memberlist.Config // the application's
	before, after memberlist.Config
}

// completions holds those of the running nodes. A program may create several nodes from one
// configuration or from copies of it, and the second must not get the port or the keyring of the
// first.
var completions sync.Map // the keys have the type *completion

// asGiven returns a copy of a configuration without what running nodes have written into it.
func asGiven(config *memberlist.Config) memberlist.Config {
	given := *config
	for key := range completions.Range {
		c := key.(*completion)
		// Any other configuration may name the node's port or keyring on purpose, and keeps them.
		isReused := c.config == config || c.collidesWith(config)
		if isReused && config.BindPort == c.after.BindPort {
			given.BindPort = c.before.BindPort
		}
		if isReused && config.AdvertisePort == c.after.AdvertisePort {
			given.AdvertisePort = c.before.AdvertisePort
		}
		// memberlist would make that key the primary one of the running node, too.
		hasOtherKey := len(config.SecretKey) > 0 && !bytes.Equal(config.SecretKey, c.after.SecretKey)
		if (isReused || hasOtherKey) && config.Keyring == c.after.Keyring {
			given.Keyring = c.before.Keyring
		}
	}
	return given
}

// collidesWith reports whether a configuration is a copy of ours that would bind the port that was
// picked for the running node. A copy has that port in both fields.
func (c *completion) collidesWith(config *memberlist.Config) bool {
	picked := c.after.BindPort
	isCopy := c.before.BindPort != picked && config.BindPort == picked && config.AdvertisePort == picked
	sharesHost := config.BindAddr == c.after.BindAddr || meansAllHosts(config.BindAddr) || meansAllHosts(c.after.BindAddr)
	return isCopy && sharesHost && config.Transport == nil
}

// meansAllHosts reports whether memberlist listens on all addresses with this BindAddr.
func meansAllHosts(bindAddr string) bool {
	ip := net.ParseIP(bindAddr)
	return ip == nil || ip.IsUnspecified()
}

// publish writes only the fields that change, because other goroutines may be reading the rest.
func (c *completion) publish() {
	if c.config.BindPort != c.after.BindPort || c.config.AdvertisePort != c.after.AdvertisePort {
		c.config.BindPort, c.config.AdvertisePort = c.after.BindPort, c.after.AdvertisePort
	}
	if c.config.Keyring != c.after.Keyring {
		c.config.Keyring = c.after.Keyring
	}
	completions.Store(c, nil)
}
