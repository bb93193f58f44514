package game

import (
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[DeleteTeam](commandKind{number: 31, optionalTeam: true, essential: true})
	registerEvent[deleted](eventKind{number: 18, command: new(DeleteTeam)})
}

// DeleteTeam replaces a team's journal with a tombstone, and removes its photos; its result is a Rewritten. The
// tombstone protects a later team with the same id. That team continues the token generations, so the old tokens stay
// invalid. It also rejects retries of the deleted team's registration, and of the organizers' requests for that team.
type DeleteTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
}

func (*DeleteTeam) validate() *fsm.Error { return nil }

func (cmd *DeleteTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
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
		return err != nil || (kind.player && !kind.optionalTeam)
	})
	if cmd.Key != "" {
		requests = append(requests, newRequest(kindOf(cmd).number, cmd.Key, ""))
	}

	rec := newRecord(now, &deleted{t.Generation, state.Lineage{Epoch: t.Epoch}.Next(requests)})
	rec.rewrite = &rewrite{removeFiles: true, removePages: true}
	h.keepVoided(rec.rewrite, t, now)
	return rec, nil
}

// deleted is the tombstone of a team: the only event of its journal. Fold keeps it in hunt.deleted. While the tombstone
// exists, new references to files are rejected for the team, so that an upload in progress cannot leave a photo that no
// erasure would find.
type deleted struct {
	generation uint32 // of the team's last token
	state.Lineage
}

// tombstone is a deleted event with the time of its record, which is 0 if it was restored from a backup of version 2.1.
type tombstone struct {
	*deleted
	at     fsm.Time
	voided []partition.Cell // see rule_voided.go
}

func (e *deleted) code(c *wire.Codec) {
	wire.Unsigned(c, &e.generation)
	codeLineage(c, &e.Lineage)
}

func (*deleted) points() int64 { return 0 }

var errTombstone = errors.New("a tombstone must be the only event of its journal")

func (*deleted) fold(*hunt, *state.Team, fsm.Time) error { return errTombstone }

// foldJournal implements teamlessEvent. It adds the tombstone to the hunt, both after a DeleteTeam and when a snapshot
// is restored. It fails unless the tombstone is the only event of a team's journal.
func (e *deleted) foldJournal(h *hunt, id fsm.TeamID, j *partition.Journal, rec *record) error {
	if j.Len() > 1 || len(rec.events) > 1 || !isTeamID(id) {
		return errTombstone
	}
	_, voided := splitCells(j)
	gone := tombstone{e, rec.at, voided}
	h.deleted.Set(id, gone)
	h.mayHaveVoided = true
	h.lastRecord = max(h.lastRecord, rec.at)
	h.teamsMemory += gone.estimateMemory()
	return nil
}

// estimateMemory returns the tombstone's bytes in the hunt's memory budget. The retired requests are the deleted team's
// commands whose retries must be rejected. They count twice, because both the event and the journal hold them.
func (t tombstone) estimateMemory() int64 {
	return int64(state.TombstoneMemory + 2*state.RequestMemory*len(t.Retired) + sizeOfCells(t.voided)*9/8)
}

func (*deleted) describe(*hunt, *state.Team, *view.Entry) {}

func (*deleted) fields(*field.Walker) {}
