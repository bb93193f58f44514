package show

import "cairn/fsm"

// Prize is a prize and what is left of it.
type Prize struct {
	ID        string     `json:"id"`                  // unique in the hunt
	Title     string     `json:"title"`               // what a team wins
	Clue      fsm.ClueID `json:"clue,omitempty"`      // for organizers: the clue that wins it
	Count     int        `json:"count"`               // how many there are in all
	Left      *int       `json:"left,omitempty"`      // how many can still be won; during a freeze only for organizers
	HasCodes  bool       `json:"has_codes,omitempty"` // each winner gets a voucher code
	Suspended bool       `json:"suspended,omitempty"` // solves stay pending until an organizer resumes it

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
}

// Collection is the result of marking a prize as collected.
type Collection struct {
	Prize            string `json:"prize"`                       // the prize's id
	Title            string `json:"title"`                       // what to hand over
	Winner           Winner `json:"winner"`                      // to whom
	AlreadyCollected bool   `json:"already_collected,omitempty"` // a request with another key was first; do not hand it over again
}
