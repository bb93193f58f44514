//go:build full

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/httpapi/rest"
)

// yearsVariable moves the clock of nextBinary ahead.
const yearsVariable = "TEST_YEARS_AHEAD"

// nextBinary builds clustertest.NextRelease, with frequent snapshots and yearsVariable.
var nextBinary = sync.OnceValues(func() (string, error) {
	root, err := filepath.Abs(moduleRoot)
	if err != nil {
		return "", err
	}
	changes := append(clustertest.NextRelease(), clustertest.FrequentSnapshots,
		clustertest.Change{File: "cluster/config.go", Old: "c.Now = time.Now", New: "c.Now = later"},
		clustertest.Change{File: "cluster/later.go", New: `package cluster
			import ("os"; "strconv"; "time")
			var years, _ = strconv.Atoi(os.Getenv("` + yearsVariable + `"))
			func later() time.Time { return time.Now().Add(time.Duration(years) * 365 * 24 * time.Hour) }`})
	overlay, err := clustertest.Overlay(root, filepath.Dir(binary), changes)
	if err != nil {
		return "", err
	}
	return binary + "-next", build(binary+"-next", "-ldflags=-w -X cairn/httpapi/cli.release=next", "-overlay", overlay)
})

// TestUpgrade takes three nodes to the next release, back, and there again, under load.
func TestUpgrade(t *testing.T) {
	onlyLongForm(t, "it builds the next release; package upgrade has tests in virtual time")
	next := noError(nextBinary())(t)
	c := start(t, 3, exactly(3)...)
	u := startUpgrade(c)
	defer u.stop()
	c.open(clocked("before"), 3)

	u.replace(next, 0)
	c.wantFeatureRejected()
	c.playScript(moduleRoot, "during") // every existing feature works through the newer node
	c.wantResponse(1, "GET", "/v1/hunts/during", "", http.StatusOK, "during")
	c.wantResponse(0, "POST", "/v1/cluster/finalize", "", http.StatusConflict, "upgrade or remove it")
	u.replace(next, 1, 2)
	c.wantFeatureRejected()
	if status := c.mustCLI("status"); !strings.Contains(status, "is finalized in") {
		t.Errorf("the status does not show the upgrade:\n%s", status)
	}
	c.awaitNewSnapshots()
	backup := filepath.Join(t.TempDir(), "pending.backup")
	c.download("POST", "/v1/cluster/backups", "{}", backup)
	c.mustCLI("backup", "verify", backup)
	archive := c.mustSend("GET", "/v1/hunts/before/export?results=true", "")

	c.Terminate(2) // the controller still has it at the new level
	c.wantResponse(0, "POST", "/v1/cluster/finalize", "", http.StatusConflict, "node n3")
	u.replace(binary, 2, 1, 0)
	c.mustSend("POST", "/v1/archives?id=copy", archive)
	c.mustSend("POST", "/v1/hunts/copy/results", archive)

	u.replace(next, 0, 1, 2)
	c.mustCLI("operator", "finalize")
	c.awaitText("/v1/audit", "upgrade.finalize")
	c.wantFeature()
	u.verify()
	c.Kill(2)
	wantTooNew(t, "serve", "--data", c.Data(2))
	u.replace(next, 2)
	u.finish()
}

// rollingUpgrade replaces the programs of a cluster under load.
type rollingUpgrade struct {
	*workload
	teams []fsm.TeamID
	stop  func()
}

func startUpgrade(c *cluster) *rollingUpgrade {
	c.http.Transport = guessChecker{c.http.Transport.(*http.Transport), c.t}
	doc := quiz("load", 1)
	teams, tokens := c.open(doc, 24)
	p := &workload{c: c, ledger: newLedger(doc.id()), tokens: tokens, hunt: doc.id()}
	return &rollingUpgrade{p, teams, p.play(teams)}
}

// verify reads through every node, and compares the replicas' hashes after further guesses.
func (u *rollingUpgrade) verify() {
	c := u.c
	c.t.Helper()
	c.settle()
	u.awaitGuesses()
	for node := range c.Nodes() {
		for _, team := range u.teams {
			c.wantResponse(node, "GET", "/v1/hunts/load/teams/"+string(team), "", http.StatusOK, string(team))
		}
	}
	c.mustCLI("operator", "check-consistency")
}

// awaitGuesses waits until 50 more guesses are acknowledged.
func (u *rollingUpgrade) awaitGuesses() {
	u.c.t.Helper()
	goal := u.done.Load() + 50
	eventually(u.c.t, settleWithin, "play continues", func() error {
		if u.done.Load() < goal {
			return fmt.Errorf("%d guesses failed", u.failed.Load())
		}
		return nil
	})
}

func (u *rollingUpgrade) replace(program string, nodes ...int) {
	u.c.t.Helper()
	for _, node := range nodes {
		u.c.Terminate(node)
		u.c.Use(node, program)
		u.c.restart(node)
		u.verify()
	}
}

// finish checks that no guess has failed, that each counts once, and that no node has mistaken a change of its program
// for a loss of data.
func (u *rollingUpgrade) finish() {
	t := u.c.t
	u.stop()
	if n := u.failed.Load(); n > 0 {
		t.Errorf("%d of %d guesses failed, the first: %s", n, n+u.done.Load(), *u.first.Load())
	}
	t.Logf("%d guesses", u.done.Load())
	u.ledger.audit(t, u.c.admin(), rest.Default)

	status := u.c.mustSend("GET", "/v1/cluster", "")
	for _, warning := range []string{"old_image", "writes_lost", "hunt_document_lost", "backup_damaged"} {
		if strings.Contains(status, warning) {
			t.Errorf("the status warns of %s: %s", warning, status)
		}
	}
}

// TestUpgradeSingleNode checks that a single node finalizes by itself, and goes back through its backup.
func TestUpgradeSingleNode(t *testing.T) {
	onlyLongForm(t, "it builds the next release; package upgrade has tests in virtual time")
	next := noError(nextBinary())(t)
	c := start(t, 1)
	c.open(clocked("before"), 1)
	c.Terminate(0)
	c.Use(0, next)
	c.restart(0)
	c.awaitText("/v1/audit", "upgrade.finalize")
	c.wantFeature()
	saved := noError(filepath.Glob(filepath.Join(c.Data(0), "upgrade", "*.backup")))(t)
	if len(saved) != 1 || !strings.Contains(c.logSince(0, 0), saved[0]) {
		t.Fatalf("the log does not name one of the backups %v", saved)
	}
	old := startRestored(t, 1, saved)
	old.mustSend("POST", "/v1/hunts/before/teams/t1/start", "")

	archive := c.mustSend("GET", "/v1/hunts/after/export?results=true", "")
	old.wantResponse(0, "POST", "/v1/archives", archive, http.StatusBadRequest, "too new")
	backup := filepath.Join(t.TempDir(), "finalized.backup")
	c.download("POST", "/v1/cluster/backups", "{}", backup)
	wantTooNew(t, "backup", "restore", "--data", t.TempDir(), backup)
	c.Terminate(0)
	wantTooNew(t, "serve", "--data", c.Data(0))
}

// clocked returns a hunt whose teams start their own clocks.
func clocked(id fsm.HuntID) source { return quiz(id, 1).with("clock", map[string]any{"start": "team"}) }

// wantFeatureRejected tries the next release's feature on the first node.
func (c *cluster) wantFeatureRejected() {
	c.t.Helper()
	needs := fmt.Sprintf(" needs feature level %d, but", feature.Latest+1)
	c.wantResponse(0, "POST", "/v1/hunts/before/teams/t1/start", `{"player": "**"}`, http.StatusConflict, "Lanterns"+needs)
	doc := clocked("after").with("lanterns", 40)
	c.wantResponse(0, "POST", "/v1/hunts", string(doc.json()), http.StatusConflict, "lanterns"+needs)
}

// wantFeature checks that a rule and a command's field reach a view through an event.
func (c *cluster) wantFeature() {
	c.t.Helper()
	c.open(clocked("after").with("lanterns", 40), 1)
	c.mustSend("POST", "/v1/hunts/after/teams/t1/start", `{"player": "**"}`)
	c.mustSend("POST", "/v1/hunts/after/teams/t1/submissions", `{"clue": "c1", "answer": "wrong"}`)
	for node := range c.Nodes() {
		c.wantResponse(node, "GET", "/v1/hunts/after/teams/t1", "", http.StatusOK, `"lanterns":143`)
	}
}

func (c *cluster) wantResponse(node int, method, path, body string, status int, text string) {
	c.t.Helper()
	if got, resp := c.trySend(node, method, path, body); got != status || !strings.Contains(resp, text) {
		c.t.Fatalf("%s %s on %s: got %d %s, want %d with %q", method, path, c.Name(node), got, resp, status, text)
	}
}

// awaitNewSnapshots waits until every node has written another snapshot of the controller and of a partition.
func (c *cluster) awaitNewSnapshots() {
	c.t.Helper()
	list := func(node int, group string) string {
		names := noError(filepath.Glob(filepath.Join(c.Data(node), "snapshots", group, "*")))(c.t)
		return fmt.Sprint(slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".tmp") }))
	}
	for _, group := range []string{"controller", "p*"} {
		var before []string
		for node := range c.Nodes() {
			before = append(before, list(node, group))
		}
		eventually(c.t, settleWithin, "snapshots of "+group, func() error {
			c.mustSend("POST", "/v1/tokens", `{"role": "admin"}`) // extends the controller's log
			for node := range c.Nodes() {
				if list(node, group) == before[node] {
					return fmt.Errorf("%s has no new one", c.Name(node))
				}
			}
			return nil
		})
	}
}

// wantTooNew runs a command of this tree on data that the next release has finalized.
func wantTooNew(t *testing.T, args ...string) {
	t.Helper()
	out, err := runBinary(t, binary, args...)
	if err == nil || !strings.Contains(out, "is too new: it was finalized") || !strings.Contains(out, `next"`) {
		t.Errorf("cairn %v: %v: %s", args, err, out)
	}
}

func runBinary(t *testing.T, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), startWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = cleanEnv()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// guessChecker fails the test if a guess in the hunt "load" gets a 4xx or a 500, which a client's retry could
// hide. The other guesses are sent once, and their callers check the responses: playScript expects some to fail.
type guessChecker struct {
	*http.Transport
	t *testing.T
}

func (g guessChecker) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := g.Transport.RoundTrip(req)
	isGuess := req.Method == http.MethodPost && strings.HasSuffix(req.URL.Path, "/submissions")
	isLoad := strings.HasPrefix(req.URL.Path, "/v1/hunts/load/")
	if err == nil && isGuess && isLoad && resp.StatusCode >= 400 && resp.StatusCode <= 500 {
		g.t.Errorf("%s: %s", req.URL, resp.Status)
	}
	return resp, err
}
