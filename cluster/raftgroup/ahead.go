package raftgroup

import (
	"errors"
	"math"
	"sync"

	"github.com/hashicorp/raft"
)

// aheadLog lets a leader send entries to its followers while it still writes them itself,
// so that an entry waits for the slower of two disks and not for both, one after the other
// (Ongaro's thesis, 10.2.1). Raft counts an entry as stored here as soon as StoreLogs
// returns, and must not commit it before it lasts. So what was not written yet is settled
//
//   - before raft learns that a follower has it: without that nothing of several voters is
//     committed (Transport.AppendEntries);
//   - before this replica tells a leader that it has what it was sent, some of which it may
//     have had as the leader before (Transport.Serve);
//   - before anything else happens to the log.
//
// Where one voter decides, and for changes of who the voters are, nothing runs ahead.
type aheadLog struct {
	raft.LogStore
	may    func() bool // whether entries may run ahead now
	failed func(error) // told of a write that failed

	mu      sync.Mutex
	written sync.Cond
	pending []*raft.Log // stored and not written yet, in order
	writing bool
	err     error // of a write: nothing more can be stored
}

func newAheadLog(l raft.LogStore, may func() bool, failed func(error)) *aheadLog {
	a := &aheadLog{LogStore: l, may: may, failed: failed}
	a.written.L = &a.mu
	return a
}

func (a *aheadLog) StoreLog(l *raft.Log) error { return a.StoreLogs([]*raft.Log{l}) }

func (a *aheadLog) StoreLogs(logs []*raft.Log) error {
	if !a.may() || hasConfiguration(logs) || !a.follows(logs[0].Index) {
		if err := a.settle(everything); err != nil {
			return err
		}
		return a.LogStore.StoreLogs(logs)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.err != nil {
		return a.err
	}
	a.pending = append(a.pending, logs...)
	if !a.writing {
		a.writing = true
		go a.write()
	}
	return nil
}

// follows reports whether pending would have no gap before an entry: a snapshot may have
// come behind it.
func (a *aheadLog) follows(index uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := len(a.pending)
	return n == 0 || index == a.pending[n-1].Index+1
}

func hasConfiguration(logs []*raft.Log) bool {
	for _, l := range logs {
		if l.Type == raft.LogConfiguration {
			return true
		}
	}
	return false
}

// write writes until nothing is pending.
func (a *aheadLog) write() {
	for logs := a.next(nil, nil); len(logs) > 0; {
		err := errCutOff
		func() {
			defer func() { logs = a.next(logs, err) }() // also if a test ends this goroutine with its node
			if err = a.LogStore.StoreLogs(logs); err != nil {
				a.failed(err)
			}
		}()
	}
}

// errCutOff is the error of a write that never returned.
var errCutOff = errors.New("the log was cut off")

// next notes what became of a write and returns what to write next; nothing ends the
// writer.
func (a *aheadLog) next(written []*raft.Log, err error) []*raft.Log {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.written.Broadcast()
	if a.pending = a.pending[len(written):]; len(a.pending) == 0 {
		a.pending = nil
	}
	a.err = err
	a.writing = err == nil && len(a.pending) > 0
	if !a.writing {
		return nil
	}
	return a.pending
}

// everything is for settle: all that was stored before.
const everything = math.MaxUint64

// settle returns when what was stored so far lasts, up to an index.
func (a *aheadLog) settle(index uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.pending); n > 0 {
		index = min(index, a.pending[n-1].Index)
	}
	for a.err == nil && len(a.pending) > 0 && a.pending[0].Index <= index {
		a.written.Wait()
	}
	return a.err
}

func (a *aheadLog) GetLog(index uint64, l *raft.Log) error {
	a.mu.Lock()
	if len(a.pending) > 0 && index >= a.pending[0].Index && index-a.pending[0].Index < uint64(len(a.pending)) {
		*l = *a.pending[index-a.pending[0].Index]
		a.mu.Unlock()
		return nil
	}
	a.mu.Unlock()
	return a.LogStore.GetLog(index, l)
}

func (a *aheadLog) LastIndex() (uint64, error) {
	a.mu.Lock()
	if n := len(a.pending); n > 0 {
		defer a.mu.Unlock()
		return a.pending[n-1].Index, nil
	}
	a.mu.Unlock()
	return a.LogStore.LastIndex()
}

func (a *aheadLog) DeleteRange(from, to uint64) error {
	if err := a.settle(everything); err != nil {
		return err
	}
	return a.LogStore.DeleteRange(from, to)
}
