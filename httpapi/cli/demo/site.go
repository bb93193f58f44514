package demo

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"cairn/cluster/shell"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/internal/sheets"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
)

// sheetsPath is where the demo shows its station sheets, to be scanned from the screen.
const sheetsPath = "/demo/stations"

// demoSite is the one address at which browsers reach the demo's cluster.
type demoSite struct {
	listener net.Listener
	local    string // base URL on this machine; browsers treat localhost as a secure context
	public   string // base URL for phones; equal to local if there is none

	mu    sync.Mutex
	steps []string // see stepsHeader
}

// stepsHeader tells the Cluster page when each step began, in Unix milliseconds: "trial=1700000000000,steady=...".
// The site adds it to the cluster's history, because the nodes know nothing of the demo.
const stepsHeader = "Cairn-Demo-Steps"

// markStep records that a step begins now.
func (s *demoSite) markStep(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.steps = append(s.steps, fmt.Sprintf("%s=%d", name, time.Now().UnixMilli()))
}

// listenDemo opens the site. If addr has no host, phones on the local network can reach it.
func listenDemo(addr, public string) (*demoSite, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, command.Usagef("--listen must be HOST:PORT or :PORT")
	}

	phones := host // the host at which phones reach this machine; "" if they cannot
	if host == "" {
		// Without a private address, the machine may be on the internet.
		phones = privateAddress()
		if phones == "" {
			host = "127.0.0.1"
		}
	}
	l, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}

	bound := l.Addr().(*net.TCPAddr)
	site := &demoSite{listener: l, local: "http://" + bound.String(), public: strings.TrimRight(public, "/")}
	if bound.IP.IsUnspecified() {
		site.local = fmt.Sprintf("http://localhost:%d", bound.Port)
		phones = privateAddress()
	}
	switch {
	case public != "":
	case phones != "":
		site.public = "http://" + net.JoinHostPort(phones, fmt.Sprint(bound.Port))
	default:
		site.public = site.local
	}
	return site, nil
}

// privateAddress returns this machine's address on the default route if it is private (RFC 1918), or "".
func privateAddress() string {
	conn, err := net.Dial("udp4", "192.0.2.1:9") // selects a route; nothing is sent
	if err != nil {
		return ""
	}
	defer conn.Close()
	if addr, err := netip.ParseAddrPort(conn.LocalAddr().String()); err == nil && addr.Addr().IsPrivate() {
		return addr.Addr().String()
	}
	return ""
}

// serve forwards requests to the cluster until stop is called.
func (s *demoSite) serve(cl *local.Cluster, stations *sheets.Set) (stop func()) {
	mux := http.NewServeMux()
	proxy := cl.Proxy()
	mux.Handle("/", proxy)
	mux.HandleFunc("GET "+rest.GetClusterHistory.Path, func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		w.Header().Set(stepsHeader, strings.Join(s.steps, ","))
		s.mu.Unlock()
		proxy.ServeHTTP(w, r)
	})
	mux.HandleFunc("GET "+sheetsPath, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		stations.Write(w) // fails only if the client is gone
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	go server.Serve(s.listener)
	return func() { server.Close() }
}

// invite prints the links for a visitor, and how to operate the cluster.
func (s *demoSite) invite(a *command.App, hunt *sample, cl *local.Cluster) error {
	if !web.IsEmbedded() {
		fmt.Fprintln(a.Stderr, "\nThis program was built without its web pages, so only simulated teams play.")
		fmt.Fprintln(a.Stderr, `To play and watch in a browser, install Node.js and run "make demo" again.`)
		s.printShellSettings(a, cl)
		return nil
	}

	out := term.NewScreen(a.Stderr, a.Getenv)
	path := "/h/" + string(hunt.doc.ID)
	phoneLink := sheets.JoinLink(s.public+path, hunt.joinCode)
	qr, err := sheets.NewQR(phoneLink)
	if err != nil {
		return err
	}

	// The two links that most visitors want come last, so that they stay on the screen while the steps begin.
	fmt.Fprintln(a.Stderr)
	if s.public != s.local {
		if out.TTY {
			fmt.Fprintln(out.Out, qr.Text(out.Color))
		}
		if strings.HasPrefix(s.public, "http://") {
			phoneLink += " (on the same network)"
		}
		printLink(a, "On a phone", phoneLink)
	}
	printLink(a, "Station sheets", s.local+sheetsPath+" (scan or type their codes)")
	printLink(a, "Big screen", s.local+path+"/board#token="+hunt.displayToken)
	printLink(a, "Console", command.SignInLink(s.local, cl.AdminToken()))
	s.printShellSettings(a, cl)
	s.printMainLinks(a, hunt, cl)
	return nil
}

// printShellSettings prints how to point other commands at the demo's cluster.
func (s *demoSite) printShellSettings(a *command.App, cl *local.Cluster) {
	printLink(a, "Another shell", "export CAIRN_ADDR="+shell.Quote(s.local)+" CAIRN_TOKEN="+cl.AdminToken())
}

// printMainLinks prints the links to the sample hunt and to the Cluster page.
func (s *demoSite) printMainLinks(a *command.App, hunt *sample, cl *local.Cluster) {
	printLink(a, "Play here", sheets.JoinLink(s.local+"/h/"+string(hunt.doc.ID), hunt.joinCode))
	printLink(a, "Watch here", s.local+command.ConsolePath+"/cluster#token="+cl.AdminToken())
}

func printLink(a *command.App, title, link string) {
	screen := term.NewScreen(a.Stderr, a.Getenv)
	fmt.Fprintf(screen.Out, "  %s  %s\n", screen.Bold(fmt.Sprintf("%-14s", title)), link)
}
