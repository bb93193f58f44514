//go:build !race

package httpapi_test

import (
	"io"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// TestSubmissionAllocations guards the cost of the two paths of a submission. The counts include
// the test's engine and keyring. The race detector empties pools at random, so it is excluded.
func TestSubmissionAllocations(t *testing.T) {
	if n := testing.AllocsPerRun(200, submitter(t)); n > 52 {
		t.Errorf("a submission takes %v allocations", n)
	}
	s := newServer(t)
	s.withMaze(t)
	s.skipReplication()
	const lines = 1000
	body, _ := io.ReadAll(&endless{n: lines, bad: -1})
	perBatch := testing.AllocsPerRun(5, func() {
		s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, string(body))
	})
	if n := perBatch / lines; n > 24 {
		t.Errorf("a line of a batch takes %v allocations", n)
	}
}
