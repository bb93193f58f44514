//go:build turncheck || invariants

package cli

import "cairn/cluster/admission"

// The tests of real processes build the program with the tag turncheck. The tag invariants also checks the whole state
// after every log entry, which is too slow for those tests.
func init() { admission.EnableCheck() }
