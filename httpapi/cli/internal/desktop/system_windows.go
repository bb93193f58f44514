package desktop

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"unsafe"

	"golang.org/x/sys/windows"

	"cairn/httpapi/cli/internal/term"
)

var (
	kernel32                = windows.NewLazySystemDLL("kernel32.dll")
	getConsoleProcessList   = kernel32.NewProc("GetConsoleProcessList")
	setThreadExecutionState = kernel32.NewProc("SetThreadExecutionState")
)

// DoubleClicked reports whether a program without arguments was started from Explorer or a shortcut. It then has a
// console to itself, while a command that was typed shares the console of its shell.
func DoubleClicked(string) bool {
	var ids [2]uint32
	count, _, _ := getConsoleProcessList.Call(uintptr(unsafe.Pointer(&ids[0])), uintptr(len(ids)))
	return count == 1
}

// MoveToWindow reports false, because Windows has already opened a console.
func MoveToWindow(io.Writer) bool { return false }

// userFolder returns the folder for Cairn's data. Unlike the roaming one and Documents, %LocalAppData% is not
// synchronized to other computers. Other users cannot read it.
func userFolder() (string, error) {
	local, err := os.UserCacheDir()
	return filepath.Join(local, "Cairn"), err
}

func signInPagePath(folder string) string { return filepath.Join(folder, signInFile) }

func openBrowser(path string) error {
	file, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return err
	}
	return windows.ShellExecute(0, nil, file, nil, nil, windows.SW_SHOWNORMAL)
}

// holdWindow keeps a console that would close with this process open until the user presses a key. Another process
// waits for that, because a node must not go on running after a fatal error.
func holdWindow(out io.Writer, _ int) {
	if !DoubleClicked("") {
		return // the shell keeps its window, and would compete for the key
	}

	pause := exec.Command(filepath.Join(os.Getenv("SystemRoot"), "System32", "cmd.exe"), "/c", "pause")
	pause.Stdin = os.Stdin
	pause.Stdout = term.NewScreen(out, os.Getenv).Out // a pipe would close with this process
	_ = pause.Start()                                 // if this fails, the window closes
}

// The flags of SetThreadExecutionState.
const (
	esSystemRequired  = 0x1
	esDisplayRequired = 0x2
	esContinuous      = 0x80000000
)

// stayAwake keeps the system from sleeping by itself until ctx ends. It returns earlier if the system refuses.
func stayAwake(ctx context.Context) {
	runtime.LockOSThread() // the request belongs to a thread
	defer runtime.UnlockOSThread()

	// A laptop with Modern Standby begins to sleep when its display turns off, so the display must stay on too.
	previous, _, _ := setThreadExecutionState.Call(esContinuous | esSystemRequired | esDisplayRequired)
	if previous == 0 {
		return
	}
	<-ctx.Done()
	_, _, _ = setThreadExecutionState.Call(esContinuous)
}
