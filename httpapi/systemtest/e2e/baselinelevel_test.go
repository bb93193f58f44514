//go:build full

package e2e

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cairn/fsm"
)

// TestBaselinePages runs upgrade.spec.ts, in which browsers stay open through an upgrade and a rollback.
func TestBaselinePages(t *testing.T) {
	old := buildUpgrade(t).old

	cmd := exec.CommandContext(t.Context(), "npm", "--silent", "run", "e2e", "--", "upgrade.spec.ts")
	cmd.Dir = filepath.Join(moduleRoot, "httpapi/web")
	cmd.Env = append(cleanEnv(), "CAIRN_BINARY="+binary, "BASELINE_BINARY="+old)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	failOn(t, cmd.Run())
}

// erasedHunts are hunts that the baseline has backed up, and then partly erased and deleted.
type erasedHunts struct {
	*baselineRun
	backup string
}

func (b *baselineRun) eraseAfterBackup() erasedHunts {
	hunts := []fsm.HuntID{"among-old", "among-new"}
	for _, id := range hunts {
		teams, _ := b.open(quiz(id, 2), 3)
		for _, team := range teams {
			guess := fmt.Sprintf(`{"clue": "c1", "answer": %q, "player": "Nick of %s"}`, right, team)
			b.mustSend("POST", fmt.Sprintf("/v1/hunts/%s/teams/%s/submissions", id, team), guess)
		}
	}
	backup := filepath.Join(b.t.TempDir(), "baseline.backup")
	b.download("POST", "/v1/cluster/backups", "{}", backup)

	for _, id := range hunts {
		hunt := "/v1/hunts/" + string(id)
		b.mustSend("POST", hunt+"/erase", `{"nicknames": true, "teams": ["t2"]}`)
		b.mustSend("DELETE", hunt+"/teams/t3", "")
		b.mustSend("DELETE", hunt, "")
	}
	return erasedHunts{b, backup}
}

// restore brings a hunt back through the first node, which must leave the feature level as it is.
func (e erasedHunts) restore(id string) {
	e.t.Helper()
	out := e.mustCLI("backup", "restore-hunt", e.backup, id, "--undo-deletions=false", "--addr", e.URLs()[0])
	if !strings.Contains(out, "1 team erased, 1 team deleted") || strings.Contains(out, "MAY BE BACK") {
		e.t.Errorf("the restore printed:\n%s", out)
	}
	e.awaitText("/v1/cluster", fmt.Sprintf(`"feature_level":%d`, e.level))
	e.check(id)
}

// check reads a restored hunt through every node, and plays on.
func (e erasedHunts) check(id string) {
	e.t.Helper()
	teams := "/v1/hunts/" + id + "/teams/"
	for node := range e.Nodes() {
		e.wantResponse(node, "GET", strongRead(teams+"t1/timeline"), "", http.StatusOK, "Nick of t1")
		e.wantResponse(node, "GET", teams+"t2", "", http.StatusOK, `"score":10`)
		e.wantResponse(node, "GET", teams+"t3", "", http.StatusNotFound, "")
		if _, timeline := e.trySend(node, "GET", teams+"t2/timeline", ""); strings.Contains(timeline, "Nick") {
			e.t.Errorf("an erased nickname is back: %s", timeline)
		}
		guess := `{"clue": "c2", "answer": "` + rand.Text() + `"}`
		e.wantResponse(node, "POST", teams+"t1/submissions", guess, http.StatusOK, `"incorrect"`)
	}
}
