package live

import (
	"time"

	"cairn/fsm"
)

// The hub pushes timeline entries as staff see them. In a hunt that withholds its verdicts, a team's event stream
// therefore uses a push only as the signal to read its own timeline. When the verdicts are released, the past entries
// change, and the stream sends a reset.

// withheldTimeline is what a Stream knows about the verdicts that its team's timeline lacks.
type withheldTimeline struct {
	until   fsm.Time    // view.Tail.WithheldUntil of the last read
	version uint64      // of the hunt, at that read
	timer   *time.Timer // wakes the stream at until; nil if it was never needed
}

func (w *withheldTimeline) stop() {
	if w.timer != nil {
		w.timer.Stop()
	}
}

// mayWithhold reports whether the team's timeline lacked its verdicts at the last read, or may lack them now.
func (s *Stream) mayWithhold() bool {
	return s.withheld.until != 0 || s.session.Hunt().Document.VerdictsAfterEnd
}

// mayHaveEnded reports whether an edit, a change of state or the time may have ended the test, or reopened it.
func (s *Stream) mayHaveEnded() bool {
	isDue := s.withheld.until != 0 && s.withheld.until <= s.hub.meta.Now()
	return isDue || s.withheld.version != s.session.Version()
}

// wakeAtEnd makes the stream poll at the scheduled end of the test.
func (s *Stream) wakeAtEnd() {
	w := &s.withheld
	w.stop()
	if w.until != 0 && w.until != fsm.Never {
		wait := w.until.Std().Sub(s.hub.meta.Now().Std())
		w.timer = time.AfterFunc(min(max(wait, minTimerWait), maxSleep), s.mailbox.wake)
	}
}
