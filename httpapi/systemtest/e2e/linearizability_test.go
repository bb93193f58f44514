//go:build full

package e2e

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/jepsen"
)

const (
	// The players of one team send requests concurrently for playFor, or for playForLong in the long form.
	playFor, playForLong = 7 * time.Second, 15 * time.Second
	// minOps is the size of the smallest meaningful history. On a busy machine, the players continue for up to playOn
	// to reach it.
	minOps = 500
	playOn = time.Minute
)

// TestLinearizability reads and submits for one team through all nodes, while the leader of the team's partition is
// killed and restarted. It uses the workload and the checkers of the Jepsen-style tests, on the unmodified program.
func TestLinearizability(t *testing.T) {
	parallel(t)
	c := start(t, 3, "--team-rate", "0", "--staff-rate", "0", "--address-rate", "0")
	duration := form(playFor, playForLong)
	w := jepsen.Workload{
		Seed:      random(t).Uint64(),
		Clients:   6,
		PerTeam:   6,
		Rounds:    1,
		Round:     duration + playOn,
		Pause:     40 * time.Millisecond,
		Timeout:   2 * shortTimeout,
		TablePoll: time.Second,
		Layout:    jepsen.Small,
	}

	var starts atomic.Int64
	players := &jepsen.Client{
		Target:  jepsen.Target{URLs: c.URLs(), Admin: c.AdminToken()},
		HTTP:    c.admin().HTTP,
		Timeout: shortTimeout,
		Life:    func(int) int { return int(starts.Load()) },
	}
	failOn(t, players.OpenQuiz(t.Context(), c.admin(), w))

	// Play, and kill the leader for a quarter of the time.
	begin := time.Now()
	log := jepsen.NewLog(begin, nil)
	history := func() []jepsen.Op {
		ops, _ := log.Ops() // the log has no file
		return ops
	}
	ctx, stop := context.WithTimeout(t.Context(), w.Duration())
	var playing sync.WaitGroup
	defer playing.Wait()
	defer stop()
	playing.Go(func() { w.Run(ctx, players, log, w.Clients) })

	delay.Sleep(ctx, duration/3)
	leader := max(c.leader(jepsen.HuntID, jepsen.TeamID(0)), 0)
	c.Kill(leader)
	delay.Sleep(ctx, duration/4)
	starts.Add(1)
	c.restart(leader)

	delay.Sleep(ctx, time.Until(begin.Add(duration)))
	for teamOps(history()) < minOps && delay.Sleep(ctx, 100*time.Millisecond) {
	}
	stop()
	playing.Wait()

	// Audit, and check the history.
	c.settle()
	audit, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	w.Timeout, players.Timeout = 30*time.Second, 15*time.Second
	w.Audit(audit, players, log, []int{0, 1, 2})

	ops := history()
	t.Logf("%+v", jepsen.Tallies(ops))
	if n := teamOps(ops); n < minOps {
		t.Errorf("only %d operations, too few for a meaningful check", n)
	}
	for _, finding := range jepsen.Findings(jepsen.Check(ops, os.TempDir())) {
		t.Error(finding)
	}
}

// teamOps counts the submissions and default reads of a team that got a definite response.
func teamOps(ops []jepsen.Op) (n int) {
	for _, op := range ops {
		definite := op.Outcome == jepsen.OK || op.Outcome == jepsen.Rejected
		if definite && (op.Kind == jepsen.Submit || op.Kind == jepsen.ReadTeam) {
			n++
		}
	}
	return n
}
