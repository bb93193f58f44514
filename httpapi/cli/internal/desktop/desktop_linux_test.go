package desktop_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"cairn/httpapi/cli"
)

// asProgram is the variable that makes the test binary run as the program.
const asProgram = "RUN_AS_CAIRN"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) == "" {
		os.Exit(m.Run())
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	code := cli.New(cli.Config{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Environ: os.Environ,
		Program: os.Args[0],
	}).Run(ctx, os.Args[1:])
	stop()
	os.Exit(code)
}

// computer is a home directory with a screen, whose browser and terminal only record their arguments.
type computer struct {
	*testing.T
	home   string
	folder string
}

func newComputer(t *testing.T) *computer {
	home := t.TempDir()
	c := &computer{t, home, filepath.Join(home, ".local/share/cairn")}
	c.must(os.MkdirAll(c.folder, 0o700))
	for _, program := range []string{"xdg-open", "xterm"} {
		c.must(os.WriteFile(filepath.Join(home, program), []byte("#!/bin/sh\necho \"$@\" >>\"$0.calls\"\n"), 0o700))
	}
	return c
}

func (c *computer) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *computer) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(c.home, name))
	return string(text)
}

// command returns the program as a file manager starts it, by its absolute path.
func (c *computer) command(args ...string) *exec.Cmd {
	program, err := os.Executable()
	c.must(err)
	cmd := exec.Command(program, args...)
	cmd.Env = []string{asProgram + "=1", "HOME=" + c.home, "PATH=" + c.home, "DISPLAY=:0"}
	return cmd
}

// window is a process in a terminal.
type window struct {
	*exec.Cmd
	c        *computer
	keyboard io.Writer

	mu   sync.Mutex
	text strings.Builder
}

func (w *window) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(b)
}

func (c *computer) doubleClick() *window {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	c.must(err)
	c.must(unix.IoctlSetPointerInt(int(terminal.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPTN)
	c.must(err)
	device, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	c.must(err)
	defer device.Close()

	w := &window{Cmd: c.command(), c: c, keyboard: terminal}
	w.Stdin, w.Stdout, w.Stderr = device, device, device
	c.must(w.Start())
	go io.Copy(w, terminal)
	c.Cleanup(func() {
		w.Process.Kill()
		w.Wait()
		terminal.Close()
	})
	return w
}

// await returns the window's text once it contains want.
func (w *window) await(want string) string {
	w.c.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		w.mu.Lock()
		text := w.text.String()
		w.mu.Unlock()
		if strings.Contains(text, want) {
			return text
		}
		if time.Now().After(deadline) {
			w.c.Fatalf("the window lacks %q:\n%s", want, text)
		}
	}
}

const (
	page    = "cairn-sign-in.html"
	started = "Keep this window open"
)

var signInLink = regexp.MustCompile(`url=(http://localhost:\d+)/admin#token=(\w+)"`)

// link returns the parts of the link in the sign-in page.
func (c *computer) link() (site, secret string) {
	c.Helper()
	m := signInLink.FindStringSubmatch(c.read(page))
	if m == nil {
		c.Fatalf("no link in %q", c.read(page))
	}
	return m[1], m[2]
}

// send returns the status and the body of a response.
func (c *computer) send(method, url, body string) string {
	c.Helper()
	req, err := http.NewRequestWithContext(c.Context(), method, url, strings.NewReader(body))
	c.must(err)
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	c.must(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	c.must(err)
	return fmt.Sprint(resp.StatusCode, " ", string(text))
}

func (c *computer) signsIn(site, secret string) bool {
	c.Helper()
	response := c.send("POST", site+"/v1/session", `{"token": "`+secret+`"}`)
	return strings.HasPrefix(response, "200") && strings.Contains(response, `"admin"`)
}

func TestDoubleClick(t *testing.T) {
	c := newComputer(t)
	other, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	defer other.Close()
	usual := other.Addr().(*net.TCPAddr).Port
	c.must(os.WriteFile(filepath.Join(c.folder, "address.json"), fmt.Appendf(nil, `{"port": %d}`, usual), 0o600))

	// The first start avoids the other program's port, and prints neither the log nor a secret.
	first := c.doubleClick()
	text := first.await(started)
	t.Log(text)
	site, secret := c.link()
	if !strings.Contains(text, fmt.Sprint("usual port, ", usual)) || !strings.Contains(text, site+"/admin") ||
		strings.Contains(text, "level=") || strings.Contains(text, "cairn_") {
		t.Error("the window has the wrong text")
	}
	if info, err := os.Stat(filepath.Join(c.home, page)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others can read the page: %v, %v", info, err)
	}

	// Only the secret signs in, and only once. Loopback gives no access.
	for _, path := range []string{"/v1/whoami", "/metrics"} {
		if response := c.send("GET", site+path, ""); !strings.HasPrefix(response, "401") {
			t.Errorf("%s from loopback: %.100s", path, response)
		}
	}
	if c.signsIn(site, secret+"A") || !c.signsIn(site, secret) || c.signsIn(site, secret) {
		t.Error("the secret does not work exactly once")
	}

	// A second double click opens the page again, which has a new secret.
	second := c.doubleClick()
	second.await("already running")
	c.must(second.Wait())
	if !c.signsIn(c.link()) {
		t.Error("the second page does not sign in")
	}
	if want := strings.Repeat(filepath.Join(c.home, page)+"\n", 2); c.read("xdg-open.calls") != want {
		t.Errorf("the browser got the arguments %q, want %q", c.read("xdg-open.calls"), want)
	}

	// After a crash the usual port is free again, and the page that was left is invalid.
	_, left := c.link()
	c.must(first.Process.Kill())
	first.Wait()
	other.Close()
	third := c.doubleClick()
	third.await(started)
	site, secret = c.link()
	if site != fmt.Sprint("http://localhost:", usual) || c.signsIn(site, left) || !c.signsIn(site, secret) {
		t.Errorf("after a restart at %s, the wrong secret signs in", site)
	}

	c.must(third.Process.Signal(os.Interrupt))
	c.must(third.Wait())
	log := c.read(".local/share/cairn/cairn.log")
	if c.read(page) != "" || !strings.Contains(log, "serving") || strings.Contains(log, "cairn_") {
		t.Errorf("the page remains, or the log is wrong:\n%s", log)
	}
}

func TestPhonesBehindTunnelHaveOwnLimits(t *testing.T) {
	c := newComputer(t)
	c.doubleClick().await(started)
	site, secret := c.link()

	jar, err := cookiejar.New(nil)
	c.must(err)
	var host string
	send := func(client *http.Client, method, phone, path, body string) int {
		req, err := http.NewRequestWithContext(c.Context(), method, site+path, strings.NewReader(body))
		c.must(err)
		req.Host = host
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("X-Forwarded-For", phone)
		req.Close = true
		resp, err := client.Do(req)
		c.must(err)
		resp.Body.Close()
		return resp.StatusCode
	}
	admin := &http.Client{Jar: jar}
	send(admin, "POST", "", "/v1/session", `{"token": "`+secret+`"}`)
	const hunt = `{"id":"p","registration":"open","registration_code":"party","clues":[{"id":"a","answers":["x"]}]}`
	if status := send(admin, "POST", "", "/v1/hunts", hunt); status != 201 {
		t.Fatalf("creating the hunt got %d", status)
	}

	register := func(phone, code string) int {
		body := `{"name":"x","registration_code":"` + code + `"}`
		return send(http.DefaultClient, "POST", phone, "/v1/hunts/p/teams", body)
	}
	for i, tt := range []struct {
		confirmed, host string
		wantGuest       int
	}{
		{"", "laptop.example", 429},
		{"", "localhost", 429},
		{"https://laptop.example", "foreign.example", 429},
		{"https://laptop.example", "Laptop.example", 201},
		{"https://laptop.example", "localhost", 201},
	} {
		host = ""
		if status := send(admin, "PATCH", "", "/v1/cluster/site", `{"public_url":"`+tt.confirmed+`"}`); status != 200 {
			t.Fatalf("confirming %q got %d", tt.confirmed, status)
		}

		// A limit recovers with time, so a single attempt of the guest could succeed by chance.
		host = tt.host
		var stranger, guest int
		for range 60 {
			stranger = max(stranger, register(fmt.Sprint("198.51.100.", i), "wrong"))
		}
		for range 5 {
			register(fmt.Sprint("198.51.100.", i), "wrong")
			guest = max(guest, register(fmt.Sprint("203.0.113.", i), "party"))
		}
		if stranger != 429 || guest != tt.wantGuest {
			t.Errorf("%+v: the stranger got %d, and the guest %d", tt, stranger, guest)
		}
	}
}

func TestErrorKeepsWindowOpen(t *testing.T) {
	c := newComputer(t)
	c.must(os.MkdirAll(filepath.Join(c.folder, "data", "holiday photos"), 0o700))

	w := c.doubleClick()
	if text := w.await("Press Enter"); !strings.Contains(text, "holiday photos") {
		t.Errorf("the window does not name the problem:\n%s", text)
	}
	// A process that had exited would never become the shell.
	process, err := procfs.NewProc(w.Process.Pid)
	c.must(err)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		args, _ := process.CmdLine()
		if strings.Contains(strings.Join(args, " "), "read line") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("the process does not wait")
		}
	}

	fmt.Fprintln(w.keyboard)
	if w.Wait() == nil {
		t.Error("the exit code reports success")
	}
}

func TestWithoutWindow(t *testing.T) {
	c := newComputer(t)
	cmd := c.command()
	c.must(cmd.Run())
	if got, want := c.read("xterm.calls"), "-e "+cmd.Path+" serve\n"; got != want {
		t.Errorf("the terminal got the arguments %q, want %q", got, want)
	}

	typed := c.command()
	typed.Args[0] = "./cairn"
	configured := c.command()
	configured.Env = append(configured.Env, "CAIRN_ADDR=http://127.0.0.1:1")
	for _, cmd := range []*exec.Cmd{typed, configured} {
		if out, err := cmd.Output(); err != nil || !strings.Contains(string(out), "Usage:") {
			t.Errorf("%v in %v printed no help: %v", cmd.Args, cmd.Env, err)
		}
	}
}
