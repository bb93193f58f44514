// Package desktop runs a single node for someone who does not use a terminal. It chooses the data directory and the
// port, opens the console in the browser, signed in, and prints a few plain lines in place of the log.
//
// The operating systems differ in how they start a program from a file manager, open a browser, and close a
// program's window. The files system_*.go have those parts.
package desktop

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"time"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
	"cairn/store"
)

// The entries of Cairn's folder; see userFolder.
const (
	dataDir     = "data"
	logFile     = "cairn.log"
	addressFile = "address.json"       // see lastAddress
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

// Run runs a node until ctx ends. conf has the defaults of "cairn serve", and out is the program's window. If the
// node is already running, Run only opens the browser again.
//
// It returns the exit code. After a failure, it prints the error and keeps the window open; on Unix it then does
// not return.
func Run(ctx context.Context, conf server.Config, out io.Writer) int {
	s := &session{out: out}
	err := s.run(ctx, conf)
	if err == nil {
		return command.ExitOK
	}

	code := command.ExitCode(err)
	s.reportFailure(err, code)
	return code
}

// session is one run of the program. It implements [server.Observer].
type session struct {
	out    io.Writer
	folder string // see userFolder
	log    string // the path of the log, once it is open
	signIn *signInPage

	last  lastAddress
	port  int
	greet sync.Once // a node that reopens its data directory becomes ready again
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
	s.log = log.Name()

	s.last = readLastAddress(filepath.Join(s.folder, addressFile))
	if s.port, err = freePort(s.last.Port); err != nil {
		return err
	}
	s.signIn = &signInPage{
		path:    signInPagePath(s.folder),
		console: fmt.Sprintf("http://localhost:%d", s.port),
		out:     s.out,
	}
	defer s.signIn.close()

	conf.Data = filepath.Join(s.folder, dataDir)
	conf.HTTP = fmt.Sprintf(":%d", s.port)
	conf.Cluster = "127.0.0.1:0" // no other node joins, so this port can neither be taken nor be reached from outside
	conf.Proxies = tunnelPeers
	conf.Site.AssumedProxies = true
	conf.Stderr = log
	conf.Site.NetworkURL = cachedNetworkURL(s.port)
	conf.RedeemSignIn = s.signIn.redeem
	conf.BeforeFatalExit = s.reportFailure

	err = server.Run(ctx, conf, s)
	if errors.Is(err, store.ErrLocked) {
		return s.openRunning(ctx, err)
	}
	return err
}

// openLog opens the log for appending, because a node that is already running may be writing to it.
func openLog(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxLog {
		_ = os.Rename(path, path+".old") // Windows rejects this while the log is open; a later start tries again
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// openRunning opens the sign-in page of the process that has locked the data directory. It returns locked if there
// is no such page, as when that process was started with flags.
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
			return locked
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
func (s *session) Ready(_, _, _ string) (err error) {
	s.greet.Do(func() { err = s.start() })
	return err
}

func (s *session) start() error {
	secret, err := s.signIn.open()
	if err != nil {
		return err
	}

	network := networkURL(s.port)
	s.printAddresses(network)
	if err := s.last.next(s.port, network).write(filepath.Join(s.folder, addressFile)); err != nil {
		return fmt.Errorf("remember the port: %w", err)
	}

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

// printAddresses says where the node is, and warns if codes that were printed earlier no longer lead to it.
func (s *session) printAddresses(network string) {
	phones := "connect this computer to a Wi-Fi first"
	if network != "" {
		phones = network + " (on the same Wi-Fi)"
	}
	fmt.Fprintf(s.out, `Cairn is running.

  On this computer:  %s
  On phones:         %s
  Your hunts are in: %s

`, s.signIn.console+command.ConsolePath, phones, s.folder)

	switch {
	case s.last.Port != 0 && s.last.Port != s.port:
		fmt.Fprintf(s.out, "Another program is using Cairn's usual port, %d. Codes that you printed with that port\n"+
			"work again once you close that program and restart Cairn.\n\n", s.last.Port)
	case s.last.URL != "" && network != "" && s.last.URL != network:
		fmt.Fprintf(s.out, "The address for phones has changed. Print again any codes that lead to %s.\n\n", s.last.URL)
	}
}

// movingSteps is store.MovingAdvice for someone who uses no commands, and has not chosen the data directory.
const movingSteps = `
Your hunts were saved by Cairn 1, and this version cannot open them. They have not been changed.
To bring them along:

  1. Start Cairn 1.2.0. Under Results, export each hunt as "The hunt with its results". Then stop Cairn.
  2. Rename this folder, for example to "data-old": %s
  3. Start this version again, and make a new hunt from each file, with "Include teams and results".

To start without your old hunts, only rename the folder.

`

// reportFailure prints why the program ends with an exit code, and keeps that on the screen.
func (s *session) reportFailure(err error, code int) {
	if errors.Is(err, store.ErrTooOld) {
		fmt.Fprintf(s.out, movingSteps, filepath.Join(s.folder, dataDir))
	} else {
		fmt.Fprintf(s.out, "\nCairn has stopped because of a problem:\n\n  %s\n\n", term.Printable(err.Error()))
	}

	if s.log != "" {
		fmt.Fprintf(s.out, "Its log is %s\n", s.log)
	}
	if term.IsTerminal(s.out) && term.IsTerminal(os.Stdin) {
		holdWindow(s.out, code)
	}
}
