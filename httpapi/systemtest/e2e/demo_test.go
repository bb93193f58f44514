//go:build full

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
)

const (
	demoLasts, demoLastsLong = 4 * time.Second, 8 * time.Second
	// demoWithin bounds a demo's start and end on a busy machine.
	demoWithin = 2 * time.Minute
)

// calmDemo is the quickest demo.
var calmDemo = []string{"demo", "--listen", "127.0.0.1:0", "--calm", "--nodes", "3"}

// demoResult is the line that "cairn demo -o json" prints.
type demoResult struct {
	Steps []struct {
		Name, Outcome string
		OK            bool
	}
	Acknowledged, Lost, Doubled int
}

// TestDemoStory runs the demo as a script does. It must end by itself, after every step has happened. The test is not
// parallel, because the demo measures the machine, and a slow node is slow only compared with the others.
func TestDemoStory(t *testing.T) {
	d := runLocal(t, "demo", "--listen", "127.0.0.1:0", "-o", "json")
	if err := d.finish(); err != nil {
		t.Errorf("the demo ended with %v", err)
	}
	t.Log(d.stderr.String())
	d.wantNothingLeft()

	result := d.result()
	var names []string
	for _, step := range result.Steps {
		names = append(names, step.Name)
		if !step.OK {
			t.Errorf("%s: %s", step.Name, step.Outcome)
		}
	}
	if got := strings.Join(names, " "); got != "steady surge slow crash reassign join leave" {
		t.Errorf("the steps are: %s", got)
	}
	if result.Acknowledged == 0 || result.Lost != 0 || result.Doubled != 0 {
		t.Errorf("the audit is %+v", result)
	}
}

// TestDemoAuditFails deletes the teams behind the demo's back, which loses their acknowledged guesses.
func TestDemoAuditFails(t *testing.T) {
	parallel(t)
	d := runLocal(t, append(calmDemo, "--for", "5m", "-o", "json")...)
	export := d.await(`CAIRN_ADDR=(\S+) CAIRN_TOKEN=(\S+)`)
	d.await(`\n[1-9][\d,]* guess`)

	admin := &client.Client{Addrs: export[1:2], Token: export[2]}
	list, err := client.Call(t.Context(), admin, rest.ListHunts, rest.HuntsParams{}, nil)
	failOn(t, err)
	for _, team := range play.NewTeams(40, 1) {
		path := rest.TeamPath{Hunt: list.Hunts[0].ID, Team: team.ID}
		if _, err := client.Call(t.Context(), admin, rest.DeleteTeam, path, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}

	if err := d.finish(); err == nil || !strings.Contains(d.stderr.String(), "the audit has failed") {
		t.Errorf("the demo ended with %v and\n%s", err, d.stderr.String())
	}
	if result := d.result(); result.Lost == 0 || result.Lost != result.Acknowledged {
		t.Errorf("the audit is %+v, want every guess lost", result)
	}
	d.wantNothingLeft()
}

// TestDemo checks that two concurrent demos do not interfere and leave nothing behind. --for ends both.
func TestDemo(t *testing.T) {
	parallel(t)
	var both sync.WaitGroup
	for want, args := range map[string][]string{
		`(?s)RANK.*0 were lost`:                      calmDemo,
		`(?s)STEP.*leave .*not reached.*0 were lost`: {"demo", "--listen", "127.0.0.1:0"},
	} {
		d := runLocal(t, append(args, "--for", form(demoLasts, demoLastsLong).String())...)
		both.Go(func() {
			if err := d.finish(); err != nil || !regexp.MustCompile(want).MatchString(d.stdout.String()) {
				t.Errorf("the demo ended with %v and\n%s%s", err, d.stdout.String(), d.stderr.String())
			}
			d.wantNothingLeft()
		})
	}
	both.Wait()
}

// TestDemoInterrupted sends SIGINT while nodes start, once they are ready, and while teams play.
func TestDemoInterrupted(t *testing.T) {
	parallel(t)
	for _, after := range []string{"Starting", "Another shell", " top "} {
		t.Run("after"+strings.ReplaceAll(" "+strings.TrimSpace(after), " ", "_"), func(t *testing.T) {
			d := runLocal(t, append(calmDemo, "--for", "5m")...)
			d.await(after)
			if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			if err := d.finish(); err != nil {
				t.Errorf("the demo ended with %v and\n%s", err, d.stderr.String())
			}
			d.wantNothingLeft()
		})
	}
}

// TestDemoInvitation checks that the demo invites a visitor if the program has the pages, and otherwise says why not.
func TestDemoInvitation(t *testing.T) {
	parallel(t)
	d := runLocal(t, append(calmDemo, "--for", demoLasts.String())...)
	failOn(t, d.finish())

	out := d.stderr.String()
	invites := regexp.MustCompile(`Play here .*/h/\S+/join#.*\n.*Watch here`).MatchString(out)
	explains := strings.Contains(out, "without its web pages")
	if hasPages := web.IsEmbedded(); invites != hasPages || explains == hasPages {
		t.Errorf("with pages = %v, the demo printed\n%s", hasPages, out)
	}
}

// TestDemoHangUp checks for a clean shutdown when the terminal closes, which sends SIGHUP twice:
// from the shell and from the kernel.
func TestDemoHangUp(t *testing.T) {
	parallel(t)
	d := runLocal(t, append(calmDemo, "--for", "5m")...)
	d.await("Another shell")
	for range 2 {
		if err := d.cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.finish(); err != nil {
		t.Errorf("the demo ended with %v and\n%s", err, d.stderr.String())
	}
	d.wantNothingLeft()
}

// TestDemoPiped simulates Ctrl-C on "cairn demo 2>&1 | tee log". The demo must clean up although
// its output pipe is closed.
func TestDemoPiped(t *testing.T) {
	parallel(t)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	d := &localRun{
		t: t, dir: t.TempDir(),
		cmd: exec.CommandContext(t.Context(), binary, append(calmDemo, "--for", "5m")...),
	}
	d.cmd.Env = append(cleanEnv(), "TMPDIR="+d.dir)
	d.cmd.Stdout, d.cmd.Stderr = w, w
	err = d.cmd.Start()
	w.Close()
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(r); lines.Scan() && !strings.Contains(lines.Text(), "Another shell"); {
	}
	if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	r.Close()
	if err := d.finish(); err != nil {
		t.Errorf("the demo ended with %v", err)
	}
	d.wantNothingLeft()
}

// TestDemoWithoutReader is "cairn demo 2>&1 | head -1". The demo must end early, and clean up.
func TestDemoWithoutReader(t *testing.T) {
	parallel(t)
	d := &localRun{t: t, dir: t.TempDir()}
	d.cmd = exec.CommandContext(t.Context(), "sh", "-c", `"$0" demo --listen 127.0.0.1:0 2>&1 | head -1`, binary)
	d.cmd.Env = append(cleanEnv(), "TMPDIR="+d.dir)
	if err := d.cmd.Run(); err != nil {
		t.Fatal(err)
	}
	d.wantNothingLeft()
}

// localRun is a running command that starts its own cluster in a temporary directory.
type localRun struct {
	t              *testing.T
	dir            string
	cmd            *exec.Cmd
	stdout, stderr output
}

func runLocal(t *testing.T, args ...string) *localRun {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*demoWithin)
	t.Cleanup(cancel)
	d := &localRun{t: t, dir: t.TempDir()}
	d.cmd = exec.CommandContext(ctx, binary, args...)
	d.cmd.Cancel = func() error { return d.cmd.Process.Signal(syscall.SIGTERM) }
	d.cmd.WaitDelay = 30 * time.Second
	d.cmd.Env = append(cleanEnv(), "TMPDIR="+d.dir)
	d.cmd.Stdout, d.cmd.Stderr = &d.stdout, &d.stderr
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return d
}

// await waits until the command's stderr matches a regular expression, and returns the match and its groups.
func (d *localRun) await(pattern string) (match []string) {
	d.t.Helper()
	eventually(d.t, demoWithin, "the demo prints "+pattern, func() error {
		if match = regexp.MustCompile(pattern).FindStringSubmatch(d.stderr.String()); match == nil {
			return errors.New(d.stderr.String())
		}
		return nil
	})
	return match
}

// result decodes the output of "-o json", which must be one line.
func (d *localRun) result() (r demoResult) {
	d.t.Helper()
	out := d.stdout.String()
	if err := json.Unmarshal([]byte(out), &r); err != nil || strings.Count(out, "\n") != 1 {
		d.t.Fatalf("the output is not one line of JSON (%v):\n%s", err, out)
	}
	return r
}

// finish waits for the command and returns an error unless it exits 0.
func (d *localRun) finish() error { return d.cmd.Wait() }

// wantNothingLeft checks that no file or process remains.
func (d *localRun) wantNothingLeft() {
	d.t.Helper()
	left, err := os.ReadDir(d.dir)
	if err != nil || len(left) > 0 {
		d.t.Errorf("it left %v (%v)", left, err)
	}
	if pids := processesNaming(d.dir); len(pids) > 0 {
		d.t.Errorf("it left processes running: %v", pids)
	}
}

// processesNaming lists the processes whose command line contains text. Zombies have no command
// line.
func processesNaming(text string) (found []string) {
	processes, _ := procfs.AllProcs()
	for _, process := range processes {
		args, _ := process.CmdLine() // empty if it has exited
		if line := strings.Join(args, " "); strings.Contains(line, text) {
			found = append(found, fmt.Sprintf("%d: %s", process.PID, line))
		}
	}
	return found
}

// output is a buffer that is safe for concurrent use.
type output struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.String()
}
