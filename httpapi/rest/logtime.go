package rest

import "cairn/fsm"

// HuntTime compares a hunt's time with the server's clock.
type HuntTime struct {
	Now     fsm.Time `json:"now"`                // the server's clock
	LogTime fsm.Time `json:"log_time,omitempty"` // the latest time given to a request of the hunt; absent before the first
	// Ahead is true if log_time is more than a minute after now. The hunt's timers then stand still.
	Ahead bool `json:"ahead"`
	// MovedBackSeconds is how far this request has moved log_time back. It is absent if nothing was repaired.
	MovedBackSeconds int64 `json:"moved_back_seconds,omitempty"`
}
