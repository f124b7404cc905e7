package cluster

import (
	"io"
	"testing"

	"github.com/hashicorp/memberlist"
)

func TestCreateWritesEachNodesOwnPortAndKeyringIntoTheConfiguration(t *testing.T) {
	config := memberlist.DefaultLocalConfig()
	config.BindAddr, config.BindPort, config.SecretKey, config.LogOutput = "127.0.0.1", 0, make([]byte, 16), io.Discard
	for _, config.Name = range []string{"a", "b"} {
		earlier := config.Keyring
		n, err := Create(config, Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Shutdown()
		port := int(n.LocalNode().Port)
		expect(t, []int{config.BindPort, config.AdvertisePort}, port, port)
		expect(t, []bool{config.Keyring != earlier, config.Keyring == n.config.Keyring, config.Delegate == nil}, true, true, true)
	}
}
