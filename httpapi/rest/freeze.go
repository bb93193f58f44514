package rest

import "cairn/fsm"

// Freeze is the body of a request to freeze a hunt's leaderboard.
type Freeze struct {
	At *fsm.Time `json:"at,omitempty"` // when the freeze begins, which may be in the past or the future; now by default
}
