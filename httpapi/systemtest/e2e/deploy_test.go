//go:build full

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// deployment runs the nodes of a file in docs/deploy on one machine. Only addresses and the roots
// of paths are substituted.
type deployment struct {
	t     *testing.T
	specs []nodeSpec
	roots []string          // of each node's file system
	addrs map[string]string // loopback address by "node:port"
	procs []*exec.Cmd
	http  *http.Client
}

// deploy starts all nodes, with additional environment variables, and waits until they are ready.
func deploy(t *testing.T, specs []nodeSpec, env ...string) *deployment {
	t.Helper()
	d := &deployment{t: t, specs: specs, addrs: map[string]string{}, procs: make([]*exec.Cmd, len(specs))}
	d.http = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: settleWithin}
	for i := range specs {
		specs[i].env = append(specs[i].env, env...)
		d.roots = append(d.roots, t.TempDir())
	}
	t.Cleanup(d.end)
	for i := range specs {
		d.start(i)
	}
	d.settle()
	return d
}

// addr returns the address that stands for a node's port.
func (d *deployment) addr(node int, port string) string {
	key := fmt.Sprint(node, ":", port)
	if d.addrs[key] == "" {
		d.addrs[key] = unusedAddr(d.t)
	}
	return d.addrs[key]
}

var (
	hostPort     = regexp.MustCompile(`([a-z0-9.-]*):(\d{4})\b`)
	absolutePath = regexp.MustCompile(`(^|=)/`)
)

// resolve replaces the addresses in text as seen from node self, or from outside if it is -1. A
// name of several nodes becomes a list.
func (d *deployment) resolve(self int, text string) string {
	return hostPort.ReplaceAllStringFunc(text, func(addr string) string {
		host, port, _ := strings.Cut(addr, ":")
		var found []string
		for i, spec := range d.specs {
			if slices.Contains(spec.hosts, host) || (i == self && (host == "" || host == "127.0.0.1")) {
				found = append(found, d.addr(i, port))
			}
		}
		if found == nil {
			return addr
		}
		return strings.Join(found, ",")
	})
}

// command returns the program with the given arguments in a node's environment.
func (d *deployment) command(i int, args []string) *exec.Cmd {
	local := func(words []string) (out []string) {
		for _, w := range words {
			out = append(out, absolutePath.ReplaceAllString(d.resolve(i, w), "${1}"+d.roots[i]+"/"))
		}
		return out
	}
	cmd := exec.Command(binary, local(args)...)
	cmd.Env = local(d.specs[i].env)
	return cmd
}

func (d *deployment) start(i int) {
	d.t.Helper()
	var err error
	for _, dir := range d.specs[i].writable {
		err = errors.Join(err, os.MkdirAll(d.roots[i]+dir, 0o700))
	}
	for path, content := range d.specs[i].files {
		path = d.roots[i] + path
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700),
			os.WriteFile(path, []byte(d.resolve(i, content)), 0o640))
	}
	log, opened := os.OpenFile(d.roots[i]+"/log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err := errors.Join(err, opened); err != nil {
		d.t.Fatal(err)
	}
	defer log.Close()
	cmd := d.command(i, d.specs[i].args)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	d.procs[i] = cmd
}

// stop sends a signal to a node and returns its exit code.
func (d *deployment) stop(i int, signal syscall.Signal) int {
	cmd := d.procs[i]
	d.procs[i] = nil
	cmd.Process.Signal(signal)
	cmd.Wait()
	return cmd.ProcessState.ExitCode()
}

// end kills the nodes, and checks that each wrote only where it may and logged no secret.
func (d *deployment) end() {
	for i, spec := range d.specs {
		if d.procs[i] != nil {
			d.stop(i, syscall.SIGKILL)
		}
		log, _ := os.ReadFile(d.roots[i] + "/log")
		filepath.WalkDir(d.roots[i], func(path string, e os.DirEntry, _ error) error {
			path = strings.TrimPrefix(path, d.roots[i])
			if slices.Contains(spec.writable, path) {
				return filepath.SkipDir
			} else if !e.IsDir() && path != "/log" && spec.files[path] == "" {
				d.t.Errorf("node %d wrote %s, which is not in a writable volume", i, path)
			}
			return nil
		})
		for name, secret := range deploySecrets {
			if strings.Contains(string(log), strings.TrimSpace(secret)) {
				d.t.Errorf("the log of node %d contains the %s", i, name)
			}
		}
		if d.t.Failed() {
			d.t.Logf("the log of node %d ends:\n%s", i, log[max(0, len(log)-logTail):])
		}
	}
}

// cli runs a command that must succeed against a node's port, and returns its stdout.
func (d *deployment) cli(i int, port string, args ...string) string {
	d.t.Helper()
	return mustRun(d.t, []string{"CAIRN_ADDR=http://" + d.addr(i, port)}, args...)
}

// mustRun runs a command with the admin token of the deployments.
func mustRun(t *testing.T, env []string, args ...string) string {
	t.Helper()
	r := runCommand(t, append(env, "CAIRN_TOKEN="+deployToken), args...)
	if r.code != 0 {
		t.Fatalf("cairn %s: exit %d\n%s%s", strings.Join(args, " "), r.code, r.stdout, r.stderr)
	}
	return r.stdout
}

// settle waits until all probes and health checks pass, and every node votes in every group.
func (d *deployment) settle() {
	d.t.Helper()
	eventually(d.t, settleWithin, "the deployment settles", func() error {
		for i := range d.specs {
			if err := d.healthy(i); err != nil {
				return err
			}
		}
		return d.replicated()
	})
}

func (d *deployment) healthy(i int) error {
	spec := d.specs[i]
	for _, url := range append([]string{"http://:8080/readyz"}, spec.probes...) {
		if err := getOK(d.http, d.resolve(i, url)); err != nil {
			return err
		}
	}
	if spec.check != nil {
		if out, err := d.command(i, spec.check).CombinedOutput(); err != nil {
			return fmt.Errorf("health check: %w: %s", err, out)
		}
	}
	return nil
}

func (d *deployment) replicated() error {
	admin := &client.Client{
		Addrs: []string{"http://" + d.addr(0, "8081")}, Token: deployToken, HTTP: d.http, Attempts: 1,
	}
	nodes, err := client.Call(d.t.Context(), admin, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return err
	}
	if len(nodes.Nodes) != len(d.specs) || slices.ContainsFunc(nodes.Nodes, func(n rest.Node) bool {
		return n.State != "alive" || n.Controller == "non_voter"
	}) {
		return fmt.Errorf("nodes: %+v", nodes.Nodes)
	}
	partitions, err := client.Call(d.t.Context(), admin, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err
	}
	for _, p := range partitions.Partitions {
		voters := slices.DeleteFunc(p.Replicas, func(r rest.ReplicaInfo) bool {
			return r.Role != "voter" || !r.CaughtUp
		})
		if p.State != "ok" || len(voters) != len(d.specs) {
			return fmt.Errorf("partition %d is %s, with %d voters", p.ID, p.State, len(voters))
		}
	}
	return nil
}

func getOK(c *http.Client, url string) error {
	resp, err := c.Get(url)
	if err != nil {
		return err
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, resp.Status)
	}
	return nil
}

// TestDeployments starts the nodes of the unit, the compose file and the StatefulSet, and restarts one.
func TestDeployments(t *testing.T) {
	for name, nodes := range map[string]func(*testing.T) []nodeSpec{
		"systemd": systemdNodes, "compose": composeNodes, "kubernetes": kubernetesNodes,
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t)
			d := deploy(t, nodes(t), "CAIRN_PARTITIONS=3")
			if len(d.specs) != 3 {
				t.Fatalf("%d nodes", len(d.specs))
			}
			dir := t.TempDir()
			d.cli(0, "8080", "hunt", "create", "-f", writeTo(t, filepath.Join(dir, "hunt.json"), []byte(smallHunt)))
			d.cli(1, "8080", "team", "add", "park", "red")
			if getOK(d.http, "http://"+d.addr(0, "8080")+"/metrics") == nil {
				t.Error("the public port serves metrics")
			}
			if code := d.stop(2, syscall.SIGTERM); code != 0 {
				t.Errorf("exit code %d after SIGTERM", code)
			}
			d.start(2)
			d.settle()
			teams := d.cli(2, "8080", "api", "listTeams", "-f", "hunt=park")
			if !strings.Contains(teams, `"red"`) {
				t.Errorf("teams after a restart:\n%s", teams)
			}
		})
	}
}

// needProgram returns the path of a program, or skips the test.
func needProgram(t *testing.T, name string) string {
	t.Helper()
	for _, candidate := range []string{name, "/usr/sbin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}

	install := "make deps"
	if strings.HasPrefix(t.Name(), "TestInterop") {
		install += " ARGS=interop"
	}
	fmt.Fprintf(os.Stderr, "\n*** %s: SKIPPED because %s is not installed. To install it: %s\n\n",
		t.Name(), name, install)
	t.Skip("SKIPPED: " + name + " is not installed")
	return ""
}

// TestUnitFile requires that systemd has no complaint, and rates the exposure at most 1.6 of 10.
func TestUnitFile(t *testing.T) {
	analyze := needProgram(t, "systemd-analyze")
	text := strings.ReplaceAll(deployFile(t, "cairn.service"), "/usr/local/bin/cairn", binary)
	unit := writeTo(t, filepath.Join(t.TempDir(), "cairn.service"), []byte(text))
	if out, err := exec.Command(analyze, "verify", unit).CombinedOutput(); err != nil ||
		strings.Contains(string(out), "cairn.service") {
		t.Errorf("verify: %v\n%s", err, out)
	}
	out, err := exec.Command(analyze, "security", "--offline=true", "--threshold=16", unit).CombinedOutput()
	if err != nil {
		t.Errorf("security: %v\n%s", err, out)
	}
}

func TestComposeFile(t *testing.T) {
	out, err := exec.Command(needProgram(t, "docker-compose"), "-f", "../../../docs/deploy/compose.yaml", "config",
		"--quiet").CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("%v\n%s", err, out)
	}
}
