package cluster

import (
	"encoding/hex"
	"sync/atomic"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/condition"
	"cairn/cluster/engine"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rotation"
)

// maxLostWarnings limits the lost documents, and the lost state files, that a heartbeat names.
const maxLostWarnings = 8

// certificateMargin is far less than the 29 days that a certificate has left when it is renewed.
const certificateMargin = 14 * 24 * time.Hour

// warningCollector gathers the problems that only this node can observe.
type warningCollector struct {
	// sources are the parts that word their own warnings.
	sources []func() []condition.Warning
	process func() []condition.Warning // see Config.Warnings

	clock      *clock.Clock
	auth       *auth.Service
	certs      *rotation.Certificates
	replicas   *replica.Set
	blobs      *blobs.Service
	heartbeats *heartbeat.Sender
	hooks      engine.Hooks
	disk       *diskMonitor
	stores     storeMonitors

	hostReplaced atomic.Bool // see Node.SetHostReplaced
}

// all returns the current warnings. It does not block.
func (c *warningCollector) all() (warnings []condition.Warning) {
	for _, source := range c.sources {
		warnings = append(warnings, source()...)
	}
	for _, w := range c.hooks.FailingWebhooks() {
		warnings = append(warnings, condition.WebhookFailing.WarnOfHunt(w.Hunt, "%s", w.Description))
	}
	warnings = append(warnings, c.stores.warnings()...)
	if c.process != nil {
		warnings = append(warnings, c.process()...)
	}
	add := func(w condition.Warning) { warnings = append(warnings, w) }

	for _, id := range c.replicas.QuarantinedHunts() {
		add(condition.HuntQuarantined.WarnOfHunt(id, "Hunt %s (%s in metrics) is quarantined, because it has met a "+
			"bug in Cairn. Its data is kept, and none is erased.", id, metricLabel(c.auth, string(id))))
	}
	for _, f := range c.blobs.Lost(maxLostWarnings) {
		add(lostFileWarning(f))
	}
	if id := c.hooks.OverdueHunt(); id != "" {
		add(condition.ErasureOverdue.WarnOfHunt(id,
			"Data of hunt %s, and maybe of others, is overdue for erasure.", id))
	}

	if backlog := c.blobs.Documents.Backlog(); backlog > 0 {
		add(condition.CopyingDocuments.Warn("%d hunt files are still to be copied to this node.", backlog))
	}
	if missing := c.blobs.Stats().Missing; missing > 0 {
		add(condition.MediaMissing.Warn("This node cannot fetch %d uploaded files.", missing))
	}
	if c.blobs.StoreSlow() {
		add(condition.StoreSlow.Warn(
			"The store for media is slow: an upload or a download has recently waited more than 10 seconds for it.",
		))
	}
	if c.hooks.LacksMemory() {
		add(condition.MemoryLow.Warn("The hunts in play need more memory than there is."))
	}
	if c.heartbeats.ClockOff() {
		add(condition.ClockOff.Warn("The clock differs from that of the controller's leader by more than 100 ms."))
	}
	if c.certs.Expires().Sub(c.clock.Now()) < certificateMargin {
		add(condition.NodeCertificateExpiring.Warn("The certificate of the cluster port expires within 14 days."))
	}
	if c.disk.quarantined.Load() {
		add(condition.Quarantine.Warn("Erasure does not reach the personal data in quarantine/."))
	}
	if c.hostReplaced.Load() {
		add(condition.HostReplaced.Warn(
			"A proxy replaces the Host header, so the sockets of phones are rejected and they poll instead.",
		))
	}
	return warnings
}

func lostFileWarning(f blobs.HuntFile) condition.Warning {
	lost, what := condition.HuntStateLost, "stored state"
	if f.Document {
		lost, what = condition.HuntDocumentLost, "hunt file"
	}
	return lost.WarnOfHunt(f.Hunt.ID, "No running node has an intact copy of the %s of %s. Start any nodes that are "+
		`down, or put it back with "cairn backup repair FILE", which loses no play.`, what, f.Hunt.ID)
}

// metricLabel implements Node.MetricLabel.
func metricLabel(keys *auth.Service, id string) string {
	const size = 4 // bytes; only the few busiest need to differ
	return hex.EncodeToString(keys.KeyedHash([]byte("\x00metric label\x00" + id))[:size])
}
