//go:build full

package simulation

import (
	"context"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// splitStep is the nth occurrence of a log message, on any node.
type splitStep struct {
	message string
	nth     int32
}

var splitSteps = []splitStep{
	{"split: the parent gave up", 1},
	{"split: published", 1},
	{"split: seeded", 1},
	{"split: seeded", 2},
	{"split: a majority has", 1},
	{"split: the parent discarded", 1},
}

func (s splitStep) String() string {
	return fmt.Sprint(strings.TrimPrefix(s.message, "split: "), " ", s.nth)
}

// maxFaultPartitions is the size of the table at which the nemesis stops splitting.
const maxFaultPartitions = 12

// splitPartition splits a random partition at a random slot, through one or two nodes at once.
func (w *faultWorld) splitPartition(rng *rand.Rand) string {
	rows, through := w.table(), w.some(rng)
	if len(rows) == 0 || len(through) == 0 || len(rows) >= maxFaultPartitions {
		return ""
	}
	row := rows[rng.IntN(len(rows))]
	for range 2 { // prefer wide ranges, which are likelier to have teams
		if other := rows[rng.IntN(len(rows))]; width(other) > width(row) {
			row = other
		}
	}
	through = through[:min(2, len(through))]
	errs := make([]error, len(through))
	var requests sync.WaitGroup
	crashed := w.interruptSplit(rng, 3*time.Second, func() {
		for n, i := range through {
			at := row.Range.First + fsm.Slot(width(row)/4+rng.IntN(width(row)/2+1))
			requests.Go(func() { errs[n] = w.requestSplit(i, row, at) })
		}
	})
	requests.Wait()
	return fmt.Sprintf("partition %d through nodes %v: %v%s", row.ID, through, errs, crashed)
}

func width(row controller.Partition) int { return int(row.Range.Last-row.Range.First) + 1 }

func (w *faultWorld) requestSplit(i int, row controller.Partition, at fsm.Slot) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error { return n.Client.Split(ctx, row, at) })
}

// grow adds a node, for which the coordinator splits a partition.
func (w *faultWorld) grow(rng *rand.Rand) (joined string) {
	crashed := w.interruptSplit(rng, 8*time.Second, func() { joined = w.join(rng) })
	return joined + crashed
}

// interruptSplit calls begin. Half of the time, it then crashes some nodes at a random step of a split
// that occurs within the given time, and restarts them.
func (w *faultWorld) interruptSplit(rng *rand.Rand, within time.Duration, begin func()) string {
	if rng.IntN(2) == 0 {
		begin()
		return ""
	}
	step, victims, power := splitSteps[rng.IntN(len(splitSteps))], w.some(rng), rng.IntN(2) == 0
	if len(victims) == 1 && rng.IntN(2) == 0 {
		victims = nil // the node that takes the step
	}
	victims = w.crashAtStep(step, power, within, begin, func(at *simNode) []int {
		if victims == nil {
			return []int{w.indexOf(at)}
		}
		return victims
	})
	if victims == nil {
		return ""
	}
	for _, i := range victims {
		w.linger(rng, 0, 5*time.Second)
		w.revive(i)
	}
	return fmt.Sprintf(", nodes %v crashed after %q, power cut %t", victims, step, power)
}

// crashAtStep calls begin, and kills the chosen nodes at the instant of a step. It returns them, or nil
// if the step does not occur within the given time. choose gets the node that took the step.
func (w *faultWorld) crashAtStep(
	step splitStep, power bool, within time.Duration, begin func(), choose func(*simNode) []int,
) (victims []int) {
	var seen atomic.Int32
	var claimed atomic.Bool // by the step or by the timeout
	severed := make(chan []int, 1)
	watch := func(sn *simNode, message string) {
		if strings.HasPrefix(message, step.message) && seen.Add(1) == step.nth && claimed.CompareAndSwap(false, true) {
			which := choose(sn)
			w.mu.Lock()
			defer w.mu.Unlock()
			w.sever(which, power)
			severed <- which
		}
	}
	w.onLog.Store(&watch)
	var begun sync.WaitGroup
	begun.Go(begin)
	defer begun.Wait()
	select {
	case victims = <-severed:
	case <-time.After(within):
		if !claimed.CompareAndSwap(false, true) {
			victims = <-severed
		}
	}
	w.onLog.CompareAndSwap(&watch, nil)
	w.die(rand.New(rand.NewPCG(rand.Uint64(), 0)), victims, power)
	return victims
}

func (w *faultWorld) indexOf(sn *simNode) (i int) {
	for w.nodes[i] != sn {
		i++
	}
	return i
}

// table returns the newest partition table of any running node.
func (w *faultWorld) table() (rows []controller.Partition) {
	var version uint64
	for _, i := range w.running() {
		if n := w.nodeAt(i); n != nil {
			if st := n.Meta.State(); st.TableVersion() > version {
				rows, version = st.Partitions(), st.TableVersion()
			}
		}
	}
	return rows
}

// unfinishedSplit describes a row or a running replica that is in the middle of a split, or returns "".
func (w *faultWorld) unfinishedSplit() (found string) {
	for _, row := range w.table() {
		if row.Splitting() {
			return fmt.Sprintf("partition %d is being seeded", row.ID)
		}
		for _, i := range w.running() {
			n := w.nodeAt(i)
			if n == nil || n.Replicas.Get(row.ID) == nil || !row.HasTarget(n.ID()) {
				continue
			}
			n.Replicas.Get(row.ID).View(func(m *partition.Machine) {
				if _, outgoing := m.Outgoing(); outgoing || m.Info().Range != row.Range {
					found = fmt.Sprintf("partition %d has the slots %v, but %v on node %d; outgoing state: %t",
						row.ID, row.Range, m.Info().Range, i, outgoing)
				}
			})
		}
	}
	return found
}

// watchedLog is a log handler that also calls faultWorld.onLog.
type watchedLog struct {
	slog.Handler
	w  *faultWorld
	sn *simNode
}

func (h watchedLog) Enabled(ctx context.Context, level slog.Level) bool {
	return h.w.onLog.Load() != nil || h.Handler.Enabled(ctx, level)
}

func (h watchedLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return watchedLog{h.Handler.WithAttrs(attrs), h.w, h.sn}
}

func (h watchedLog) Handle(ctx context.Context, r slog.Record) error {
	if watch := h.w.onLog.Load(); watch != nil {
		(*watch)(h.sn, r.Message)
	}
	return h.Handler.Handle(ctx, r)
}

// watchedFS is a disk on which machine.onDisk is called before each operation that allocates
// space or makes something durable, and can fail it.
type watchedFS struct {
	*crashfs.FS
	m *machine
}

func (f watchedFS) do(path string, allocates bool, op func() error) error {
	if watch := f.m.onDisk.Load(); watch != nil {
		if err := (*watch)(path, allocates); err != nil {
			return err
		}
	}
	return op()
}

func (f watchedFS) Mkdir(name string, perm fs.FileMode) error {
	return f.do(name, true, func() error { return f.FS.Mkdir(name, perm) })
}

func (f watchedFS) Rename(from, to string) error {
	return f.do(to, false, func() error { return f.FS.Rename(from, to) })
}

func (f watchedFS) SyncDir(name string) error {
	return f.do(name, false, func() error { return f.FS.SyncDir(name) })
}

func (f watchedFS) OpenFile(name string, flag int, perm fs.FileMode) (file store.File, err error) {
	err = f.do(name, true, func() (err error) {
		if file, err = f.FS.OpenFile(name, flag, perm); err == nil && f.m.onDisk.Load() != nil {
			file = watchedFile{file, f, name}
		}
		return err
	})
	return file, err
}

type watchedFile struct {
	store.File
	fs   watchedFS
	name string
}

func (f watchedFile) Sync() error { return f.fs.do(f.name, false, f.File.Sync) }

func (f watchedFile) Write(p []byte) (n int, err error) {
	err = f.fs.do(f.name, true, func() (err error) {
		n, err = f.File.Write(p)
		return err
	})
	return n, err
}
