package game

import (
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[DeleteTeam](commandKind{number: 31, optionalTeam: true, essential: true})
	registerCommand[ResetTeam](commandKind{number: 32, essential: true})
	registerEvent[reset](eventKind{number: 5, name: "reset", command: new(ResetTeam)})
	registerEvent[deleted](eventKind{number: 18, command: new(DeleteTeam)})
}

// ErrRetired rejects the retry of a request whose record a deletion or a reset has discarded.
var ErrRetired = fsm.Errorf(fsm.Conflict, "this Idempotency-Key was used before the team was deleted or reset, "+
	"so the request is not applied again; use a new key for a new request")

// newRequest includes the join code of a registration. The key of an imported team depends only on
// its id, so the code tells a later import, which must create the team again, from a retry.
func newRequest(kind partition.Kind, key string, code joincode.Sealed) state.Request {
	var w wire.Writer
	w.String(key)
	w.String(string(code))
	return state.Request(xxhash.Sum64(w.B)<<8 | uint64(kind))
}

func recordedRequest(stored partition.Record, rec *record) state.Request {
	var code joincode.Sealed
	if e, ok := rec.events[0].(*registered); ok {
		code = e.joinCode
	}
	return newRequest(stored.Kind, string(stored.Key), code)
}

func codeLineage(c *wire.Codec, l *state.Lineage) {
	wire.Unsigned(c, &l.Epoch)
	wire.List(c, &l.Retired, state.MaxRetired, func(c *wire.Codec, r *state.Request) { wire.Fixed64(c, (*uint64)(r)) })
}

// checkRetired returns ErrRetired if cmd is the retry of a discarded request. t may be nil.
func (h *hunt) checkRetired(t *state.Team, cmd Command) *fsm.Error {
	var retired []state.Request
	e := cmd.Header()
	if t != nil {
		retired = t.Retired
	} else if gone, ok := h.deleted.Get(e.Team); ok {
		retired = gone.Retired
	}
	if len(retired) == 0 || e.Key == "" {
		return nil
	}
	var code joincode.Sealed
	if create, ok := cmd.(*CreateTeam); ok {
		code = create.JoinCode
	}
	if slices.Contains(retired, newRequest(kindOf(cmd).number, e.Key, code)) {
		return ErrRetired
	}
	return nil
}

func (r Reader) WasSubmitted(q view.WasSubmitted) (bool, error) {
	_, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return false, err
	}
	_, recorded := t.Journal.Find(kindSubmit, q.Key)
	return recorded || slices.Contains(t.Retired, newRequest(kindSubmit, q.Key, "")), nil
}

// DeleteTeam replaces a team's journal with a tombstone, and removes its photos; its result is a
// Rewritten. A later team with the same id continues the generations of the tokens, and rejects the
// retries of the registration and of the organizers' requests.
type DeleteTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
}

func (*DeleteTeam) validate() *fsm.Error { return nil }

func (cmd *DeleteTeam) decide(_ *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	if t == nil {
		return record{}, errNoTeam(cmd.Team)
	}
	requests := slices.Clone(t.Retired)
	for i := range t.Journal.Len() {
		if stored := t.Journal.At(i); len(stored.Key) > 0 {
			requests = append(requests, recordedRequest(stored, mustDecode(stored)))
		}
	}
	// A player's retry has a revoked token, so remembering it would only waste memory.
	requests = slices.DeleteFunc(requests, func(r state.Request) bool {
		kind, err := commandByNumber(r.Kind())
		return err != nil || kind.player && !kind.optionalTeam
	})
	if cmd.Key != "" {
		requests = append(requests, newRequest(kindOf(cmd).number, cmd.Key, ""))
	}
	rec := newRecord(now, &deleted{t.Generation, state.Lineage{Epoch: t.Epoch}.Next(requests)})
	rec.rewrite = &rewrite{removeFiles: true, removePages: true}
	return rec, nil
}

// deleted is the tombstone of a team: the only event of its journal. Fold keeps it in hunt.deleted.
type deleted struct {
	generation uint32 // of the team's last token
	state.Lineage
}

func (e *deleted) code(c *wire.Codec) {
	wire.Unsigned(c, &e.generation)
	codeLineage(c, &e.Lineage)
}

func (*deleted) points() int64 { return 0 }

func (*deleted) fold(*hunt, *state.Team, fsm.Time) error {
	return errors.New("a tombstone must be the only event of its journal")
}

func (*deleted) describe(*hunt, *state.Team, *view.Entry) {}

func (*deleted) fields(*field.Walker) {}

// ResetTeam discards a team's play and photos; its result is a Rewritten. The records of its
// profile, tokens, join codes and wins remain, and its timers start again as after a registration.
type ResetTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
}

func (*ResetTeam) validate() *fsm.Error { return nil }

func (*ResetTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	w := &rewrite{removeFiles: true, removePages: true}
	var discarded []state.Request
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		switch rec := mustDecode(stored); {
		case kindOfEvent(rec.events[0]).profile && !rec.missesPrize():
			rec.score = 0
			rec.events = rec.events[:1]
			stored.Data = marshal(rec)
			if w.keep(stored) != nil {
				return record{}, fsm.Errorf(fsm.TooLarge, "the team's history is full; delete the team instead")
			}
		case len(stored.Key) > 0:
			discarded = append(discarded, recordedRequest(stored, rec))
		}
	}
	next := t.Next(discarded)
	if h.scratch.usage.Percent() >= 100 && len(t.Retired) > 0 {
		next.Retired = next.Retired[1:] // or repeated resets would grow the team without a budget
	}
	rec := newRecord(now, &reset{Lineage: next})
	rec.rewrite = w
	return rec, nil
}

// reset is the event that follows the records that a ResetTeam has kept.
type reset struct {
	state.Lineage
	opened fsm.Time // see team
}

func (e *reset) code(c *wire.Codec) {
	codeLineage(c, &e.Lineage)
	wire.Signed(c, &e.opened)
}

func (*reset) points() int64 { return 0 }

func (e *reset) fold(_ *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Extend(at)
	t.Lineage = e.Lineage
	t.ResetAt = at
	t.Opened = e.opened
	return nil
}

func (*reset) describe(_ *hunt, _ *state.Team, entry *view.Entry) { entry.Type = view.EntryReset }

func (e *reset) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) { e.opened = move(e.opened) }

func (e *reset) fields(f *field.Walker) { f.Time("opened_at", &e.opened) }

func (e *reset) detach(h *hunt, t *state.Team) { *e = reset{opened: exportedOpening(h, t)} }

func (e *reset) attach(_ *hunt, t *state.Team, _ *ImportTeam, _ fsm.Time) {
	e.Lineage = deref(t).Lineage
}

func (*reset) checkImported(t *state.Team, c consequences) *fsm.Error {
	if t.ResetAt != 0 || t.LastEvent != 0 || len(t.Items) > 0 {
		return impossible("a reset cannot follow play or another reset")
	}
	return c.requireNone()
}
