package confine

import (
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Prepare gives the worker a low priority and no console, so that it opens no window, and Ctrl-C reaches only the node.
func Prepare(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{
		CreationFlags: windows.BELOW_NORMAL_PRIORITY_CLASS | windows.DETACHED_PROCESS,
	}
}

// Inherit passes an open file to a prepared worker, and returns its handle there. Other workers do not get the file,
// because Go lists the handles that a process inherits.
func Inherit(cmd *exec.Cmd, file *os.File) (uintptr, error) {
	handle := syscall.Handle(file.Fd())
	cmd.SysProcAttr.AdditionalInheritedHandles = []syscall.Handle{handle}
	err := syscall.SetHandleInformation(handle, syscall.HANDLE_FLAG_INHERIT, syscall.HANDLE_FLAG_INHERIT)
	return uintptr(handle), err
}

// limits is not on a stack, which could move while the system has its address as an integer.
var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION

// Self puts the calling process into a job object that limits its committed memory. The channel is nil, because an
// allocation beyond the limit ends the process.
func Self(memory int64) (exceeded <-chan struct{}, _ error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, err
	}

	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_PROCESS_MEMORY
	limits.ProcessMemoryLimit = uintptr(memory)
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil {
		return nil, err
	}
	return nil, windows.AssignProcessToJobObject(job, windows.CurrentProcess())
}

// Resident returns 0, because Self enforces the limit.
func Resident(int) int64 { return 0 }
