package game

import (
	"crypto/sha256"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// rewrite is the effect of a command that replaces its team's journal instead of appending to it. The hunt forgets
// the team and folds the new journal, as a restore would, so the command takes time in proportion to one journal.
// The events of the command's record, if it has any, follow the new journal.
//
//	Erase         the same records without some kinds of personal data, and an erased event
//	Expire        the same without any kind, and a rotation that issues no token or join code
//	WithdrawPhoto the same records without one photo, and a photoWithdrawn event
//	ResetTeam     the records of the profile and the credentials, and a reset event
//	AcceptClaims  the same records with other played times
//	DeleteTeam    a tombstone, which a later CreateTeam absorbs, so that token generations never repeat
//	ImportTeam    the existing records, followed by those of an archive
//	RestoreTeam   the existing records, followed by those of a backup
type rewrite struct {
	journal     partition.Journal
	rules       *state.Ruleset // replaces the hunt's rules unless it is nil; see RestoreTeam
	removeFiles bool           // removes all uploads of the team
	removePages bool           // removes the states of the team's interactive clues
	keepsData   bool           // nothing is removed, so the log need not be compacted
	useReserve  bool           // for the command's record; see partition.Journal.AppendReserved
	visitor     *state.Team    // if it is set, the only effect is to delete this visitor

	// unannounced means that the new journal differs in the past, and has no new event that says so. Clients that
	// follow the hunt must then read it again.
	unannounced bool

	removeFile *[sha256.Size]byte // the hash of a single file of the team, or nil

	// See rule_voided.go.
	removeVoided []partition.Cell // the team's oldest cells of voided events
	addVoided    *partition.Cell

	growth  int64            // bytes of memory that an import adds
	changed int              // the number of records that were erased or imported
	removed []partition.Blob // the files that were removed; set by commitRewrite
}

// keep appends a record to the new journal. It returns TooLarge if the journal is full.
func (w *rewrite) keep(stored partition.Record) *fsm.Error {
	return w.journal.Append(stored.Kind, string(stored.Key), stored.Data)
}

// commitRewrite applies rec.rewrite: it replaces the team's journal, and removes the files and cells that the rewrite
// names. If the new journal has no records, the old journal stays in place.
func (h *hunt) commitRewrite(tx *partition.Tx, c *partition.Command, rec *record, now fsm.Time) *fsm.Error {
	w := rec.rewrite
	if w.visitor != nil {
		w.removed = h.deleteVisitor(tx, w.visitor)
		return nil
	}

	if len(rec.events) > 0 {
		add := w.journal.Append
		if w.useReserve {
			add = w.journal.AppendReserved
		}
		if err := add(c.Kind, c.Key, marshal(rec)); err != nil {
			return err
		}
		// Inbox items are identified by journal positions, which the new journal may use for other records. Judges
		// therefore lose their claims on the team's items.
		if isOwn := func(held index.Claim) bool { return held.Team == c.Team }; slices.ContainsFunc(h.Claims, isOwn) {
			tx.SaveState()
			h.Claims = slices.DeleteFunc(h.Claims, isOwn)
		}
	}

	if w.rules != nil {
		tx.SaveState()
		h.Ruleset = *w.rules
		h.encoded = wire.Marshal(&h.Durable)
		h.Rescore()
	}
	if w.unannounced && h.level() >= 7 {
		tx.SaveState()
		h.rewrittenAt = now
	}
	if w.journal.Len() > 0 {
		tags := TagProgress | TagRewritten
		if !isTeamID(c.Team) { // subscribers follow only teams
			tags = 0
		}
		if err := tx.Replace(&w.journal, tags); err != nil {
			return err
		}
	}

	if !w.keepsData {
		tx.Discard() // even if the journal is unchanged, because rejected guesses are only in the log
	}
	if w.removePages {
		tx.RemoveCells(func(c partition.Cell) bool { return !isVoided(c) }, TagPage)
	}
	if n := len(w.removeVoided); n > 0 {
		tx.RemoveCells(func(c partition.Cell) bool { return isVoided(c) && c.Name <= w.removeVoided[n-1].Name }, 0)
	}
	if w.addVoided != nil {
		tx.SetCell(*w.addVoided, 0)
	}
	h.chargeCells(tx, c.Team)

	if w.removeFiles {
		w.removed = tx.RemoveBlobs()
	} else if w.removeFile != nil {
		w.removed = tx.RemoveBlob(*w.removeFile)
	}
	return nil
}

// rewriting implements the methods that are the same in all commands whose result is a Rewritten.
type rewriting struct{}

func (rewriting) matches(*hunt, *record) bool { return true }

func (rewriting) result(_ *hunt, _ *state.Team, rec *record) any {
	if rec.rewrite == nil {
		return &view.Rewritten{}
	}
	return &view.Rewritten{Records: rec.rewrite.changed, Files: rec.rewrite.removed}
}
