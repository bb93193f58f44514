//go:build full

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/restore"
	"cairn/cluster/shell"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/server"
)

// removalScene is a cluster whose team t1 has a nickname, and which has a second admin token.
type removalScene struct {
	*cluster
	backups string
	teams   map[string]string // their tokens
	second  *rest.TokenCreated
}

const (
	erasedNickname = "Nickname-of-Ada"
	yard           = "/v1/hunts/yard"
)

func newRemovalScene(t *testing.T, nodes int, flags ...string) *removalScene {
	s := &removalScene{backups: t.TempDir(), teams: map[string]string{}}
	s.cluster = start(t, nodes, append(flags, "--backup-to", s.backups)...)
	_, tokens := s.open(quiz("yard", 1), 3)
	for team, token := range tokens {
		s.teams[string(team)] = token
	}
	s.mustSend("POST", yard+"/teams/t1/submissions", `{"clue":"c1","answer":"no","player":"`+erasedNickname+`"}`)
	s.second = noError(client.Call(t.Context(), s.admin(), rest.CreateToken, nil, rest.NewToken{Role: "admin"}))(t)
	return s
}

// awaitBackup waits until an unencrypted backup has the first record of an action, and returns how long that has taken.
func (s *removalScene) awaitBackup(action string) time.Duration {
	s.t.Helper()
	began := time.Now()
	written := func(path string) time.Time { return noError(os.Stat(path))(s.t).ModTime() }
	eventually(s.t, 30*time.Second, "a backup of "+action+", long before the schedule's next", func() error {
		objects, _ := filepath.Glob(filepath.Join(s.backups, "objects-*", "*", "[0-9a-f]*"))
		for _, object := range objects {
			content, _ := os.ReadFile(object)
			completes := func(manifest string) bool { return !written(manifest).Before(written(object)) }
			if strings.Contains(string(content), action) && slices.ContainsFunc(s.manifests(), completes) {
				return nil
			}
		}
		return errors.New("there is none")
	})
	return time.Since(began)
}

func (s *removalScene) manifests() []string {
	return noError(filepath.Glob(filepath.Join(s.backups, "cairn-*.manifest")))(s.t)
}

func (s *removalScene) erase() {
	s.mustSend("POST", yard+"/erase", `{"nicknames":true,"teams":["t1"]}`)
}

func (s *removalScene) revoke() { s.mustSend("DELETE", "/v1/tokens/"+s.second.ID, "") }

func (c *cluster) statusOf(node int, path, token string) int {
	status, _, _ := c.send(node, "GET", path, token, nil)
	return status
}

// requireRemoved checks every node of a restored cluster.
func (s *removalScene) requireRemoved(c *cluster) {
	s.t.Helper()
	for i := range c.Nodes() {
		_, _, body := c.send(i, "GET", yard+"/teams/t1/submissions", s.teams["t1"], nil)
		if strings.Contains(string(body), erasedNickname) || !strings.Contains(string(body), `"c1"`) {
			s.t.Errorf("the submissions of t1 are %s", body)
		}
		if status := c.statusOf(i, "/v1/tokens", s.second.Secret); status != http.StatusUnauthorized {
			s.t.Errorf("the revoked token gets %d", status)
		}
	}
}

// TestRestoreRepeatsRemovals restores an encrypted backup from before some acts onto three nodes, and then restores
// that backup again to undo the deletion among them.
func TestRestoreRepeatsRemovals(t *testing.T) {
	parallel(t)
	key, recipient := ageKey(t)
	s := newRemovalScene(t, 1, append(exactly(2), "--backup-recipient", recipient, "--backup-every", "1h")...)
	s.Terminate(0) // with a last backup
	listing := noError(server.Backups{To: s.backups}.List(t.Context()))(t)
	earlier := filepath.Join(s.backups, listing.Lineages[0].Newest().Name)
	s.restart(0)
	s.settle()
	download := filepath.Join(t.TempDir(), "download")
	s.mustCLI("backup", "create", download)

	s.erase()
	s.revoke()
	intermediate := firstString(s.mustSend("POST", yard+"/teams/t2/token", ""), "token")
	s.mustSend("POST", yard+"/teams/t2/token", "")
	s.mustSend("DELETE", yard+"/teams/t3", "")
	s.Terminate(0) // with a last backup

	// Without an answer, the deletion is neither undone nor repeated.
	undecided := filepath.Join(t.TempDir(), "data")
	asked := runCommand(t, nil, "backup", "restore", earlier, "--identity", key, "--data", undecided)
	if _, err := os.Stat(undecided); err == nil || asked.code != 2 || !strings.Contains(asked.stderr, "team/t3") {
		t.Errorf("without --undo-deletions: %+v", asked)
	}

	c := startRestored(t, 3, []string{earlier, "--identity", key, "--undo-deletions=false"})
	s.requireRemoved(c)
	for _, token := range []string{s.teams["t2"], intermediate} {
		if status := c.statusOf(0, yard+"/teams/t2", token); status != http.StatusUnauthorized {
			t.Errorf("a revoked token of t2 gets %d", status)
		}
	}
	if status := c.statusOf(0, yard+"/teams/t3", c.AdminToken()); status != http.StatusNotFound {
		t.Errorf("the deleted team gets %d", status)
	}
	if log := c.mustCLI("audit"); !strings.Contains(log, "hunt.erase") || !strings.Contains(log, "token.revoke") {
		t.Errorf("the audit log lacks the repeated acts:\n%s", log)
	}
	c.mustCLI("operator", "check-consistency")

	c = startRestored(t, 1, []string{earlier, "--identity", key, "--undo-deletions"})
	s.requireRemoved(c)
	if status := c.statusOf(0, yard+"/teams/t3", s.teams["t3"]); status != http.StatusOK {
		t.Errorf("with --undo-deletions, the deleted team gets %d", status)
	}

	// A download needs to be told the destination, and its key.
	restoreDownload := func(flags ...string) commandResult {
		args := []string{"backup", "restore", download, "--later", s.backups, "--undo-deletions=false"}
		args = append(args, "--data", t.TempDir())
		return runCommand(t, nil, append(args, flags...)...)
	}
	if r := restoreDownload(); r.code != 0 || !strings.Contains(r.stderr, "cannot read the later backup") {
		t.Errorf("without the key: %+v", r)
	}
	var r restore.Result
	failOn(t, json.Unmarshal([]byte(restoreDownload("--identity", key, "-o", "json").stdout), &r))
	var actions []string
	for _, act := range r.Removals.Repeated {
		actions = append(actions, act.Action)
	}
	if !slices.Equal(actions, []string{"hunt.erase", "token.revoke", "team.rotate_token", "team.delete"}) {
		t.Errorf("repeated %+v", r.Removals)
	}
}

// TestRemovalsSurviveDeadDisk has the default schedule. It logs how long each act has waited for its backup.
func TestRemovalsSurviveDeadDisk(t *testing.T) {
	parallel(t)
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			s := newRemovalScene(t, nodes)
			s.erase()
			erasure := s.awaitBackup("hunt.erase")
			s.revoke()
			revocation := s.awaitBackup("token.revoke")
			t.Logf("a backup had the erasure after %v, and the revocation after %v", erasure, revocation)

			s.destroy()
			s.requireRemoved(startRestored(t, 1, []string{s.backups}))
		})
	}
}

// TestRestoreKeepsInitialTokenRevoked restores with the old settings, whose admin token has been replaced.
func TestRestoreKeepsInitialTokenRevoked(t *testing.T) {
	parallel(t)
	s := &removalScene{backups: t.TempDir()}
	s.cluster = start(t, 1, "--backup-to", s.backups, "--backup-every", "1h")
	initial := filepath.Join(t.TempDir(), "initial")
	failOn(t, os.WriteFile(initial, []byte(s.AdminToken()), 0o600))
	earlier := filepath.Join(t.TempDir(), "download")
	s.mustCLI("backup", "create", earlier)

	s.second = noError(client.Call(t.Context(), s.admin(), rest.CreateToken, nil, rest.NewToken{Role: "admin"}))(t)
	id := firstString(s.mustSend("GET", "/v1/whoami", ""), "token_id")
	s.mustSend("DELETE", "/v1/tokens/"+id, "")
	s.awaitBackup("token.revoke")
	s.destroy()

	for i, args := range [][]string{{s.backups}, {earlier, "--later", s.backups}} {
		data := filepath.Join(s.dir, fmt.Sprint("restored", i)) // the directory must outlast the node
		r := runCommand(t, nil, append([]string{"backup", "restore", "--data", data}, args...)...)
		noAdmin := strings.Contains(r.stdout, "cairn token create --role admin --data "+shell.Quote(data))
		if r.code != 0 || noAdmin != (args[0] == earlier) {
			t.Fatalf("restore: %+v", r)
		}

		node, _, err := s.Helper(t.Context(), fmt.Sprint("restored", i), binary, "serve", "--data", data,
			"--http", "127.0.0.1:0", "--cluster", "127.0.0.1:0", "--initial-admin-token-file", initial)
		failOn(t, err)
		as := func(token string, args ...string) commandResult {
			return runCommand(t, []string{"CAIRN_ADDR=" + node.HTTP, "CAIRN_TOKEN=" + token}, args...)
		}
		if r := as(s.AdminToken(), "token", "list"); r.code == 0 {
			t.Errorf("the revoked token works: %+v", r)
		}
		created := as(s.AdminToken(), "token", "create", "--role", "admin", "--data", data, "-o", "json")
		var token rest.TokenCreated
		failOn(t, json.Unmarshal([]byte(created.stdout), &token))
		if r := as(token.Secret, "token", "list"); r.code != 0 {
			t.Errorf("a token from the data directory does not work: %+v, %+v", created, r)
		}
	}
}
