//go:build full

package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"cairn/fsm/feature"
)

// TestBaselineFeatures uses each addition since the baseline while the cluster has both versions, and while it has only
// the newer one. The addition must either work, or be rejected by its name. The baseline must then read all that was
// stored.
func TestBaselineFeatures(t *testing.T) {
	flags := append(exactly(3), "--spread-hunts", "--staff-rate=0", "--address-rate=0", "--backup-to", t.TempDir())
	b := startBaseline(t, flags)
	c := b.cluster
	u := startUpgrade(c)
	defer u.stop()

	u.replace(b.newer, 0)
	reads := b.useFeatures("mixed", false)
	b.wantCommandsWork()
	u.verify()
	u.replace(b.newer, 1, 2)
	reads = append(reads, b.useFeatures("pending", false)...)
	u.verify()
	want := b.record(0, reads)

	backup := filepath.Join(t.TempDir(), "pending.backup")
	c.mustCLI("backup", "create", backup)
	restored := b.restoreWithOld(backup)
	want.compare(restored, everyPath, addedField, "version", "restored_at")
	restored.Terminate(0)

	u.replace(b.old, 0, 1, 2)
	want.compare(c, everyPath, addedField)

	u.replace(b.newer, 2, 1, 0)
	c.mustCLI("operator", "finalize")
	want.compare(c, everyPath)
	b.useFeatures("finalized", true)
	u.verify()
	u.finish()
}

// useFeatures plays testdata/features.txtar through the first node, and then sends the requests that need the latest
// feature level. It returns the paths to record.
func (b *baselineRun) useFeatures(id string, finalized bool) (reads []string) {
	b.t.Helper()
	reads = b.playFile("testdata/features.txtar", id)
	b.mustCLI("operator", "rotate-keys")

	for i, added := range addedSettings {
		hunt := fmt.Sprintf(`{"id": "%s-new-%d", %s, "clues": [{"id": "a", "answers": ["x"]}]}`, id, i, added.settings)
		if finalized {
			b.mustSend("POST", "/v1/hunts", hunt)
		} else {
			needs := fmt.Sprintf("%s needs feature level %d", added.feature, feature.Latest)
			b.wantResponse(0, "POST", "/v1/hunts", hunt, http.StatusConflict, needs)
		}
	}
	return reads
}

// addedField is in the responses about a hunt, and the baseline lacks it.
const addedField = "defaults"

// addedSettings are the settings of a hunt that the baseline lacks, each with its name in the rejection.
var addedSettings = []struct{ feature, settings string }{
	{"the field keep_metadata", `"keep_metadata": false`},
	{"the field meta", `"meta": {"booking": "B-1"}`},
	{"the field notation", `"notation": "natural"`},
	{"the field misses", `"misses": "free"`},
	{"the field penalties_in", `"penalties_in": "all"`},
	{"the field verdicts", `"verdicts": "after_end", "leaderboard": "none", "attempts": {"limit": 1, "then": "continue"}`},
}
