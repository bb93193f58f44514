//go:build full

package e2e

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cairn/httpapi/internal/certs/certstest"
)

// service is a node that runs as a service manager would run it: from a settings file, with a
// notification socket.
type service struct {
	t           *testing.T
	dir         string
	http, admin string
	settings    string // those that every version of the file has
	cmd         *exec.Cmd
	exited      chan error
	socket      *net.UnixConn
}

func newService(t *testing.T, settings string) *service {
	s := &service{t: t, dir: t.TempDir(), http: unusedAddr(t), admin: unusedAddr(t), exited: make(chan error, 1)}
	s.settings = fmt.Sprintf("data: data\nhttp: %s\nadmin: %s\ncluster: 127.0.0.1:0\npartitions: 1\n%s",
		s.http, s.admin, settings)
	s.configure("")
	var err error
	if s.socket, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(s.dir, "notify")}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.socket.Close() })
	s.cmd = exec.CommandContext(t.Context(), binary, "serve", "--config", "cairn.yaml")
	s.cmd.Dir, s.cmd.Env = s.dir, append(cleanEnv(), "NOTIFY_SOCKET="+s.socket.LocalAddr().String())
	return s
}

func (s *service) write(name, text string) {
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *service) configure(more string) { s.write("cairn.yaml", s.settings+more) }

// start runs the node. Its log goes to a file, unless the test has set cmd.Stderr.
func (s *service) start() {
	if s.cmd.Stderr == nil {
		log, err := os.Create(filepath.Join(s.dir, "log"))
		if err != nil {
			s.t.Fatal(err)
		}
		defer log.Close()
		s.cmd.Stderr = log
	}
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	go func() { s.exited <- s.cmd.Wait(); close(s.exited) }()
	s.t.Cleanup(func() { <-s.exited })
}

func (s *service) log() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log"))
	return string(text)
}

// notified waits for a notification that begins with state.
func (s *service) notified(state string) {
	s.t.Helper()
	s.socket.SetReadDeadline(time.Now().Add(time.Minute))
	for b := make([]byte, 4096); ; {
		n, err := s.socket.Read(b)
		if err != nil {
			s.t.Fatalf("no %s: %v\n%s", state, err, s.log())
		}
		if strings.HasPrefix(string(b[:n]), state) {
			return
		}
	}
}

// reload changes the settings, sends SIGHUP, and waits for want in the log.
func (s *service) reload(settings, want string) {
	s.t.Helper()
	before := len(s.log())
	s.configure(settings)
	s.cmd.Process.Signal(syscall.SIGHUP)
	eventually(s.t, time.Minute, "the log has "+want, func() error {
		if since := s.log()[before:]; !strings.Contains(since, want) {
			return errors.New(since)
		}
		return nil
	})
}

// expect fails the test unless a GET has the status, and want in its headers or body.
func (s *service) expect(addr, path, token string, status int, want string) {
	s.t.Helper()
	req, _ := http.NewRequest(http.MethodGet, "http://"+addr+path, nil)
	req.Close = true
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if got := fmt.Sprint(resp.Header, string(body)); resp.StatusCode != status || !strings.Contains(got, want) {
		s.t.Errorf("GET %s%s: %d, want %d and %q: %.500s", addr, path, resp.StatusCode, status, want, got)
	}
}

// TestService checks what a service manager and a log collector rely on.
func TestService(t *testing.T) {
	parallel(t)
	s := newService(t, "log-format: json\nadmin-token-file: token\n")
	for _, stray := range []string{".keep", ".snapshot/hourly", "lost+found/1"} {
		s.write("data/"+stray, "x")
	}
	s.start()
	s.notified("READY=1")
	s.expect(s.http, "/v1/hunts", "", 200, `"address";q=12000`)

	s.reload("address-rate: 7\nlog-level: debug\n", "reloaded the settings")
	s.notified("RELOADING=1\nMONOTONIC_USEC=")
	s.notified("READY=1")
	s.expect(s.http, "/v1/hunts", "", 200, `"address";q=420`)
	s.reload("address-rate: -1\n", "keeping the previous settings")
	s.reload("adress-rate: 9\n", "unknown setting")
	s.expect(s.admin, "/v1/hunts", "", 200, `"address";q=420`)
	s.reload("zone: east\n", `next start","settings":"zone"`)
	s.notified("READY=1")
	s.expect(s.http, "/v1/hunts", "", 200, `"address";q=12000`)

	s.cmd.Process.Signal(syscall.SIGTERM)
	s.notified("STOPPING=1")
	if err := <-s.exited; err != nil {
		t.Error(err)
	}
	levels := map[string]int{}
	for line := range strings.Lines(s.log()) {
		var record struct{ Level, Msg string }
		err := json.Unmarshal([]byte(line), &record)
		if err != nil || record.Msg == "" || strings.Contains(line, "cairn_a_") {
			t.Errorf("not a record, or has a token: %s", line)
		}
		levels[record.Level]++
	}
	if levels["DEBUG"] == 0 || levels["ERROR"] != 2 {
		t.Errorf("records by level: %v", levels)
	}
}

// TestAdminPort checks that --admin removes administration and metrics from the client port.
func TestAdminPort(t *testing.T) {
	parallel(t)
	s := newService(t, "admin-token-file: token\n")
	s.start()
	s.notified("READY=1")
	raw, _ := os.ReadFile(filepath.Join(s.dir, "token"))
	token := strings.TrimSpace(string(raw))
	for _, path := range []string{"/v1/cluster", "/v1/cluster/nodes", "/v1/tokens"} {
		s.expect(s.http, path, token, 403, "--admin")
		s.expect(s.admin, path, token, 200, "")
		s.expect(s.admin, path, "", 401, "")
	}
	s.expect(s.http, "/metrics", "", 404, "")
	s.expect(s.admin, "/metrics", "", 200, "cairn_submissions_total")
	for _, addr := range []string{s.http, s.admin} {
		s.expect(addr, "/v1/hunts", token, 200, "")
		if r := runCommand(t, nil, "ready", "--addr", "http://"+addr, "--wait", "1m"); r.code != 0 {
			t.Errorf("cairn ready: %+v", r)
		}
	}
	r := runCommand(t, nil, "status", "--addr", s.http, "--token", token)
	if !strings.Contains(r.stderr, "Give that address with --addr") {
		t.Errorf("cairn status on the client port: %+v", r)
	}
	bundle := runCommand(t, nil, "debug", "bundle", "--addr", "http://"+s.admin, "--token", token,
		"--to", filepath.Join(s.dir, "bundle"), "-o", "json")
	if _, collected, _ := strings.Cut(bundle.stdout, `"pieces"`); !strings.Contains(collected, "admin/1/metrics.txt") {
		t.Errorf("the debug bundle has no metrics: %+v", bundle)
	}
	if want := "CAIRN_ADDR=http://" + s.admin; !strings.Contains(s.log(), want) {
		t.Errorf("the first start does not print %s:\n%s", want, s.log())
	}
}

// TestAdminPortWithTLS checks that an admin token is not accepted in the clear from the network.
func TestAdminPortWithTLS(t *testing.T) {
	parallel(t)
	s := newService(t, "tls-cert: cert\ntls-key: key\n")
	cert, key := certstest.New(t, time.Hour)
	s.write("cert", string(cert))
	s.write("key", string(key))
	_, port, _ := net.SplitHostPort(s.admin)
	s.cmd.Args = append(s.cmd.Args, "--admin", ":"+port)
	s.start()
	s.notified("READY=1")
	s.expect(s.admin, "/v1/cluster", "cairn_a_x", 400, "HTTPS only")
	s.expect(s.admin, "/metrics", "", 200, "cairn_submissions_total")
	s.expect(s.http, "/metrics", "", 404, "")
}

// TestHealthWhileStarting checks the probes of a node that cannot reach its cluster.
func TestHealthWhileStarting(t *testing.T) {
	parallel(t)
	c := start(t, 1, "--partitions", "1")
	s := newService(t, fmt.Sprintf("join: %s\njoin-token: %s\n", unusedAddr(t), c.JoinToken()))
	s.start()
	eventually(t, time.Minute, "the node reports why it is not ready", func() error {
		r := runCommand(t, nil, "ready", "--addr", "http://"+s.admin)
		if r.code != 1 || !strings.Contains(r.stderr, "[-]started failed") {
			return fmt.Errorf("%+v", r)
		}
		return nil
	})
	s.expect(s.http, "/livez", "", 200, "ok")
	s.expect(s.http, "/v1/hunts", "", 503, "this node is starting")
}

// TestClosedTerminalStopsNode checks that the SIGHUP of a closed terminal is not taken for a reload,
// which would leave a node running that its user cannot see.
func TestClosedTerminalStopsNode(t *testing.T) {
	parallel(t)
	s := newService(t, "")
	master, terminal := openTerminal(t)
	s.cmd.Stdin, s.cmd.Stderr = terminal, terminal
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	s.start()
	s.notified("READY=1")
	s.cmd.Process.Signal(syscall.SIGHUP)
	for lines := bufio.NewScanner(master); lines.Scan() && !strings.Contains(lines.Text(), "reloaded the settings"); {
	}
	s.expect(s.http, "/livez", "", 200, "ok")
	master.Close()
	s.notified("STOPPING=1")
	if err := <-s.exited; err != nil {
		t.Error(err)
	}
}

// openTerminal returns both ends of a new pseudoterminal.
func openTerminal(t *testing.T) (master, terminal *os.File) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("SKIPPED: no pseudoterminals: %v", err)
	}
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	if err = errors.Join(err, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)); err == nil {
		terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { master.Close(); terminal.Close() })
	return master, terminal
}
