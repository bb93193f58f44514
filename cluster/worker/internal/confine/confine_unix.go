//go:build unix

package confine

import (
	"os"
	"os/exec"
	"syscall"
)

// niceness gives a worker a quarter of a core that its node also wants. With the lowest priority, a busy node would
// finish no conversion at all.
const niceness = 5

// Prepare gives the worker a process group, so that Ctrl-C reaches only the node, and lowerPriority only the worker.
func Prepare(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// Inherit passes an open file to the worker, and returns its descriptor there.
func Inherit(cmd *exec.Cmd, file *os.File) (uintptr, error) {
	cmd.ExtraFiles = []*os.File{file}
	return 3, nil // the first after the standard streams
}

// lowerPriority names the group, because on Linux the priority of a process is only that of its first thread.
func lowerPriority() {
	// A sandbox may forbid the call. The other limits still apply.
	_ = syscall.Setpriority(syscall.PRIO_PGRP, os.Getpid(), niceness)
}
