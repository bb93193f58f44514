//go:build unix

package local

import (
	"errors"
	"syscall"
)

// kill ends the whole process group at once.
func (p *process) kill() { p.signal(syscall.SIGKILL) }

// terminate requests a clean shutdown.
func (p *process) terminate() { p.signal(syscall.SIGTERM) }

// signal sends sig to the child's process group. It does nothing after the child has been reaped,
// because the ID may have been reused.
func (p *process) signal(sig syscall.Signal) {
	if p.exited() {
		return
	}
	if err := syscall.Kill(-p.pid(), sig); errors.Is(err, syscall.ESRCH) {
		p.cmd.Process.Signal(sig) // the group does not exist yet
	}
}

// CanThrottle reports whether this system can suspend a process.
const CanThrottle = true

func suspend(pid int) error { return syscall.Kill(pid, syscall.SIGSTOP) }
func resume(pid int) error  { return syscall.Kill(pid, syscall.SIGCONT) }
