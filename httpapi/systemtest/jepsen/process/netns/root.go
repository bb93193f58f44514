//go:build linux

package netns

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// BeRoot gives an unprivileged program the privileges for networks and mounts. It re-executes the
// program with the same arguments as root of a new user namespace (user_namespaces(7)), which
// grants nothing outside that namespace.
//
// If ran is true, the caller should exit with code. ran is false if the process is already root,
// as the re-executed one is, or if user namespaces are unavailable, in which case why is set.
func BeRoot() (code int, ran bool, why error) {
	if os.Geteuid() == 0 {
		return 0, false, nil
	}
	self, err := os.Executable()
	if err != nil {
		return 0, false, err
	}

	runtime.LockOSThread() // Pdeathsig kills the child when this thread exits
	defer runtime.UnlockOSThread()
	cmd := exec.Command(self, os.Args[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		Pdeathsig:   syscall.SIGKILL,
	}
	if err := cmd.Start(); err != nil {
		return 0, false, fmt.Errorf("not root, and cannot create a user namespace: %w", err)
	}

	err = cmd.Wait()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() > 0 {
		return exit.ExitCode(), true, nil
	}
	if err != nil { // killed by a signal
		fmt.Fprintln(os.Stderr, err)
		return 1, true, nil
	}
	return 0, true, nil
}
