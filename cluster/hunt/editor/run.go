package editor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"time"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// NewRun describes the next run of a hunt.
type NewRun struct {
	ID       fsm.HuntID // by default the id of the series, with the run's number
	Name     string     // see document.Document.RunName
	StartsAt fsm.Time   // by default now, unless the hunt's own start is still to come
	Key      string     // idempotency key

	OpenRegistration bool // with a generated code, if the hunt's registration is closed
}

// CreateRun adds a draft with the document of source to its series. Repeating the call with the same key
// returns created false. It copies no files. The run of a lesson gets a registration code of its own.
func (e *Editor) CreateRun(
	ctx context.Context, act audit.Act, source *compiled.Hunt, run NewRun,
) (h *compiled.Hunt, created bool, _ error) {
	draft, err := e.rewrite(ctx, source, func(doc *document.Document) {
		doc.ID = cmp.Or(run.ID, nextRunID(e.meta.State(), source.Series()))
		if source.Owner != "" && run.ID == "" {
			doc.ID = ownedRunID(e.meta.State(), source.Series())
		}
		doc.RunName = run.Name
		doc.State = "draft"
		doc.ForgetPlay()
		doc.RemovePrizeCodes()
		if run.OpenRegistration && !doc.OpenRegistration() {
			doc.Registration, doc.RegistrationCode = document.RegistrationOpen, document.GenerateCode
		}
		// The previous class may still be open. With its code, pupils would be graded there.
		if doc.Occasion == document.Lesson && doc.RegistrationCode != "" {
			doc.RegistrationCode = document.GenerateCode
		}

		newStart := cmp.Or(run.StartsAt, max(cmp.Or(doc.StartsAt, assumedStart(source)), wholeMinute(e.meta.Now())))
		startsByHand := doc.StartsAt == 0 && run.StartsAt == 0
		doc.Reschedule(newStart, assumedStart(source))
		if startsByHand {
			doc.StartsAt = 0
		} else if doc.Clock.TeamStart { // with a date, the default would start all clocks together
			doc.WriteStart(true)
		}
	})
	if err != nil {
		return nil, false, err
	}

	key := sha256.Sum256([]byte(run.Key))
	from := origin{owner: source.Owner, source: source, runKey: hex.EncodeToString(key[:16]), provenance: fromStorage}
	result, created, err := e.create(ctx, act, draft, from)
	if err != nil {
		return nil, created, err
	}
	h = result.Hunt
	if run.ID != "" && h.ID != run.ID && !isSuffixed(h.ID, run.ID) {
		return nil, false, fsm.Errorf(fsm.KeyReused, "the Idempotency-Key has created %s; choose a new one", h.ID)
	}
	return h, created, nil
}

// assumedStart returns the start of a hunt whose document has none: when it was last opened, or else created.
func assumedStart(h *compiled.Hunt) fsm.Time { return wholeMinute(h.Opened) }

// wholeMinute rounds a time down.
func wholeMinute(t fsm.Time) fsm.Time { return t - t%fsm.Time(time.Minute.Microseconds()) }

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

// period is a time in which a run would receive the scans of its series' sheets.
type period struct{ from, until fsm.Time }

// periodOf returns what remains of a schedule.
func periodOf(startsAt, endsAt, now fsm.Time) period {
	return period{max(startsAt, now), cmp.Or(endsAt, fsm.Never)}
}

func (p period) contains(q period) bool { return p.from <= q.from && q.until <= p.until }
func (p period) overlaps(q period) bool { return max(p.from, q.from) < min(p.until, q.until) }

// organizesOneHunt reports whether an actor's token is for a single hunt.
func organizesOneHunt(st *controller.State, actor audit.Actor) bool {
	if token, stored := st.Token(actor.Token); stored {
		return token.Hunt != ""
	}
	// A colleague can revoke its own token during a request.
	return actor.Role == compiled.RoleOrganizer && actor.Name != ""
}

// checkSchedule keeps the organizer of only one run from taking the scans of another. All runs have the same sheets,
// which lead to the newest one that is under way. Such an organizer may therefore not open its run, or extend its
// schedule, into the time of another. An empty state, or a nil document, keeps the hunt's.
func (e *Editor) checkSchedule(
	ctx context.Context, act audit.Act, id fsm.HuntID, state string, doc *document.Document,
) error {
	st := e.meta.State()
	entry, exists := st.Hunt(id)
	if !exists || !organizesOneHunt(st, act.Actor) {
		return nil
	}
	sum, err := e.cache.Summary(ctx, st, entry)
	if err != nil {
		return err
	}

	now := e.meta.Now()
	wanted := periodOf(sum.StartsAt, sum.EndsAt, now)
	wasOpen := catalog.IsUnderWay(entry.State) && !entry.InTrash()
	gainsTime := !wasOpen && catalog.IsUnderWay(cmp.Or(state, entry.State))
	if doc != nil {
		// The schedule of a draft is checked too, because a concurrent request may be opening it.
		edited := periodOf(doc.StartsAt, doc.EndsAt, now)
		gainsTime = !wanted.contains(edited)
		wanted = edited
	}
	if !gainsTime {
		return nil
	}

	for _, run := range st.Runs(id) {
		older := run.RunNumber() < entry.RunNumber()
		laterDraft := compiled.IsDraft(&run) && !older
		if run.ID == id || run.InTrash() || run.State == "closed" || laterDraft {
			continue
		}
		sum, err := e.cache.Summary(ctx, st, run)
		if err != nil {
			return err
		}

		// An older run loses to this one whenever both are under way. It therefore has all the time until its end, even
		// as a draft: its organizer may open it only on the day, and its players scan the sheets before the start.
		taken := periodOf(sum.StartsAt, sum.EndsAt, now)
		if older {
			taken.from = now
		}
		if wanted.overlaps(taken) {
			return fsm.Errorf(fsm.Conflict, "another run uses the same printed sheets at that time; "+
				"ask the person who invited you to close it, or to make this change")
		}
	}
	return nil
}
