package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/load"
)

// cores returns the cores that each node uses during the next d.
func (b *testbed) cores(ctx context.Context, d time.Duration) ([]float64, error) {
	used, err := b.coresDuring(func() { delay.Sleep(ctx, d) })
	return used, errors.Join(err, ctx.Err())
}

// coresDuring returns the cores that each node uses while run runs.
func (b *testbed) coresDuring(run func()) ([]float64, error) {
	used := make([]float64, b.Nodes())
	addCPU := func(sign float64) error {
		for i := range used {
			cpu, err := threadCPU(b.PID(i))
			if err != nil {
				return err
			}
			used[i] += sign * cpu.Seconds()
		}
		return nil
	}

	began := time.Now()
	if err := addCPU(-1); err != nil {
		return nil, err
	}
	run()
	err := addCPU(1)

	elapsed := time.Since(began).Seconds()
	for i := range used {
		used[i] /= elapsed
	}
	return used, err
}

func mean(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

// threadCPU returns the CPU time of a process's current threads. load.CPU counts ticks of 10 ms, which is as much as an
// idle node uses in a second or two.
func threadCPU(pid int) (total time.Duration, _ error) {
	threads, _ := procfs.AllThreads(pid) // without threads, the total is 0
	for _, thread := range threads {
		if stat, err := thread.Schedstat(); err == nil { // the thread may have exited
			total += time.Duration(stat.RunningNanoseconds)
		}
	}
	if total == 0 {
		return 0, fmt.Errorf("process %d has exited, or this system has no /proc/PID/schedstat", pid)
	}
	return total, nil
}

// written returns the bytes that a process has passed to write calls, for files and sockets. The kernel's other
// counter, write_bytes, can count a megabyte for one small write.
func written(pid int) (bytes float64, _ error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0, err
	}
	counters, err := process.IO()
	return float64(counters.WChar), err
}

// warmup returns how long a load runs before a measurement of duration d.
func warmup(d time.Duration) time.Duration { return min(maxWarmup, d/2) }

// cpuDuring returns the CPU time that the nodes use while run runs.
func (b *testbed) cpuDuring(run func() error) (time.Duration, error) {
	before, err := load.CPU(b.PIDs())
	if err != nil {
		return 0, err
	}
	if err := run(); err != nil {
		return 0, err
	}
	after, err := load.CPU(b.PIDs())
	return after - before, err
}

// liveMemory returns the bytes of all nodes' heaps and stacks after garbage collection. They need a debug port.
func (b *testbed) liveMemory(ctx context.Context) (float64, error) {
	sums := map[string]float64{}
	for i := range b.Nodes() {
		for range 2 { // a sync.Pool keeps its items through one collection
			if _, err := b.pprof(ctx, i, "heap?gc=1"); err != nil {
				return 0, err
			}
		}
		if err := b.scrapeNode(ctx, b.DebugURL(i), sums); err != nil {
			return 0, err
		}
	}
	return sums["go_memstats_heap_alloc_bytes"] + sums["go_memstats_stack_inuse_bytes"], nil
}

// residentMB returns the resident memory of all nodes in MB, or NaN if it is unknown. Unlike liveMemory, it includes
// garbage and the program. It adds up proportional set sizes, so the pages of the program count once for all nodes.
func (b *testbed) residentMB() (total float64) {
	for _, pid := range b.PIDs() {
		process, err := procfs.NewProc(pid)
		if err != nil {
			return math.NaN()
		}
		memory, err := process.ProcSMapsRollup()
		if err != nil {
			return math.NaN()
		}
		total += float64(memory.Pss) / 1e6
	}
	return total
}

// profile waits for d. Unless dir is empty, it saves a CPU profile of each node there, of d in whole seconds.
func (b *testbed) profile(ctx context.Context, dir string, d time.Duration) error {
	var nodes errgroup.Group
	for i := 0; dir != "" && i < b.Nodes(); i++ {
		nodes.Go(func() error {
			profile, err := b.pprof(ctx, i, fmt.Sprint("profile?seconds=", max(1, int(d.Seconds()))))
			if err != nil {
				return err
			}
			if err := os.MkdirAll(dir, 0o755); err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(dir, b.Name(i)+".pprof"), profile, 0o644)
		})
	}
	delay.Sleep(ctx, d)
	return errors.Join(nodes.Wait(), ctx.Err())
}

func (b *testbed) pprof(ctx context.Context, node int, query string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, b.DebugURL(node)+"/debug/pprof/"+query, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: %s", req.URL, resp.Status)
	}
	return io.ReadAll(resp.Body)
}
