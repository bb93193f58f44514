//go:build full

package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	sharedSecret = "7f3c9a1e5b2d8f4067c1e9a3b5d7f2c4"
	initialToken = "cairn_a_4c2f7d5b3a9e1c7604f8d2b5e1a9c3f7"
)

// identicalNode is a process with the configuration that all nodes of a test share.
type identicalNode struct {
	t                      *testing.T
	name, data, http, peer string
	join, secret           string

	cmd    *exec.Cmd
	exited chan struct{}
}

func identicalNodes(t *testing.T, n int) (nodes []*identicalNode) {
	var peers []string
	for i := range n {
		peers = append(peers, unusedAddr(t))
		nodes = append(nodes, &identicalNode{
			t: t, name: fmt.Sprint("n", i), data: filepath.Join(t.TempDir(), "data"),
			http: unusedAddr(t), peer: peers[i],
			secret: sharedSecret,
		})
	}
	for _, node := range nodes {
		node.join = strings.Join(peers, ",")
	}
	return nodes
}

func (n *identicalNode) start() {
	log, err := os.OpenFile(n.data+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		n.t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.CommandContext(n.t.Context(), binary, "serve", "--data", n.data, "--name", n.name, "--http", n.http,
		"--cluster", n.peer,
		"--node-timeout", "2s", "--bootstrap-expect", "3", "--join", n.join)
	cmd.Env, cmd.Stderr = append(cleanEnv(), "CAIRN_SECRET="+n.secret, "CAIRN_INITIAL_ADMIN_TOKEN="+initialToken), log
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() { cmd.Wait(); close(exited) }()
	n.cmd, n.exited = cmd, exited
	n.t.Cleanup(func() { <-exited })
}

func (n *identicalNode) kill() {
	n.cmd.Process.Kill()
	<-n.exited
}

func (n *identicalNode) log() string {
	text, _ := os.ReadFile(n.data + ".log")
	return string(text)
}

// await polls a path until it responds with the status, and want in its body.
func (n *identicalNode) await(path string, status int, want string) {
	n.t.Helper()
	eventually(n.t, startWithin, n.name+path, func() error {
		req, _ := http.NewRequest(http.MethodGet, "http://"+n.http+path, nil)
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return errors.Join(err, errors.New(n.log()))
		}
		defer resp.Body.Close()
		if body, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(body), want) {
			return fmt.Errorf("%d %s\n%s", resp.StatusCode, body, n.log())
		}
		return nil
	})
}

// members returns the ids of the members by name, once there are three and they vote in every group.
func (n *identicalNode) members() (ids map[string]fsm.NodeID) {
	n.t.Helper()
	n.await("/readyz", http.StatusOK, "")
	cl := &client.Client{
		Addrs: []string{"http://" + n.http}, Token: initialToken,
		HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
	}
	eventually(n.t, settleWithin, "three voters", func() error {
		list, err := client.Call(n.t.Context(), cl, rest.ListNodes, rest.Read{}, nil)
		if err != nil {
			return err
		}
		ids = map[string]fsm.NodeID{}
		for _, m := range list.Nodes {
			if m.State != "left" {
				ids[m.Name] = m.ID
				if m.State != "alive" || m.Controller == "non_voter" {
					return fmt.Errorf("%+v", m)
				}
			}
		}
		if len(ids) != 3 {
			return fmt.Errorf("members: %v", ids)
		}
		table, err := client.Call(n.t.Context(), cl, rest.ListPartitions, rest.Read{}, nil)
		if err != nil {
			return err
		}
		for _, p := range table.Partitions {
			voters := 0
			for _, r := range p.Replicas {
				if r.Role == "voter" && r.CaughtUp {
					voters++
				}
			}
			if voters != 3 {
				return fmt.Errorf("%+v", p)
			}
		}
		return nil
	})
	return ids
}

// TestIdenticalNodes forms a cluster from one configuration, replaces a disk, and starts a node
// after a copy of it.
func TestIdenticalNodes(t *testing.T) {
	parallel(t)
	nodes := identicalNodes(t, 3)
	a, b, c := nodes[0], nodes[1], nodes[2]
	c.secret = strings.ToUpper(sharedSecret)
	for _, n := range nodes {
		n.start()
	}
	a.await("/readyz", http.StatusServiceUnavailable, "found 2 of 3 nodes; a peer has a different secret")
	c.await("/readyz", http.StatusServiceUnavailable, "found 1 of 3 nodes; a peer has a different secret")
	a.await("/livez", http.StatusOK, "")
	c.cmd.Process.Signal(syscall.SIGTERM)
	<-c.exited
	if !c.cmd.ProcessState.Success() {
		t.Errorf("a waiting node that is stopped: %v\n%s", c.cmd.ProcessState, c.log())
	}
	c.secret = sharedSecret
	c.start()
	a.members()
	b.members()
	before := c.members()

	b.kill()
	if err := os.RemoveAll(b.data); err != nil {
		t.Fatal(err)
	}
	b.start()
	if after := b.members(); after[a.name] != before[a.name] || after[b.name] == before[b.name] {
		t.Errorf("the members were %v and are %v", before, after)
	}

	c.kill()
	copied := identicalNodes(t, 1)[0]
	copied.name, copied.join = c.name, c.join
	if err := os.CopyFS(copied.data, os.DirFS(c.data)); err != nil {
		t.Fatal(err)
	}
	copied.start()
	copied.members()
	c.start()
	eventually(t, startWithin, "the original exits", func() error {
		select {
		case <-c.exited:
			return nil
		default:
			return errors.New(c.log())
		}
	})
	code := c.cmd.ProcessState.ExitCode()
	if code != 78 || !strings.Contains(c.log(), "is already running at "+copied.peer) {
		t.Errorf("the original exited with %d:\n%s", code, c.log())
	}
	copied.members()

	for _, n := range nodes {
		log := n.log()
		if strings.Contains(log, "cairn_a_") || strings.Contains(log, "cairn_j_") ||
			strings.Contains(log, sharedSecret) {
			t.Errorf("the log of %s contains a secret:\n%s", n.name, log)
		}
	}
}
