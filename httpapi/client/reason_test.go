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
	} {
		err := client.ProblemError(&rest.Problem{Code: tt.code, Reason: tt.reason, Detail: tt.detail})
		if got := fsm.ReasonOf(err); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.detail, got, tt.want)
		}
	}
}
