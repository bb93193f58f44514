package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
)

// node is one member, running or not.
type node struct {
	name    string
	dir     string
	initial bool
	place   Place
	spawner *spawner

	mu     sync.Mutex
	binary string
	proc   *process // nil: never started
	ready  Ready
}

// Kill sends SIGKILL to a node and waits for it to exit. It does nothing if the node is not
// running.
func (c *Cluster) Kill(i int) {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc != nil {
		n.proc.kill()
		<-n.proc.done
	}
}

// Ended waits for a node's process to exit. It returns nil for exit code 0, or if the node was
// never started.
func (c *Cluster) Ended(ctx context.Context, i int) error {
	n := c.node(i)
	n.mu.Lock()
	proc := n.proc
	n.mu.Unlock()
	if proc == nil {
		return nil
	}
	select {
	case <-proc.done:
		return proc.err
	case <-ctx.Done():
		return fmt.Errorf("%s is still running: %w", n.name, ctx.Err())
	}
}

// Terminate asks a node to stop (SIGTERM) and waits; after 10 s it is killed.
func (c *Cluster) Terminate(i int) {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc != nil {
		n.proc.stop(stopTimeout)
	}
}

// Restart starts a stopped node with its previous data and addresses, and waits until it is
// serving.
func (c *Cluster) Restart(ctx context.Context, i int) error {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := c.launch(n); err != nil {
		return err
	}
	ready, err := awaitReady(ctx, n.proc, n.readyFile())
	if err != nil {
		return fmt.Errorf("%s: %w; its log ends:\n%s", n.name, err, tail(c.Log(i)))
	}
	n.ready = ready
	return nil
}

// Launch is like Restart for a node that has served before, but does not wait. Without a quorum,
// the node may not serve for a long time.
func (c *Cluster) Launch(i int) error {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ready.HTTP == "" {
		return fmt.Errorf("%s never served", n.name)
	}
	return c.launch(n)
}

// launch starts a node's process; n.mu is held.
func (c *Cluster) launch(n *node) error {
	if n.proc != nil && !n.proc.exited() {
		return fmt.Errorf("%s is already running", n.name)
	}
	if err := os.Remove(n.readyFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	env := n.place.Env
	if !n.initial { // not an argument, because those are visible to all users
		env = append([]string{"CAIRN_JOIN_TOKEN=" + c.JoinToken()}, env...)
	}
	proc, err := n.spawner.start(n.binary, c.args(n, n.readyFile()), env, n.dir+".log")
	if err != nil {
		return fmt.Errorf("start %s: %w", n.name, err)
	}
	n.proc = proc
	return nil
}

func (n *node) readyFile() string { return n.dir + ".ready" }

// Use sets the binary for a node's next start.
func (c *Cluster) Use(i int, binary string) {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.binary = binary
}

// PID returns a node's process ID, or 0 if it is not running.
func (c *Cluster) PID(i int) int {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc == nil || n.proc.exited() {
		return 0
	}
	return n.proc.pid()
}

// Args returns the arguments with which a node was last started.
func (c *Cluster) Args(i int) []string {
	n := c.node(i)
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.proc.cmd.Args[1:]
}

// args returns a node's command line. A restarted node keeps its ports, which peers and clients
// know.
func (c *Cluster) args(n *node, readyFile string) []string {
	http := n.place.HTTP
	cluster := n.place.Cluster
	if n.ready.HTTP != "" {
		_, http, _ = strings.Cut(n.ready.HTTP, "://")
		cluster = n.ready.Cluster
	}
	args := []string{"serve"}
	if !n.initial {
		args = []string{"join", c.joinAddr.Load().(string)}
	} else if n.proc == nil {
		args = append(args, "--admin-token-file", c.adminTokenFile(), "--join-token-file", c.joinTokenFile())
	}
	args = append(args, "--data", n.dir, "--name", n.name, "--http", http, "--cluster", cluster,
		"--ready-file", readyFile)
	return append(args, c.cfg.Flags...)
}

// awaitReady waits until the ready file exists or the process exits.
func awaitReady(ctx context.Context, p *process, path string) (Ready, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	ticker := time.NewTicker(pollEvery)
	defer ticker.Stop()
	for {
		if r, ok, err := readReady(path); ok || err != nil {
			return r, err
		}
		select {
		case <-ctx.Done():
			return Ready{}, fmt.Errorf("did not serve in time: %w", ctx.Err())
		case <-p.done:
			return Ready{}, fmt.Errorf("exited during startup (%v)", p.state())
		case <-ticker.C:
		}
	}
}
