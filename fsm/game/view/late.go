package view

import "cairn/fsm"

// LateAction is something that a team says it did in time, and that counts as such only if staff accept it.
type LateAction struct {
	ID uint32 `cbor:"1,keyasint,omitempty" json:"id"` // its position in the team's timeline
	// Type is guess, hint or skip for an action that was received too late to be judged. It is solve for a guess that
	// was judged, but counts at its received time instead of its claimed time. That happens if the guess was sent again
	// after a restore, if it missed the grace period in a hunt with unranked play after the end or with a late penalty,
	// or if the hunt counts claimed times but did not count this guess's.
	Type      string     `cbor:"2,keyasint,omitempty" json:"type" enum:"guess,hint,skip,solve"`
	Clue      fsm.ClueID `cbor:"3,keyasint,omitempty" json:"clue,omitempty"`   // as the phone named it; absent for a code
	Answer    string     `cbor:"4,keyasint,omitempty" json:"answer,omitempty"` // the first 64 bytes of a guess
	Media     string     `cbor:"5,keyasint,omitempty" json:"media,omitempty"`  // the id of a photo or a video
	Player    string     `cbor:"6,keyasint,omitempty" json:"player,omitempty"` // the first 64 bytes of the player's name
	ClaimedAt fsm.Time   `cbor:"7,keyasint,omitempty" json:"claimed_at"`       // when the phone says that it was made
	At        fsm.Time   `cbor:"8,keyasint,omitempty" json:"at"`               // when the server received it

	// AnswerText has the texts of the choices that the guess selects, if it does.
	AnswerText string `cbor:"-" json:"answer_text,omitempty"`

	// AfterSolutions is true if the team could read the solutions when the action was received, or had taken a hint of
	// its clue after the deadline, when hints are free.
	AfterSolutions bool `cbor:"9,keyasint,omitempty" json:"after_solutions,omitempty"`
	// Dismissed is true if staff have decided against it. It can still be accepted.
	Dismissed bool `cbor:"10,keyasint,omitempty" json:"dismissed,omitempty"`
}

// LateTeam is a team with late actions that staff have not accepted.
type LateTeam struct {
	Team      fsm.TeamID   `cbor:"1,keyasint,omitempty" json:"team"`      // the team's id
	Name      string       `cbor:"2,keyasint,omitempty" json:"name"`      // the team's name
	Undecided int          `cbor:"3,keyasint,omitempty" json:"undecided"` // the number of its actions that are not dismissed
	Actions   []LateAction `cbor:"4,keyasint,omitempty" json:"actions"`   // in the order in which they were received
}

// SilentPhone is a phone that may hold play which the server has not received.
type SilentPhone struct {
	Team       fsm.TeamID `cbor:"1,keyasint,omitempty" json:"team"`             // the team's id
	Name       string     `cbor:"2,keyasint,omitempty" json:"name"`             // the team's name
	Player     string     `cbor:"3,keyasint,omitempty" json:"player,omitempty"` // the first 64 bytes of the player's name
	ReportedAt fsm.Time   `cbor:"4,keyasint,omitempty" json:"reported_at"`      // when it last had nothing left to send
}

// ImplausibleSolve is a solve that counts at a time which its phone has claimed, and which is hard to believe.
type ImplausibleSolve struct {
	Team       fsm.TeamID `cbor:"1,keyasint,omitempty" json:"team"`        // the team's id
	Name       string     `cbor:"2,keyasint,omitempty" json:"name"`        // the team's name
	Clue       fsm.ClueID `cbor:"3,keyasint,omitempty" json:"clue"`        // the clue's id
	UnlockedAt fsm.Time   `cbor:"4,keyasint,omitempty" json:"unlocked_at"` // when the team got the clue
	PlayedAt   fsm.Time   `cbor:"5,keyasint,omitempty" json:"played_at"`   // when the solve counts
	At         fsm.Time   `cbor:"6,keyasint,omitempty" json:"at"`          // when the server received the guess
}

// LateScan is one step of a scan over a partition's teams.
type LateScan struct {
	Teams       []LateTeam         `cbor:"1,keyasint,omitempty"` // without their actions
	Phones      int                `cbor:"2,keyasint,omitempty"` // the number of phones that have reported
	Silent      []SilentPhone      `cbor:"3,keyasint,omitempty"`
	Implausible []ImplausibleSolve `cbor:"4,keyasint,omitempty"` // at most one for each team
	Next        fsm.TeamID         `cbor:"5,keyasint,omitempty"` // where to continue; empty at the end

	// AfterSolutions counts the teams that have an unjudged action with LateAction.AfterSolutions.
	AfterSolutions int `cbor:"6,keyasint,omitempty"`
	// NeedGrace counts the teams whose phones may hold play that would count, unless the hunt is closed now. It is 0
	// without ScanLatePlay.Closing.
	NeedGrace int `cbor:"150,keyasint,omitempty"`
}

// ScanLatePlay examines a bounded number of the teams whose ids follow After.
type ScanLatePlay struct {
	After    fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Restored fsm.Time   `cbor:"2,keyasint,omitempty"`   // when the hunt was last restored from a backup, or 0
	Closing  bool       `cbor:"150,keyasint,omitempty"` // see LateScan.NeedGrace
}

func (ScanLatePlay) Number() Number[LateScan] { return 150 }

// ListLateActions returns the late actions of a team that staff have not accepted, in the order in which they were
// received.
type ListLateActions struct {
	Team     fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Restored fsm.Time   `cbor:"2,keyasint,omitempty"` // as in ScanLatePlay
}

func (ListLateActions) Number() Number[[]LateAction] { return 151 }

// PhoneReport is the response to a phone's report.
type PhoneReport struct {
	At       fsm.Time `cbor:"1,keyasint,omitempty" json:"at"`       // when the server received it
	Replayed bool     `cbor:"2,keyasint,omitempty" json:"replayed"` // always false, because only the latest report is kept
}
