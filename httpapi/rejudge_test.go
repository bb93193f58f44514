package httpapi_test

import (
	"fmt"
	"slices"

	"cairn/httpapi/apitest"
	"cairn/httpapi/rest"
)

// wantRejudge runs a rejudge that needs one step, and compares its changes, as
// "team clue before after answer points".
func (h *testHunt) wantRejudge(body string, want ...string) []rest.RejudgeChange {
	h.t.Helper()
	var step rest.Rejudge
	h.must(h.t, &step, "POST", "/v1/hunts/h/rejudge", apitest.Organizer, body)
	var got []string
	for _, c := range step.Changes {
		got = append(got, fmt.Sprintf("%s %s %s %s %s %d", c.Team, c.Clue, c.Before, c.After, c.Answer, c.Points))
	}
	if !slices.Equal(got, want) || !step.Done || step.Progress.Teams != len(h.tokens) {
		h.t.Fatalf("rejudge %s:\n got %q, %+v, done: %v\nwant %q", body, got, step.Progress, step.Done, want)
	}
	return step.Changes
}
