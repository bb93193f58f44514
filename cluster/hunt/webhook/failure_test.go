package webhook

import (
	"errors"
	"testing"

	"cairn/fsm/message"
)

func TestFailureMessage(t *testing.T) {
	for _, err := range []error{errStatus(503), errTimeout, errors.New("connection refused")} {
		if got := FailureMessage(err.Error()); got != message.Of(err) {
			t.Errorf("%v: got the spans %q", err, got.Spans)
		}
	}
}
