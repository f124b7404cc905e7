// dskit-node is a member of a cluster on Grafana's dskit, as Mimir, Loki and Tempo are. It keeps
// instances in a hash ring, and prints one JSON line for each heartbeat that it writes or sees.
//
// It takes dskit's own -memberlist.* flags. SIGINT and SIGTERM make it leave the cluster.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
)

const ringKey = "collectors/ring"

var (
	instances = flag.Int("instances", 1, "instances that this node keeps in the ring")
	tokens    = flag.Int("tokens", 128, "tokens of each instance")
	zone      = flag.String("zone", "", "zone of the instances")
	period    = flag.Duration("heartbeat", 5*time.Second, "time between two heartbeats of an instance")
	together  = flag.Bool("together", false, "write all heartbeats in one message")
	quiet     = flag.Bool("quiet", false, "do not watch the ring, which costs CPU time")
	stale     = flag.Bool("stale", false, "also register an instance whose host is long gone")
)

// literalSeeds resolves nothing: the seeds are IP addresses.
type literalSeeds struct{ addresses []string }

func (s *literalSeeds) Resolve(_ context.Context, addresses []string) error {
	s.addresses = addresses
	return nil
}

func (s *literalSeeds) Addresses() []string { return s.addresses }

func report(event string, fields map[string]any) {
	fields["event"] = event
	line, err := json.Marshal(fields)
	check(err)
	fmt.Println(string(line))
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "dskit-node:", err)
		os.Exit(1)
	}
}

// beat renews the heartbeats of these instances, and registers those that are new.
func beat(client *memberlist.Client, ids []string, address string, now time.Time) {
	check(client.CAS(context.Background(), ringKey, func(in any) (any, bool, error) {
		desc := ring.GetOrCreateRingDesc(in)
		for _, id := range ids {
			instance, isKnown := desc.Ingesters[id]
			if !isKnown {
				own := ring.NewRandomTokenGenerator().GenerateTokens(*tokens, desc.GetTokens())
				instance = desc.AddIngester(id, address, *zone, own, ring.ACTIVE, now, false, time.Time{}, nil)
			}
			instance.Timestamp = now.Unix()
			desc.Ingesters[id] = instance
		}
		return desc, true, nil
	}))
	for _, id := range ids {
		report("wrote", map[string]any{"instance": id, "heartbeat": now.Unix()})
	}
}

// watch reports the heartbeats of other nodes, and dskit's own count of the keys that each instance
// owns whenever the number of instances changes.
func watch(ctx context.Context, client *memberlist.Client, ownPrefix string) {
	latest := map[string]int64{}
	client.WatchKey(ctx, ringKey, func(value any) bool {
		desc := ring.GetOrCreateRingDesc(value)
		known := len(latest)
		for id, instance := range desc.Ingesters {
			if instance.Timestamp > latest[id] && !strings.HasPrefix(id, ownPrefix) {
				report("saw", map[string]any{"instance": id, "heartbeat": instance.Timestamp})
			}
			latest[id] = instance.Timestamp
		}
		if len(latest) != known {
			report("owned", map[string]any{"keys": desc.CountTokens()})
		}
		return true
	})
}

// keepBeating spreads the heartbeats over the period, as separate instances would.
func keepBeating(ctx context.Context, client *memberlist.Client, prefix string) {
	var groups [][]string
	for i := range *instances {
		if i == 0 || !*together {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], fmt.Sprint(prefix, i))
	}
	// Heartbeats count in seconds, and dskit refuses a write that changes nothing.
	pause := max(*period, 1100*time.Millisecond) / time.Duration(max(1, len(groups)))
	for turn := 0; ctx.Err() == nil; turn++ {
		if len(groups) > 0 {
			beat(client, groups[turn%len(groups)], "127.0.0.1:9095", time.Now())
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

func main() {
	var config memberlist.KVConfig
	config.RegisterFlags(flag.CommandLine)
	flag.Parse()
	config.RandomizeNodeName = false
	config.Codecs = []codec.Codec{ring.GetCodec()}
	logger := level.NewFilter(log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr)), level.AllowInfo())

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	store := memberlist.NewKV(config, logger, &literalSeeds{}, prometheus.NewRegistry())
	check(services.StartAndAwaitRunning(context.Background(), store))
	client, err := memberlist.NewClient(store, ring.GetCodec())
	check(err)

	prefix := config.NodeName + "/"
	if !*quiet {
		go watch(ctx, client, prefix)
	}
	if *stale {
		beat(client, []string{"gone"}, "192.0.2.1:9095", time.Now().Add(-3*time.Hour))
	}
	report("ready", map[string]any{})
	keepBeating(ctx, client, prefix)
	check(services.StopAndAwaitTerminated(context.Background(), store))
}
