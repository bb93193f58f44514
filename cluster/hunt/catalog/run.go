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

// runOf holds the fields of controller.CreateHunt that make a hunt a run. It is zero for any other hunt.
type runOf struct {
	hunt fsm.Incarnation
	key  string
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
	doc.State = "draft"
	doc.RemovePrizeCodes()

	// All times of the document move by as much as the start does on the clocks of the hunt's time zone.
	const minute = fsm.Time(time.Minute / time.Microsecond)
	oldStart := cmp.Or(doc.StartsAt, source.Opened/minute*minute)
	newStart := cmp.Or(run.StartsAt, max(oldStart, c.meta.Now()/minute*minute))
	doc.Shift(oldStart, newStart)
	doc.StartsAt = cmp.Or(run.StartsAt, doc.StartsAt)

	key := sha256.Sum256([]byte(run.Key))
	h, created, err = c.create(ctx, act, doc.JSON(), runOf{source.Incarnation, hex.EncodeToString(key[:16])})
	if err == nil && run.ID != "" && h.ID != run.ID {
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
