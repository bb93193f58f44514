//go:build linux

package main

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// node is a process of "cairn serve" on loopback.
type node struct {
	binary, dir          string
	http, cluster, debug string // addresses
	admin                string // token

	pid     int
	exited  chan struct{}
	pastCPU time.Duration // of the processes that have been stopped
}

// reset starts a node without data.
func (n *node) reset() {
	n.stop()
	check(os.RemoveAll(n.dir))
	check(os.MkdirAll(n.dir, 0o700))

	var listeners []net.Listener
	for _, address := range []*string{&n.http, &n.cluster, &n.debug} {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		listeners = append(listeners, listener)
		*address = listener.Addr().String()
	}
	for _, listener := range listeners {
		listener.Close()
	}
	n.restart()
}

// restart starts the node with its data and with empty caches, and waits until it is ready.
func (n *node) restart() {
	n.stop()
	log := must(os.Create(filepath.Join(n.dir, "log")))
	defer log.Close()

	// Rate limits do not change what one request costs, and would only slow the search down.
	cmd := exec.Command(n.binary, "serve", "--data", "data", "--admin-token-file", "token",
		"--http", n.http, "--cluster", n.cluster, "--debug", n.debug,
		"--staff-rate", "0", "--team-rate", "0", "--address-rate", "0")
	cmd.Dir = n.dir
	cmd.Env = []string{"GOMEMLIMIT=2GiB", "GOMAXPROCS=2"}
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	check(cmd.Start())

	exited := make(chan struct{})
	n.pid, n.exited = cmd.Process.Pid, exited
	go func() {
		cmd.Wait() // the log has the reason
		close(exited)
	}()

	for start := time.Now(); n.running() && time.Since(start) < patience; time.Sleep(pollInterval) {
		response, err := http.Get("http://" + n.http + "/readyz")
		if err != nil {
			continue
		}
		response.Body.Close()
		n.admin = strings.TrimSpace(readFile("%s/token", n.dir))
		if response.StatusCode == http.StatusOK && n.admin != "" {
			return
		}
	}
	check(fmt.Errorf("the node in %s did not start:\n%s", n.dir, readFile("%s/log", n.dir)))
}

func (n *node) running() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.pid != 0
	}
}

// stop kills the node and its workers.
func (n *node) stop() {
	if !n.running() {
		return
	}
	n.pastCPU = n.totalCPU()
	for _, pid := range append(n.workers(), n.pid) {
		syscall.Kill(pid, syscall.SIGKILL)
	}
	<-n.exited
}

// totalCPU returns the CPU time of all nodes and workers so far.
func (n *node) totalCPU() time.Duration {
	if !n.running() {
		return n.pastCPU
	}
	now := n.usage()
	return n.pastCPU + now.CPU + now.WorkerCPU
}

// usage is what a node and its workers have used. Memory is the peak of the resident set, in bytes.
type usage struct {
	CPU, WorkerCPU       time.Duration
	Memory, WorkerMemory int
}

// usage returns the CPU time since the start, the node's memory since resetPeak, and that of the running workers.
func (n *node) usage() usage {
	u := usage{CPU: cpuTime(n.pid), Memory: peakMemory(n.pid)}

	// The workers that have ended are in cutime and cstime, in hundredths of a second; see proc_pid_stat(5).
	_, stat, _ := strings.Cut(readFile("/proc/%d/stat", n.pid), ") ")
	if fields := strings.Fields(stat); len(fields) > 14 {
		u.WorkerCPU = time.Duration(must(strconv.Atoi(fields[13]))+must(strconv.Atoi(fields[14]))) * time.Second / 100
	}

	for _, pid := range n.workers() {
		// Until it has called exec, a child has the command line and the memory of the node.
		if readFile("/proc/%d/cmdline", pid) != readFile("/proc/%d/cmdline", n.pid) {
			u.WorkerCPU += cpuTime(pid)
			u.WorkerMemory += peakMemory(pid)
		}
	}
	return u
}

// resetPeak lowers the node's peak memory to its present memory; see proc_pid_clear_refs(5).
func (n *node) resetPeak() { os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", n.pid), []byte("5"), 0) }

func (n *node) workers() (pids []int) {
	for _, pid := range strings.Fields(n.readThreads("children")) {
		pids = append(pids, must(strconv.Atoi(pid)))
	}
	return pids
}

// busy reports whether a thread of the node is running, or is waiting for a CPU.
func (n *node) busy() bool { return strings.Contains(n.readThreads("stat"), ") R ") }

func (n *node) readThreads(file string) string {
	var all bytes.Buffer
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", n.pid))
	for _, thread := range threads {
		all.WriteString(readFile("/proc/%d/task/%s/%s", n.pid, thread.Name(), file))
	}
	return all.String()
}

// cpuTime reads the clock of clock_getcpuclockid(3), which is much finer than /proc. It is 0 if the process has ended.
func cpuTime(pid int) time.Duration {
	var t unix.Timespec
	unix.ClockGettime(int32(^pid<<3|2), &t)
	return time.Duration(t.Nano())
}

func peakMemory(pid int) int {
	var kib int
	_, value, _ := strings.Cut(readFile("/proc/%d/status", pid), "VmHWM:")
	fmt.Sscan(value, &kib)
	return kib << 10
}

// readFile returns nothing for a missing file, because a process or a thread can end at any time.
func readFile(format string, args ...any) string {
	data, _ := os.ReadFile(fmt.Sprintf(format, args...))
	return string(data)
}
