package raftgroup

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// TestConfigurationCommitted checks that a removal by an isolated leader is not reported as
// committed. Otherwise the removed node would delete a replica that an acknowledged entry may
// depend on.
func TestConfigurationCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer closeAll(t, all)
		old, gone := all[0], all[2].group.Replica()
		before := mustConf(t, old)
		until(t, func() bool { // the followers need the configuration to hold an election
			return mustConf(t, all[1]).Index == before.Index && mustConf(t, all[2]).Index == before.Index
		})
		if !before.Committed || before.Index == 0 {
			t.Fatalf("initial configuration: %+v", before)
		}
		w.isolate(old.node, true)
		go old.group.Remove(gone, before.Index) // ends with an unknown outcome
		time.Sleep(100 * time.Millisecond)
		during := mustConf(t, old)
		if _, in := during.Has(gone); in {
			t.Fatal("precondition failed: the leader has not appended the removal")
		}
		if during.Committed || during.Index <= before.Index {
			t.Errorf("not replicated yet: %+v, before %+v", during, before)
		}
		until(t, func() bool { return leaderOf(all, old) != nil })
		w.isolate(old.node, false)
		until(t, func() bool {
			now := mustConf(t, old)
			_, in := now.Has(gone)
			return in && now.Committed && now.Index == before.Index
		})
	})
}

func mustConf(t *testing.T, m *member) Configuration {
	t.Helper()
	c, err := m.group.Configuration()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestConfigurationIndex checks that a change based on an outdated configuration is rejected, and
// that the index survives a restart from the log and from a snapshot.
func TestConfigurationIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := w.three(t)
		defer func() { closeAll(t, all) }()
		before := mustConf(t, all[0])
		if err := all[0].group.Demote(all[2].group.Replica(), before.Index); err != nil {
			t.Fatal(err)
		}
		if err := all[0].group.Remove(all[2].group.Replica(), before.Index); err == nil {
			t.Error("a change based on an outdated configuration succeeded")
		}
		now := mustConf(t, all[0])
		for _, compact := range []bool{false, true} {
			if compact {
				for range 3 * DefaultTrailing {
					if _, _, err := all[0].group.Propose(number(1)); err != nil {
						t.Fatal(err)
					}
				}
				if err := all[1].group.raft.Snapshot().Error(); err != nil {
					t.Fatal(err)
				}
				if first, err := all[1].logs.FirstIndex(); err != nil || first <= now.Index {
					t.Fatalf("precondition failed: the log starts at %d, %v", first, err)
				}
			}
			if err := all[1].group.Close(); err != nil {
				t.Fatal(err)
			}
			w.start(t, all[1])
			until(t, func() bool { return mustConf(t, all[1]).Committed })
			if c := mustConf(t, all[1]); c.Index != now.Index {
				t.Errorf("after a restart, compacted %v: %+v, want index %d", compact, c, now.Index)
			}
		}
	})
}

// TestConfigs checks the newest configuration after appends, truncation, compaction and snapshots.
func TestConfigs(t *testing.T) {
	conf := func(name string) raft.Configuration {
		return raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(name)}}}
	}
	entry := func(index uint64, name string) *raft.Log {
		return &raft.Log{Index: index, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf(name))}
	}
	for _, tt := range []struct {
		name      string
		do        func(w watchedLog)
		want      uint64
		committed bool
	}{
		{"initial", func(watchedLog) {}, 5, true},
		{"appended", func(w watchedLog) { w.StoreLog(entry(9, "b")) }, 9, false},
		{"applied", func(w watchedLog) { w.StoreLog(entry(9, "b")); w.configs.commit(9, conf("b"), 9) }, 9, true},
		{
			"replaced by another entry",
			func(w watchedLog) { w.StoreLog(entry(9, "b")); w.StoreLog(&raft.Log{Index: 9}) }, 5, true,
		},
		{"truncated", func(w watchedLog) { w.StoreLog(entry(9, "b")); w.DeleteRange(7, 9) }, 5, true},
		{"second of two truncated", func(w watchedLog) {
			w.StoreLogs([]*raft.Log{entry(9, "b"), entry(10, "c")})
			w.DeleteRange(10, 10)
		}, 9, false},
		{"compacted before it", func(w watchedLog) { w.StoreLog(entry(9, "b")); w.DeleteRange(1, 8) }, 9, false},
		{
			"covered by a snapshot",
			func(w watchedLog) { w.StoreLog(entry(9, "b")); w.configs.commit(7, conf("c"), 20) }, 7, true,
		},
		{"read again", func(w watchedLog) { w.StoreLog(entry(5, "a")); w.GetLog(5, new(raft.Log)) }, 5, true},
	} {
		w := watchedLog{raft.NewInmemStore(), &configTracker{}}
		w.configs.commit(5, conf("a"), 5)
		tt.do(w)
		if got, committed := w.configs.newest(); got.index != tt.want || committed != tt.committed {
			t.Errorf("%s: %d, committed %v; want %d, %v", tt.name, got.index, committed, tt.want, tt.committed)
		}
	}
}

// TestNewestNeverGoesBack checks that a reader concurrent with a commit never sees the previous
// configuration, which may have more voters.
func TestNewestNeverGoesBack(t *testing.T) {
	var c configTracker
	var readers sync.WaitGroup
	var done atomic.Bool
	for range 4 {
		readers.Go(func() {
			for last := uint64(0); !done.Load(); {
				now, _ := c.newest()
				if now.index < last {
					t.Errorf("the newest configuration went back from %d to %d", last, now.index)
					return
				}
				last = now.index
			}
		})
	}
	for i := uint64(1); i <= 50_000; i++ {
		c.observe(&raft.Log{
			Index: i, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{}),
		})
		c.commit(i, raft.Configuration{}, i)
	}
	done.Store(true)
	readers.Wait()
}
