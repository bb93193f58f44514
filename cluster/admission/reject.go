package admission

import (
	"math/rand/v2"
	"time"

	"cairn/fsm"
)

const (
	// A retry delay is uniform between minRetry and a ceiling, which is in the range
	// from minCeiling to maxCeiling.
	minRetry   = time.Second
	minCeiling = 2 * time.Second
	maxCeiling = 32 * time.Second

	backoffWindow = time.Second
	// admittedPerRejected is the lowest tolerated ratio of admissions to rejections. A
	// rejection costs up to half as much CPU time as a submission.
	admittedPerRejected = 20
)

// Reject returns the Overloaded error for a request that exceeds a plain bound, such as the size of a pool. The error's
// retry delay is random, between one and two seconds.
func Reject(message string) *fsm.Error { return reject(message, minCeiling) }

// IsBrief reports whether err is Overloaded for a reason that passes within moments, such as a full queue or a hunt
// that is being compiled. That is so for the errors of Reject, but not for a lack of memory.
func IsBrief(err *fsm.Error) bool {
	return err != nil && err.Kind == fsm.Overloaded && err.After < minCeiling
}

func reject(message string, ceiling time.Duration) *fsm.Error {
	return &fsm.Error{Kind: fsm.Overloaded, Msg: message, After: minRetry + rand.N(ceiling-minRetry)}
}

// backoff adapts the ceiling of the retry delay so that rejecting retries does not use
// up the node's capacity. The ceiling doubles after each window with too many
// rejections, and falls by a quarter after any other window.
// The Scheduler reports each of its admissions and rejections to its backoff, under its mutex.
type backoff struct {
	ceiling            time.Duration
	start              time.Time // of the current window
	admitted, rejected int       // in the current window
}

func (b *backoff) admit(now time.Time) {
	b.advance(now)
	b.admitted++
}

func (b *backoff) reject(now time.Time, message string) error {
	b.advance(now)
	b.rejected++
	return reject(message, b.ceiling)
}

// advance adjusts the ceiling for the windows that have ended, and starts a new window if any has. Every request calls
// advance, so only the first of the ended windows can have had requests. The later windows were idle, and each lowers
// the ceiling.
func (b *backoff) advance(now time.Time) {
	windows := now.Sub(b.start) / backoffWindow
	if windows == 0 {
		return
	}

	if b.rejected*admittedPerRejected > b.admitted {
		b.ceiling = min(2*b.ceiling, maxCeiling)
		windows--
	}
	for ; windows > 0 && b.ceiling > minCeiling; windows-- {
		b.ceiling = max(b.ceiling*3/4, minCeiling)
	}

	b.start = now
	b.admitted = 0
	b.rejected = 0
}
