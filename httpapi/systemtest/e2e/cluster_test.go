package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// startWithin bounds the startup of a cluster or node.
	startWithin = 2 * time.Minute
	// settleWithin bounds the time until every group has a leader and caught-up voters.
	settleWithin = 2 * time.Minute
	// electWithin bounds an election after a node failure. It is several times the longest election
	// that was measured.
	electWithin = 30 * time.Second
	// Polling backs off from pollEvery to pollLater, because it competes with the nodes for CPU.
	pollEvery, pollLater = 20 * time.Millisecond, 160 * time.Millisecond
	// logTail is how much of a node's log a failed test prints, in bytes.
	logTail = 16 << 10
)

// cluster is a running cluster of processes, with fault injection.
type cluster struct {
	*local.Cluster
	t    *testing.T
	dir  string // holds the nodes' data directories and logs
	http *http.Client
}

// start bootstraps a cluster, waits until it has settled, and stops it at the end of the test.
func start(t *testing.T, nodes int, flags ...string) *cluster {
	t.Helper()
	return launchIn(t, t.TempDir(), nodes, flags...)
}

// exactly returns the flags for a cluster that starts with this number of partitions, and never splits one by itself.
func exactly(partitions int) []string {
	return []string{"--partitions", strconv.Itoa(partitions), "--max-partitions", strconv.Itoa(partitions)}
}

// launchIn is like start, but takes the directory. The first node may already have data there, for example from a
// restore.
//
// By default a hunt with few teams stays in one partition. These clusters spread every hunt, so that a test with a few
// teams crosses partitions. The flag smallHunts restores the default.
func launchIn(t *testing.T, dir string, nodes int, flags ...string) *cluster {
	t.Helper()
	flags = append([]string{"--spread-hunts"}, flags...)
	return launchWith(t, local.Config{Binary: binary, Dir: dir, Nodes: nodes, Flags: flags})
}

const smallHunts = "--spread-hunts=false"

// launchWith is like start, but takes the whole configuration and adds no flag.
func launchWith(t *testing.T, conf local.Config) *cluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startWithin)
	defer cancel()
	c := &cluster{t: t, dir: conf.Dir, http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}}
	var err error
	c.Cluster, err = local.Start(ctx, conf)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.end)
	c.settle()
	return c
}

// end stops all nodes and checks their logs for races and panics.
func (c *cluster) end() {
	for i := range c.Nodes() {
		c.resume(i)
	}
	c.Stop()
	c.http.CloseIdleConnections()
	for i := range c.Nodes() {
		log, err := os.ReadFile(c.Log(i))
		if err != nil {
			c.t.Error(err)
		}
		for _, sign := range []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: "} {
			if at := bytes.Index(log, []byte(sign)); at >= 0 {
				c.t.Errorf("%s: its log contains %q:\n%s", c.Name(i), sign, log[at:min(len(log), at+logTail)])
			}
		}
		if c.t.Failed() {
			c.t.Logf("the log of %s ends:\n%s", c.Name(i), log[max(0, len(log)-logTail):])
		}
	}
}

// settle waits until every node is ready and every partition has a leader and caught-up voters.
func (c *cluster) settle() {
	c.t.Helper()
	eventually(c.t, settleWithin, "the cluster settles", c.settled)
}

// settled returns an error until the cluster has settled. It asks each node directly, because a
// heartbeat may predate a restart. It also requires all controller replicas to be promoted, so
// that the controller survives the next fault.
func (c *cluster) settled() error {
	for i := range c.Nodes() {
		if checks, err := c.at(i, "").Ready(c.t.Context()); err != nil {
			return fmt.Errorf("%w: %s", err, checks)
		}
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	nodes, err := client.Call(ctx, c.admin(), rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return err
	}
	for _, n := range nodes.Nodes {
		if n.Controller == "non_voter" {
			return fmt.Errorf("%s has no vote in the controller", n.Name)
		}
	}
	return c.Settled(ctx)
}

// restart starts a node that was stopped or killed.
func (c *cluster) restart(i int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), startWithin)
	defer cancel()
	if err := c.Restart(ctx, i); err != nil {
		c.t.Fatal(err)
	}
}

// restartTogether starts all nodes concurrently, because no node becomes ready without a quorum.
func (c *cluster) restartTogether() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), startWithin)
	defer cancel()
	errs := make([]error, c.Nodes())
	var all sync.WaitGroup
	for i := range errs {
		all.Go(func() { errs[i] = c.Restart(ctx, i) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

// logSize returns the size of a node's log in bytes, for use with logSince.
func (c *cluster) logSize(i int) int {
	c.t.Helper()
	return len(c.logSince(i, 0))
}

// logSince returns what a node has logged since its log had the given size.
func (c *cluster) logSince(i, size int) string {
	c.t.Helper()
	log, err := os.ReadFile(c.Log(i))
	if err != nil {
		c.t.Fatal(err)
	}
	return string(log[size:])
}

// awaitLog waits until a node has logged a text. The line may reach the file after the response that it concerns.
func (c *cluster) awaitLog(i int, text string) {
	c.t.Helper()
	eventually(c.t, startWithin, "the node logs", func() error {
		if !strings.Contains(c.logSince(i, 0), text) {
			return fmt.Errorf("the log of %s lacks %q", c.Name(i), text)
		}
		return nil
	})
}

// pid returns a node's process ID, or 0 if it is not running.
func (c *cluster) pid(i int) int {
	for _, pid := range c.PIDs() {
		process, err := procfs.NewProc(pid)
		if err != nil {
			continue
		}
		args, _ := process.CmdLine() // empty if it has exited
		if flag := slices.Index(args, "--name"); flag >= 0 && args[flag+1] == c.Name(i) {
			return pid
		}
	}
	return 0
}

// pause sends SIGSTOP to a node, and resume sends SIGCONT. A paused node's connections stay open.
func (c *cluster) pause(i int)  { c.signal(i, syscall.SIGSTOP) }
func (c *cluster) resume(i int) { c.signal(i, syscall.SIGCONT) }

func (c *cluster) signal(i int, sig syscall.Signal) {
	if pid := c.pid(i); pid != 0 {
		if err := syscall.Kill(pid, sig); err != nil {
			c.t.Errorf("signal %v to %s: %v", sig, c.Name(i), err)
		}
	}
}

// at returns a client for one node, without retries.
func (c *cluster) at(i int, token string) *client.Client {
	return &client.Client{Addrs: c.URLs()[i : i+1], Token: token, HTTP: c.http, Attempts: 1}
}

// any returns a client for all nodes, with the default retries.
func (c *cluster) any(token string) *client.Client {
	return &client.Client{Addrs: c.URLs(), Token: token, HTTP: c.http}
}

// admin returns a client for all nodes, with the admin token.
func (c *cluster) admin() *client.Client { return c.any(c.AdminToken()) }

// get sends a GET request to one node, with the admin token.
func (c *cluster) get(i int, path string, headers ...string) (int, http.Header, []byte) {
	c.t.Helper()
	return c.send(i, http.MethodGet, path, c.AdminToken(), nil, headers...)
}

// send sends a request to one node. headers are pairs of names and values.
func (c *cluster) send(
	i int, method, path, token string, body io.Reader, headers ...string,
) (int, http.Header, []byte) {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), method, c.URLs()[i]+path, body)
	if err != nil {
		c.t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	resp, err := c.http.Do(req)
	if err != nil {
		c.t.Fatalf("%s %s of %s: %v", method, path, c.Name(i), err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		c.t.Fatalf("%s %s of %s: %v", method, path, c.Name(i), err)
	}
	return resp.StatusCode, resp.Header, answer
}

// commandResult is the output and exit code of a command.
type commandResult struct {
	stdout, stderr string
	code           int
}

// cli runs a cairn command against all nodes, with the admin token.
func (c *cluster) cli(args ...string) commandResult {
	c.t.Helper()
	return runCommand(c.t, []string{
		"CAIRN_ADDR=" + strings.Join(c.URLs(), ","), "CAIRN_TOKEN=" + c.AdminToken(),
	}, args...)
}

// mustCLI runs a command that must succeed, and returns its stdout.
func (c *cluster) mustCLI(args ...string) string {
	c.t.Helper()
	r := c.cli(args...)
	if r.code != 0 {
		c.t.Fatalf("cairn %s: exit %d\n%s%s", strings.Join(args, " "), r.code, r.stdout, r.stderr)
	}
	return r.stdout
}

// runCommand runs a cairn command that knows no cluster, apart from what the variables in env say.
func runCommand(t *testing.T, env []string, args ...string) commandResult {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = append(cleanEnv(), env...)
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return commandResult{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// cleanEnv returns the environment without CAIRN_ variables.
func cleanEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "CAIRN_") })
}

// eventually polls check until it returns nil, and fails the test with the last error after the
// timeout.
func eventually(t *testing.T, within time.Duration, what string, check func() error) {
	t.Helper()
	end := time.Now().Add(within)
	for pause := pollEvery; ; pause = min(2*pause, pollLater) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) || t.Context().Err() != nil {
			t.Fatalf("%s: not within %v: %v", what, within, err)
		}
		time.Sleep(pause)
	}
}

// wantKind fails the test unless err has one of the given kinds. what names the request in the message.
func wantKind(t *testing.T, what string, err error, kinds ...fsm.Kind) {
	t.Helper()
	if err == nil || !slices.Contains(kinds, fsm.KindOf(err)) {
		t.Errorf("%s: %v (%v), want one of %v", what, err, fsm.KindOf(err), kinds)
	}
}

// leader returns the index of the node that leads a team's partition, or -1 if the partition has no leader.
func (c *cluster) leader(hunt fsm.HuntID, team fsm.TeamID) int {
	c.t.Helper()
	routing, err := client.Call(c.t.Context(), c.admin(), rest.GetRouting, nil, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	slot := fsm.SlotOf(hunt, team)
	for _, p := range routing.Partitions {
		if p.Slots[0] <= slot && slot <= p.Slots[1] {
			return slices.IndexFunc(c.URLs(), func(url string) bool {
				return p.Leader != "" && strings.HasSuffix(url, strings.TrimPrefix(p.Leader, "http://"))
			})
		}
	}
	c.t.Fatal(fmt.Errorf("no partition has slot %d", slot))
	return -1
}
