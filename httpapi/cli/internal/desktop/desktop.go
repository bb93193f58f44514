// Package desktop runs a single node for someone who does not use a terminal. It chooses the data directory and the
// port, opens the console in the browser, signed in, and prints a few plain lines in place of the log.
//
// It also does an operator's work. It keeps backups (backups.go), leads from damage to the repair (repair.go), keeps
// the computer awake (awake.go), and reports sleep and new addresses (watch.go, outages.go).
//
// The operating systems differ in how they start a program from a file manager, open a browser, stay awake, and close a
// program's window. The files system_*.go have those parts.
package desktop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
	"cairn/httpapi/server"
	"cairn/httpapi/web"
	"cairn/store"
)

// The entries of Cairn's folder; see userFolder.
const (
	dataDir     = "data"
	logFile     = "cairn.log"
	addressFile = "address.json"       // see lastAddress
	outagesFile = "outages.json"       // see outageLog
	signInFile  = "cairn-sign-in.html" // but see signInPagePath
)

const (
	// maxLog is the size in bytes from which a start begins a new log. One older log is kept.
	maxLog = 10 << 20
	// otherStartTimeout bounds how long a second process waits for the first one to finish its start.
	otherStartTimeout = 30 * time.Second
)

// tunnelPeers are the addresses from which a tunnel's program connects. Unless they are trusted as proxies, all phones
// behind it have one address: one stranger's wrong codes then keep everyone from registering, and a prize's wins per
// address apply to all teams together. Once a tunnel is confirmed, a program on this computer can therefore choose its
// address, which gives it no rights.
var tunnelPeers = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

// Run runs a node until ctx ends. conf has the defaults of "cairn serve", and in and out are the program's window.
// If the node is already running, Run only opens the browser again.
//
// It returns the exit code. After a failure, it prints the error and keeps the window open; on Unix it then does
// not return.
func Run(ctx context.Context, conf server.Config, in io.Reader, out io.Writer) int {
	s := &session{out: out, typed: sync.OnceValue(func() <-chan string { return readLines(in) })}
	err := s.run(ctx, conf)
	if err == nil || errors.Is(err, context.Canceled) {
		return command.ExitOK
	}

	code := command.ExitCode(err)
	s.reportFailure(err, code)
	return code
}

// session is one run of the program. It implements [server.Observer] and [server.Desktop].
type session struct {
	out     io.Writer
	typed   func() <-chan string // the lines that the user types; nothing is read before the first question
	folder  string               // see userFolder
	log     *os.File             // nil until it is open
	backups string               // the path of the running node's backups
	signIn  *signInPage

	opened          bool // the latest server.Run has opened the node
	usualPort, port int
	networkURL      func() string // see cachedNetworkURL
	// greeted is closed once the window has shown the addresses. A node that reopens its data directory becomes
	// ready again, which needs no second greeting.
	greeted     chan struct{}
	disruptions atomic.Pointer[rest.Disruptions] // published by the watcher
}

func (s *session) run(ctx context.Context, conf server.Config) (err error) {
	if s.folder, err = userFolder(); err != nil {
		return fmt.Errorf("find a folder for your hunts: %w", err)
	}
	if err := os.MkdirAll(s.folder, 0o700); err != nil {
		return fmt.Errorf("create a folder for your hunts: %w", err)
	}

	log, err := openLog(filepath.Join(s.folder, logFile))
	if err != nil {
		return err
	}
	defer log.Close()
	s.log = log

	last := readLastAddress(filepath.Join(s.folder, addressFile))
	if s.port, err = freePort(last.Port); err != nil {
		return err
	}
	s.usualPort = cmp.Or(last.Port, s.port)
	s.networkURL = cachedNetworkURL(s.port)
	s.signIn = &signInPage{
		path:    signInPagePath(s.folder),
		console: fmt.Sprintf("http://localhost:%d", s.port),
		out:     s.out,
	}
	defer s.signIn.close()

	// The data directory has its own lock, but that is free while the window asks a question or restores a backup.
	lock, err := store.Lock(s.folder)
	if errors.Is(err, store.ErrLocked) {
		return s.openRunning(ctx, err)
	} else if err != nil {
		return err
	}
	defer lock.Close()

	last.Port = s.usualPort
	if err := writeJSON(filepath.Join(s.folder, addressFile), last); err != nil {
		return fmt.Errorf("remember the port: %w", err)
	}

	conf.Data = s.data()
	conf.HTTP = fmt.Sprintf(":%d", s.port)
	conf.Cluster = "127.0.0.1:0" // no other node joins, so this port can neither be taken nor be reached from outside
	conf.Proxies = tunnelPeers
	conf.Site.AssumedProxies = true
	conf.Stderr = log
	conf.Site.NetworkURL = s.networkURL
	conf.Desktop = s
	return s.serve(ctx, conf)
}

// serve runs the node, and runs it again after each repair.
func (s *session) serve(ctx context.Context, conf server.Config) error {
	if err := s.offerBackupIfEmpty(ctx); err != nil {
		return err
	}

	for {
		err := s.serveOnce(ctx, conf)
		if !s.isDamage(err) || ctx.Err() != nil {
			return err
		}

		s.signIn.close()
		if err := s.offerRepair(ctx, err); err != nil {
			return err
		}
	}
}

// serveOnce runs the node on the present data directory, with that directory's backups.
func (s *session) serveOnce(ctx context.Context, conf server.Config) error {
	s.opened = false
	s.greeted = make(chan struct{})
	s.backups = s.chooseBackupDir()

	// Before its first snapshot, a node cannot tell a missing log from a new log.
	if !server.Empty(conf.Data) && s.linkedName() != "" && store.LacksController(conf.Data) {
		return errLacksData
	}

	if err := os.MkdirAll(s.backups, 0o700); err != nil {
		return fmt.Errorf("create a folder for backups: %w", err)
	}
	defer os.Remove(s.backups) // only if it is empty, as after a start that has failed

	conf.Backups.To = s.backups
	return server.Run(ctx, conf, s)
}

func (s *session) data() string { return filepath.Join(s.folder, dataDir) }

// RedeemSignIn implements server.Desktop.
func (s *session) RedeemSignIn(secret string) bool { return s.signIn.redeem(secret) }

// Disruptions implements server.Desktop.
func (s *session) Disruptions() *rest.Disruptions { return s.disruptions.Load() }

// openLog opens the log for appending, because a node that is already running may be writing to it.
func openLog(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxLog {
		_ = os.Rename(path, path+".old") // Windows rejects this while the log is open; a later start tries again
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// openRunning opens the sign-in page of the process that has locked Cairn's folder. It returns locked if there
// is no such page, as when that process waits for an answer.
func (s *session) openRunning(ctx context.Context, locked error) error {
	fmt.Fprintln(s.out, "Cairn is already running. Opening it in your browser.")

	// An impatient second double click arrives before the first process has written the page.
	deadline := time.After(otherStartTimeout)
	for {
		if _, err := os.Stat(s.signIn.path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			return fmt.Errorf("look for Cairn's other window, which may have a question for you: %w", locked)
		case <-ctx.Done():
			return nil
		}
	}

	if err := openBrowser(s.signIn.path); err != nil {
		fmt.Fprintf(s.out, "No browser could be opened. To sign in, open this file: %s\n", s.signIn.path)
	}
	return nil
}

// Bootstrapped discards the tokens of a new cluster. Every start signs in without them.
func (*session) Bootstrapped(_, _, _, _, _ string) error { return nil }

// Restored is Bootstrapped for a data directory that was restored from a backup.
func (*session) Restored(_, _, _, _, _ string) error { return nil }

// Ready prints the addresses and opens the browser, when the node first serves.
func (s *session) Ready(_, _, _ string) error {
	select {
	case <-s.greeted:
		return nil
	default:
		defer close(s.greeted)
		return s.greet()
	}
}

func (s *session) greet() error {
	secret, err := s.signIn.open()
	if err != nil {
		return err
	}

	network := s.networkURL()
	s.printAddresses(network)
	s.printOldCopies()

	switch {
	case openBrowser(s.signIn.path) == nil:
		fmt.Fprintf(s.out, "Your browser opens now. If it does not, open this file: %s\n", s.signIn.path)
	case term.IsTerminal(s.out) && network != "":
		// As over SSH. Anything but a terminal may be a log that other users can read.
		fmt.Fprintf(s.out, "This link signs you in, once: %s\n", command.SignInLink(network, secret))
	default:
		fmt.Fprintf(s.out, "No browser could be opened. To sign in, open this file: %s\n", s.signIn.path)
	}
	fmt.Fprintln(s.out, "Keep this window open while you play. To stop Cairn, close it or press Ctrl-C.")
	return nil
}

// printAddresses says where the node is, and warns if that is not at the port of the printed codes.
func (s *session) printAddresses(network string) {
	phones := "connect this computer to a Wi-Fi first"
	if network != "" {
		phones = network + " (on the same Wi-Fi)"
	}
	fmt.Fprintf(s.out, `Cairn is running.

  On this computer:  %s
  On phones:         %s
  Your hunts are in: %s (with automatic backups)

`, s.signIn.console+command.ConsolePath, phones, s.folder)

	if !web.IsEmbedded() {
		fmt.Fprintf(s.out, "%s\n\n", web.MissingNotice)
	}
	if s.usualPort != s.port {
		fmt.Fprintf(s.out, "Another program is using Cairn's usual port, %d. Codes that you printed with that port\n"+
			"work again once you close that program and restart Cairn.\n\n", s.usualPort)
	}
}

// BeforeFatalExit implements server.Desktop. Corruption that a running node has met is found again by the next start.
func (s *session) BeforeFatalExit(err error, code int) {
	// A write can fail before the watcher has noticed that the data directory is gone. Another write may already
	// have created a new one.
	if server.Empty(s.data()) || errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintln(s.out, "\n"+cannotPlay)
	}
	fmt.Fprintln(s.out, "\nPlease start Cairn again. If your hunts are damaged, it then offers a repair.")
	s.reportFailure(err, code)
}

// reportFailure prints why the program ends with an exit code, and keeps that on the screen.
func (s *session) reportFailure(err error, code int) {
	fmt.Fprintf(s.out, "\nCairn has stopped because of a problem:\n\n  %s\n\n", term.Printable(err.Error()))
	if s.log != nil {
		fmt.Fprintf(s.out, "Its log is %s\n", s.log.Name())
	}
	if term.IsTerminal(s.out) && term.IsTerminal(os.Stdin) {
		holdWindow(s.out, code)
	}
}
