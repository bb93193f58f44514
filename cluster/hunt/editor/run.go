package editor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"math/rand/v2"
	"reflect"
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
	State    string     // by default draft
	Meta     string     // see document.Document.Meta
	StartsAt fsm.Time   // by default now, unless the hunt's own start is still to come
	Key      string     // idempotency key

	OpenRegistration bool // with a generated code, if the hunt's registration is closed
}

// maxRunAttempts bounds the ids that CreateRun tries. After that it returns Conflict.
const maxRunAttempts = 8

// CreateRun adds a hunt with the document of source to its series. Repeating the call with the same key
// returns created false. It copies no files. The run of a lesson gets a registration code of its own.
func (e *Editor) CreateRun(
	ctx context.Context, act audit.Act, source *compiled.Hunt, run NewRun,
) (h *compiled.Hunt, created bool, err error) {
	key := sha256.Sum256([]byte(run.Key))
	from := origin{owner: source.Owner, source: source, runKey: hex.EncodeToString(key[:16]), provenance: fromStorage}

	// Concurrent bookings choose the same id. All but one then get Conflict or, if their documents are equal, the run
	// of another booking. They try again with one of the following ids, from a range that grows with each attempt.
	for attempt := range maxRunAttempts {
		id := run.ID
		if id == "" && source.Owner != "" {
			id = ownedRunID(e.meta.State(), source.Series())
		} else if id == "" {
			id = nextRunID(e.meta.State(), source.Series(), rand.N(1<<(2*attempt)))
		}

		h, created, err = e.createRun(ctx, act, from, id, run)
		if err == nil && run.ID == "" && h.Run.Key != from.runKey {
			err = catalog.ErrHuntExists(id)
		}
		if run.ID != "" || fsm.KindOf(err) != fsm.Conflict {
			break
		}
		if _, taken := e.meta.State().Hunt(id); !taken { // Editor.store has brought the catalog up to date
			break
		}
	}
	if err != nil {
		return nil, created, err
	}

	otherID := run.ID != "" && h.ID != run.ID && !isSuffixed(h.ID, run.ID)
	unedited := h.Hunt.Document == 1
	if otherID || (!created && unedited && !equalJSON(h.Document.Meta, run.Meta)) {
		return nil, false, fsm.Errorf(fsm.KeyReused, "the Idempotency-Key has created %s; choose a new one", h.ID)
	}
	return h, created, nil
}

// equalJSON reports whether two texts are the same JSON value, or are both empty.
func equalJSON(a, b string) bool {
	var x, y any
	_ = json.Unmarshal([]byte(a), &x) // an empty text stays nil
	_ = json.Unmarshal([]byte(b), &y)
	return reflect.DeepEqual(x, y)
}

// createRun makes one attempt to add a run under an id.
func (e *Editor) createRun(
	ctx context.Context, act audit.Act, from origin, id fsm.HuntID, run NewRun,
) (h *compiled.Hunt, created bool, _ error) {
	source := from.source
	draft, err := e.rewrite(ctx, source, func(doc *document.Document) {
		doc.ID = id
		doc.RunName = run.Name
		doc.Meta = run.Meta // that of the source may name another customer
		doc.State = cmp.Or(run.State, "draft")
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

	result, created, err := e.create(ctx, act, draft, from)
	if err != nil {
		return nil, created, err
	}
	return result.Hunt, created, nil
}

// assumedStart returns the start of a hunt whose document has none: when it was last opened, or else created.
func assumedStart(h *compiled.Hunt) fsm.Time { return wholeMinute(h.Opened) }

// wholeMinute rounds a time down.
func wholeMinute(t fsm.Time) fsm.Time { return t - t%fsm.Time(time.Minute.Microseconds()) }

// nextRunID returns an unused id, such as city-2. It leaves out the first skip numbers.
func nextRunID(st *controller.State, series fsm.HuntID, skip int) fsm.HuntID {
	newest, _ := st.NewestRun(series)
	for n := newest.RunNumber() + 1 + skip; ; n++ {
		suffix := fsm.HuntID("-" + strconv.Itoa(n))
		id := series[:min(len(series), fsm.MaxID-len(suffix))] + suffix
		if _, taken := st.NewestRun(id); !taken {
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

	for run := range st.EachRun(id) {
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
