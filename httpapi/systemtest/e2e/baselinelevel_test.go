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

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
)

// TestBaselinePages runs upgrade.spec.ts, in which browsers stay open through an upgrade and a rollback.
func TestBaselinePages(t *testing.T) {
	if !longForm {
		t.Skip("builds the baseline; runs in make test-upgrade")
	}
	old := noError(clustertest.BuildBaseline(moduleRoot, t.TempDir()))(t)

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
	out := e.mustCLI("backup", "restore-hunt", e.backup, id, "--addr", e.URLs()[0])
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

// wantFeaturesNamed asks for what needs a node's own services, and so is not in TestLevelErrorsNameTheFeatureOfARequest
// of package httpapi.
func (b *baselineRun) wantFeaturesNamed() {
	b.wantResponse(0, "PATCH", "/v1/cluster/quota", `{"rate": 5}`, http.StatusConflict, "a quota")
	if b.level >= 3 {
		return
	}

	const needs = " needs feature level 3, but"
	for _, tt := range []struct{ method, path, body, feature string }{
		{"POST", "/v1/owners:invite", `{"name": "Ada"}`, "an owner of hunts"},
		{"POST", "/v1/tokens", `{"role": "creator", "name": "Ada"}`, "an owner of hunts"},
		{"POST", "/v1/hunts/answers/transfer", `{"owner": "admin"}`, "an owner of hunts"},
		{"POST", "/v1/hunts/answers/trash", "", "the trash"},
		{"PATCH", "/v1/cluster/quota", `{"hunts": 5}`, "a quota"},
		{"PATCH", "/v1/cluster/site", `{"address_search": true}`, "changing the server's settings"},
	} {
		status, resp := b.trySend(0, tt.method, tt.path, tt.body)
		if status != http.StatusConflict || !strings.Contains(resp, `"`+tt.feature+needs) {
			b.t.Errorf("%s %s: got %d %s, want a conflict about %s", tt.method, tt.path, status, resp, tt.feature)
		}
	}
	if r := b.cli("hunt", "reset", "answers", "--yes"); !strings.Contains(r.stderr, "going back to draft"+needs) {
		b.t.Errorf("cairn hunt reset: %+v", r)
	}
	b.wantResponse(0, "GET", "/v1/hunts/answers", "", http.StatusOK, `"state":"open"`)
}

// restoreFromFinalized restores a hunt that was played after finalizing into another cluster, which is then rolled
// back. That is a single node with a key file, which does not finalize by itself.
func (b *baselineRun) restoreFromFinalized() {
	t := b.t
	const team = "/v1/hunts/later/teams/t1"
	b.open(quiz("later", 2), 1)
	b.mustSend("POST", "/v1/hunts/later/join", `{"code": "`+firstString(b.mustSend("GET", team, ""), "join_code")+`"}`)
	b.mustSend("POST", team+"/reports", `{"phone": "p"}`)
	b.mustSend("POST", team+"/submissions", `{"clue": "c1", "answer": "`+right+`"}`)
	b.awaitText(team, "joined_at")
	b.open(quiz("ordered", 2).with("order", "fixed"), 1)
	backup := filepath.Join(t.TempDir(), "finalized.backup")
	b.download("POST", "/v1/cluster/backups", "{}", backup)

	key := (&fixture{Key: rand.Text() + rand.Text()}).keyFlag(t)
	c := launchWith(t, local.Config{Binary: b.old, Dir: t.TempDir(), Nodes: 1, Flags: []string{key}})
	defer c.Terminate(0)
	replace := func(program string) {
		c.Terminate(0)
		c.Use(0, program)
		c.restart(0)
		c.settle()
	}

	const needs = "the field order needs"
	replace(binary)
	c.mustCLI("backup", "restore-hunt", backup, "later")
	if b.level >= 3 {
		c.mustCLI("backup", "restore-hunt", backup, "ordered")
	} else if r := c.cli("backup", "restore-hunt", backup, "ordered"); !strings.Contains(r.stderr, needs) {
		t.Errorf("a hunt with a newer feature: %+v", r)
	}

	replace(b.old)
	c.mustSend("POST", team+"/submissions", `{"clue": "c2", "answer": "`+right+`"}`)
	c.wantResponse(0, "GET", team, "", http.StatusOK, `"score":20`)
	c.wantResponse(0, "GET", team+"/timeline", "", http.StatusOK, `"correct"`)
}
