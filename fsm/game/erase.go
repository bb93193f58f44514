package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Erase removes the photos or the positions from a team's journal; its result is a Rewritten.
// Verdicts and scores do not change, and repeating it has no effect.
type Erase struct {
	partition.Envelope
	rewriting
	Photos    bool         // also removes the references to the files
	Positions bool         // and the distances
	Typed     []fsm.ClueID // with Positions: the clues whose typed answers are positions
}

func (cmd *Erase) code(c *codec) {
	boolean(c, &cmd.Photos)
	boolean(c, &cmd.Positions)
	list(c, &cmd.Typed, MaxClues, text)
}

func (*Erase) validate() *fsm.Error { return nil }

func (cmd *Erase) decide(h *hunt, t *team, _ fsm.Time) (record, *fsm.Error) {
	w := &rewrite{removeFiles: cmd.Photos}
	for i := range t.journal.Len() {
		stored := t.journal.At(i)
		rec := mustDecode(stored)
		if e := find[*submitted](rec); e != nil && cmd.erase(e, cmd.isTyped(h, h.clueID(e.clue))) {
			stored.Data = marshal(rec)
			w.changed++
		}
		if err := w.keep(stored); err != nil {
			return record{}, err
		}
	}
	if w.changed == 0 {
		w.journal = partition.Journal{}
	}
	return record{rewrite: w}, nil
}

// isTyped reports whether the typed answers to a clue may be positions. Those to a removed clue
// may, because its kind is no longer known.
func (cmd *Erase) isTyped(h *hunt, clue fsm.ClueID) bool {
	_, present := h.index[clue]
	return clue != "" && !present || slices.Contains(cmd.Typed, clue)
}

// erase reports whether it has changed e. The digest goes with what it was computed from, because
// there are few enough places near a hunt to try them all.
func (cmd *Erase) erase(e *submitted, typed bool) bool {
	before := *e
	if cmd.Photos && e.media != "" {
		e.media, e.photoErased = "", true
	}
	if cmd.Positions {
		if e.position, e.distance = (Position{}), 0; typed {
			e.answer = ""
		}
	}
	if *e == before {
		return false
	}
	if e.media != before.media || e.answer != before.answer || e.media == "" && e.answer == "" {
		e.digest = 0
	}
	e.erased = true
	return true
}
