package show

import (
	"time"

	"cairn/fsm"
)

// The game uses zero for an absent value. The API omits it, and has no null.

// Time returns nil for the zero Time.
func Time(t fsm.Time) *fsm.Time {
	if t == 0 {
		return nil
	}
	return &t
}

// Duration returns "" for zero.
func Duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// Elapsed returns "" for a team that has not finished.
func Elapsed(elapsed time.Duration, finished bool) string {
	if !finished {
		return ""
	}
	return elapsed.String()
}

// List maps a slice. The result is never nil, so it encodes as a JSON array.
func List[From, To any](list []From, f func(*From) To) []To {
	out := make([]To, len(list))
	for i := range list {
		out[i] = f(&list[i])
	}
	return out
}
