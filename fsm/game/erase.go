package game

import (
	"bytes"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Erase removes kinds of personal data from a team's journal; its result is a Rewritten.
// Verdicts and scores do not change, and repeating it has no effect.
type Erase struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	// Photos: with the references to the files, and the judges' comments.
	Photos    bool `cbor:"1,keyasint,omitempty"`
	Positions bool `cbor:"2,keyasint,omitempty"` // with the distances
	Nicknames bool `cbor:"3,keyasint,omitempty"` // of the players
	Questions bool `cbor:"4,keyasint,omitempty"` // with the staff's replies
	// Typed: with Positions: the clues whose typed answers are positions.
	Typed []fsm.ClueID `cbor:"5,keyasint,omitempty"`
}

func (cmd *Erase) validate() *fsm.Error { return checkClueCount(len(cmd.Typed)) }

func checkClueCount(n int) *fsm.Error {
	if n > rules.MaxClues {
		return fsm.Errorf(fsm.Invalid, "%d clues exceed the limit of %d", n, rules.MaxClues)
	}
	return nil
}

func (cmd *Erase) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	w, err := cmd.rewriteJournal(h, t)
	if err != nil {
		return record{}, err
	}
	if w.changed == 0 {
		w.journal = partition.Journal{}
	} else {
		// A full journal is erased without the event.
		_ = w.keep(partition.Record{Kind: kindOf(cmd), Data: marshal(new(newRecord(now, &erased{})))})
	}
	return record{rewrite: w}, nil
}

// rewriteJournal returns a copy of t's journal without the data.
func (cmd *Erase) rewriteJournal(h *hunt, t *team) (*rewrite, *fsm.Error) {
	w := &rewrite{removeFiles: cmd.Photos}
	for i := range t.journal.Len() {
		stored := t.journal.At(i)
		rec := mustDecode(stored)
		cmd.eraseEvent(h, t, rec.events[0]) // consequences have no personal data
		if data := marshal(rec); !bytes.Equal(data, stored.Data) {
			stored.Data = data
			w.changed++
		}
		if err := w.journal.AppendReserved(stored.Kind, string(stored.Key), stored.Data); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// eraseEvent clears the personal data of e. TestEveryTextIsErasedOrKept fails if it misses a field.
func (cmd *Erase) eraseEvent(h *hunt, t *team, e event) {
	var player *string
	switch e := e.(type) {
	case *started:
		player = &e.player
	case *hintTaken:
		player = &e.player
	case *skipped:
		player = &e.player
	case *submitted:
		player = &e.player
		cmd.eraseGuess(e, cmd.isTyped(h, h.clueID(e.clue)))
	case *asked:
		player = &e.player
		if cmd.Questions {
			e.text = ""
		}
	case *decided:
		kind := t.item(e.item).kind
		if e.text != "" && (kind == view.KindQuestion && cmd.Questions || kind == view.KindPhoto && cmd.Photos) {
			e.text = ""
			e.erased = true
		}
	}
	if cmd.Nicknames && player != nil {
		*player = ""
	}
}

// isTyped reports whether the typed answers to a clue may be positions. Those to a removed clue
// may, because its kind is no longer known.
func (cmd *Erase) isTyped(h *hunt, clue fsm.ClueID) bool {
	_, present := h.index[clue]
	return clue != "" && !present || slices.Contains(cmd.Typed, clue)
}

// eraseGuess removes the digest with what it was computed from, because there are few enough places
// near a hunt to try them all.
func (cmd *Erase) eraseGuess(e *submitted, typed bool) {
	before := *e
	if cmd.Photos && e.media != "" {
		e.media = ""
		e.photoErased = true
	}
	if cmd.Positions {
		e.position = view.Position{}
		e.distance = 0
		if typed {
			e.answer = ""
		}
	}
	if *e == before {
		return
	}
	if e.media != before.media || e.answer != before.answer || e.media == "" && e.answer == "" {
		e.digest = 0
	}
	e.erased = true
}

// erased is the event of an Erase. A client that sees it must discard its copies of earlier entries.
type erased struct{}

func (*erased) code(*wire.Codec) {}

func (*erased) points() int64 { return 0 }

func (*erased) fold(*hunt, *team, fsm.Time) error { return nil }

func (*erased) describe(_ *hunt, _ *team, entry *view.Entry) { entry.Type = "erased" }
