package local

import (
	"errors"
	"syscall"

	"golang.org/x/sys/windows"
)

// attributes puts a child into a process group of its own, so that Ctrl-C reaches only this
// process. The children end when the console is closed, but not when this process is killed.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// kill ends the process at once.
func (p *process) kill() { p.cmd.Process.Kill() }

// terminate requests a clean shutdown with Ctrl-Break, which Go delivers as os.Interrupt. Without
// a console it kills the process.
func (p *process) terminate() {
	if !p.exited() && windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(p.pid())) != nil {
		p.kill()
	}
}

// CanThrottle reports whether this system can suspend a process. Windows has no documented call for that.
const CanThrottle = false

func suspend(int) error { return errors.ErrUnsupported }
func resume(int) error  { return errors.ErrUnsupported }
