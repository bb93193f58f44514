package live

import (
	"testing"

	"cairn/fsm/game/view"
)

// A needless Poll costs a goroutine and a turn, and keeps the client's next guess from being sent with its changes.
func TestOnlyGuessesThatTheClientLacksSignalReady(t *testing.T) {
	for name, tc := range map[string]struct {
		reported  []uint32 // the positions of the guesses that the hub reports; the client's own is the first
		wantReady bool
	}{
		"its own":                {[]uint32{1}, false},
		"its own and teammate's": {[]uint32{1, 2}, true},
	} {
		m := &mailbox{ready: make(chan struct{}, 1)}
		m.holdGuesses()
		for _, seq := range tc.reported {
			guess := new(view.Submission)
			guess.Effect.Seq = seq
			m.addGuess(guess)
		}
		m.setPosition(0, 1)
		m.releaseGuesses()

		if ready := len(m.ready) > 0; ready != tc.wantReady {
			t.Errorf("%s: ready is %v", name, ready)
		}
	}
}
