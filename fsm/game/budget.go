package game

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// As a partition's share of the hunt's budget fills, writes stop in this order, so that a few teams
// cannot use up the room of the others. Then come partition.PlayPercent and, at 100, the staff.
const (
	WarnPercent      = 50 // organizers are warned
	LargeTeamPercent = 75 // teams with more than largeTeam bytes and a hundredth of the share stop playing
	newTeamPercent   = 90 // registrations and archives stop

	largeTeam = 32 << 10
)

var errLargeTeam = fsm.Errorf(fsm.BudgetExceeded, "the hunt's storage budget is nearly used up, and the rest is kept "+
	`for teams that have stored less; an admin can raise it in the console or with "cairn hunt budget"`)

// checkBudget returns BudgetExceeded if there is no room for what cmd has decided. It ignores the size
// of a new record, which would reveal a verdict.
func checkBudget(u partition.Usage, cmd Command, t *team, rec *record) *fsm.Error {
	if rec.rewrite != nil {
		u.Used += rec.rewrite.growth
	} else if len(rec.events) == 0 {
		return nil
	}
	percent := u.Percent()
	if percent < LargeTeamPercent {
		return nil
	}
	limit := 100
	switch {
	case t == nil || rec.rewrite != nil && rec.rewrite.growth > 0:
		limit = newTeamPercent
	case rec.rewrite != nil: // a deletion, reset or erasure
		return nil
	case commands[commandIndex.of(cmd)].player:
		if percent < partition.PlayPercent && t.memory > max(largeTeam, u.Share/100) {
			return errLargeTeam
		}
		limit = partition.PlayPercent
	}
	if percent >= limit {
		return partition.ErrBudget
	}
	return nil
}

// Bytes of heap, with index entries and typical unused capacity. TestAccountedMemory compares them
// with the real heap. They affect the results of commands, so all replicas must have the same.
const (
	teamMemory       = 1100
	tombstoneMemory  = 400
	divisionMemory   = 400 // a team may be the only one of its division
	itemMemory       = 256
	hintMemory       = 80
	chargeMemory     = 48
	adjustmentMemory = 88
	correctionMemory = 24
	acceptanceMemory = 8
	requestMemory    = 10

	clueMemory   = 480 // in the rules
	clueIDMemory = 200 // in the dictionary
	gateMemory   = 80
	condMemory   = 64
	stopMemory   = 16
	bonusMemory  = 32

	// freeRulesMemory of each partition's copy of the rules is not charged, so that the usage of an
	// ordinary hunt does not grow with the cluster.
	freeRulesMemory = 2 << 20
	// Beyond freeWork, a unit of work is charged as a byte, so the budget bounds the time of a restore too.
	freeWork = 1 << 14
)

// Memory implements partition.Hunt.
func (h *hunt) Memory() (used, budget int64) { return h.teamsMemory + h.rulesMemory, h.rules.Budget }

// estimateMemory takes constant time.
func (t *team) estimateMemory() int64 {
	n := teamMemory + int(t.retained) + max(0, int(t.work)-freeWork)
	n += (t.journal.Size() + len(t.id) + len(t.name) + len(t.meta)) * 5 / 4 // see partition.Grow
	n += t.clues.size()*7/4 + itemMemory*len(t.items) + hintMemory*len(t.hints) + chargeMemory*len(t.charges)
	n += adjustmentMemory*len(t.adjustments) + correctionMemory*len(t.corrections) + requestMemory*len(t.retired)
	if t.division != "" {
		n += divisionMemory + len(t.division)
	}
	return int64(n)
}

// estimateMemory counts the requests twice, because the journal has them too.
func (e *deleted) estimateMemory() int64 {
	return int64(tombstoneMemory + 2*requestMemory*len(e.retired))
}

func sumTeamsMemory(h *hunt) (sum int64) {
	for t := range h.allTeams() {
		sum += t.memory
	}
	for _, gone := range h.deleted.Values() {
		sum += gone.estimateMemory()
	}
	return sum
}

// estimateRules returns the bytes that a partition is charged for rules, and for what earlier versions have left.
func estimateRules(compiled *rules.Hunt, past *huntState) int64 {
	n := 0
	for i := range compiled.Clues {
		clue := &compiled.Clues[i]
		n += clueMemory + 8*len(clue.Parts.IDs) + bonusMemory*int(clue.Bonuses)
		for _, hint := range clue.Hints {
			n += hintMemory + len(hint.ID)
		}
		clue.Unlock.Visit(func(*rules.Cond) { n += 2 * condMemory }) // its gate has a copy
	}
	for _, id := range past.Dict {
		n += clueIDMemory + 2*len(id)
	}
	for i := range past.Revisions {
		rev := &past.Revisions[i]
		n += gateMemory*len(rev.Gates) + 8*len(rev.Scoring.Points)
		for j := range rev.Gates {
			rev.Gates[j].Cond.Visit(func(*rules.Cond) { n += condMemory })
		}
		for _, r := range rev.Routes {
			n += stopMemory * len(r.Stops)
		}
	}
	return int64(max(0, n-freeRulesMemory))
}

// RulesMemory returns the bytes that each partition is charged for r as the first version of a hunt.
func RulesMemory(r *rules.Hunt) int64 { return estimateRules(r, new(huntState)) }

// RulesMemoryIn is like Memory for the next version of a hunt in m.
func RulesMemoryIn(r *rules.Hunt, m *partition.Machine, ref fsm.HuntRef) int64 {
	if h := NewReader(m, ref).hunt; h != nil {
		return estimateRules(r, &h.durable)
	}
	return RulesMemory(r)
}
