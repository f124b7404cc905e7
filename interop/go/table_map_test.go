//go:build go1.25

package cluster

import (
	"fmt"
	"testing"
)

func TestTheIndexHasEachRecordOnce(t *testing.T) {
	c := newContents(0, nil)
	for version := uint64(1); version <= 3000; version++ {
		r := record{version: version, key: fmt.Sprint(version / 3), erased: version%3 == 2}
		c.put(r)
		c.collect()
		expect(t, c.after(version-1), r)
		expect(t, []int{c.byVersion.Len()}, len(c.records))
	}
}
