package e2e

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

// TestSmoke is the only test of this package in the fast tier. Its steps share one cluster of
// three nodes, and each uses its own hunt.
func TestSmoke(t *testing.T) {
	dependOnSources(t)
	shared := start(t, 3, "--partitions", "4")
	for _, step := range []struct {
		name string
		run  func(*testing.T, *cluster)
	}{
		{"BadInput", smokeBadInput},
		{"Retry", smokeRetry},
		{"CLI", smokeCLI},
		{"Replay", smokeReplay},
		{"LeaderCrash", smokeLeaderCrash},
	} {
		t.Run(step.name, func(t *testing.T) {
			c := *shared
			c.t = t
			step.run(t, &c)
		})
	}
}

// dependOnSources makes the cached result of a test depend on the files of the whole module. The go command
// cannot see which sources the binary was built from. It does note the directories that a test reads, and runs the
// test again if one of their entries has changed.
func dependOnSources(t *testing.T) {
	failOn(t, filepath.WalkDir(moduleRoot, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != moduleRoot && (d.Name() == "node_modules" || d.Name()[0] == '.') {
			return fs.SkipDir
		}
		return err
	}))
}

// smokeRetry sends the same submission through every node and checks that it counts once.
func smokeRetry(t *testing.T, c *cluster) {
	doc := quiz("retry", 1)
	teams, tokens := c.open(doc, 8)
	b := newLedger(doc.id())
	for _, team := range teams {
		for i := range c.Nodes() {
			eventually(t, electWithin, "submit through "+c.Name(i), func() error {
				return b.submit(t.Context(), c.at(i, tokens[team]), team,
					rest.NewSubmission{Clue: "c1", Answer: right}, "key")
			})
		}
	}
	b.audit(t, c.admin(), rest.Strong)
}

func smokeCLI(t *testing.T, c *cluster) {
	c.open(quiz("cli", 1), 1)
	if out := c.mustCLI("submit", "cli", "c1", right, "--team", "t1", "-o", "json"); !strings.Contains(out, `"correct"`) {
		t.Errorf("submit printed %s", out)
	}
	if out := c.mustCLI("leaderboard", "cli", "--strong"); !strings.Contains(out, "t1") {
		t.Errorf("leaderboard printed %s", out)
	}
	if out := c.mustCLI("nodes"); !strings.Contains(out, c.Name(2)) {
		t.Errorf("nodes printed %s", out)
	}
}

// smokeReplay imports the generated hunt and checks its ranks, statistics and histories.
func smokeReplay(t *testing.T, c *cluster) {
	h := generateHunt(t)
	h.create(c)
	h.replay(c)
	h.check(c)
}

// smokeLeaderCrash kills a partition's leader and checks that acknowledged writes survive, that
// the partition accepts new ones, and that the node rejoins.
func smokeLeaderCrash(t *testing.T, c *cluster) {
	doc := quiz("crash", 1)
	teams, tokens := c.open(doc, 8)
	b := newLedger(doc.id())
	submitAll := func(answer string) {
		for _, team := range teams {
			eventually(t, electWithin, "submit "+answer, func() error {
				return b.submit(t.Context(), c.any(tokens[team]), team,
					rest.NewSubmission{Clue: "c1", Answer: answer}, answer)
			})
		}
	}
	submitAll("wrong")
	victim := max(c.leader(doc.id(), teams[0]), 0) // any node will do during an election
	c.Kill(victim)
	submitAll(right)
	c.restart(victim)
	c.settle()
	b.audit(t, c.admin(), rest.Strong)
}
