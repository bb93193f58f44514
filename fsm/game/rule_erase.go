package game

import (
	"bytes"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[Erase](commandKind{number: 33, optionalKey: true, essential: true})
	registerEvent[erased](eventKind{number: 15, name: "erased", command: new(Erase)})
}

// Erase removes kinds of personal data from a team's journal; its result is a Rewritten.
// Verdicts and scores do not change, and repeating it has no effect.
type Erase struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	// Photos includes videos, open answers, the references to the files, and the judges' comments.
	Photos    bool `cbor:"1,keyasint,omitempty"`
	Positions bool `cbor:"2,keyasint,omitempty"` // with the distances
	Nicknames bool `cbor:"3,keyasint,omitempty"` // with the hashes of addresses, and each PatchTeam.Reason
	Questions bool `cbor:"4,keyasint,omitempty"` // with the staff's replies
	// Typed lists, for Positions, the clues whose typed answers are positions.
	Typed []fsm.ClueID `cbor:"5,keyasint,omitempty"`
	// Name replaces every name that the team has had with ErasedName. It is for a team of one person.
	Name bool `cbor:"6,keyasint,omitempty"`
	// Restored is when the hunt was last restored from a backup, or 0. Phones may hold data that the backup lacked, and
	// they send that data again unless the team's timeline shows an erasure. The first erasure after a restore
	// therefore records its event even if it finds nothing to remove.
	Restored fsm.Time `cbor:"140,keyasint,omitempty"`
}

// ErasedName is the name of a team whose name has been erased. It belongs to no language.
const ErasedName = "—"

func (cmd *Erase) validate() *fsm.Error { return checkClueCount(len(cmd.Typed)) }

func checkClueCount(n int) *fsm.Error {
	if n > rules.MaxClues {
		return fsm.Errorf(fsm.Invalid, "%d clues exceed the limit of %d", n, rules.MaxClues)
	}
	return nil
}

func (cmd *Erase) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	w, err := cmd.rewriteJournal(h, t)
	if err != nil {
		return record{}, err
	}

	if w.changed == 0 && !cmd.isFirstSinceRestore(t) {
		w.journal = partition.Journal{}
	} else {
		// If the journal has no room for the event, the data is erased all the same.
		event := partition.Record{Kind: kindOf(cmd).number, Data: marshal(new(newRecord(now, &erased{})))}
		w.unannounced = w.keep(event) != nil
	}
	return record{rewrite: w}, nil
}

// isFirstSinceRestore reports whether there was a restore, and t has had no erasure since.
func (cmd *Erase) isFirstSinceRestore(t *state.Team) bool {
	if cmd.Restored == 0 {
		return false
	}
	for i := t.Journal.Len() - 1; i >= 0; i-- {
		if stored := t.Journal.At(i); stored.Kind == kindOf(cmd).number {
			return mustDecode(stored).at < cmd.Restored
		}
	}
	return true
}

// rewriteJournal returns a rewrite with a copy of t's journal from which the selected data is removed. Its field
// changed counts the records that differ. t itself is not changed. The caller returns the rewrite from decide, and the
// copy then replaces the journal.
func (cmd *Erase) rewriteJournal(h *hunt, t *state.Team) (*rewrite, *fsm.Error) {
	// The state of an interactive clue's page may hold any text that players have typed.
	w := &rewrite{removeFiles: cmd.Photos, removePages: cmd.Nicknames || cmd.Questions}
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		rec := mustDecode(stored)
		for _, e := range rec.events {
			if personal, ok := e.(personalEvent); ok {
				personal.erase(cmd, h, t)
			}
		}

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

func (cmd *Erase) eraseNickname(player *string) {
	if cmd.Nicknames {
		*player = ""
	}
}

// isTyped reports whether the typed answers to a clue may be positions, so that erasing positions must erase them too.
// That holds for the clues in Typed, and for every clue that was removed from the hunt, because its kind is no longer
// known.
func (cmd *Erase) isTyped(h *hunt, clue fsm.ClueID) bool {
	_, present := h.Index[clue]
	removed := clue != "" && !present
	return removed || slices.Contains(cmd.Typed, clue)
}

// erased is the event of an Erase. A client that sees it must discard its copies of earlier entries.
type erased struct{}

func (*erased) code(*wire.Codec) {}

func (*erased) points() int64 { return 0 }

func (*erased) fold(*hunt, *state.Team, fsm.Time) error { return nil }

func (*erased) describe(_ *hunt, _ *state.Team, entry *view.Entry) { entry.Type = view.EntryErased }

func (*erased) fields(*field.Walker) {}
