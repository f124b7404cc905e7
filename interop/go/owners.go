package cluster

import (
	"cmp"
	"hash/fnv"
	"slices"

	"github.com/hashicorp/memberlist"
)

// Owner returns the member that owns key, or nil without members. It agrees with Members::owner in
// C++. When a member comes or goes, only its own keys move.
func Owner(members []*memberlist.Node, key string) *memberlist.Node {
	if len(members) == 0 {
		return nil
	}
	return slices.MinFunc(members, byRank(key))
}

// Owners returns count members for the replicas of key, or all if there are fewer. Each would be
// the [Owner] without those before it.
func Owners(members []*memberlist.Node, key string, count int) []*memberlist.Node {
	return slices.SortedFunc(slices.Values(members), byRank(key))[:max(0, min(count, len(members)))]
}

// byRank is the rendezvous hashing of docs/internals/topics.md.
func byRank(key string) func(a, b *memberlist.Node) int {
	ofKey := mix(fnv1a(key))
	return func(a, b *memberlist.Node) int {
		return cmp.Or(cmp.Compare(mix(fnv1a(b.Name)^ofKey), mix(fnv1a(a.Name)^ofKey)), cmp.Compare(a.Name, b.Name))
	}
}

func fnv1a(text string) uint64 {
	hash := fnv.New64a()
	hash.Write([]byte(text))
	return hash.Sum64()
}

func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
