package client_test

import (
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func TestReasonOfProblem(t *testing.T) {
	for _, tt := range []struct {
		code, reason, detail string
		want                 fsm.Reason
	}{
		{"unavailable", "starting", "any text", fsm.ReasonStarting},
		{"unavailable", "", "no leader", ""},

		// These are the responses of version 1.1.0.
		{"unavailable", "", "this node is starting: found 2 of 3 nodes", fsm.ReasonStarting},
		{"conflict", "", "late play needs feature level 3, but the cluster is at level 2", fsm.ReasonUpgradePending},
		{
			"forbidden", "",
			"this node serves the administration of the cluster only at its --admin address; use that address",
			fsm.ReasonAdminAddress,
		},
	} {
		err := client.ProblemError(&rest.Problem{Code: tt.code, Reason: tt.reason, Detail: tt.detail})
		if got := fsm.ReasonOf(err); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.detail, got, tt.want)
		}
	}
}
