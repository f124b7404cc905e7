package cluster

import metrics "github.com/hashicorp/go-metrics"

// countBytes adds to memberlist's counter of what "udp" or "tcp" has "sent" or "received". The type
// of memberlist's labels depends on its version and on build tags, so each one is converted.
func (n *Node) countBytes(protocol, direction string, bytes int) {
	labels := make([]metrics.Label, len(n.config.MetricLabels))
	for i, label := range n.config.MetricLabels {
		labels[i] = metrics.Label(label)
	}
	metrics.IncrCounterWithLabels([]string{"memberlist", protocol, direction}, float32(bytes), labels)
}
