package game

import (
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// maxRetired limits the requests that a team remembers from discarded records. The oldest are
// dropped. It exceeds MaxSubmissions, so a reset remembers every guess.
const maxRetired = 1 << 14

// ErrRetired rejects the retry of a request whose record a deletion or a reset has discarded.
var ErrRetired = fsm.Errorf(fsm.Conflict, "this Idempotency-Key was used before the team was deleted or reset, "+
	"so the request is not applied again; use a new key for a new request")

// request identifies a command by its kind, in the low byte, and 56 bits of a hash of its key.
type request uint64

// newRequest includes the join code of a registration. The key of an imported team depends only on
// its id, so the code tells a later import, which must create the team again, from a retry.
func newRequest(kind partition.Kind, key string, code joincode.Sealed) request {
	var w wire.Writer
	w.String(key)
	w.String(string(code))
	return request(xxhash.Sum64(w.B)<<8 | uint64(kind))
}

func (r request) kind() partition.Kind { return partition.Kind(r & 0xff) }

func recordedRequest(stored partition.Record, rec *record) request {
	var code joincode.Sealed
	if e, ok := rec.events[0].(*registered); ok {
		code = e.joinCode
	}
	return newRequest(stored.Kind, string(stored.Key), code)
}

// lineage is what remains of a team's discarded records.
type lineage struct {
	epoch   uint32    // counts deletions and resets; journal positions are unique within one epoch
	retired []request // oldest first
}

func (l *lineage) code(c *wire.Codec) {
	wire.Unsigned(c, &l.epoch)
	wire.List(c, &l.retired, maxRetired, func(c *wire.Codec, r *request) { wire.Fixed64(c, (*uint64)(r)) })
}

// next returns the lineage after one more deletion or reset, which retires the given requests.
func (l lineage) next(requests []request) lineage {
	retired := slices.Concat(l.retired, requests)
	return lineage{l.epoch + 1, retired[max(len(retired)-maxRetired, 0):]}
}

// checkRetired returns ErrRetired if cmd is the retry of a discarded request. t may be nil.
func (h *hunt) checkRetired(t *team, cmd Command) *fsm.Error {
	var retired []request
	e := cmd.Header()
	if t != nil {
		retired = t.retired
	} else if gone, ok := h.deleted.Get(e.Team); ok {
		retired = gone.retired
	}
	if len(retired) == 0 || e.Key == "" {
		return nil
	}
	var code joincode.Sealed
	if create, ok := cmd.(*CreateTeam); ok {
		code = create.JoinCode
	}
	if slices.Contains(retired, newRequest(kindOf(cmd), e.Key, code)) {
		return ErrRetired
	}
	return nil
}

func (r Reader) WasSubmitted(q view.WasSubmitted) (bool, error) {
	_, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return false, err
	}
	_, recorded := t.journal.Find(kindSubmit, q.Key)
	return recorded || slices.Contains(t.retired, newRequest(kindSubmit, q.Key, "")), nil
}

// Deleted implements partition.Hunt.
func (h *hunt) Deleted(id fsm.TeamID) bool {
	_, found := h.deleted.Get(id)
	return found
}

// DeleteTeam replaces a team's journal with a tombstone, and removes its photos; its result is a
// Rewritten. A later team with the same id continues the generations of the tokens, and rejects the
// retries of the registration and of the organizers' requests.
type DeleteTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
}

func (*DeleteTeam) validate() *fsm.Error { return nil }

func (cmd *DeleteTeam) decide(_ *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if t == nil {
		return record{}, errNoTeam(cmd.Team)
	}
	requests := slices.Clone(t.retired)
	for i := range t.journal.Len() {
		if stored := t.journal.At(i); len(stored.Key) > 0 {
			requests = append(requests, recordedRequest(stored, mustDecode(stored)))
		}
	}
	// A player's retry has a revoked token, so remembering it would only waste memory.
	requests = slices.DeleteFunc(requests, func(r request) bool {
		spec, err := specOf(r.kind())
		return err != nil || spec.player && !spec.optionalTeam
	})
	if cmd.Key != "" {
		requests = append(requests, newRequest(kindOf(cmd), cmd.Key, ""))
	}
	rec := newRecord(now, &deleted{t.generation, lineage{epoch: t.epoch}.next(requests)})
	rec.rewrite = &rewrite{removeFiles: true}
	return rec, nil
}

// deleted is the tombstone of a team: the only event of its journal. Fold keeps it in hunt.deleted.
type deleted struct {
	generation uint32 // of the team's last token
	lineage
}

func (e *deleted) code(c *wire.Codec) {
	wire.Unsigned(c, &e.generation)
	e.lineage.code(c)
}

func (*deleted) points() int64 { return 0 }

func (*deleted) fold(*hunt, *team, fsm.Time) error {
	return errors.New("a tombstone must be the only event of its journal")
}

func (*deleted) describe(*hunt, *team, *view.Entry) {}

// ResetTeam discards a team's play and photos; its result is a Rewritten. The records of its
// profile, tokens and join codes remain, and its timers start again as after a registration.
type ResetTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
}

func (*ResetTeam) validate() *fsm.Error { return nil }

func (*ResetTeam) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	w := &rewrite{removeFiles: true}
	var discarded []request
	for i := range t.journal.Len() {
		stored := t.journal.At(i)
		switch rec := mustDecode(stored); rec.events[0].(type) {
		case *registered, *patched, *tokenRotated, *joinCodeReplaced:
			rec.score = 0
			rec.events = rec.events[:1]
			stored.Data = marshal(rec)
			if w.keep(stored) != nil {
				return record{}, fsm.Errorf(fsm.TooLarge, "the team's history is full; delete the team instead")
			}
		default:
			if len(stored.Key) > 0 {
				discarded = append(discarded, recordedRequest(stored, rec))
			}
		}
	}
	next := t.next(discarded)
	if h.scratch.usage.Percent() >= 100 && len(t.retired) > 0 {
		next.retired = next.retired[1:] // or repeated resets would grow the team without a budget
	}
	rec := newRecord(now, &reset{lineage: next})
	rec.rewrite = w
	return rec, nil
}

// reset is the event that follows the records that a ResetTeam has kept.
type reset struct {
	lineage
	opened fsm.Time // see team
}

func (e *reset) code(c *wire.Codec) {
	e.lineage.code(c)
	wire.Signed(c, &e.opened)
}

func (*reset) points() int64 { return 0 }

func (e *reset) fold(_ *hunt, t *team, at fsm.Time) error {
	t.lineage = e.lineage
	t.resetAt = at
	t.opened = e.opened
	return nil
}

func (*reset) describe(_ *hunt, _ *team, entry *view.Entry) { entry.Type = "reset" }
