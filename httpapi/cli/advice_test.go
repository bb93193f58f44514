package cli

import (
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/operator"

	"github.com/spf13/cobra"
)

// TestAdviceWhileStarting checks that a node that waits for its peers is not taken for one that has
// lost its quorum, whose advice leads to an unsafe recovery.
func TestAdviceWhileStarting(t *testing.T) {
	status := &cobra.Command{Use: "status"}
	if got := advice(status, fsm.Errorf(fsm.Unavailable, "no leader")); got != operator.QuorumAdvice {
		t.Errorf("without a quorum: %q", got)
	}
	got := advice(status, &fsm.Error{Kind: fsm.Unavailable, Reason: fsm.ReasonStarting})
	if !strings.Contains(got, "cairn ready") {
		t.Errorf("while starting: %q", got)
	}
}
