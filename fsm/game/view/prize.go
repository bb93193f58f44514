package view

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// PrizeState is a team's outcome for a prize.
type PrizeState uint8

const (
	PrizePending PrizeState = iota
	PrizeWon
	PrizeMissed
)

// String returns the state's name in the API.
func (s PrizeState) String() string { return nameOf(s, "pending", "won", "missed") }

// TeamPrize is a prize as a team's partition knows it.
type TeamPrize struct {
	ID        string     `cbor:"1,keyasint,omitempty"`
	State     PrizeState `cbor:"2,keyasint,omitempty"`
	Number    uint32     `cbor:"3,keyasint,omitempty"` // see Winner; it reveals a count, so teams do not get it
	Revoked   bool       `cbor:"4,keyasint,omitempty"`
	Collected bool       `cbor:"5,keyasint,omitempty"`
	// Version is the version of the hunt under which the prize is pending, or from which it has the team's code.
	Version    uint64 `cbor:"6,keyasint,omitempty"`
	Generation uint32 `cbor:"7,keyasint,omitempty"` // see Claimant

	// The serving node sets these.
	Title  string     `cbor:"8,keyasint,omitempty"`
	Clue   fsm.ClueID `cbor:"9,keyasint,omitempty"`
	Code   string     `cbor:"10,keyasint,omitempty"`
	Ticket string     `cbor:"11,keyasint,omitempty"`
}

// Claimant identifies a team to a prize's owner.
type Claimant struct {
	Team fsm.TeamID `cbor:"1,keyasint,omitempty"`
	// Generation is that of the team's first token, which distinguishes it from a deleted team with the same id.
	Generation uint32 `cbor:"2,keyasint,omitempty"`
}

// Winner is an entry of a prize's ledger.
type Winner struct {
	Claimant    `cbor:"1,keyasint,omitempty"`
	Number      uint32   `cbor:"2,keyasint,omitempty"` // from 1, and never reused; also the position of its code
	At          fsm.Time `cbor:"3,keyasint,omitempty"`
	CollectedAt fsm.Time `cbor:"4,keyasint,omitempty"`
	Collector   uint64   `cbor:"5,keyasint,omitempty"` // identifies the request that collected it
	Revoked     bool     `cbor:"6,keyasint,omitempty"`
	Delivered   bool     `cbor:"7,keyasint,omitempty"` // the team's journal has all of the above
	Released    bool     `cbor:"8,keyasint,omitempty"` // the revocation has been delivered
}

// PrizeStatus is the state of a prize's ledger. It is zero until the ledger's first change.
type PrizeStatus struct {
	Issued    uint32 `cbor:"1,keyasint,omitempty"` // the highest number that was assigned or written off
	Released  uint32 `cbor:"2,keyasint,omitempty"` // see Winner
	Won       uint32 `cbor:"3,keyasint,omitempty"` // winners that are not revoked
	Collected uint32 `cbor:"4,keyasint,omitempty"` // of those

	Fenced     uint64 `cbor:"5,keyasint,omitempty"` // no claim is decided up to this version of the hunt
	Reconciled uint64 `cbor:"6,keyasint,omitempty"` // the last rules.Hunt.Recovered for which that was done
	Resumed    uint64 `cbor:"7,keyasint,omitempty"` // likewise
}

// Used returns how much of the prize's count is not available.
func (s *PrizeStatus) Used(p rules.Prize) uint32 {
	if p.Codes {
		return s.Issued
	}
	return s.Issued - s.Released
}

// Left returns how many more teams can win the prize.
func (s *PrizeStatus) Left(p rules.Prize) uint32 {
	return min(p.Count-min(s.Used(p), p.Count), rules.MaxWinners-s.Issued)
}

// Ledger is the response of a prize's owner to a command or a query.
type Ledger struct {
	PrizeStatus `cbor:"1,keyasint,omitempty"`
	Version     uint64   `cbor:"2,keyasint,omitempty"` // of the rules in the owner's partition
	Winners     []Winner `cbor:"3,keyasint,omitempty"` // those that the request concerns
	Gone        bool     `cbor:"4,keyasint,omitempty"` // the other teams of a claim have missed the prize
	Undelivered int      `cbor:"5,keyasint,omitempty"` // the number of such winners
}

// GetLedger returns a prize's status, and its winners with numbers above After.
type GetLedger struct {
	Prize       string `cbor:"1,keyasint,omitempty"`
	After       uint32 `cbor:"2,keyasint,omitempty"`
	Limit       int    `cbor:"3,keyasint,omitempty"`
	Undelivered bool   `cbor:"4,keyasint,omitempty"` // selects only those
}

func (GetLedger) Number() Number[*Ledger] { return 80 }
func (q GetLedger) InRange() bool         { return validLimit(q.Limit) }

// PendingClaim is a solve for which a prize is pending.
type PendingClaim struct {
	Claimant `cbor:"1,keyasint,omitempty"`
	SolvedAt fsm.Time `cbor:"2,keyasint,omitempty"`
}

// Compare orders claims by the time of their solves.
func (c PendingClaim) Compare(other PendingClaim) int {
	return cmp.Or(cmp.Compare(c.SolvedAt, other.SolvedAt), cmp.Compare(c.Team, other.Team))
}

// ListPendingClaims returns the first rules.MaxPrizeBatch of a prize's pending claims. It is Unavailable if another
// version of the hunt is installed.
type ListPendingClaims struct {
	Prize   string `cbor:"1,keyasint,omitempty"`
	Version uint64 `cbor:"2,keyasint,omitempty"`
}

func (ListPendingClaims) Number() Number[[]PendingClaim] { return 81 }

// ListRecordedWinners returns the first rules.MaxPrizeBatch teams after an id whose own journals say that they have
// won a prize.
type ListRecordedWinners struct {
	Prize string     `cbor:"1,keyasint,omitempty"`
	After fsm.TeamID `cbor:"2,keyasint,omitempty"`
}

func (ListRecordedWinners) Number() Number[[]Winner] { return 82 }

// GetTeamNames returns the name of each team, or "" unless the partition has it.
type GetTeamNames struct {
	Teams []Claimant `cbor:"1,keyasint,omitempty"`
}

func (GetTeamNames) Number() Number[[]string] { return 83 }
func (q GetTeamNames) InRange() bool          { return validLimit(len(q.Teams)) }
