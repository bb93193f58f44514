package show

import "cairn/fsm"

// Prize is a prize and what is left of it.
type Prize struct {
	ID        string     `json:"id"`                  // unique in the hunt
	Title     string     `json:"title"`               // what a team wins
	Clue      fsm.ClueID `json:"clue,omitempty"`      // for organizers: the clue that wins it
	Count     int        `json:"count"`               // how many there are in all
	HasCodes  bool       `json:"has_codes,omitempty"` // each winner gets a voucher code
	Suspended bool       `json:"suspended,omitempty"` // solves stay pending until an organizer resumes it
	ByStaff   bool       `json:"by_staff,omitempty"`  // no clue wins it; organizers give it to teams of their choice

	// Left is how many can still be won. During a freeze only organizers get it.
	Left *int `json:"left,omitempty"`

	PerAddress int `json:"per_address,omitempty"` // for organizers: the wins from one address that need no approval

	Won           int      `json:"won,omitempty"`             // for organizers: how many teams hold it
	Collected     int      `json:"collected,omitempty"`       // for organizers: how many of those have collected it
	Winners       []Winner `json:"winners,omitzero"`          // for organizers: the first 100
	NextPageToken string   `json:"next_page_token,omitempty"` // pass it to listPrizeWinners for the others
}

// Winner is a team that has won a prize.
type Winner struct {
	Number      int        `json:"number"`                 // from 1, in the order of winning; also the position of its code
	Team        fsm.TeamID `json:"team"`                   // the team's id
	TeamName    string     `json:"team_name,omitempty"`    // its current name; absent if it was deleted or cannot be read
	At          fsm.Time   `json:"at"`                     // when it won
	Code        string     `json:"code,omitempty"`         // for organizers: its voucher
	CollectedAt *fsm.Time  `json:"collected_at,omitempty"` // when staff handed it over
	Revoked     bool       `json:"revoked,omitempty"`      // an organizer has taken it back
	Awarded     bool       `json:"awarded,omitempty"`      // staff gave it

	// Warnings are reasons to check before handing the prize over: the team is disqualified or was deleted, it no
	// longer has an accepted solve, the hunt was restored from a backup that may lack an earlier collection, or the
	// team could not be read.
	Warnings []string `json:"warnings,omitempty" enum:"disqualified,deleted,solve_rejected,restored,unverified"`
}

// Collection is the result of marking a prize as collected.
type Collection struct {
	Prize            string `json:"prize"`                       // the prize's id
	Title            string `json:"title"`                       // what to hand over
	Winner           Winner `json:"winner"`                      // to whom
	AlreadyCollected bool   `json:"already_collected,omitempty"` // a request with another key was first; do not hand it over again
}

// Candidate is a team that could be given a prize.
type Candidate struct {
	Team     fsm.TeamID `json:"team"`                // the team's id
	TeamName string     `json:"team_name"`           // its name
	SolvedAt *fsm.Time  `json:"solved_at,omitempty"` // when it solved the prize's clue
}

// HeldWins are the wins from one network address that wait for approval.
type HeldWins struct {
	Teams int       `json:"teams"` // how many teams wait
	First Candidate `json:"first"` // the one that solved first; name it to approve them all
}
