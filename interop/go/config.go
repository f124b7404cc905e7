package cluster

import (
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
// configuration, and the second must not get the port or the keyring of the first.
var completions sync.Map // the keys have the type *completion

// asGiven returns a copy of a configuration without what running nodes have written into it.
func asGiven(config *memberlist.Config) memberlist.Config {
	given := *config
	for key := range completions.Range {
		c := key.(*completion)
		if c.config != config {
			continue
		}
		if given.BindPort == c.after.BindPort {
			given.BindPort = c.before.BindPort
		}
		if given.AdvertisePort == c.after.AdvertisePort {
			given.AdvertisePort = c.before.AdvertisePort
		}
		if given.Keyring == c.after.Keyring {
			given.Keyring = c.before.Keyring
		}
	}
	return given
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
