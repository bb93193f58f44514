package state

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// What the quota charges for indexes and derived state.
const (
	BytesPerRecord = 16
	bytesPerClue   = 104
)

// Size returns the bytes that count against the quota.
func (t *Team) Size() int { return int(t.Stored) + bytesPerClue*t.Clues.Len() }

// quota returns the Size at which a team's requests are rejected, if their token has the given generation. Each new
// token of a team has the next generation. Only the first token of a self-registered team has the small quota, so an
// organizer lifts it by issuing a new token.
func (t *Team) quota(generation uint32) int {
	if t.Restricted(generation) {
		return min(rules.OpenQuota+rules.SolveQuota*int(t.Solves), rules.MaxHistory)
	}
	return rules.MaxHistory
}

// Restricted reports whether a generation is that of a self-registered team's first token, which anyone can obtain.
func (t *Team) Restricted(generation uint32) bool { return t.Public && generation == t.FirstGeneration }

// CheckQuota returns AttemptsExhausted if t has used up its storage. It must be called before an answer is judged:
// rejecting only wrong answers would reveal the verdict for free.
func (t *Team) CheckQuota(generation uint32) *fsm.Error {
	switch {
	case t.Size() >= rules.MaxHistory:
		return fsm.Errorf(fsm.AttemptsExhausted, "the team's submissions have reached the limit of %d MiB",
			rules.MaxHistory>>20)
	case t.Size() >= t.quota(generation):
		return fsm.Errorf(fsm.AttemptsExhausted,
			"the team has used the storage of a self-registered team; ask an organizer for a new token")
	}
	return nil
}

// NearQuota reports whether t has used three quarters of its submissions or of its storage. From then on, guesses that
// only repeat earlier ones are rejected, which keeps the remaining room for new answers.
func (t *Team) NearQuota(generation uint32) bool {
	return t.Submissions() >= rules.MaxSubmissions/4*3 || t.Size() >= t.quota(generation)/4*3
}

// Folding a journal takes linear time, except where an event visits or copies a list of the team. Such events add to
// Team.work, whose unit is the time to visit one element.
const (
	// MaxWork is the work at which a team accepts no more records, from commands or from an archive.
	// Playing MaxClues clues takes at most a fifth of it.
	MaxWork = 1 << 22
	// BytesPerWork is how much memory can be moved in one unit.
	BytesPerWork = 512
)

func (t *Team) AddWork(units int) { t.work += int32(units) }

func (t *Team) CheckWork() *fsm.Error {
	if t.work >= MaxWork {
		return errTooMuchWork
	}
	return nil
}

var errTooMuchWork = fsm.Errorf(fsm.TooLarge,
	"the team's history has too many corrections; an organizer must reset or delete it")

// CheckRoom returns an error if t's history has no room for the record of another command. Only essential commands get
// the last 64th of MaxWork and of the journal, so that a team with a full history can still record its prizes, and have
// its tokens revoked.
func (t *Team) CheckRoom(essential bool) *fsm.Error {
	switch {
	case essential:
		return t.CheckWork()
	case t.work >= MaxWork/64*63:
		return errTooMuchWork
	case t.Journal.Len() >= partition.MaxRecords/64*63, t.Journal.Size() >= partition.MaxJournal/64*63:
		return partition.ErrJournalFull
	}
	return nil
}

// Bytes of heap, with index entries and typical unused capacity. TestAccountedMemory compares them
// with the real heap. They affect the results of commands, so all replicas must have the same.
const (
	teamMemory       = 1100
	TombstoneMemory  = 400
	divisionMemory   = 400 // a team may be the only one of its division
	rareMemory       = 256
	itemMemory       = 256
	hintMemory       = 80
	chargeMemory     = 80
	purchaseMemory   = 56
	releaseMemory    = 20
	queuedMemory     = 56
	lateMemory       = 16
	wrongMemory      = 10
	wrongTermsMemory = 56
	adjustmentMemory = 88
	correctionMemory = 24
	AcceptanceMemory = 8
	RequestMemory    = 10

	clueMemory          = 480 // in the rules
	clueIDMemory        = 200 // in the dictionary
	pricesMemory        = 80  // of a clue
	hintPriceMemory     = 48
	pastPriceMemory     = 128 // with its encoding
	divisionRoundMemory = 48
	gateMemory          = 80
	condMemory          = 64
	stopMemory          = 16
	bonusMemory         = 32

	// freeRulesMemory of each partition's copy of the rules is not charged, so that the usage of an
	// ordinary hunt does not grow with the cluster.
	freeRulesMemory = 2 << 20
	// Beyond freeWork, a unit of work is charged as a byte, so the budget bounds the time of a restore too.
	freeWork = 1 << 14
)

// EstimateMemory returns the bytes of heap that the hunt's budget is charged for t. It takes constant time.
func (t *Team) EstimateMemory() int64 {
	n := teamMemory + int(t.Retained) + max(0, int(t.work)-freeWork)
	n += t.Journal.CellsSize() * 9 / 8                                        // allocations are rounded up
	n += (t.Journal.Size() + len(t.ID) + len(t.Name) + len(t.Meta())) * 5 / 4 // see partition.Grow
	n += t.Clues.Size()*7/4 + itemMemory*len(t.Items) + hintMemory*len(t.Hints) + chargeMemory*len(t.Charges)
	n += wrongMemory*len(t.Wrong) + queuedMemory*len(t.Queued()) + purchaseMemory*len(t.Purchases())
	n += adjustmentMemory*len(t.Adjustments) + correctionMemory*len(t.Corrections()) + RequestMemory*len(t.Retired)
	n += len(t.Categories()) + releaseMemory*len(t.releases) + lateMemory*len(t.Late())
	if t.Division != "" {
		n += divisionMemory + len(t.Division)
	}
	return int64(n)
}

// EstimateRules returns the bytes that a partition is charged for rules, and for what earlier versions have left.
func EstimateRules(compiled *rules.Hunt, past *History) int64 {
	n := 0
	for clue := range compiled.AllClues() {
		n += divisionRoundMemory * (len(clue.NotInDivisions) + 2*len(clue.Released))
		n += clueMemory + 8*len(clue.Parts.IDs) + bonusMemory*int(clue.Bonuses)
		for _, hint := range clue.Hints {
			n += hintMemory + hintPriceMemory + 2*len(hint.ID) + len(hint.Requires)
		}
		clue.Unlock.Visit(func(*rules.Cond) { n += 2 * condMemory }) // its gate has a copy
	}
	for _, id := range past.Dict {
		n += clueIDMemory + pricesMemory + 2*len(id)
	}
	for i := range past.Prices {
		n += pastPriceMemory + 2*len(past.Prices[i].Key.Hint)
	}
	for _, d := range compiled.Divisions {
		n += divisionRoundMemory * len(d.Rounds)
	}

	for i := range past.Revisions {
		rev := &past.Revisions[i]
		n += gateMemory*len(rev.Gates) + 8*len(rev.Scoring.Points) + stopMemory*len(rev.Pauses)
		for j := range rev.Scoring.Prices {
			n += pricesMemory + hintPriceMemory*len(rev.Scoring.Prices[j].Hints)
		}
		for j := range rev.Gates {
			n += divisionRoundMemory * len(rev.Gates[j].Released)
			rev.Gates[j].Cond.Visit(func(*rules.Cond) { n += condMemory })
		}
		for _, d := range rev.Divisions {
			n += divisionRoundMemory * len(d.Rounds)
		}
		for _, r := range rev.Routes {
			n += stopMemory * len(r.Stops)
		}
	}
	return int64(max(0, n-freeRulesMemory))
}
