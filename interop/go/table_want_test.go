//go:build go1.25

package cluster

import "testing"

func TestAHoldersWordAboutAnotherEpochDoesNotDisplaceTheWriters(t *testing.T) {
	var table Table
	writer, holder := &peer{}, &peer{}
	for _, step := range []struct {
		sender             *peer
		epoch, wantedEpoch uint64
	}{{holder, 3, 3}, {holder, 7, 7}, {writer, 7, 7}, {holder, 7, 7}, {holder, 3, 7}, {writer, 8, 8}} {
		table.wantSection(origin{sender: step.sender}, writer, section{epoch: step.epoch, version: 1})
		if writer.want.epoch != step.wantedEpoch {
			t.Fatalf("after epoch %d (from the writer: %t), epoch %d is wanted", step.epoch, step.sender == writer, writer.want.epoch)
		}
	}
}
