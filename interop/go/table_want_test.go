//go:build go1.25

package cluster

import "testing"

func TestAHoldersWordAboutAnotherRunDoesNotDisplaceTheWriters(t *testing.T) {
	var table Table
	writer, holder := &peer{}, &peer{}
	for _, step := range []struct {
		sender         *peer
		run, wantedRun uint64
	}{{holder, 3, 3}, {holder, 7, 7}, {writer, 7, 7}, {holder, 7, 7}, {holder, 3, 7}, {writer, 8, 8}} {
		table.wantSection(origin{sender: step.sender}, writer, section{run: step.run, version: 1})
		if writer.want.run != step.wantedRun {
			t.Fatalf("after run %d (from the writer: %t), run %d is wanted", step.run, step.sender == writer, writer.want.run)
		}
	}
}
