package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A visitor is a team without a name, on a self-guided trail. It is deleted without a tombstone, in one of two ways.
// Expire deletes it after the retention period. And once the hunt's memory budget is evictPercent full, any command
// that adds a record evicts visitors. A visitor's counts are first added to the hunt's PastVisits.
//
// A visitor that has an uncollected prize stays, because only its phone can show the prize. Expire erases its personal
// data all the same, and leaves its token valid.
//
// Deleting has two costs. A flood that imitates real play shortens the time for which real visitors may be idle, and a
// registration that is retried after the deletion counts as another visit.
func init() {
	registerCommand[ImportVisits](commandKind{number: 50, optionalKey: true, optionalTeam: true})
}

const (
	// evictPercent is how full a partition's share of the hunt's budget must be before visitors are evicted. It is
	// below LargeTeamPercent, so visitors never cause a rejection.
	evictPercent = 70
	// maxEvictions bounds the work of one command. That many evictions free more memory than a record adds, so a hunt
	// also shrinks to a budget that was lowered.
	maxEvictions = 64
)

// keepsWinners reports whether a visitor with an uncollected prize stays. Replicas of version 2.1 delete it.
func (h *hunt) keepsWinners() bool { return h.level() >= 7 }

// canEvict reports whether a team's new record needs room, and deleting other visitors would make some. It is asked
// once a command has decided on rec. If it is true, the budget does not reject the command, and evict runs after the
// commit.
func (h *hunt) canEvict(team fsm.TeamID, rec *record, now fsm.Time) bool {
	return h.Rules.Visitors && len(rec.events) > 0 && rec.rewrite == nil &&
		h.scratch.usage.Percent() >= evictPercent && h.Visitors.NextToEvict(now, team, h.keepsWinners()) != nil
}

// evict deletes up to maxEvictions visitors, until the budget is less than evictPercent full or no visitor can be
// evicted. It never deletes the team except. Eviction is part of the command that needs the room, because a flood could
// outpace a background job.
//
// The files of the visitors' photos lose their references, and are later collected like any other unreferenced file.
func (h *hunt) evict(tx *partition.Tx, except fsm.TeamID, now fsm.Time) {
	for range maxEvictions {
		t := h.Visitors.NextToEvict(now, except, h.keepsWinners())
		if t == nil || tx.Usage().Percent() < evictPercent {
			return
		}
		h.deleteVisitor(tx, t)
	}
}

// deleteVisitor adds t's counts to the hunt's PastVisits, and then removes t along with the judges' claims on its
// items. It returns the references to t's photos.
func (h *hunt) deleteVisitor(tx *partition.Tx, t *state.Team) []partition.Blob {
	tx.SaveState()
	h.CountVisit(&h.PastVisits, t)
	h.Claims = slices.DeleteFunc(h.Claims, func(held index.Claim) bool { return held.Team == t.ID })
	return tx.Remove(t.ID, TagProgress|TagRewritten)
}

// wasVisitor reports whether id may belong to a deleted visitor. Visitors leave no tombstones, so in a hunt that has or
// has had visitors, the result is true for the id of every team that does not exist. Such an id is treated like that of
// a deleted team, so its tokens count as revoked.
func (h *hunt) wasVisitor(id fsm.TeamID) bool {
	neverHadVisitors := !h.Rules.Visitors && h.PastVisits.Visitors == 0
	if id == "" || neverHadVisitors {
		return false
	}
	_, exists := h.Teams.Get(id)
	return !exists
}

// ImportVisits sets the counts of deleted visitors from an archive; its result is empty. It has no effect if the
// partition already has such counts, so it needs no idempotency key. Its Team only selects the partition.
type ImportVisits struct {
	partition.Envelope `cbor:"-"`
	Visits             view.Visits `cbor:"1,keyasint,omitempty"`
}

// maxImportedCount keeps sums of imported counts far from overflow.
const maxImportedCount = 1 << 30

func (cmd *ImportVisits) validate() *fsm.Error {
	v := &cmd.Visits
	counts := append([]int{v.Visitors, v.Finished}, v.Submissions...)
	for _, d := range v.Days {
		counts = append(counts, d.Visitors, d.Finished)
	}
	for _, c := range v.Clues {
		if !fsm.ValidID(string(c.ID)) {
			return fsm.Errorf(fsm.Invalid, "%.64q is not a valid clue id", c.ID)
		}
		counts = append(counts, c.Solved, c.Attempts, c.Stopped)
	}
	if v.Visitors == 0 || slices.Min(counts) < 0 || slices.Max(counts) > maxImportedCount ||
		len(v.Days) > view.MaxVisitDays || len(v.Submissions) > int(view.Verdicts) {
		return fsm.Errorf(fsm.Invalid, "the counts of deleted visitors are out of range")
	}
	return checkClueCount(len(v.Clues))
}

func (*ImportVisits) decide(_ *hunt, _ *state.Team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now), nil
}

func (cmd *ImportVisits) apply(h *hunt, _ *state.Team, _ fsm.Time) partition.Tags {
	if h.PastVisits.Visitors == 0 {
		h.PastVisits.Add(&cmd.Visits)
	}
	return 0
}

func (*ImportVisits) matches(*hunt, *record) bool { return true }

func (*ImportVisits) result(*hunt, *state.Team, *record) any { return &struct{}{} }
