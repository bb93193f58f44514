package meta

import (
	"testing"

	"cairn/fsm"
)

// TestMalformedResponse checks that a proposal is not reported as failed when its response cannot be decoded.
func TestMalformedResponse(t *testing.T) {
	if _, err := proposeMethod.DecodeResponse([]byte{0x80}); fsm.KindOf(err) != fsm.OutcomeUnknown {
		t.Errorf("got %s (%v), want OutcomeUnknown", fsm.KindOf(err), err)
	}
}
