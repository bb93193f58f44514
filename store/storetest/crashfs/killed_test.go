package crashfs

import (
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"

	"cairn/store"
)

// killer is a disk that kills its process just before a directory sync.
type killer struct {
	*FS
	at string
}

func (k *killer) SyncDir(name string) error {
	if filepath.Base(name) == k.at {
		runtime.Goexit()
	}
	return k.FS.SyncDir(name)
}

// TestKilledBeforeDirSync kills a process between renaming a snapshot and syncing its directory.
// The next process relies on the snapshot, so it must make it durable.
func TestKilledBeforeDirSync(t *testing.T) {
	f, path := machine(t)
	disk := &killer{FS: f}
	open := func() (*store.Dir, *store.GroupLog, *store.Snapshots) {
		d, err := store.Open(path, store.Options{
			FS: disk, Segment: 16 << 10, OnFatal: func(err error) { t.Error(err) },
		})
		must(t, err)
		l, err := d.Logs()
		must(t, err)
		g, err := l.Open(1, "node.1")
		if err != nil {
			g, err = l.Create(1, "node.1")
		}
		must(t, err)
		s, err := d.Snapshots("p0000")
		must(t, err)
		return d, g, s
	}
	verify := func(g *store.GroupLog, s *store.Snapshots) error {
		first, err := g.FirstIndex()
		must(t, err)
		last, err := g.LastIndex()
		must(t, err)
		return s.Verify(first, last)
	}

	d, g, s := open()
	for i := range uint64(10) {
		must(t, g.StoreLog(&raft.Log{Index: i + 1, Term: 1}))
	}
	done := make(chan bool)
	go func() { // a leader sends a snapshot
		defer close(done)
		sink, err := s.Create(raft.SnapshotVersionMax, 1000, 1, raft.Configuration{}, 0, nil)
		must(t, err)
		_, err = sink.Write([]byte("state"))
		must(t, err)
		disk.at = "p0000"
		_ = sink.Close()
		t.Error("it was not killed")
	}()
	<-done
	disk.at = ""
	must(t, d.Close())

	d, g, s = open() // restart; the leader continues after the snapshot
	must(t, verify(g, s))
	if metas, err := s.List(); err != nil || len(metas) != 1 || metas[0].Index != 1000 {
		t.Fatalf("it finds %v, %v", metas, err)
	}
	must(t, g.StoreLog(&raft.Log{Index: 1001, Term: 1}))
	f.Cut()
	must(t, d.Close())
	_, err := f.Restore(false, rand.New(rand.NewPCG(1, 1)))
	must(t, err)

	d, g, s = open()
	defer d.Close()
	if err := verify(g, s); err != nil {
		t.Errorf("after a kill and a power cut the replica is lost: %v", err)
	}
}
