package cluster

import metrics "github.com/hashicorp/go-metrics"

// countSent adds to memberlist's counter for "udp" or "tcp". The type of memberlist's labels
// depends on its version and on build tags, so each one is converted.
func (n *Node) countSent(protocol string, bytes int) {
	labels := make([]metrics.Label, len(n.config.MetricLabels))
	for i, label := range n.config.MetricLabels {
		labels[i] = metrics.Label(label)
	}
	metrics.IncrCounterWithLabels([]string{"memberlist", protocol, "sent"}, float32(bytes), labels)
}
