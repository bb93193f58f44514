package simulation

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// SlowDisk makes each sync on the disk of a node take the given time, until Heal.
func (c *Cluster) SlowDisk(i int, by time.Duration) { c.nodes[i].disk.Slow(by) }

// SlowDisks is SlowDisk for all nodes.
func (c *Cluster) SlowDisks(by time.Duration) {
	for _, sn := range c.nodes {
		sn.disk.Slow(by)
	}
}

// ReplaceDisk gives a stopped node an empty disk. The node then starts under its old name and at its old address.
func (c *Cluster) ReplaceDisk(i int) {
	sn := c.nodes[i]
	sn.data += ".new"
	sn.replaced = true
}

// DiskWatch is called before each disk operation that allocates space or makes something durable. If it returns an
// error, the operation fails with that error. path is relative to the node's data directory, which itself is ".".
type DiskWatch func(path string, allocates bool) error

// WatchDisk sets the DiskWatch of a node until Heal. Nil removes it.
func (c *Cluster) WatchDisk(i int, watch DiskWatch) {
	sn := c.nodes[i]
	if watch == nil {
		sn.onDisk.Store(nil)
		return
	}

	relative := DiskWatch(func(path string, allocates bool) error {
		name, _ := filepath.Rel(sn.data, path) // both paths are absolute
		return watch(name, allocates)
	})
	sn.onDisk.Store(&relative)
}

// restoreDisk rolls a disk back to its state at a power cut.
//
// The controller's log is not on the simulated disk, so it is not rolled back. The log may have been compacted after
// a snapshot that was completed after the cut. That snapshot is therefore kept, or the log would have a gap.
func restoreDisk(sn *simNode, tear bool, rng *rand.Rand) error {
	paths, _ := filepath.Glob(filepath.Join(sn.data, "snapshots", "controller", "*.snap")) // the pattern is valid
	var newest []byte
	if len(paths) > 0 {
		newest, _ = os.ReadFile(paths[len(paths)-1]) // if the read fails, the snapshot is rolled back too
	}

	if _, err := sn.disk.Restore(tear, rng); err != nil || newest == nil {
		return err
	}

	path := paths[len(paths)-1]
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, newest, 0o600))
}

// watchedFS is a simulated disk that calls the DiskWatch of its machine.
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
