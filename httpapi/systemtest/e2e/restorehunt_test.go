//go:build full

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"cairn/cluster/restore"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/rest"
)

// TestRestoreHunt restores a hunt that has spread from an encrypted backup, after splits and a rotation of the keys.
// The long form kills every node during the restore.
func TestRestoreHunt(t *testing.T) {
	parallel(t)
	const hunt = "/v1/hunts/live"
	teams := form(100, 5000)
	c := start(t, 3, append(append(exactly(2), smallHunts), local.NoRateLimits()...)...)
	_, others := c.open(quiz("other", 1), 1)
	_, tokens := c.open(quiz(liveHunt, 1).with("clues", []map[string]any{
		{"id": "c1", "answers": []string{right}},
		{"id": "station", "answers": []map[string]any{{"kind": "code"}}},
	}), teams)
	for i := 1; i <= teams; i += teams / 10 {
		c.mustSend("POST", fmt.Sprintf("%s/teams/t%d/submissions", hunt, i), `{"clue":"c1","answer":"`+right+`"}`)
	}
	last := fmt.Sprintf("%s/teams/t%d", hunt, teams)
	file := firstString(c.mustSend("POST", hunt+"/media", "a map"), "id")
	joinCode := firstString(c.mustSend("POST", last+"/join_code", ""), "join_code")
	stationCode := printedCode.FindString(c.mustSend("GET", hunt, ""))
	before := fixture{Responses: map[string]any{}}
	for _, path := range []string{
		hunt, last, hunt + "/leaderboard?consistency=strong", hunt + "/teams?page_size=1000", hunt + "/media/" + file,
		hunt + "/stats?consistency=strong", "/v1/hunts/other/teams",
	} {
		before.Responses[path] = c.response(path)
	}
	key, recipient := ageKey(t)
	path := filepath.Join(t.TempDir(), "backup")
	c.mustCLI("partitions", "split", "0")
	c.mustCLI("backup", "create", path, "--recipient", recipient)
	args := []string{"backup", "restore-hunt", "--identity", key, "-o", "json", path}
	for id, want := range map[string]string{"live": "never replaces", "typo": "has no hunt"} {
		if r := c.cli(append(args, id)...); r.code == 0 || !strings.Contains(r.stderr, want) {
			t.Errorf("%s: %+v", id, r)
		}
	}
	revoked := firstString(c.mustSend("GET", hunt+"/teams/t3", ""), "join_code")
	c.mustSend("POST", hunt+"/teams/t3/join_code", "")
	c.mustCLI("hunt", "delete", "live", "--yes")
	c.mustCLI("partitions", "split", "1")
	c.mustCLI("operator", "rotate-keys")

	args = append(args, "live")
	if form(false, true) {
		interrupted := make(chan commandResult, 1)
		go func() { interrupted <- c.cli(args...) }()
		c.awaitText(hunt, "is being restored")
		c.KillAll()
		t.Logf("%+v", <-interrupted)
		c.restartTogether()
		c.settle()
	}
	var r rest.RestoredHunt
	failOn(t, json.Unmarshal([]byte(c.mustCLI(args...)), &r))
	if !r.Restored || r.Teams != teams || r.Files != 1 {
		t.Errorf("restored %+v", r)
	}
	if !r.Removals.Complete || fmt.Sprint(r.Removals.NewJoinCodes) != "[t3]" {
		t.Errorf("repeated %+v", r.Removals)
	}
	if firstString(c.mustSend("GET", hunt+"/teams/t3", ""), "join_code") == revoked {
		t.Error("a revoked join code is back")
	}
	before.compare(c, everyPath, "version", "next_page_token", "restored_at", "join_code")
	token := firstString(c.mustSend("POST", hunt+"/join", `{"code":"`+joinCode+`"}`), "token")
	for _, tt := range []struct{ team, token, guess, want string }{
		{last, token, `{"answer":"` + stationCode + `"}`, `"correct"`},
		{hunt + "/teams/t2", tokens["t2"], `{"answer":"` + stationCode + `"}`, `"unauthenticated"`},
		{"/v1/hunts/other/teams/t1", others["t1"], `{"clue":"c1","answer":"` + right + `"}`, `"correct"`},
	} {
		_, _, resp := c.send(1, "POST", tt.team+"/submissions", tt.token, strings.NewReader(tt.guess),
			"Idempotency-Key", "k")
		if !strings.Contains(string(resp), tt.want) {
			t.Errorf("%s got %s, want %s", tt.team, resp, tt.want)
		}
	}
	c.mustCLI("operator", "check-consistency")
}

// restoreHunts restores the hunts of a fixture one by one, into a cluster with other keys and partitions.
func (f *fixture) restoreHunts(t *testing.T, dir string) {
	c := start(t, 1, exactly(3)...)
	path := filepath.Join(dir, "cluster.backup")
	var s restore.Summary
	failOn(t, json.Unmarshal([]byte(c.mustCLI("backup", "inspect", path, "-o", "json")), &s))
	for _, h := range s.Hunts {
		if out := c.mustCLI("backup", "restore-hunt", path, string(h.ID)); !strings.Contains(out, "MAY BE BACK") {
			t.Errorf("the backup is of another cluster, but there is no warning: %s", out)
		}
	}
	f.compare(c, everyPath, "version", "restored_at")
	rejoined := *f
	rejoined.TeamToken = firstString(c.mustSend("POST", "/v1/hunts/log-open/join", `{"code":"`+f.JoinCode+`"}`), "token")
	rejoined.playOn(c)
}

func TestRestoreHuntOfPredecessor(t *testing.T) {
	parallel(t)
	old := start(t, 1)
	old.open(quiz("yard", 1), 2)
	path := filepath.Join(t.TempDir(), "backup")
	old.mustCLI("backup", "create", path)
	old.destroy()

	c := startRestored(t, 1, []string{path})
	c.mustSend("DELETE", "/v1/hunts/yard/teams/t1", "")
	c.mustCLI("hunt", "delete", "yard", "--yes")

	var r rest.RestoredHunt
	out := c.mustCLI("backup", "restore-hunt", path, "yard", "--undo-deletions=false", "-o", "json")
	failOn(t, json.Unmarshal([]byte(out), &r))
	if r.Removals.Complete || r.Removals.DeletedTeams != 1 {
		t.Errorf("repeated %+v, want the deletion of one team, and a warning", r.Removals)
	}
}

// TestRestoreHuntFromTrash covers the usual case for a hunt that was deleted in the console, which goes through the
// trash. The hunt returns there, so the command must name the remaining step.
func TestRestoreHuntFromTrash(t *testing.T) {
	parallel(t)
	c := start(t, 1)
	c.open(quiz("yard", 1), 1)
	path := filepath.Join(t.TempDir(), "backup")
	c.mustCLI("hunt", "trash", "yard")
	c.mustCLI("backup", "create", path)
	c.mustCLI("hunt", "delete", "yard", "--yes")

	if out := c.mustCLI("backup", "restore-hunt", path, "yard"); !strings.Contains(out, "cairn hunt untrash yard") {
		t.Errorf("the output does not mention the trash:\n%s", out)
	}
	c.mustCLI("hunt", "untrash", "yard")
}
