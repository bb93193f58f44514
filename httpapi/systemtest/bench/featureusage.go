package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/bench/features"
)

const (
	// sampleInterval is the time between two readings of the memory, and of the CPU time while nodes become idle.
	sampleInterval = 20 * time.Millisecond
	// Nodes are idle if they use less than idleCPU in a sampleInterval. Work after maxIdleWait adds to the next row.
	idleCPU     = 2 * time.Millisecond
	maxIdleWait = 5 * time.Second
	// clockTick is the unit of the times in /proc/PID/stat.
	clockTick = 10 * time.Millisecond
)

// stepUsage is what a step has used. All fields are NaN if the step has failed.
type stepUsage struct{ cpuMS, wallMS, memoryMiB float64 }

var unknownUsage = stepUsage{math.NaN(), math.NaN(), math.NaN()}

// featureBed measures the steps of a scenario on the nodes of one build.
type featureBed struct {
	*testbed
	session *features.Session

	commandPID atomic.Int64  // 0 while no command runs
	commandCPU time.Duration // of the current step's commands
}

// measure performs a step. Unless profiles is empty, it saves the first node's CPU profiles in that directory.
func (b *featureBed) measure(ctx context.Context, step features.Step, profiles string) (stepUsage, error) {
	b.commandCPU = 0
	cpuBefore := b.cpuByNode()
	memoryBefore := b.resident()

	// These run until the step has ended.
	watching, stop := context.WithCancel(ctx)
	var watchers errgroup.Group
	peak := memoryBefore
	watchers.Go(func() error {
		for more := true; more; {
			more = delay.Sleep(watching, sampleInterval)
			peak = max(peak, b.resident())
		}
		return nil
	})
	if profiles != "" {
		watchers.Go(func() error { return b.profileUntil(ctx, watching, profiles) })
	}

	began := time.Now()
	err := b.session.Do(ctx, step)
	wall := time.Since(began)
	cpu := b.commandCPU + b.cpuUntilIdle(ctx, cpuBefore)
	stop()

	if err := errors.Join(err, watchers.Wait()); err != nil {
		return unknownUsage, err
	}
	return stepUsage{cpuMS: 1e3 * cpu.Seconds(), wallMS: 1e3 * wall.Seconds(), memoryMiB: peak - memoryBefore}, nil
}

func (b *featureBed) runCommand(cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	b.commandPID.Store(int64(cmd.Process.Pid))
	defer b.commandPID.Store(0)

	err := cmd.Wait()
	b.commandCPU += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return err
}

// cpuByNode returns the CPU time of each node and of its workers that have exited, by the node's process ID.
func (b *featureBed) cpuByNode() map[int]time.Duration {
	used := map[int]time.Duration{}
	for _, pid := range b.PIDs() {
		process, err := procfs.NewProc(pid)
		if err != nil { // the node has left the cluster
			continue
		}
		stat, _ := process.Stat() // both are zero if the node has just exited
		own, _ := threadCPU(pid)
		used[pid] = own + time.Duration(stat.CUTime+stat.CSTime)*clockTick
	}
	return used
}

// cpuUntilIdle returns the CPU time of the nodes since an earlier reading. It includes work that follows the response,
// such as the deletion of a hunt's teams.
func (b *featureBed) cpuUntilIdle(ctx context.Context, before map[int]time.Duration) time.Duration {
	sinceBefore := func() (total time.Duration) {
		for pid, used := range b.cpuByNode() {
			total += max(0, used-before[pid])
		}
		return total
	}

	ctx, cancel := context.WithTimeout(ctx, maxIdleWait)
	defer cancel()
	used := sinceBefore()
	for delay.Sleep(ctx, sampleInterval) {
		previous := used
		if used = sinceBefore(); used-previous < idleCPU {
			return previous
		}
	}
	return used
}

// resident returns the MiB of the nodes, their workers and the command. It leaves out the pages of the program.
func (b *featureBed) resident() (total float64) {
	pids := append(b.PIDs(), int(b.commandPID.Load()))
	for _, pid := range b.PIDs() {
		pids = append(pids, childrenOf(pid)...)
	}
	for _, pid := range pids {
		if process, err := procfs.NewProc(pid); err == nil { // it may have exited
			status, _ := process.NewStatus()
			total += float64(status.RssAnon) / mib
		}
	}
	return total
}

// childrenOf returns the IDs of a process's children, which Linux lists by the thread that started them.
func childrenOf(pid int) (children []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have exited
		for field := range strings.FieldsSeq(string(text)) {
			child, _ := strconv.Atoi(field) // the kernel has written a number
			children = append(children, child)
		}
	}
	return children
}

// profileUntil saves a profile of each second until watching ends, because a request for a profile must name its
// duration. "go tool pprof DIR/*" merges them.
func (b *featureBed) profileUntil(ctx, watching context.Context, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for i := 0; watching.Err() == nil; i++ {
		profile, err := b.pprof(ctx, 0, "profile?seconds=1")
		if err != nil { // the step may have restarted the node
			delay.Sleep(watching, sampleInterval)
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".pprof")), profile, 0o644); err != nil {
			return err
		}
	}
	return nil
}
