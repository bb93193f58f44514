package rest

import "cairn/fsm"

// NewSkip is a request to give up a clue.
type NewSkip struct {
	Clue   fsm.ClueID `json:"clue"`             // the clue's id
	Player string     `json:"player,omitempty"` // who asked; the default is the name given when joining
}

// Skip is the response to NewSkip. Cost, Penalty and Unlocked are the effects of this
// request: none if the team had already solved or skipped the clue.
type Skip struct {
	Clue     fsm.ClueID   `json:"clue"`              // the clue's id
	Cost     int64        `json:"cost"`              // points charged for this request
	Penalty  string       `json:"penalty,omitempty"` // time charged for this request, as a duration
	Score    int64        `json:"score"`             // the team's score afterwards
	Unlocked []fsm.ClueID `json:"unlocked"`          // the clues that it unlocked
	Replayed bool         `json:"replayed"`          // this is the stored response to an earlier request with the same key
}
