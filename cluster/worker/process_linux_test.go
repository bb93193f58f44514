package worker

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

func TestWorkerIsConfinedAndEndsWithItsNode(t *testing.T) {
	p := &processes{program: findProgram(), memory: minMemory}
	j := job{task: testTask.task, input: "hang"}
	cmd, err := p.command(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exchange(j, stdin, stdout) // it returns at the task's first output
	dir := fmt.Sprint("/proc/", cmd.Process.Pid)

	if score, _ := os.ReadFile(dir + "/oom_score_adj"); strings.TrimSpace(string(score)) != "1000" {
		t.Errorf("oom_score_adj is %q", score)
	}
	var limit unix.Rlimit
	err = unix.Prlimit(cmd.Process.Pid, unix.RLIMIT_DATA, nil, &limit)
	if err != nil || limit.Max == unix.RLIM_INFINITY {
		t.Errorf("the limit of its data is %v: %v", limit, err)
	}
	threads, err := procfs.AllThreads(cmd.Process.Pid)
	if err != nil {
		t.Error(err)
	}
	for _, thread := range threads {
		const normal = 20 // as the system call reports it
		if priority, _ := syscall.Getpriority(syscall.PRIO_PROCESS, thread.PID); priority >= normal {
			t.Errorf("thread %d has the priority %d", thread.PID, priority)
		}
	}

	stdin.Close() // as the system does when the node crashes
	if cmd.Wait(); cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("the worker ended with %v", cmd.ProcessState)
	}
}
