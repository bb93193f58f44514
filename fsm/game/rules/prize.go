package rules

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
)

// Limits of prizes.
const (
	MaxPrizes     = 16
	MaxPrizeCount = 100_000
	// MaxPrizeRank is the last rank that can win a prize. One command awards all of them.
	MaxPrizeRank = 500
	// MaxCollectionUndos limits how often the collection of one win is undone.
	MaxCollectionUndos = 20
	// MaxWinners includes those whose prize was taken back. One record of a journal can hold them all.
	MaxWinners = 120_000
	// MaxPrizeBatch limits the teams of one command or query.
	MaxPrizeBatch = 512
	// WinnerMemory is the bytes of the hunt's budget that are set aside for each possible winner.
	WinnerMemory = 256
)

// Prize goes to the first Count competing teams that solve Clue, or else to teams that are chosen by their ranks.
type Prize struct {
	ID    string     `cbor:"1,keyasint,omitempty"`
	Clue  fsm.ClueID `cbor:"2,keyasint,omitempty"`
	Count uint32     `cbor:"3,keyasint,omitempty"`
	// Codes means that a winner's number selects a code, so one that is taken back is not replaced.
	Codes bool `cbor:"4,keyasint,omitempty"`
	// Ranks is the number of ranks that win, in place of a Clue. No more teams hold the prize at a time, even if it
	// has further codes. Partitions do not know which ranks these are.
	Ranks uint32 `cbor:"160,keyasint,omitempty" level:"3"`
	// PerAddress is the number of wins from one network address beyond which staff must approve. 0 means no limit.
	PerAddress uint32 `cbor:"161,keyasint,omitempty" level:"3"`
}

// ByRank reports whether the prize has no clue.
func (p Prize) ByRank() bool { return p.Ranks != 0 }

// LimitsAddresses reports whether a clue wins a prize that has a limit per address. An empty clue stands for any.
func (r *Hunt) LimitsAddresses(clue fsm.ClueID) bool {
	return slices.ContainsFunc(r.Prizes, func(p Prize) bool {
		return p.PerAddress != 0 && (clue == "" || p.Clue == clue)
	})
}

const prizeOwnerPrefix = "$"

// PrizeOwner returns the id under which a prize's ledger is stored and routed. It is not a valid id of a team.
func PrizeOwner(prize string) fsm.TeamID {
	return fsm.TeamID(fmt.Sprintf("%s%016x", prizeOwnerPrefix, xxhash.Sum64String(prize)))
}

// IsPrizeOwner reports whether id has the form of a result of PrizeOwner.
func IsPrizeOwner(id fsm.TeamID) bool { return id != "" && id[:1] == prizeOwnerPrefix }

func (r *Hunt) validPrizes() bool {
	if len(r.Prizes) > MaxPrizes {
		return false
	}
	for i, p := range r.Prizes {
		repeated := slices.ContainsFunc(r.Prizes[:i], func(other Prize) bool { return other.ID == p.ID })
		hasClue := slices.ContainsFunc(r.Clues, func(c Clue) bool { return c.ID == p.Clue })
		if repeated || hasClue == p.ByRank() || !fsm.ValidID(p.ID) || p.Count > MaxPrizeCount {
			return false
		}
	}
	return true
}
