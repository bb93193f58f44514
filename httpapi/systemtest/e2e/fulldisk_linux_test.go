//go:build full

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// startOnSmallDisks gives each node a file system of its own.
func startOnSmallDisks(t *testing.T, nodes int, flags ...string) *cluster {
	dir := t.TempDir()
	for i := range nodes {
		path := filepath.Join(dir, fmt.Sprint("n", i+1))
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := unix.Mount("tmpfs", path, "tmpfs", 0, "size=400m"); err != nil {
			t.Skipf("SKIPPED: the full-disk test needs permission to mount: %v", err)
		}
		t.Cleanup(func() { unix.Unmount(path, unix.MNT_DETACH) })
	}
	return launchIn(t, dir, nodes, flags...)
}

// fillDisk takes all but the given bytes of a node's disk, as another program would.
func (c *cluster) fillDisk(i int, leave int64) (path string) {
	f, err := os.CreateTemp(c.Data(i), "other")
	if err != nil {
		c.t.Fatal(err)
	}
	defer f.Close()
	eventually(c.t, settleWithin, "fill the disk", func() error {
		var disk unix.Statfs_t
		err := unix.Statfs(c.Data(i), &disk)
		free := disk.Bavail * uint64(disk.Bsize)
		if free > 400<<20 {
			c.t.Fatalf("%s is not on a small disk", c.Data(i))
		}
		if err != nil || int64(free) <= leave {
			return err
		}
		return unix.Fallocate(int(f.Fd()), 0, 0, int64(free)-leave)
	})
	return f.Name()
}

func TestFullDisks(t *testing.T) {
	parallel(t)
	c := startOnSmallDisks(t, 3, exactly(3)...)
	teams, _ := c.open(quiz("kept", 1), 4)
	c.open(quiz("old", 1), 2)
	once := c.at(0, c.AdminToken())
	once.Attempts = 1
	guesses := 0
	guess := func() error {
		guesses++
		key := fmt.Sprint(guesses)
		_, err := client.Call(t.Context(), once, rest.SubmitGuess, rest.TeamPath{Hunt: "kept", Team: teams[0]},
			rest.NewSubmission{Clue: "c1", Answer: key}, client.WithKey(key))
		return err
	}

	fillers := []string{c.fillDisk(0, 150<<20)}
	c.awaitStatus("alive, disk low", "The disk is nearly full on n1")
	eventually(t, settleWithin, "the nearly full node leads nothing", func() error { return c.leadsNothing(0) })
	fillers = append(fillers, c.fillDisk(0, 0))
	c.awaitStatus("The disk is full on n1")
	eventually(t, settleWithin, "a guess with one full node", guess)
	fillers = append(fillers, c.fillDisk(1, 0))
	c.awaitStatus("Teams in 3 of 3 partitions cannot play")

	for range 3 { // each start takes a log segment
		for i := range c.Nodes() {
			c.Kill(i)
			fillers = append(fillers, c.fillDisk(i, 0))
		}
		c.restartTogether()
	}
	c.settle()
	c.awaitStatus("Teams in 3 of 3 partitions cannot play")
	eventually(t, settleWithin, "guesses and hunts are rejected", func() error {
		_, err := client.Call(t.Context(), once, rest.CreateHunt, nil, quiz("new", 1).json())
		if err = errors.Join(err, guess()); strings.Count(fmt.Sprint(err), "disk is full") != 2 {
			return fmt.Errorf("got %v", err)
		}
		return nil
	})
	status, _, body := c.get(0, "/readyz")
	if status != http.StatusOK || !strings.Contains(string(body), "disk is full") {
		t.Errorf("/readyz: %d %s", status, body)
	}
	if _, err := client.Call(t.Context(), c.admin(), rest.GetTeam,
		rest.TeamParams{Hunt: "kept", Team: teams[0], Rank: true, Consistency: rest.Strong}, nil); err != nil {
		t.Errorf("read a team: %v", err)
	}
	if _, err := client.Call(t.Context(), c.admin(), rest.DeleteTeam, rest.TeamPath{Hunt: "kept", Team: teams[1]},
		nil, client.WithKey("delete")); err != nil {
		t.Errorf("delete a team: %v", err)
	}
	if _, err := client.Call(t.Context(), c.admin(), rest.DeleteHunt, rest.HuntPath{Hunt: "old"}, nil); err != nil {
		t.Errorf("delete a hunt: %v", err)
	}

	for _, path := range fillers {
		os.Remove(path)
	}
	eventually(t, settleWithin, "a guess once there is space", guess)
}

func (c *cluster) leadsNothing(i int) error {
	status, err := client.Call(c.t.Context(), c.admin(), rest.GetCluster, rest.Read{}, nil)
	if err != nil {
		return err
	}
	n := status.Nodes[slices.IndexFunc(status.Nodes, func(n rest.Node) bool { return n.Name == c.Name(i) })]
	if n.Load == nil || n.Load.Leading > 0 || n.Controller == "leader" {
		return fmt.Errorf("it is the controller's %s, with %+v", n.Controller, n.Load)
	}
	return nil
}
