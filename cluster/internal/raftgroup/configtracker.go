package raftgroup

import (
	"math"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// configTracker tracks the configuration entries in the log. GetConfiguration in v1.8.0 returns
// index 0, but the index is needed to know whether a configuration is committed and to make a
// change conditional on it.
type configTracker struct {
	mu        sync.Mutex
	stored    []configEntry // in the log but not applied, in index order
	committed configEntry   // newest configuration that is applied or in the snapshot
}

// configEntry is a configuration and its position in the log.
type configEntry struct {
	index uint64
	term  uint64 // 0 once it is committed
	conf  raft.Configuration

	parsed Configuration // the result of configuration
	err    error
}

func newConfigEntry(index, term uint64, conf raft.Configuration) configEntry {
	parsed, err := configuration(index, conf)
	return configEntry{index, term, conf, parsed, err}
}

// newest returns the newest configuration in the log, and whether it is known to be committed. An uncommitted
// configuration may still be truncated.
func (c *configTracker) newest() (l configEntry, committed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.stored); n > 0 {
		return c.stored[n-1], false
	}
	return c.committed, true
}

// applied returns the newest configuration known to be committed.
func (c *configTracker) applied() configEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.committed
}

// has reports whether the server id is a member of a configuration whose index is greater than after. Only the
// committed configuration counts, and the uncommitted configurations that were written in term or later.
//
// after and term come from a leader that has reported the server as removed. A result of true means that the server has
// been added again since, and must keep its data.
func (c *configTracker) has(id raft.ServerID, after, term uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := func(l configEntry) bool {
		return l.index > after && slices.ContainsFunc(l.conf.Servers, func(s raft.Server) bool { return s.ID == id })
	}
	return in(c.committed) || slices.ContainsFunc(c.stored, func(l configEntry) bool { return l.term >= term && in(l) })
}

// observe records l if it is a new configuration entry.
func (c *configTracker) observe(l *raft.Log) {
	if l.Type != raft.LogConfiguration {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()

	// Raft also reads old entries, to send them to followers.
	isNew := l.Index > c.committed.index && (len(c.stored) == 0 || l.Index > c.stored[len(c.stored)-1].index)
	if isNew {
		c.stored = append(c.stored, newConfigEntry(l.Index, l.Term, raft.DecodeConfiguration(l.Data)))
	}
}

// remove discards the configurations in a deleted or overwritten range of the log.
func (c *configTracker) remove(from, to uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stored = slices.DeleteFunc(c.stored, func(l configEntry) bool { return from <= l.index && l.index <= to })
}

// commit records a configuration that was applied or restored from a snapshot, and discards the stored configurations
// up to the index through. Both happen under one lock, so newest never goes back to an older configuration;
// Group.canWriteAsync relies on that.
func (c *configTracker) commit(index uint64, conf raft.Configuration, through uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stored = slices.DeleteFunc(c.stored, func(l configEntry) bool { return l.index <= through })
	if index >= c.committed.index {
		c.committed = newConfigEntry(index, 0, conf)
	}
}

// watchedLog passes every entry read or written to a configTracker. That covers a restart too,
// because Raft then reads the whole log after the snapshot.
type watchedLog struct {
	raft.LogStore
	configs *configTracker
}

func (w watchedLog) GetLog(index uint64, l *raft.Log) error {
	err := w.LogStore.GetLog(index, l)
	if err == nil {
		w.configs.observe(l)
	}
	return err
}

func (w watchedLog) StoreLog(l *raft.Log) error { return w.StoreLogs([]*raft.Log{l}) }

// StoreLogs replaces the log from the first entry's index onward.
func (w watchedLog) StoreLogs(logs []*raft.Log) error {
	if err := w.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	if len(logs) > 0 {
		w.configs.remove(logs[0].Index, math.MaxUint64)
	}
	for _, l := range logs {
		w.configs.observe(l)
	}
	return nil
}

// DeleteRange removes a prefix or a suffix of the log.
func (w watchedLog) DeleteRange(from, to uint64) error {
	err := w.LogStore.DeleteRange(from, to)
	if err == nil {
		w.configs.remove(from, to)
	}
	return err
}
