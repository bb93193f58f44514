package cluster

import (
	"cmp"
	"context"
	"strings"
	"sync/atomic"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/condition"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/oldimage"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/store"
)

// oldImageWarningTime is how long a process warns that it was started from an old image.
const oldImageWarningTime = 24 * time.Hour

// imageMonitor saves what the next start needs to recognize an old image of the data directory. It also reports the
// consequences of an old image, on this node or another; see package oldimage.
type imageMonitor struct {
	dir      *store.Dir
	clock    *clock.Clock
	meta     *meta.Group
	replicas *replica.Set
	admin    *admin.Service
	checker  *oldimage.Checker
	terms    *oldimage.TermFile

	foundAt  time.Time                  // when this process found its directory to be an old image; otherwise zero
	diverged atomic.Pointer[divergence] // see reportLosses
}

// saveTerms keeps the term file and the uptime file up to date, until ctx ends.
func (m *imageMonitor) saveTerms(ctx context.Context) {
	for m.clock.AwaitTick(ctx, oldimage.SaveInterval) {
		m.saveTermsNow(ctx)
		m.checker.Tick()
	}
}

func (m *imageMonitor) saveTermsNow(ctx context.Context) {
	// Stopping empties the set of replicas, which must not empty the file.
	if groups := m.replicas.Groups(); ctx.Err() == nil {
		m.terms.Save(groups)
	}
}

// warnings reports that this node was started from an old image, or has writes that another node's image lost.
func (m *imageMonitor) warnings() (warnings []condition.Warning) {
	if !m.foundAt.IsZero() && time.Since(m.foundAt) < oldImageWarningTime {
		warnings = append(warnings, condition.OldImage.Warn(
			"The node was started from an older copy of its data directory, or its disk has lost writes.",
		))
	}
	if lost := m.diverged.Load(); lost != nil && len(lost.groups) > 0 {
		warnings = append(warnings, condition.WritesLost.Warn(
			"The cluster has continued without writes that this node had in %s. Another node had "+
				"forgotten them, as after a start from an old disk image. This node's state with those writes is in "+
				"quarantine/, and its replicas are rebuilt. %s", strings.Join(lost.groups, ", "), lost.hunts,
		))
	}
	return warnings
}

// divergence describes the diverged replicas in quarantine/.
type divergence struct {
	groups []string
	hunts  string // a sentence that names the affected hunts
}

// reportLosses keeps m.diverged up to date, until ctx ends.
func (m *imageMonitor) reportLosses(ctx context.Context) {
	for {
		found := divergence{groups: m.dir.Diverged()}
		if len(found.groups) > 0 && m.meta.Synced() && m.clock.Settled() {
			found.hunts = m.recordLosses(ctx, found.groups)
		}
		m.diverged.Store(&found)

		if !m.clock.AwaitTick(ctx, spaceInterval) {
			return
		}
	}
}

// recordLosses records the loss of each diverged group once, and names the affected hunts.
func (m *imageMonitor) recordLosses(ctx context.Context, groups []string) (hunts string) {
	var lost []fsm.Range
	for _, name := range groups {
		slots, known := fsm.Range{Last: fsm.Slots - 1}, true // the controller has the edits of all hunts
		for _, row := range m.meta.State().Partitions() {
			if replica.Name(row.ID) == name {
				slots, known = m.replicas.DivergedSlots(row)
			}
		}
		if !known {
			continue // until the next time
		}
		lost = append(lost, slots)
		_ = m.dir.ReportDiverged(name, func() error { return m.recordLoss(ctx, slots) }) // or next time
	}

	st := m.meta.State()
	return condition.AffectedHunts(st.HuntsIn(lost, cmp.Or(st.LastLoss(), m.clock.Time())))
}

// recordLoss records a loss, and suspends the prizes of the hunts that it affects. A lost write may have awarded a
// prize, which would otherwise be awarded a second time.
func (m *imageMonitor) recordLoss(ctx context.Context, slots fsm.Range) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	began := m.clock.Time()
	if err := m.admin.RecordLoss(ctx, slots); err != nil {
		return err
	}

	st := m.meta.State()
	for h := range st.HuntsAfter("") {
		if !h.HasPrizes || st.LostAt(&h) < began {
			continue
		}
		suspend := &catalog.AdvanceHunt{Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Suspend: true}
		if _, err := m.meta.Propose(ctx, suspend); err != nil && fsm.KindOf(err) != fsm.NotFound {
			return err
		}
	}
	return nil
}
