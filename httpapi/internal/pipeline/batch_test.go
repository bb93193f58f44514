package pipeline

import (
	"fmt"
	"os"
	"testing"

	"cairn/fsm"
)

// TestIdleStreamIsRetryable checks that an idle stream ends with a retryable error. A real-time
// replay has long gaps.
func TestIdleStreamIsRetryable(t *testing.T) {
	if k := fsm.KindOf(truncationError(fmt.Errorf("read: %w", os.ErrDeadlineExceeded), 3)); k != fsm.Unavailable {
		t.Errorf("got %v", k)
	}
}
