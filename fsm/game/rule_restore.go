package game

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

func init() {
	registerCommand[RestoreTeam](commandKind{number: 100, optionalKey: true, optionalTeam: true})
}

// RestoreTeam stores a part of a journal from a Backup; its result is a Rewritten. Parts must be sent in order, and a
// repeated part has no effect. Unlike ImportTeam, it stores the records as they are, and trusts them like a snapshot.
//
// The records name clues by their numbers in the dictionary of History, which is the hunt's encoded state in the
// backup, with its earlier rules. A partition that has no team of the hunt yet therefore first adopts History, and the
// command is PreconditionFailed if History is empty. History is large, so it should be sent only after that error.
type RestoreTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Part               JournalPart `cbor:"1,keyasint,omitempty"`
	History            []byte      `cbor:"2,keyasint,omitempty"`
	// IfVersion must be the installed version, so that a delayed command cannot change a hunt that is in use again.
	IfVersion uint64 `cbor:"3,keyasint,omitempty"`
}

// JournalPart has either records or a cell.
type JournalPart struct {
	Offset  uint32             `cbor:"1,keyasint,omitempty"` // the number of records that precede it
	Records []partition.Record `cbor:"2,keyasint,omitempty"`
	Cell    *partition.Cell    `cbor:"3,keyasint,omitempty"`
}

// ErrRestoreInterrupted means that a hunt got a new version while it was being restored.
var ErrRestoreInterrupted = fsm.Errorf(fsm.Conflict, "the hunt changed during the restore; repeat it")

func (cmd *RestoreTeam) validate() *fsm.Error {
	if !fsm.ValidID(string(cmd.Team)) && !rules.IsLedgerID(cmd.Team) {
		return fsm.Errorf(fsm.Invalid, "%.64q is not a valid team id", cmd.Team)
	}
	return nil
}

func (cmd *RestoreTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	existing := h.scratch.journal                           // t is nil for a tombstone or a ledger
	known := int64(existing.Len()) - int64(cmd.Part.Offset) // records of the part that an earlier attempt stored
	switch c := cmd.Part.Cell; {
	case cmd.IfVersion != h.Version || known < 0:
		return record{}, ErrRestoreInterrupted
	case c != nil:
		rec := record{at: now, cell: c}
		if t == nil || c.Name == "" || c.Name >= voidedPrefix || len(c.Writes) > partition.MaxCellWrites ||
			playCellsSize(existing)+rec.cellGrowth(t) > partition.MaxCells {
			return record{}, fsm.Errorf(fsm.Invalid, "the state of a page of team %s is not valid", cmd.Team)
		}
		if c.Name != phonesCell { // any other cell is the state of a page, as SetPageState writes it
			rec.cellTags = TagPage
		}
		return rec, nil
	case known >= int64(len(cmd.Part.Records)):
		return record{}, nil
	}

	adopted, err := cmd.adoptedRules(h, now)
	if err != nil {
		return record{}, err
	}

	// A record that Fold rejects after the commit would stop every replica, so a scratch hunt folds all records first.
	w := &rewrite{rules: adopted, unannounced: true}
	scratch := emptyHunt()
	scratch.Ruleset = *cmp.Or(adopted, &h.Ruleset)
	for i, stored := range append(recordsOf(existing), cmd.Part.Records[known:]...) {
		if err := w.journal.AppendReserved(stored.Kind, string(stored.Key), stored.Data); err != nil {
			return record{}, err
		}
		if err := scratch.fold(now, cmd.Team, &w.journal, true); err != nil {
			return record{}, fsm.Errorf(fsm.Invalid, "event %d of team %s: %v", i+1, cmd.Team, err)
		}
	}
	return record{rewrite: w}, w.journal.Validate()
}

// adoptedRules returns the ruleset that the partition must adopt: the installed rules on top of cmd.History. It returns
// nil and no error if the partition has a team of the hunt, because it has then adopted the history already. Otherwise
// it returns PreconditionFailed if cmd.History is empty, and Invalid if it cannot be decoded.
func (cmd *RestoreTeam) adoptedRules(h *hunt, now fsm.Time) (*state.Ruleset, *fsm.Error) {
	if h.Teams.Len() > 0 {
		return nil, nil
	}
	if len(cmd.History) == 0 {
		return nil, fsm.Errorf(fsm.PreconditionFailed, "the partition needs the history of the rules")
	}
	decoded, err := NewHunt(cmd.History)
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "the history of the rules is not valid: %v", err)
	}
	next := decoded.(*hunt)
	return &next.Ruleset, next.SetRules(now, h.Version, h.Rules)
}

func recordsOf(j *partition.Journal) (all []partition.Record) {
	for i := range j.Len() {
		all = append(all, j.At(i))
	}
	return all
}
