package catalog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
)

// NewRun describes the next run of a hunt.
type NewRun struct {
	ID       fsm.HuntID // by default the id of the series, with the run's number
	StartsAt fsm.Time   // by default now, unless the hunt's own start is still to come
	Key      string     // idempotency key
}

// CreateRun adds a draft with the document of source to its series. Repeating the call with the same key
// returns created false. It copies no files.
func (c *Catalog) CreateRun(
	ctx context.Context, act audit.Act, source *Hunt, run NewRun,
) (h *Hunt, created bool, _ error) {
	doc, err := document.ParseStored(source.JSON)
	if err != nil {
		return nil, false, err
	}
	doc.ID = cmp.Or(run.ID, nextRunID(c.meta.State(), source.Series()))
	if source.Owner != "" && run.ID == "" {
		doc.ID = ownedRunID(c.meta.State(), source.Series())
	}
	doc.State = "draft"
	doc.RemovePrizeCodes()

	// All times of the document move by as much as the start does on the clocks of the hunt's time zone.
	const minute = fsm.Time(time.Minute / time.Microsecond)
	oldStart := cmp.Or(doc.StartsAt, source.Opened/minute*minute)
	newStart := cmp.Or(run.StartsAt, max(oldStart, c.meta.Now()/minute*minute))
	doc.Shift(oldStart, newStart)
	doc.StartsAt = cmp.Or(run.StartsAt, doc.StartsAt)

	key := sha256.Sum256([]byte(run.Key))
	from := origin{owner: source.Owner, runOf: source.Incarnation, runKey: hex.EncodeToString(key[:16])}
	h, created, err = c.create(ctx, act, doc.JSON(), from)
	if err == nil && run.ID != "" && h.ID != run.ID && !isSuffixed(h.ID, run.ID) {
		return nil, false, fsm.Errorf(fsm.KeyReused, "the Idempotency-Key has created %s; choose a new one", h.ID)
	}
	return h, created, err
}

// nextRunID returns an unused id, such as city-2.
func nextRunID(st *controller.State, series fsm.HuntID) fsm.HuntID {
	last := 1
	if runs := st.Runs(series); len(runs) > 0 {
		last = runs[0].RunNumber()
	}
	for n := last + 1; ; n++ {
		suffix := fsm.HuntID("-" + strconv.Itoa(n))
		id := series[:min(len(series), fsm.MaxID-len(suffix))] + suffix
		if len(st.Runs(id)) == 0 {
			return id
		}
	}
}

// openPeriod is when a run receives the scans of its series' sheets.
type openPeriod struct{ from, until fsm.Time }

// periodOf returns the period of a run from now on. It is empty for a draft or a closed run.
func periodOf(state string, startsAt, endsAt, now fsm.Time) openPeriod {
	if state == "draft" || state == "closed" {
		return openPeriod{}
	}
	return openPeriod{max(startsAt, now), cmp.Or(endsAt, fsm.Never)}
}

// checkSchedule keeps the organizer of only one run from taking the scans of another. All runs have the same sheets,
// which lead to the newest one that is under way. Such an organizer may therefore not open its run, or extend it, so
// that it overlaps with another. An empty state, or a nil document, keeps the hunt's.
func (c *Catalog) checkSchedule(
	ctx context.Context, act audit.Act, id fsm.HuntID, state string, doc *document.Document,
) error {
	st := c.meta.State()
	entry, exists := st.Hunt(id)
	if token, _ := st.Token(act.Actor.Token); !exists || token.Hunt == "" {
		return nil
	}
	sum, err := c.Summary(ctx, st, entry)
	if err != nil {
		return err
	}

	now := c.meta.Now()
	before := periodOf(entry.State, sum.StartsAt, sum.EndsAt, now)
	if entry.InTrash() { // it is being taken out
		before = openPeriod{}
	}
	after := periodOf(cmp.Or(state, entry.State), sum.StartsAt, sum.EndsAt, now)
	if doc != nil {
		after = periodOf(entry.State, doc.StartsAt, doc.EndsAt, now)
	}
	if before.from <= after.from && after.until <= before.until {
		return nil
	}

	for _, run := range st.Runs(id) {
		if run.ID == id || run.InTrash() || periodOf(run.State, 0, 0, now) == (openPeriod{}) {
			continue
		}
		sum, err := c.Summary(ctx, st, run)
		if err != nil {
			return err
		}
		other := periodOf(run.State, sum.StartsAt, sum.EndsAt, now)
		if max(after.from, other.from) < min(after.until, other.until) {
			return fsm.Errorf(fsm.Conflict, "another run uses the same printed sheets at that time; "+
				"ask the person who invited you to close it, or to make this change")
		}
	}
	return nil
}
