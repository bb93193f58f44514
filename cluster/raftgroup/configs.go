package raftgroup

import (
	"math"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// configs knows the configurations in the log. raft tells the newest one without its
// index (GetConfiguration of v1.8.0 gives 0), and so nobody could know whether it is
// committed, nor plan a change from it that fails if it has moved.
type configs struct {
	mu        sync.Mutex
	stored    []logged // in the log and not applied, in order
	committed logged   // the newest one that is applied, or in the snapshot
}

// logged is a configuration and the index of its entry.
type logged struct {
	index uint64
	term  uint64 // 0 once it is committed
	conf  raft.Configuration
}

// newest is the newest configuration in the log. One that is not known to be committed
// may be taken back.
func (c *configs) newest() (l logged, committed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.stored); n > 0 {
		return c.stored[n-1], false
	}
	return c.committed, true
}

// applied is the newest configuration that is known to be committed.
func (c *configs) applied() logged {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.committed
}

// has reports whether a server is in a configuration behind an index that is committed, or that
// a leader of a term or a later one has written.
func (c *configs) has(id raft.ServerID, behind, term uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := func(l logged) bool {
		return l.index > behind && slices.ContainsFunc(l.conf.Servers, func(s raft.Server) bool { return s.ID == id })
	}
	return in(c.committed) || slices.ContainsFunc(c.stored, func(l logged) bool { return l.term >= term && in(l) })
}

// saw notes an entry that is in the log.
func (c *configs) saw(l *raft.Log) {
	if l.Type != raft.LogConfiguration {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.Index > c.committed.index && (len(c.stored) == 0 || l.Index > c.stored[len(c.stored)-1].index) {
		c.stored = append(c.stored, logged{l.Index, l.Term, raft.DecodeConfiguration(l.Data)})
	}
}

// remove notes that a range of the log is gone, or is to be replaced.
func (c *configs) remove(from, to uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stored = slices.DeleteFunc(c.stored, func(l logged) bool { return from <= l.index && l.index <= to })
}

// commit notes a configuration that is applied, or of a snapshot that is restored; reach
// is how far that goes. What was stored up to there is replaced, at one moment: newest
// never goes back, and mayRunAhead relies on that.
func (c *configs) commit(index uint64, conf raft.Configuration, reach uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stored = slices.DeleteFunc(c.stored, func(l logged) bool { return l.index <= reach })
	if index >= c.committed.index {
		c.committed = logged{index: index, conf: conf}
	}
}

// watchedLog shows configs what passes: raft reads the whole log behind the snapshot when
// it starts.
type watchedLog struct {
	raft.LogStore
	configs *configs
}

func (w watchedLog) GetLog(index uint64, l *raft.Log) error {
	err := w.LogStore.GetLog(index, l)
	if err == nil {
		w.configs.saw(l)
	}
	return err
}

func (w watchedLog) StoreLog(l *raft.Log) error { return w.StoreLogs([]*raft.Log{l}) }

// StoreLogs replaces what the log has from the first index on.
func (w watchedLog) StoreLogs(logs []*raft.Log) error {
	if err := w.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	if len(logs) > 0 {
		w.configs.remove(logs[0].Index, math.MaxUint64)
	}
	for _, l := range logs {
		w.configs.saw(l)
	}
	return nil
}

// DeleteRange removes the end of the log, or its beginning.
func (w watchedLog) DeleteRange(from, to uint64) error {
	err := w.LogStore.DeleteRange(from, to)
	if err == nil {
		w.configs.remove(from, to)
	}
	return err
}
