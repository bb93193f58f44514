package costs

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"cairn/cluster/clustertest"
)

// faultsOfFirstRelease each undo the correction of a fault that version 1.0.0 had.
var faultsOfFirstRelease = []struct {
	state, operations string   // with which TestCosts runs
	reports           []string // patterns of what it must find
	changes           []clustertest.Change
}{
	{
		"texts", "openSocket|awaitChanges|listClues",
		[]string{"/socket.* as team.*admission.Reserve", "/changes.* as team.*admission.Reserve"},
		[]clustertest.Change{
			{File: "httpapi/internal/pipeline/encode.go", Old: "maxWhole = 128 << 10", New: "maxWhole = 1 << 30"},
			{File: "cluster/admission/account.go", Old: "r.pool == nil ||", New: "true ||"},
		},
	},
}

// TestCostsFindsFaults shows that TestCosts can fail. That needs a build of its own, which "make test-extended" asks
// for with CAIRN_LONG=1. In the fast tier the test only checks that the changes still match the source.
func TestCostsFindsFaults(t *testing.T) {
	var changes []clustertest.Change
	for _, fault := range faultsOfFirstRelease {
		changes = append(changes, fault.changes...)
	}
	overlay, err := clustertest.Overlay("../../..", t.TempDir(), changes)
	if err != nil {
		t.Fatal(err)
	}
	if os.Getenv("CAIRN_LONG") == "" {
		return
	}

	for _, fault := range faultsOfFirstRelease {
		out, _ := exec.CommandContext(t.Context(), "go", "test", "-tags=full", "-vet=off", "-overlay", overlay, ".",
			"-run", "^TestCosts$/"+fault.state, "-operations", fault.operations).CombinedOutput() // it must fail
		for _, pattern := range fault.reports {
			if report := regexp.MustCompile(".*" + pattern).Find(out); report != nil {
				t.Logf("%s", report)
			} else {
				t.Errorf("TestCosts does not report %s:\n%s", pattern, out)
			}
		}
	}
}
