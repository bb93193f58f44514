package catalog

import (
	"encoding/binary"
	"iter"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// Some periods end with a deletion, such as privacy.retain and the time in the trash. If such a period begins while
// the clock is a year behind, it seems to be long over once the clock is corrected. A hunt that is played, closed or
// moved to the trash under such a clock therefore has its periods suspended, and they start again at the correction.
//
// Other hunts keep their dates. Otherwise a machine that has a wrong clock for a minute after each boot would never
// erase anything.

// clockTolerance is how far a clock may be behind LatestTime before it counts as wrong.
const clockTolerance = fsm.Time(time.Hour / time.Microsecond)

// LatestTime returns the latest time at which any hunt was created, opened, closed or moved to the trash, and the id of
// that hunt. If the cluster was created later, it returns the time of that creation and an empty id.
//
// The result is not a high-water mark. If a clock that was ahead has dated a hunt, repairing or deleting that hunt
// lowers the result.
func (cat *Catalog) LatestTime() (fsm.Time, fsm.HuntID) {
	if h := sorted.First(cat.huntIndexes[huntsByLatestTime]); h != nil && h.latestTime() > cat.table.Created() {
		return h.latestTime(), h.ID
	}
	return cat.table.Created(), ""
}

// HuntsByLatestTime yields all hunts. The hunt that was most recently created, opened, closed or moved to the trash
// comes first.
func (cat *Catalog) HuntsByLatestTime() iter.Seq[Hunt] {
	return copies(sorted.All(cat.huntIndexes[huntsByLatestTime]))
}

func (h *Hunt) latestTime() fsm.Time { return max(h.Created, h.Transitioned, h.Trashed) }

// latestTimeKey is the key of the index huntsByLatestTime, in which the latest time comes first.
func latestTimeKey(h *Hunt) string {
	key := binary.BigEndian.AppendUint64(nil, ^uint64(h.latestTime()))
	return string(binary.BigEndian.AppendUint64(key, uint64(h.Incarnation)))
}

// ClockBehind reports whether a clock that reads now is wrong, because it is more than clockTolerance behind
// LatestTime.
func (cat *Catalog) ClockBehind(now fsm.Time) bool {
	latest, _ := cat.LatestTime()
	return latest-now > clockTolerance
}

// HasSuspendedPeriods reports whether any hunt awaits RestartPeriods.
func (cat *Catalog) HasSuspendedPeriods() bool {
	return sorted.Len(cat.huntIndexes[huntsWithSuspendedPeriods]) > 0
}

// PeriodStart returns the earliest time from which a period that deletes data of a hunt may count, or 0 if nothing
// delays such periods. While the hunt's periods are suspended it returns now, so that no period ends. After that it
// returns the time at which the clock was corrected.
//
// Periods also start again when the cluster is restored from a backup, because that may be done to recover the data.
func (cat *Catalog) PeriodStart(id fsm.HuntID, now fsm.Time) fsm.Time {
	return max(cat.table.Backups().Origin.Restored, cat.RetentionStart(id, now))
}

// RetentionStart is PeriodStart for privacy.retain, whose dates were promised to players. A restore starts that period
// again only if it has not set Hunt.Returned, as below feature level 7.
func (cat *Catalog) RetentionStart(id fsm.HuntID, now fsm.Time) fsm.Time {
	restored := cat.table.Backups().Origin.Restored
	h := sorted.Get(cat.hunts, id)
	if h == nil {
		return restored
	}

	if h.Returned != 0 {
		restored = 0
	}
	if h.PeriodsSuspended {
		return max(restored, now)
	}
	return max(restored, h.PeriodsRestarted)
}

// SuspendPeriods sets Hunt.PeriodsSuspended, without a new version. It is a no-op if the hunt does not exist. A
// partition's leader proposes it before it stores play under a clock that is behind.
type SuspendPeriods struct {
	Hunt fsm.Incarnation `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*SuspendPeriods) Kind() command.Kind { return command.Kind{Number: 166} }

func (c *SuspendPeriods) apply(t *Tx) Result {
	h, ok := t.HuntByIncarnation(c.Hunt)
	if !ok || h.PeriodsSuspended {
		return Result{}
	}
	h.PeriodsSuspended = true
	t.storeHunt(&h)
	return Result{Changed: true}
}

// RestartPeriods starts the suspended periods of all hunts at Now. It is a no-op if Now is still behind. The
// controller's leader proposes it once its clock is correct again.
type RestartPeriods struct {
	Now fsm.Time `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*RestartPeriods) Kind() command.Kind { return command.Kind{Number: 167} }

func (c *RestartPeriods) apply(t *Tx) Result {
	if c.Now <= 0 {
		return rejected(valid.ErrNoTime)
	}
	if t.ClockBehind(c.Now) || !t.HasSuspendedPeriods() {
		return Result{}
	}

	for _, old := range sorted.All(t.huntIndexes[huntsWithSuspendedPeriods]) {
		h := *old
		h.PeriodsSuspended = false
		h.PeriodsRestarted = c.Now
		t.storeHunt(&h)
	}
	return Result{Changed: true}
}
