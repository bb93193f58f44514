//go:build full

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// maxDowntime bounds the time until a killed node is restarted.
const maxDowntime = 1500 * time.Millisecond

// killSchedule describes the faults during a replay.
type killSchedule struct {
	duration time.Duration // minimum duration of the replay
	kills    int           // minimum number of kills
	maxKills int           // maximum number of kills
	apart    time.Duration // all nodes run for one to two times this between kills
}

var (
	// shortKills is about full speed on two cores. On faster machines, the pacing ensures that the
	// kills happen during the replay.
	shortKills = killSchedule{duration: 8 * time.Second, kills: 2, maxKills: 3, apart: 1200 * time.Millisecond}
	longKills  = killSchedule{duration: 60 * time.Second, kills: 10, maxKills: math.MaxInt, apart: 2 * time.Second}
)

// TestRealHunt replays a real hunt while nodes are killed. It then kills all nodes at once, restores a backup into a
// new cluster, and replays the hunt again. Every submission must count exactly once, the ranks must match the
// published ranks, and the leaderboard must stay the same, byte for byte.
func TestRealHunt(t *testing.T) {
	h := loadRealHunt(t)
	c := start(t, 3, smallHunts)
	rng := random(t)
	h.create(c)

	ctx, cancel := context.WithCancel(t.Context())
	var nemesis sync.WaitGroup
	var kills, leaders int
	schedule := form(shortKills, longKills)
	nemesis.Go(func() { kills, leaders = c.killNodes(ctx, rng, schedule) })
	begin := time.Now()
	sum := h.replay(c, "--min-duration", schedule.duration.String())
	took := time.Since(begin)
	cancel()
	nemesis.Wait()
	t.Logf("%d submissions in %.1f s, %d kills, %d of them of the controller's leader, %d lines sent again",
		sum.Lines, took.Seconds(), kills, leaders, sum.Resent)
	if kills < schedule.kills || leaders == 0 || took < schedule.duration {
		t.Errorf("%d kills (%d of leaders) in %v: want %d, some of leaders, in at least %v",
			kills, leaders, took, schedule.kills, schedule.duration)
	}
	c.settle()
	before := h.check(c)

	c.KillAll()
	c.restartTogether()
	c.settle()
	if after := h.check(c); !bytes.Equal(after, before) {
		t.Errorf("after all nodes were killed at once the board is\n%.2000s\nand was\n%.2000s", after, before)
	}

	backup := filepath.Join(t.TempDir(), "backup")
	c.mustCLI("backup", "create", backup)
	c.destroy()
	c = startRestored(t, form(1, 3), []string{backup})
	if after := h.check(c); !bytes.Equal(after, before) {
		t.Errorf("the restored leaderboard is\n%.2000s\nand was\n%.2000s", after, before)
	}

	// The idempotency keys have survived both the crash and the restore.
	sum = h.replay(c)
	if sum.Replayed != h.total() {
		t.Errorf("a second replay has %d lines replayed, want all %d", sum.Replayed, h.total())
	}
	if after := h.check(c); !bytes.Equal(after, before) {
		t.Errorf("a replay of what was known changed the board from\n%.2000s\nto\n%.2000s", before, after)
	}
}

// TestRealHuntFullSpeed replays the hunt as fast as possible, without faults.
func TestRealHuntFullSpeed(t *testing.T) {
	onlyLongForm(t, "it is a measurement; TestRealHunt replays the same hunt")
	h := loadRealHunt(t)
	c := start(t, 3, smallHunts)
	h.create(c)
	begin := time.Now()
	h.replay(c)
	took := time.Since(begin)
	t.Logf("%d submissions in %.2f s: %.0f a second", h.total(), took.Seconds(), float64(h.total())/took.Seconds())
	h.check(c)
}

// killNodes repeatedly kills and restarts a random node, until ctx is done or the maximum is
// reached. The first victim is the controller's leader, and so are at least a third of the later victims.
// It returns the number of kills, and how many of the kills hit the controller's leader.
func (c *cluster) killNodes(ctx context.Context, rng *rand.Rand, schedule killSchedule) (kills, leaders int) {
	for kills < schedule.maxKills && delay.Sleep(ctx, between(rng, schedule.apart, 2*schedule.apart)) {
		i := rng.IntN(c.Nodes())
		lead, err := c.controllerLeader(ctx)
		if err == nil && (leaders == 0 || rng.IntN(3) == 0) {
			i = lead
		}
		c.Kill(i)
		kills++
		if err == nil && i == lead {
			leaders++
		}
		delay.Sleep(ctx, between(rng, 0, maxDowntime))
		up, cancel := context.WithTimeout(context.WithoutCancel(ctx), startWithin)
		err = c.Restart(up, i)
		cancel()
		if err != nil {
			c.t.Errorf("after kill %d: %v", kills, err)
			return kills, leaders
		}
	}
	return kills, leaders
}

// controllerLeader returns the index of the node that leads the controller's group.
func (c *cluster) controllerLeader(ctx context.Context) (int, error) {
	cl, err := client.Call(ctx, c.admin(), rest.GetCluster, rest.Read{}, nil)
	if err != nil {
		return 0, err
	}
	for _, n := range cl.Nodes {
		for i := range c.Nodes() {
			if n.ID == cl.ControllerLeader && n.Name == c.Name(i) {
				return i, nil
			}
		}
	}
	return 0, fmt.Errorf("no leader of the controller is known")
}
