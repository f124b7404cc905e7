//go:build go1.25

package cluster

import (
	"io"
	"strings"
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

// createOnLoopback starts a node on a real port.
func createOnLoopback(t *testing.T, config *memberlist.Config) *Node {
	t.Helper()
	n, err := Create(config, Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Shutdown() })
	return n
}

func loopbackConfig(name string) *memberlist.Config {
	config := memberlist.DefaultLocalConfig()
	config.Name, config.BindAddr, config.BindPort, config.LogOutput = name, "127.0.0.1", 0, io.Discard
	return config
}

func TestACopyOfARunningNodesConfigurationGetsItsOwnPortAndKeyring(t *testing.T) {
	first := loopbackConfig("a")
	first.SecretKey = make([]byte, 16)
	a := createOnLoopback(t, first)
	second := *first
	second.Name = "b"
	b := createOnLoopback(t, &second)
	expect(t, []int{first.BindPort, second.BindPort}, int(a.LocalNode().Port), int(b.LocalNode().Port))
	expect(t, []bool{second.Keyring != nil, second.Keyring != first.Keyring}, true, true)
}

func TestAPortThatTheProgramNamesIsNotReplaced(t *testing.T) {
	first, second := loopbackConfig("a"), loopbackConfig("b")
	createOnLoopback(t, first)
	second.BindPort = first.BindPort
	if _, err := Create(second, Options{}); err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Fatalf("got %v, expected that the port is taken", err)
	}
}

func TestACopyKeepsWhatItCanShareWithTheRunningNode(t *testing.T) {
	key, otherKey := make([]byte, 16), make([]byte, 32)
	for _, row := range []struct {
		name, firstHost, host   string
		key                     []byte
		keepsPort, keepsKeyring bool
	}{
		{"another host", "127.0.0.1", "127.0.0.2", key, true, true},
		{"another host, and only the keyring", "127.0.0.1", "127.0.0.2", nil, true, true},
		{"another host and key", "127.0.0.1", "127.0.0.2", otherKey, true, false},
		{"the same host", "127.0.0.1", "127.0.0.1", key, false, false},
		{"one of all hosts", "0.0.0.0", "127.0.0.2", key, false, false},
		{"all hosts", "127.0.0.1", "0.0.0.0", key, false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := &completion{config: &memberlist.Config{}, before: memberlist.Config{BindAddr: row.firstHost, SecretKey: key}}
			c.after = c.before
			c.after.BindPort, c.after.AdvertisePort, c.after.Keyring = 9, 9, &memberlist.Keyring{}
			c.publish()
			defer completions.Delete(c)
			second := c.after
			second.BindAddr, second.SecretKey = row.host, row.key
			given := asGiven(&second)
			expect(t, []bool{given.BindPort == 9, given.Keyring != nil}, row.keepsPort, row.keepsKeyring)
		})
	}
}

func TestAFailedCreateGivesItsPortBack(t *testing.T) {
	config := loopbackConfig("a")
	if err := createOnLoopback(t, config).Shutdown(); err != nil {
		t.Fatal(err)
	}
	config.SecretKey = []byte("too short")
	if _, err := Create(config, Options{}); err == nil {
		t.Fatal("the key was accepted")
	}
	config.SecretKey = nil
	createOnLoopback(t, config)
}
