//go:build full

package e2e

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/feature"
	"cairn/httpapi/cli/demo/local"
)

// TestFixtures opens the fixtures of every 2.x release, and those of this tree. For 1.x, see moving_test.go.
func TestFixtures(t *testing.T) {
	parallel(t)
	for _, dir := range noError(filepath.Glob(fixturesDir + "/2.*"))(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) { openFixture(t, dir) })
	}
	t.Run("unreleased", func(t *testing.T) { openFixture(t, makeFixture(t)) })
}

func readFixture(t *testing.T, dir string) *fixture {
	f := new(fixture)
	failOn(t, json.Unmarshal(noError(os.ReadFile(filepath.Join(dir, "fixture.json")))(t), f))
	return f
}

// openFixture opens a version's fixtures with this tree. The long form also opens them with the next release in twenty
// years, when the certificates in them have expired.
func openFixture(t *testing.T, dir string) {
	f := readFixture(t, dir)
	programs := map[string]local.Config{"now": {Nodes: 1, Binary: binary}}
	if longForm {
		later := func(int) local.Place {
			return local.Place{HTTP: "127.0.0.1:0", Cluster: "127.0.0.1:0", Env: []string{yearsVariable + "=20"}}
		}
		programs["later"] = local.Config{Nodes: 1, Binary: noError(nextBinary())(t), Place: later}
	}

	for when, conf := range programs {
		t.Run(when+"/directory", func(t *testing.T) { f.serveDirectory(t, dir, conf) })
		t.Run(when+"/backup", func(t *testing.T) { f.restoreBackup(t, conf, filepath.Join(dir, "cluster.backup")) })
		t.Run(when+"/incremental", func(t *testing.T) { f.restoreIncremental(t, dir, conf) })
		t.Run(when+"/archive", func(t *testing.T) { f.importArchive(t, dir, conf) })
	}
	t.Run("now/hunts", func(t *testing.T) { f.restoreHunts(t, dir) })
}

// serveDirectory plays at the fixture's own feature level, because an encrypted node does not finalize by itself.
func (f *fixture) serveDirectory(t *testing.T, dir string, conf local.Config) {
	conf.Dir = t.TempDir()
	conf.Flags = []string{f.keyFlag(t)}
	unzipDirectory(t, filepath.Join(dir, "data.zip"), filepath.Join(conf.Dir, "n1"))
	for _, name := range []string{"admin-token", "join-token"} { // where package local expects them
		failOn(t, os.WriteFile(filepath.Join(conf.Dir, name), []byte(f.AdminToken), 0o600))
	}
	c := launchWith(t, conf)
	f.compare(c, everyPath)
	f.playOn(c)
	c.mustCLI("operator", "finalize")
	f.compare(c, everyPath)

	// Results must not change by upgrading. A partition applies the new level only from its next command on, and ranks
	// its teams again only for a new version of the hunt. A pause from before all play causes both.
	isLeaderboard := func(path string) bool { return strings.HasSuffix(path, "/leaderboard") }
	for path := range f.Responses {
		if isLeaderboard(path) {
			c.mustSend("POST", strings.TrimSuffix(path, "/leaderboard")+"/pauses?confirm=true",
				`{"from": "2019-01-01T00:00:00Z", "until": "2019-01-01T00:01:00Z"}`)
		}
	}
	f.compare(c, isLeaderboard, "version")
}

func unzipDirectory(t *testing.T, archive, to string) {
	files := noError(zip.OpenReader(archive))(t)
	defer files.Close()
	failOn(t, os.CopyFS(to, files))
}

// restoreIncremental restores the newest of the scheduled backups.
func (f *fixture) restoreIncremental(t *testing.T, dir string, conf local.Config) {
	destination, identity := t.TempDir(), filepath.Join(t.TempDir(), "identity")
	unzipDirectory(t, filepath.Join(dir, "backups.zip"), destination)
	failOn(t, os.WriteFile(identity, []byte(f.BackupKey), 0o600))
	f.restoreBackup(t, conf, destination, "--identity", identity)
}

// restoreBackup takes the arguments of "cairn backup restore" that select the backup.
func (f *fixture) restoreBackup(t *testing.T, conf local.Config, source ...string) {
	conf.Dir = t.TempDir()
	args := append([]string{"backup", "restore", "--data", filepath.Join(conf.Dir, "n1")}, source...)
	out, err := runBinary(t, conf.Binary, args...)
	if err != nil {
		t.Fatalf("restore: %v: %s", err, out)
	}
	c := launchWith(t, conf)
	f.compare(c, everyPath, "version", "restored_at") // a restore skips versions, and records its own time
	f.playOn(c)

	// The restored cluster has the backup's level. It is a single node, so it finalizes by itself.
	level := feature.Latest
	if conf.Binary != binary { // the next release
		level++
	}
	c.awaitText("/v1/cluster", fmt.Sprintf(`"feature_level":%d`, level))
}

func (f *fixture) importArchive(t *testing.T, dir string, conf local.Config) {
	conf.Dir = t.TempDir()
	c := launchWith(t, conf)
	archive := string(noError(os.ReadFile(filepath.Join(dir, "hunt.zip")))(t))
	c.mustSend("POST", "/v1/archives", archive)
	c.mustSend("POST", "/v1/hunts/log/results", archive)
	archived := func(path string) bool {
		return strings.HasPrefix(path, "/v1/hunts/log/") && !strings.HasSuffix(path, "/notices")
	}
	f.compare(c, archived, "version", "join_code")
	c.mustSend("POST", "/v1/hunts/log/teams/blue/adjustments", `{"kind": "points", "value": 1, "reason": "Late"}`)
}

func everyPath(string) bool { return true }

// clockFields hold the time of a response.
var clockFields = []string{"now", "as_of"}

// compare checks the recorded responses of the selected paths, except for the ignored fields. It
// retries, because a restored hunt's version is installed in the background.
func (f *fixture) compare(c *cluster, selected func(path string) bool, ignored ...string) {
	eventually(c.t, electWithin, "the responses are as recorded", func() error {
		var results []error
		for path, want := range f.Responses {
			if selected(path) {
				results = append(results, compareJSON(path+" ", c.response(path), want, ignored))
			}
		}
		if len(results) == 0 {
			c.t.Fatal("the fixture has no response to compare")
		}
		return errors.Join(results...)
	})
}

// compareJSON allows additional fields in got, because the API may add them.
func compareJSON(at string, got, want any, ignored []string) (err error) {
	switch want := want.(type) {
	case map[string]any:
		object, _ := got.(map[string]any)
		for name, value := range want {
			if !slices.Contains(ignored, name) && !slices.Contains(clockFields, name) {
				err = errors.Join(err, compareJSON(at+"."+name, object[name], value, ignored))
			}
		}
	case []any:
		list, _ := got.([]any)
		if len(list) != len(want) {
			return fmt.Errorf("%s has %d elements, want %d", at, len(list), len(want))
		}
		for i := range want {
			err = errors.Join(err, compareJSON(fmt.Sprintf("%s[%d]", at, i), list[i], want[i], ignored))
		}
	default:
		if got != want {
			return fmt.Errorf("%s is %v, want %v", at, got, want)
		}
	}
	return err
}

// playOn uses a join code and a team's token from the time of the fixture.
func (f *fixture) playOn(c *cluster) {
	c.mustSend("POST", "/v1/hunts/log-open/join", fmt.Sprintf(`{"code": %q}`, f.JoinCode))
	guess := strings.NewReader(`{"clue": "gate", "answer": "Iron"}`)
	_, _, resp := c.send(0, "POST", "/v1/hunts/log-open/teams/red/submissions", f.TeamToken, guess,
		"Idempotency-Key", "k")
	if firstString(string(resp), "verdict") != "correct" {
		c.t.Errorf("a correct guess got %s", resp)
	}
}
