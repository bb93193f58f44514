//go:build full && linux

package relay

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	// soon is the timeout for an expected response, and quietFor the wait for one that must not
	// arrive.
	soon     = 10 * time.Second
	quietFor = 100 * time.Millisecond
	// clientVariable makes the test binary a client that connects its stdin and stdout to the
	// given address.
	clientVariable = "RELAY_ASK"
)

func TestMain(m *testing.M) {
	if address := os.Getenv(clientVariable); address != "" {
		if err := runClient(address); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

func runClient(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		io.Copy(conn, os.Stdin)
		conn.(*net.TCPConn).CloseWrite()
	}()
	_, err = io.Copy(os.Stdout, conn)
	return err
}

// process is a client process on a host.
type process struct {
	t      *testing.T
	in     io.WriteCloser
	output chan string // output as it arrives
	cmd    *exec.Cmd
}

// start starts a client on a host.
func start(t *testing.T, host int, address string) *process {
	t.Helper()
	p := &process{t: t, output: make(chan string), cmd: exec.Command(os.Args[0])}
	p.cmd.Env = append(os.Environ(), clientVariable+"="+address, fmt.Sprintf("%s=%d", HostVariable, host))
	var err error
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.output)
		buf := make([]byte, 1<<16)
		for {
			n, err := out.Read(buf)
			if err != nil {
				return
			}
			p.output <- string(buf[:n])
		}
	}()
	t.Cleanup(func() {
		p.cmd.Process.Kill()
		for range p.output {
		}
		p.cmd.Wait()
	})
	return p
}

func (p *process) send(text string) {
	p.t.Helper()
	if _, err := io.WriteString(p.in, text); err != nil {
		p.t.Fatal(err)
	}
}

// expect waits for the given response.
func (p *process) expect(want string) {
	p.t.Helper()
	got, late := "", time.After(soon)
	for len(got) < len(want) {
		select {
		case more, ok := <-p.output:
			if !ok {
				p.t.Fatalf("the connection ended after %d of %d bytes", len(got), len(want))
			}
			got += more
		case <-late:
			p.t.Fatalf("received %d of %d bytes", len(got), len(want))
		}
	}
	if got != want {
		p.t.Fatalf("got %.40q, want %.40q", got, want)
	}
}

// expectNothing checks that no data or EOF arrives.
func (p *process) expectNothing(why string) {
	p.t.Helper()
	select {
	case got, ok := <-p.output:
		p.t.Fatalf("%s: got %q (%v)", why, got, ok)
	case <-time.After(quietFor):
	}
}

// echo starts an echo server on host 1, and returns its relay's address and its own listener.
func echo(t *testing.T, w *Network) (string, net.Listener) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				io.Copy(conn, conn)
			}()
		}
	}()
	address, err := w.Open(1, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return address, l
}

func newNetwork(t *testing.T) *Network {
	w := New(3, 1)
	t.Cleanup(w.Close)
	return w
}

// TestRelay checks that small and large messages and EOF are forwarded, and that a process without
// a host is disconnected.
func TestRelay(t *testing.T) {
	w := newNetwork(t)
	address, _ := echo(t, w)
	p := start(t, 0, address)
	for _, text := range []string{"hello", strings.Repeat("large ", 1<<18)} {
		p.send(text)
		p.expect(text)
	}
	p.in.Close()
	select {
	case _, ok := <-p.output:
		if ok {
			t.Error("received more than was sent")
		}
	case <-time.After(soon):
		t.Error("no EOF")
	}
	if c := w.Total(); c.Passed == 0 || c.Dropped+c.Delayed != 0 {
		t.Errorf("counts %+v", c)
	}
	select {
	case got, ok := <-start(t, 3, address).output:
		if ok && !strings.Contains(got, "reset") {
			t.Errorf("a process without a host received %q", got)
		}
	case <-time.After(soon):
		t.Error("a process on no host is still connected")
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(soon))
	if _, err := io.WriteString(conn, "self"); err != nil {
		t.Error(err)
	}
	if _, err := io.ReadFull(conn, make([]byte, 4)); err != nil {
		t.Errorf("this process is on the last host: %v", err)
	}
}

// TestDrop blocks each direction between two hosts, and checks that other hosts are unaffected and
// that the data arrives after healing.
func TestDrop(t *testing.T) {
	w := newNetwork(t)
	address, _ := echo(t, w)
	p, other := start(t, 0, address), start(t, 2, address)
	p.send("before")
	p.expect("before")
	for _, route := range [][2]int{{0, 1}, {1, 0}} {
		before := w.Total().Dropped
		w.Set(route[0], route[1], netns.Link{Drop: true})
		p.send("later")
		p.expectNothing(fmt.Sprint(route, " is cut"))
		other.send("at once")
		other.expect("at once")
		late := start(t, 0, address)
		late.send("new")
		late.expectNothing("a new connection")
		if w.Total().Dropped == before {
			t.Errorf("%v: nothing was dropped", route)
		}
		w.Set(route[0], route[1], netns.Link{})
		p.expect("later")
		late.expect("new")
	}
}

// TestEndBehindCut checks that a close is not delivered across a blocked link.
func TestEndBehindCut(t *testing.T) {
	w := newNetwork(t)
	address, l := echo(t, w)
	p := start(t, 0, address)
	p.send("before")
	p.expect("before")
	w.Set(1, 0, netns.Link{Drop: true})
	p.in.Close() // the echo server then closes the connection
	p.expectNothing("the end of a connection behind a cut")
	l.Close()
	late := start(t, 0, address)
	late.expectNothing("a port that is closed, behind a cut")
	w.Set(1, 0, netns.Link{})
	for _, client := range []*process{p, late} {
		select {
		case got, ok := <-client.output:
			if ok && !strings.Contains(got, "reset") {
				t.Errorf("got %q", got)
			}
		case <-time.After(soon):
			t.Error("no EOF after healing")
		}
	}
}

func TestDelayAndLoss(t *testing.T) {
	w := newNetwork(t)
	address, _ := echo(t, w)
	p := start(t, 0, address)
	const delay = 60 * time.Millisecond
	for _, l := range []netns.Link{{Delay: delay, Jitter: delay / 3}, {Loss: 1}} {
		w.Set(0, 1, l)
		begin := time.Now()
		p.send("later")
		p.expect("later")
		if took := time.Since(begin); took < delay*2/3 {
			t.Errorf("%+v: after %v", l, took)
		}
	}
	if c := w.Total(); c.Delayed == 0 || c.Dropped == 0 {
		t.Errorf("counts %+v", c)
	}
}
