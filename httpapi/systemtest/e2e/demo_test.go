//go:build full

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const (
	demoLasts, demoLastsLong = 4 * time.Second, 8 * time.Second
	// demoWithin bounds a demo's start and end on a busy machine.
	demoWithin = 2 * time.Minute
)

var linksFirst = regexp.MustCompile(`^Starting .*\s+Play here .*/join#.*\s+Console .*/admin#token=cairn_a_`)

// TestDemo checks that two concurrent demos do not interfere and leave nothing behind.
func TestDemo(t *testing.T) {
	parallel(t)
	var both sync.WaitGroup
	for range 2 {
		d := runLocal(t, "demo", "--listen", "127.0.0.1:0", "--for", form(demoLasts, demoLastsLong).String())
		both.Go(func() {
			err := d.finish()
			if err != nil || !strings.Contains(d.stdout.String(), "RANK") ||
				!strings.Contains(d.stdout.String(), "counted once") {
				t.Errorf("the demo ended with %v and\n%s%s", err, d.stdout.String(), d.stderr.String())
			}
			if !linksFirst.MatchString(d.stderr.String()) {
				t.Errorf("the demo did not begin with the links to the game and the console:\n%s", d.stderr.String())
			}
			d.wantNothingLeft()
		})
	}
	both.Wait()
}

// TestDemoInterrupted sends SIGINT while nodes start, once they are ready, and while teams play.
func TestDemoInterrupted(t *testing.T) {
	parallel(t)
	for _, after := range []string{"Starting", "admin token", " top "} {
		t.Run("after"+strings.ReplaceAll(" "+strings.TrimSpace(after), " ", "_"), func(t *testing.T) {
			d := runLocal(t, "demo", "--listen", "127.0.0.1:0", "--for", "5m")
			eventually(t, demoWithin, "the demo says "+after, func() error {
				if !strings.Contains(d.stderr.String(), after) {
					return errors.New(d.stderr.String())
				}
				return nil
			})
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

// TestDemoHangUp checks for a clean shutdown when the terminal closes, which sends SIGHUP twice:
// from the shell and from the kernel.
func TestDemoHangUp(t *testing.T) {
	parallel(t)
	d := runLocal(t, "demo", "--listen", "127.0.0.1:0", "--for", "5m")
	eventually(t, demoWithin, "the demo starts nodes", func() error {
		if !strings.Contains(d.stderr.String(), "admin token") {
			return errors.New(d.stderr.String())
		}
		return nil
	})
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
		cmd: exec.CommandContext(t.Context(), binary, "demo", "--listen", "127.0.0.1:0", "--for", "5m"),
	}
	d.cmd.Env = append(cleanEnv(), "TMPDIR="+d.dir)
	d.cmd.Stdout, d.cmd.Stderr = w, w
	err = d.cmd.Start()
	w.Close()
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(r); lines.Scan() && !strings.Contains(lines.Text(), "admin token"); {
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

// localRun is a running command that starts its own cluster in a temporary directory.
type localRun struct {
	t              *testing.T
	dir            string
	cmd            *exec.Cmd
	stdout, stderr output
}

func runLocal(t *testing.T, args ...string) *localRun {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), form(demoWithin, 5*demoWithin))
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
	lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range lines {
		if line, err := os.ReadFile(path); err == nil && bytes.Contains(line, []byte(text)) {
			found = append(found, fmt.Sprintf("%s: %s",
				filepath.Base(filepath.Dir(path)), bytes.ReplaceAll(line, []byte{0}, []byte{' '})))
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
