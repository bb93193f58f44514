package rest

import "cairn/fsm"

// NewSkip is a request to give up a clue.
type NewSkip struct {
	Clue   fsm.ClueID `json:"clue"`
	Player string     `json:"player,omitempty"`
}

// Skip is the response to NewSkip. Cost, Penalty and Unlocked are the effects of this
// request: none if the team had already solved or skipped the clue.
type Skip struct {
	Clue     fsm.ClueID   `json:"clue"`
	Cost     int64        `json:"cost"`
	Penalty  string       `json:"penalty,omitempty"` // a Go duration
	Score    int64        `json:"score"`
	Unlocked []fsm.ClueID `json:"unlocked"`
	Replayed bool         `json:"replayed"`
}
