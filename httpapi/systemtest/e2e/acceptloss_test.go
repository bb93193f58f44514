//go:build full

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// lossy is a cluster with a hunt whose partitions will lose their quorum.
type lossy struct {
	*cluster
	hunt   fsm.HuntID
	teams  []fsm.TeamID
	tokens map[fsm.TeamID]string
}

// TestAcceptLoss destroys two of five nodes. Partitions that had two replicas on them are
// unavailable until an operator recovers them from the third. The other partitions are unaffected.
func TestAcceptLoss(t *testing.T) {
	onlyLongForm(t, "it takes a minute; the simulation has TestRecover")
	doc := quiz("loss", 2)
	c := lossy{cluster: start(t, 5, "--reassign-after", "5s"), hunt: doc.id()}
	c.teams, c.tokens = c.open(doc, 256)
	c.solveForAll("c1", "before")
	eventually(t, settleWithin, "every follower has it", c.caughtUp)
	c.lose(3)
	c.lose(4)
	began := time.Now()
	eventually(t, settleWithin, "partitions without a majority are found", func() error {
		if out := c.cli("partitions", "recover"); out.code != 0 || !strings.Contains(out.stderr, "Nothing was done") {
			return fmt.Errorf("exit %d %s%s", out.code, out.stdout, out.stderr)
		}
		return nil
	})
	t.Logf("after %v it could be recovered:\n%s",
		time.Since(began).Round(time.Second), c.cli("partitions", "recover").stdout)
	c.expectUnavailable(3)
	recovering := time.Now()
	c.mustCLI("partitions", "recover", "--accept-loss")
	t.Logf("recovered in %v", time.Since(recovering).Round(10*time.Millisecond))
	c.solveForAll("c2", "during")
	c.solveForAll("c1", "before")
	stats, err := client.Call(t.Context(), c.admin(), rest.GetStats,
		rest.HuntRead{Hunt: c.hunt, Consistency: rest.Strong}, nil)
	if err != nil || stats.Submissions["correct"] != 2*len(c.teams) {
		t.Errorf("%d submissions are stored, %d were sent: %v", stats.Submissions["correct"], 2*len(c.teams), err)
	}
	eventually(t, settleWithin, "three replicas each again", func() error {
		out := c.cli("status")
		if strings.Contains(out.stdout, "quorum_lost") || strings.Contains(out.stdout, "repairing") ||
			strings.Contains(out.stdout, "degraded") || strings.Contains(out.stdout, "rebalancing") {
			return fmt.Errorf("%s", out.stdout)
		}
		return nil
	})
	t.Logf("three replicas each after %v", time.Since(recovering).Round(100*time.Millisecond))
}

// TestControllerLoss kills three of five nodes and deletes the data of two, so that the controller
// loses its quorum. After an unsafe recovery on one survivor, the other survivor and the restarted
// node must discard their own copies.
func TestControllerLoss(t *testing.T) {
	onlyLongForm(t, "it takes half a minute; the simulation has TestControllerSurvivor")
	doc := quiz("alone", 2)
	c := lossy{cluster: start(t, 5), hunt: doc.id()}
	c.teams, c.tokens = c.open(doc, 64)
	c.solveForAll("c1", "before")
	eventually(t, settleWithin, "every follower has it", c.caughtUp)
	data := c.Data(0)
	if out := c.cli("operator", "raft", "recover", "--data", data); out.code == 0 ||
		!strings.Contains(out.stderr, "use") {
		t.Errorf("read while the node runs: exit %d %s", out.code, out.stderr)
	}
	c.Kill(0)
	if out := c.cli("operator", "raft", "recover", "--data", data, "--accept-loss"); out.code != 4 ||
		!strings.Contains(out.stderr, "can form a quorum") {
		t.Errorf("recovery succeeded while four voters were reachable: exit %d %s", out.code, out.stderr)
	}
	c.lose(2)
	c.lose(3)
	c.Kill(4)
	began := time.Now()
	shown := c.cli("operator", "raft", "recover", "--data", data)
	if !strings.Contains(shown.stderr, "Nothing was done") || strings.Count(shown.stdout, "unreachable") != 3 {
		t.Errorf("shown: %s%s", shown.stdout, shown.stderr)
	}
	c.mustCLI("operator", "raft", "recover", "--data", data, "--accept-loss")
	c.restart(0)
	c.restart(4)
	eventually(t, settleWithin, "every partition can be recovered", func() error {
		out := c.cli("partitions", "recover")
		if out.code != 0 || !strings.Contains(out.stderr, "Nothing was done") {
			return fmt.Errorf("exit %d %s%s", out.code, out.stdout, out.stderr)
		}
		return nil
	})
	c.mustCLI("partitions", "recover", "--accept-loss")
	c.solveForAll("c1", "before")
	c.solveForAll("c2", "after")
	t.Logf("plays again after %v", time.Since(began).Round(100*time.Millisecond))
	c.mustCLI("remove", "--node", c.Name(2), "--force", "--yes")
	c.mustCLI("remove", "--node", c.Name(3), "--force", "--yes")
	c.spread("three nodes are left", 2, 3)
	t.Logf("fully replicated after %v", time.Since(began).Round(100*time.Millisecond))
	for _, i := range []int{1, 4} {
		log, err := os.ReadFile(c.Log(i))
		if err != nil || !strings.Contains(string(log), "restarting with an empty one") {
			t.Errorf("%s kept its copy of the controller: %v", c.Name(i), err)
		}
	}
	stats, err := client.Call(t.Context(), c.admin(), rest.GetStats,
		rest.HuntRead{Hunt: c.hunt, Consistency: rest.Strong}, nil)
	if err != nil || stats.Submissions["correct"] != 2*len(c.teams) {
		t.Errorf("%d submissions are stored, %d were sent: %v", stats.Submissions["correct"], 2*len(c.teams), err)
	}
}

func (c *lossy) submit(team fsm.TeamID, clue fsm.ClueID, key string) error {
	cl := c.any(c.tokens[team])
	cl.Timeout = 2 * time.Second
	_, err := client.Call(c.t.Context(), cl, rest.SubmitGuess, rest.TeamPath{Hunt: c.hunt, Team: team},
		rest.NewSubmission{Clue: clue, Answer: right}, client.WithKey(key))
	return err
}

// solveForAll has every team solve a clue.
func (c *lossy) solveForAll(clue fsm.ClueID, key string) {
	c.t.Helper()
	for _, team := range c.teams {
		if err := c.submit(team, clue, key); err != nil {
			c.t.Errorf("%s: %v", team, err)
		}
	}
}

// caughtUp returns an error unless all replicas have applied the same entries.
func (c *lossy) caughtUp() error {
	parts, err := client.Call(c.t.Context(), c.admin(), rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err
	}
	for _, p := range parts.Partitions {
		for _, r := range p.Replicas {
			if r.Applied != p.Replicas[0].Applied {
				return fmt.Errorf("partition %d: %+v", p.ID, p.Replicas)
			}
		}
	}
	return nil
}

// lose kills a node and deletes its data.
func (c *lossy) lose(i int) {
	c.t.Helper()
	c.Kill(i)
	if err := os.RemoveAll(filepath.Join(c.dir, c.Name(i))); err != nil {
		c.t.Fatal(err)
	}
}

// expectUnavailable checks that the given number of teams get no response, and that no team gets a wrong response.
func (c *lossy) expectUnavailable(some int) {
	c.t.Helper()
	lost := 0
	for _, team := range c.teams {
		switch err := c.submit(team, "c2", "during"); fsm.KindOf(err) {
		case fsm.Unavailable, fsm.OutcomeUnknown:
			lost++
		default:
			if err != nil {
				c.t.Errorf("%s: %v", team, err)
			}
		}
		if lost == some {
			return
		}
	}
	c.t.Error("no partition had lost its majority")
}
