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
	// MaxWinners includes those whose prize was taken back. One record of a journal can hold them all.
	MaxWinners = 120_000
	// MaxPrizeBatch limits the teams of one command or query.
	MaxPrizeBatch = 512
	// WinnerMemory is the bytes of the hunt's budget that are set aside for each possible winner.
	WinnerMemory = 256
)

// Prize goes to the first Count competing teams that solve Clue.
type Prize struct {
	ID    string     `cbor:"1,keyasint,omitempty"`
	Clue  fsm.ClueID `cbor:"2,keyasint,omitempty"`
	Count uint32     `cbor:"3,keyasint,omitempty"`
	// Codes means that a winner's number selects a code, so one that is taken back is not replaced.
	Codes bool `cbor:"4,keyasint,omitempty"`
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
		if repeated || !hasClue || !fsm.ValidID(p.ID) || p.Count > MaxPrizeCount {
			return false
		}
	}
	return true
}
