package store

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"cairn/store/blob"
)

// The directory quarantine/ holds data that the node no longer uses, but that an operator may still need: corrupt logs
// and snapshots, and the state of replicas that may have writes which their group has lost. A replica is called
// quarantined once its log has been discarded. The registry, the file that lists the node's replicas, then keeps its ID
// from being reused.

// QuarantineLogs discards the partition log after Logs returned ErrCorrupt. It marks every
// registered replica as quarantined, moves the log to quarantine/, replacing that directory's
// contents, and returns the lost replicas. The next call to Logs creates an empty log.
//
// If the registry is corrupt too, it is also moved and the result is nil. Only the controller then
// knows which replicas this node had.
func (d *Dir) QuarantineLogs() ([]GroupInfo, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return nil, errClosed
	case d.logs != nil:
		return nil, errors.New("store: cannot quarantine the partition log while it is open")
	}
	lost, err := d.quarantineLogs()
	if err != nil {
		return nil, fmt.Errorf("quarantine the partition log: %w", err)
	}
	d.opts.Logger.Warn("quarantined the partition log", "replicas", len(lost), "directory", quarantineDir)
	return lost, nil
}

// quarantineLogs does the work of QuarantineLogs. It can be repeated after a crash at any point, because it marks the
// replicas in the registry before it moves the log.
func (d *Dir) quarantineLogs() ([]GroupInfo, error) {
	n, err := d.nextQuarantine()
	if err != nil {
		return nil, err
	}

	r, err := d.readRegistry()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		r = registry{}
	case errors.Is(err, ErrCorrupt):
		if err := d.moveToQuarantine(registryFile, n); err != nil {
			return nil, err
		}
		r = registry{}
	case err != nil:
		return nil, err
	}

	for group, info := range r {
		info.Quarantined = true
		r[group] = info
	}
	if err := d.writeRegistry(r); err != nil {
		return nil, err
	}

	if err := d.moveToQuarantine(logsDir, n); err != nil {
		return nil, err
	}
	if len(r) == 0 {
		return nil, nil
	}
	return r.sorted(), nil
}

// KeepSnapshots moves the snapshots of the named group, if any, to quarantine/ for inspection, because they may be the
// last copy of the group's data. They replace any snapshots that were kept there under that name before. The group's
// Raft instance must be stopped. The next QuarantineLogs deletes the kept snapshots.
func (d *Dir) KeepSnapshots(name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.snapshots, name)

	from := filepath.Join(d.path, snapshotsDir, name)
	to := filepath.Join(d.path, quarantineDir, name)
	if inside, err := ReadDir(from); errors.Is(err, fs.ErrNotExist) || (err == nil && len(inside) == 0) {
		return nil
	}

	err := d.disk.RemoveAll(to)
	if err == nil {
		err = d.disk.Rename(from, to)
	}
	if err = errors.Join(err, d.disk.SyncDir(filepath.Dir(to)), d.disk.SyncDir(filepath.Dir(from))); err != nil {
		return fmt.Errorf("quarantine the snapshots of %s: %w", name, err)
	}
	return nil
}

// KeepBlobs preserves the files that the snapshots of KeepSnapshots refer to, such as the state files of unloaded
// hunts. For each hash, it makes a hard link in quarantine/NAME.blobs to the file in the durable blob store, so that
// the content survives when the store's garbage is collected. It skips a hash whose file is absent.
func (d *Dir) KeepBlobs(name string, hashes []blob.Hash) error {
	if err := checkName(name); err != nil || len(hashes) == 0 {
		return err
	}
	to := filepath.Join(d.path, quarantineDir, name+"."+blobsDir)
	if err := d.disk.MkdirAll(to, 0o700); err != nil {
		return err
	}

	for _, hash := range hashes {
		file := hex.EncodeToString(hash[:])
		err := os.Link(filepath.Join(d.path, blobsDir, file), filepath.Join(to, file))
		if err != nil && !errors.Is(err, fs.ErrExist) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return errors.Join(d.disk.SyncDir(to), d.disk.SyncDir(filepath.Dir(to)))
}

// HasQuarantine reports whether quarantine/ holds any files.
func (d *Dir) HasQuarantine() bool {
	entries, _ := ReadDir(filepath.Join(d.path, quarantineDir))
	return len(entries) > 0
}

// lastSlotSuffix ends the names of the files that KeepLastSlot creates.
const lastSlotSuffix = ".last-slot"

// KeepLastSlot durably records the last slot of a partition's state that is moved to quarantine/.
func (d *Dir) KeepLastSlot(name string, slot uint16) error {
	if err := checkName(name); err != nil {
		return err
	}
	dir := filepath.Join(d.path, quarantineDir)
	if err := d.disk.writeSynced(filepath.Join(dir, name+lastSlotSuffix), fmt.Appendln(nil, slot)); err != nil {
		return fmt.Errorf("record the slots of %s: %w", name, err)
	}
	return d.disk.SyncDir(dir)
}

// KeptLastSlot returns what KeepLastSlot has recorded since quarantine/ was last emptied, or 0.
func (d *Dir) KeptLastSlot(name string) (slot uint16) {
	if data, err := os.ReadFile(filepath.Join(d.path, quarantineDir, name+lastSlotSuffix)); err == nil {
		_, _ = fmt.Sscan(string(data), &slot) // a crash may have left it empty, before the replica was dropped
	}
	return slot
}

// divergedSuffix ends the names of the files that MarkDiverged creates.
const divergedSuffix = ".diverged"

// MarkDiverged records that this node's replica of the named group has diverged: the replica's state, which is kept in
// quarantine/, has writes that the rest of the group has lost. The mark is an empty file in quarantine/.
func (d *Dir) MarkDiverged(name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	dir := filepath.Join(d.path, quarantineDir)
	if err := d.disk.writeSynced(filepath.Join(dir, name+divergedSuffix), nil); err != nil {
		return fmt.Errorf("mark %s as diverged: %w", name, err)
	}
	return d.disk.SyncDir(dir)
}

// ReportDiverged lets the node report a divergence to the cluster once, even across restarts. It calls report for a
// group that MarkDiverged has marked, and returns report's error. A success is noted in the mark's file, and later
// calls then do nothing until the group is marked again. It returns fs.ErrNotExist if the group has no mark.
func (d *Dir) ReportDiverged(name string, report func() error) error {
	path := filepath.Join(d.path, quarantineDir, name+divergedSuffix)
	if info, err := os.Stat(path); err != nil || info.Size() > 0 {
		return err
	}
	if err := report(); err != nil {
		return err
	}
	return d.disk.writeSynced(path, []byte("reported\n"))
}

// Diverged returns the sorted names that MarkDiverged has recorded since quarantine/ was last emptied.
func (d *Dir) Diverged() (names []string) {
	entries, _ := ReadDir(filepath.Join(d.path, quarantineDir))
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), divergedSuffix); ok {
			names = append(names, name)
		}
	}
	return names
}

// nextQuarantine empties quarantine/, and returns the number for the names that moveToQuarantine will create there.
// That is the highest number of the deleted names plus one, such as 3 after 2.logs.
func (d *Dir) nextQuarantine() (int, error) {
	dir := filepath.Join(d.path, quarantineDir)
	entries, err := ReadDir(dir)
	if err != nil {
		return 0, err
	}
	next := 1
	for _, e := range entries {
		number, _, _ := strings.Cut(e.Name(), ".")
		if n, err := strconv.Atoi(number); err == nil {
			next = max(next, n+1)
		}
		if err := d.disk.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return 0, err
		}
	}
	return next, nil
}

// moveToQuarantine moves a file or directory, if it exists, to quarantine/N.name.
func (d *Dir) moveToQuarantine(name string, n int) error {
	to := filepath.Join(d.path, quarantineDir, strconv.Itoa(n)+"."+name)
	err := d.disk.Rename(filepath.Join(d.path, name), to)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, d.disk.SyncDir(filepath.Dir(to)), d.disk.SyncDir(d.path))
}
