package game

import (
	"crypto/sha256"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// After a backup was taken, data may have been erased, photos rejected and teams disqualified. Restoring the backup
// must not undo that. Repeat therefore applies those commands again to the backup itself, before any of it is stored.
// Even a restore that stops halfway has then stored nothing that should be gone.

// Repetition is a command that was applied after a backup was taken.
type Repetition struct {
	// Command is an Erase, an Expire, a ResetTeam, a DeleteTeam, a ReplaceJoinCode, a PatchTeam, a Decide, a
	// HidePhoto or a WithdrawPhoto. Its envelope is ignored.
	Command Command
	Team    fsm.TeamID // empty for every team
	At      fsm.Time   // when it was applied

	// Retain is only for an Expire, and is the retention period that the command applied. The backup may predate the
	// hunt's end, so a team is taken to have expired if it had not played for that long.
	Retain time.Duration
}

// Repeated is the effect of a Repetition on one team.
type Repeated struct {
	Command      Command
	Team         fsm.TeamID
	KeepsToken   bool               // the Expire has left a visitor with an uncollected prize
	RemovesFiles bool               // the team's files must not be restored
	RemovesFile  *[sha256.Size]byte // or only the team's file with this hash; may be nil
}

// Repeat applies commands to the backup's journals, in the order of the list. It returns an effect for each command and
// each team that the command has changed. installed holds the hunt's encoded rules from the backup, and level is the
// feature level of the cluster that will store the journals.
//
// A command for a team or a photo that the backup lacks has no effect, and neither has a rejected Decide, HidePhoto or
// WithdrawPhoto. If any other command is rejected, Repeat returns Invalid and leaves the backup incomplete.
func (b *Backup) Repeat(installed []byte, level feature.Level, list []Repetition) (effects []Repeated, _ error) {
	if len(list) == 0 || b.Teams == 0 {
		return nil, nil
	}
	decoded, err := NewHunt(b.History)
	if err != nil {
		return nil, err
	}
	r, err := rules.Decode(installed)
	if err != nil {
		return nil, err
	}
	h := decoded.(*hunt)
	if err := h.SetRules(list[0].At, 1, r); err != nil {
		return nil, err
	}

	journals := b.Journals
	b.Journals = nil
	for _, j := range journals {
		team := backupTeam{id: j.Team, ruleset: &h.Ruleset, level: level}
		for _, part := range j.Parts {
			team.records = append(team.records, part.Records...)
			if part.Cell != nil {
				team.cells = append(team.cells, *part.Cell)
			}
		}

		team.forgetWinnersAddresses()
		existed := team.exists()
		for _, rep := range list {
			ofOtherTeam := rep.Team != "" && rep.Team != j.Team
			if ofOtherTeam || !team.exists() {
				continue
			}
			effect, err := team.apply(rep)
			if err != nil {
				return nil, fsm.Errorf(fsm.Invalid, "repeat a change of team %s: %v", j.Team, err)
			}
			if effect != nil {
				effects = append(effects, *effect)
			}
		}

		if existed && !team.exists() {
			b.Teams--
		}
		if len(team.records) > 0 {
			b.addJournal(j.Team, team.records, team.cells)
		}
	}
	return effects, nil
}

// backupTeam is a journal of a Backup, with its parts joined so that commands can be applied to it.
type backupTeam struct {
	id      fsm.TeamID
	ruleset *state.Ruleset
	level   feature.Level
	records []partition.Record
	cells   []partition.Cell
}

// exists reports whether the journal is a team's, rather than a tombstone or a prize's ledger.
func (b *backupTeam) exists() bool {
	return len(b.records) > 0 && find[*registered](mustDecode(b.records[0])) != nil
}

// forgetWinnersAddresses removes the hashed network addresses from a prize's ledger, and leaves any other journal as it
// is. Some addresses may have been erased since the backup. They are useless anyway: the restored hunt has another
// incarnation, and so hashes addresses differently.
func (b *backupTeam) forgetWinnersAddresses() {
	for i, stored := range b.records {
		rec := mustDecode(stored)
		e := find[*ledgerChanged](rec)
		if e == nil {
			return
		}
		for j := range e.winners {
			e.winners[j].Address = 0
		}
		b.records[i].Data = marshal(rec)
	}
}

// apply runs one command on the backup's journal, as Execute would on a journal in a partition. It returns nil if the
// command has no effect.
func (b *backupTeam) apply(rep Repetition) (*Repeated, error) {
	h := emptyHunt()
	h.Ruleset = *b.ruleset
	h.scratch.level = b.level
	var journal partition.Journal
	at := rep.At
	for _, stored := range b.records {
		at = max(at, mustDecode(stored).at) // the clocks of partitions differ
		if err := journal.AppendReserved(stored.Kind, string(stored.Key), stored.Data); err != nil {
			return nil, err
		}
		if err := h.fold(at, b.id, &journal, true); err != nil {
			return nil, err
		}
	}

	if _, expires := rep.Command.(*Expire); expires {
		h.Rules = new(*h.Rules)
		h.Rules.State = rules.Closed
		h.Rules.EndsAt = 1
		h.Rules.Returned = 0
		h.Rules.Retain = max(rep.Retain, time.Microsecond)
	}
	t := journal.Derived.(*state.Team)
	rec, err := rep.Command.decide(h, t, at)
	if err != nil {
		switch rep.Command.(type) {
		case *Decide, *HidePhoto, *WithdrawPhoto:
			return nil, nil // the backup lacks the photo, or the play or the edit that the decision has depended on
		}
		return nil, err
	}
	w := deref(rec.rewrite)
	if len(rec.events) == 0 && w.journal.Len() == 0 && w.visitor == nil {
		return nil, nil
	}

	if rec.rewrite != nil {
		b.records = recordsOf(&w.journal) // which is empty for a visitor who is deleted
	} else {
		h.completeRecord(t, &rec)
	}
	if len(rec.events) > 0 {
		added := partition.Record{Kind: kindOf(rep.Command).number, Data: marshal(&rec)}
		b.records = append(slices.Clip(b.records), added)
	}
	if w.removePages || w.visitor != nil {
		b.cells = nil
	}
	return &Repeated{
		Command:      rep.Command,
		Team:         b.id,
		KeepsToken:   deref(find[*tokenRotated](&rec)).keepsToken,
		RemovesFiles: w.removeFiles || w.visitor != nil,
		RemovesFile:  w.removeFile,
	}, nil
}
