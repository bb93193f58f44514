package client

import (
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestHarmfulPathsAreNotSent uses a client without a node, so any attempt to send would fail in another way.
func TestHarmfulPathsAreNotSent(t *testing.T) {
	c := new(Client)
	_, dots := Call(t.Context(), c, rest.DeleteTeam, rest.TeamPath{Hunt: "h", Team: ".."}, nil)
	_, secret := Call(t.Context(), c, rest.RevokeToken, rest.TokenPath{ID: "cairn_o_" + strings.Repeat("s", 32)}, nil)

	for _, err := range []error{dots, secret} {
		if fsm.KindOf(err) != fsm.Invalid || !strings.HasSuffix(err.Error(), "nothing was sent") {
			t.Errorf("got %v", err)
		}
	}
}
