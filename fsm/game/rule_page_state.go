package game

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func init() {
	registerCommand[SetPageState](commandKind{number: 105, player: true})
}

// Limits of the state of interactive clues, in bytes. A write that exceeds a limit is TooLarge.
const (
	MaxPageState = 16 << 10 // of one clue and team

	// openPagesQuota replaces partition.MaxCells for the first token of a self-registered team.
	openPagesQuota = 128 << 10
)

// SetPageState replaces a team's state of an interactive clue; its result is the PageState afterwards. The
// team must be able to play, and must have the clue's task. It fails with Conflict unless the state has the
// version IfVersion. A retry of one of the last partition.MaxCellWrites writes succeeds without effect.
//
// An interactive clue has a web page of its own, which saves the team's progress as this state. The state is a
// partition.Cell, a named value beside the team's journal that each write replaces, so the journal does not grow.
type SetPageState struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"`
	IfVersion          uint64     `cbor:"2,keyasint,omitempty"`
	Data               []byte     `cbor:"3,keyasint,omitempty"`
}

func (cmd *SetPageState) validate() *fsm.Error {
	if len(cmd.Data) == 0 {
		return fsm.Errorf(fsm.Invalid, "the state is missing")
	}
	return checkLengths(textLimit{"state", string(cmd.Data), MaxPageState})
}

func (cmd *SetPageState) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	rec := newRecord(now)
	old := t.Journal.Cell(string(cmd.Clue))
	write := xxhash.Sum64String(cmd.Key)
	if slices.Contains(old.Writes, write) { // a retry, which the partition cannot recognize without a record
		return rec, nil
	}

	if err := cmd.checkPlayable(h, t, now); err != nil {
		return record{}, err
	}
	if old.Version != cmd.IfVersion {
		return record{}, fsm.Errorf(fsm.Conflict, "the state has changed since that version; read it again")
	}

	rec.cellTags = TagPage
	rec.cell = &partition.Cell{
		Name: string(cmd.Clue),
		Data: cmd.Data,
		// The version follows the time, because a plain counter would repeat versions after a reset, an erasure or a
		// restore.
		Version: max(old.Version+1, uint64(max(now, 0))),
		Writes:  slices.Concat(old.Writes[max(0, len(old.Writes)+1-partition.MaxCellWrites):], []uint64{write}),
	}

	quota := partition.MaxCells
	if t.Restricted(cmd.Generation) {
		quota = openPagesQuota
	}
	if growth := rec.cellGrowth(t); growth > 0 && playCellsSize(t.Journal)+growth > quota {
		return record{}, fsm.Errorf(fsm.TooLarge, "the states of all of the team's pages may have %d KiB", quota>>10)
	}
	return rec, nil
}

func (cmd *SetPageState) checkPlayable(h *hunt, t *state.Team, now fsm.Time) *fsm.Error {
	if t.Retention.Expired { // the state would never be erased
		return fsm.Errorf(fsm.Forbidden, "the team's data has expired; give it a new token first")
	}
	if err := h.CheckPlay(t, now, now); err != nil {
		return err
	}
	i, err := h.Playable(t, cmd.Clue, cmd.Generation, now)
	if err != nil {
		return err
	}
	if p := h.EffectiveProgress(t, h.Numbers[i]); t.Away(&h.Rules.Clues[i], &p) {
		return fsm.Errorf(fsm.NotArrived, "the team has not arrived at clue %s", cmd.Clue)
	}
	return nil
}

func (*SetPageState) matches(*hunt, *record) bool { return false }

func (cmd *SetPageState) result(_ *hunt, t *state.Team, _ *record) any {
	return new(pageState(t, cmd.Clue))
}

func pageState(t *state.Team, clue fsm.ClueID) view.PageState {
	c := t.Journal.Cell(string(clue))
	return view.PageState{Version: c.Version, Data: c.Data}
}

// cellGrowth returns the bytes that rec adds to t's cells. It is negative if rec shrinks a cell, and 0 if rec writes no
// cell.
func (rec *record) cellGrowth(t *state.Team) int {
	if rec.cell == nil {
		return 0
	}
	return rec.cell.Size() - t.Journal.Cell(rec.cell.Name).Size()
}

// chargeCells recounts the memory of the command's team, or of its tombstone, after its cells have changed. If the team
// is a visitor, it also updates the team's entry in the order of eviction.
func (h *hunt) chargeCells(tx *partition.Tx, id fsm.TeamID) {
	if t, exists := tx.Derived().(*state.Team); exists {
		h.Visitors.Remove(t)
		h.updateMemory(t)
		h.Visitors.Add(t)
	} else if gone, isDeleted := h.deleted.Get(id); isDeleted {
		h.teamsMemory -= gone.estimateMemory()
		_, gone.voided = splitCells(tx.Journal())
		h.teamsMemory += gone.estimateMemory()
		h.deleted.Set(id, gone)
	}
}
