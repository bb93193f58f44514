// Package admissiontest makes a test binary check what work holds while it waits for a turn; see
// [admission.EnableCheck]. A test imports it for that side effect, unless it has it through hunttest or simulation.
package admissiontest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/admission"
)

func init() {
	// Recording stacks would distort a benchmark. The flags are not parsed yet.
	isBenchmark := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench=") })
	if testing.Testing() && !isBenchmark {
		admission.EnableCheck()
	}
}
