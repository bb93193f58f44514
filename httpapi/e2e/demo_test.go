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

// TestDemo runs two demos at once: neither is in the other's way, and neither
// leaves anything behind.
func TestDemo(t *testing.T) {
	skipShort(t)
	besideAnother(t)
	var both sync.WaitGroup
	for range 2 {
		d := runLocal(t, "demo", "--for", form(demoLasts, demoLastsLong).String())
		both.Go(func() {
			if err := d.finish(); err != nil || !strings.Contains(d.stdout.String(), "RANK") || !strings.Contains(d.stdout.String(), "counted once") {
				t.Errorf("the demo ended with %v and\n%s%s", err, d.stdout.String(), d.stderr.String())
			}
			d.wantNothingLeft()
		})
	}
	both.Wait()
}

// TestDemoInterrupted presses Ctrl-C at once, while nodes start, and while teams
// play.
func TestDemoInterrupted(t *testing.T) {
	skipShort(t)
	besideAnother(t)
	for _, after := range []string{"Starting", "admin token", " top "} {
		t.Run("after"+strings.ReplaceAll(" "+strings.TrimSpace(after), " ", "_"), func(t *testing.T) {
			d := runLocal(t, "demo", "--for", "5m")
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

// TestDemoHangUp closes the terminal, of which the shell tells, and then the kernel: that is
// an end like any other.
func TestDemoHangUp(t *testing.T) {
	skipShort(t)
	besideAnother(t)
	d := runLocal(t, "demo", "--for", "5m")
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

// TestDemoPiped presses Ctrl-C on "cairn demo 2>&1 | tee log", which ends tee as well: that
// nobody listens any more does not keep the demo from cleaning up.
func TestDemoPiped(t *testing.T) {
	skipShort(t)
	besideAnother(t)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	d := &localRun{t: t, dir: t.TempDir(), cmd: exec.CommandContext(t.Context(), binary, "demo", "--for", "5m")}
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

// localRun is a running command that starts a cluster for itself, with all files in
// a directory of its own.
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

// finish waits for the end, which is good only with exit code 0.
func (d *localRun) finish() error { return d.cmd.Wait() }

// wantNothingLeft looks for files, and for processes that name the directory.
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

// processesNaming lists the processes with a text in their command line. One
// that has ended and was not waited for has none.
func processesNaming(text string) (found []string) {
	lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range lines {
		if line, err := os.ReadFile(path); err == nil && bytes.Contains(line, []byte(text)) {
			found = append(found, fmt.Sprintf("%s: %s", filepath.Base(filepath.Dir(path)), bytes.ReplaceAll(line, []byte{0}, []byte{' '})))
		}
	}
	return found
}

// output is a buffer that may be read while it is written.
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
