package game

import (
	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[ResetTeam](commandKind{number: 32, essential: true})
	registerEvent[reset](eventKind{number: 5, name: "reset", command: new(ResetTeam)})
}

// ResetTeam discards a team's play and photos; its result is a Rewritten. The records of its
// profile, tokens, join codes and wins remain, and its timers start again as after a registration.
type ResetTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`

	// IfDraft makes the command fail with ErrNotDraft unless the hunt is a draft. A reset of all teams takes a command
	// for each team, and a delayed command must not discard the play of a hunt that has been started again.
	IfDraft bool `cbor:"190,keyasint,omitempty"`
}

// ErrNotDraft rejects the reset of all teams of a hunt that can be played.
var ErrNotDraft = fsm.Errorf(fsm.Conflict, "all play can be reset only in a draft; set the hunt's state to draft first")

func (*ResetTeam) validate() *fsm.Error { return nil }

func (cmd *ResetTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	if cmd.IfDraft && h.Rules.State != rules.Draft {
		return record{}, ErrNotDraft
	}

	w := &rewrite{removeFiles: true, removePages: true}
	var discarded []state.Request
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		switch rec := mustDecode(stored); {
		case t.IsKept(uint32(i + 1)):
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

	h.keepVoided(w, t, now)
	rec := newRecord(now, &reset{Lineage: next})
	rec.rewrite = w
	return rec, nil
}

// reset is the event that follows the records that a ResetTeam has kept.
type reset struct {
	state.Lineage
	opened fsm.Time // see state.Team.Opened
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
	t.SetOpened(e.opened)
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
