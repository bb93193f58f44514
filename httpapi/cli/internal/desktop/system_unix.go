//go:build unix

package desktop

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"cairn/httpapi/cli/internal/term"
)

const isMacOS = runtime.GOOS == "darwin"

// launcherTimeout is how long the browser's launcher is watched for a failure. It may run as long as the browser.
const launcherTimeout = 2 * time.Second

// DoubleClicked reports whether a program without arguments was started from a file manager. program is its own
// name among the process's arguments. File managers pass an absolute path, also through the shell that macOS opens
// for them, while someone at a terminal types "cairn" or "./cairn".
func DoubleClicked(program string) bool { return filepath.IsAbs(program) && hasScreen() }

func hasScreen() bool {
	if isMacOS {
		return os.Getenv("SSH_CONNECTION") == ""
	}
	return os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != ""
}

// terminals are the commands that run a program in a new window, in order of preference. The first two stand for
// the user's own choice.
var terminals = [][]string{
	{"xdg-terminal-exec"},
	{"x-terminal-emulator", "-e"},
	{"ptyxis", "--"},
	{"gnome-terminal", "--"},
	{"kgx", "--"},
	{"konsole", "-e"},
	{"xfce4-terminal", "-x"},
	{"xterm", "-e"},
}

// MoveToWindow runs "cairn serve" in a new terminal window if this process has none, and reports whether it did.
// File managers on Linux start a program without one, so it could neither show an error nor be stopped.
func MoveToWindow(out io.Writer) bool {
	program, err := os.Executable()
	if err != nil || term.IsTerminal(out) {
		return false
	}

	for _, terminal := range terminals {
		if launch(slices.Concat(terminal, []string{program, "serve"})...) == nil {
			return true
		}
	}
	return false
}

// userFolder returns the folder for Cairn's data, by the conventions of macOS or the XDG Base Directory Specification.
func userFolder() (string, error) {
	if data := os.Getenv("XDG_DATA_HOME"); filepath.IsAbs(data) && !isMacOS {
		return filepath.Join(data, "cairn"), nil
	}

	home, err := os.UserHomeDir()
	if isMacOS {
		return filepath.Join(home, "Library", "Application Support", "Cairn"), err
	}
	return filepath.Join(home, ".local", "share", "cairn"), err
}

// signInPagePath returns where the signInPage goes. On Linux that is not Cairn's folder: a browser that is installed
// as a snap, like Ubuntu's, can read neither the hidden directories of the home directory nor the system's /tmp.
func signInPagePath(folder string) string {
	if home, err := os.UserHomeDir(); err == nil && !isMacOS {
		folder = home
	}
	return filepath.Join(folder, signInFile)
}

func openBrowser(path string) error {
	switch {
	case !hasScreen():
		return errors.New("there is no screen") // xdg-open would start a text browser in this terminal
	case isMacOS:
		return launch("open", path)
	}
	return launch("xdg-open", path)
}

// launch starts a program that outlives this process. It returns an error if the program fails at once.
func launch(args ...string) error {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // or Ctrl-C in this window would also end the browser
	if err := cmd.Start(); err != nil {
		return err
	}

	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(launcherTimeout):
		return nil
	}
}

// holdWindow keeps a terminal open until the user presses Enter, and then exits with code. A shell waits in place of
// this process, because a node must not go on running after a fatal error.
func holdWindow(out io.Writer, code int) {
	fmt.Fprintln(out, "Press Enter to close.")
	script := fmt.Sprintf("read line; exit %d", code)
	_ = syscall.Exec("/bin/sh", []string{"sh", "-c", script}, nil) // if this fails, the caller exits
}

// inhibitors are the commands that keep the system awake while another command runs, in order of preference.
var inhibitors = [][]string{
	{"systemd-inhibit", "--what=idle:sleep", "--who=Cairn", "--why=Teams are playing"},
	{"elogind-inhibit", "--what=idle:sleep", "--who=Cairn", "--why=Teams are playing"},
	{"gnome-session-inhibit", "--inhibit", "suspend", "--app-id", "Cairn", "--reason", "Teams are playing"},
}

// stayAwake keeps the system from sleeping by itself until ctx ends. It returns earlier if the system refuses.
func stayAwake(ctx context.Context) {
	commands := inhibitors
	if isMacOS {
		commands = [][]string{{"caffeinate", "-i", "-s"}}
	}

	for _, args := range commands {
		// cat ends when its input is closed, so the computer can sleep again even if this process is killed.
		cmd := exec.CommandContext(ctx, args[0], slices.Concat(args[1:], []string{"cat"})...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // or Ctrl-C would look like a refusal
		input, err := cmd.StdinPipe()
		if err != nil {
			return
		}
		cmd.Cancel = input.Close
		cmd.WaitDelay = time.Second
		_ = cmd.Run() // once ctx has ended, the remaining commands do not start
	}
}
