package restore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
	"cairn/store/backup"
	"cairn/store/blob"
)

// ReadHunt verifies an archive and returns one of its hunts, or NotFound. Besides that hunt, it holds one
// partition in memory at a time. The source must be rereadable.
//
// Only HuntBackup.ReadFiles reads the uploads of an incremental backup. It adds the damaged uploads to the summary.
func ReadHunt(ctx context.Context, s Source, id fsm.HuntID) (*engine.HuntBackup, *Summary, error) {
	s.hunt = id
	c, err := read(ctx, s, verify)
	if err != nil {
		return nil, nil, err
	}

	entry, ok := c.controller.Hunt(id)
	if !ok || entry.Restoring {
		return nil, nil, fsm.Errorf(fsm.NotFound, "the backup of %s has no hunt %.64q: use one from before the "+
			`deletion; "cairn backup inspect" lists its hunts`, c.manifest.Started.UTC().Format(time.RFC3339), id)
	}

	entry.Backup = c.manifest.ID
	b := &engine.HuntBackup{Entry: entry, Controller: c.controller, Cipher: atrest.New(c.secrets.DocumentKey)}
	b.Began = fsm.TimeOf(c.manifest.Started)
	if b.Document, err = c.readFile(ctx, entry.ID, entry.Hash, c.documents[entry.Hash]); err != nil {
		return nil, nil, err
	}

	var pages []audit.Page
	for _, p := range c.partitions {
		pages = append(pages, p.audit)
	}
	b.Audit = audit.Merge(pages, math.MaxInt).Records

	// read has listed the files of all hunts. Only this hunt's are needed.
	clear(c.needed)
	for _, p := range c.partitions {
		for _, h := range p.hunts {
			if h.Hunt.ID != id || !c.current(h.Hunt) {
				continue
			}
			state, notices, err := c.stateOf(ctx, p, h)
			if err != nil {
				return nil, nil, err
			}
			b.States = append(b.States, state)
			b.Notices = slices.Concat(b.Notices, notices)
			for _, ref := range h.Blobs {
				if ref.Expires == 0 {
					b.Blobs = append(b.Blobs, ref)
					c.needed[ref.Hash] = ref.Size
				}
			}
		}
	}

	summary := c.summary()
	b.ReadFiles = func(write func(blob.Hash, io.Reader) error) error {
		if s.Incremental != nil {
			write = onlyIntact(write)
		}
		err := c.readFiles(ctx, c.needed, write)
		*summary = *c.summary()
		return err
	}
	return b, summary, nil
}

// onlyIntact holds a file in memory until its end, so that write gets no part of a damaged file.
func onlyIntact(write func(blob.Hash, io.Reader) error) func(blob.Hash, io.Reader) error {
	return func(hash blob.Hash, r io.Reader) error {
		content, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		return write(hash, bytes.NewReader(content))
	}
}

// stateOf returns a partition's state and notices of Source.hunt, which are in a file if the hunt was unloaded.
func (c *contents) stateOf(
	ctx context.Context, p archivedPartition, h partition.HuntContents,
) (partition.Hunt, fsm.Notices, error) {
	if h.State == nil && p.hunt == nil {
		return nil, nil, errQuarantined
	}
	if h.State == nil {
		return p.hunt, p.notices, nil
	}

	content, err := c.readFile(ctx, h.Hunt.ID, h.State.Hash, h.State.Size)
	if err != nil {
		return nil, nil, err
	}
	state, notices, err := c.machineConfig().ReadStateFile(h.Hunt, content)
	if errors.Is(err, partition.ErrQuarantined) {
		err = errQuarantined
	}
	return state, notices, err
}

// readFile returns a file without which a hunt cannot be restored. It precedes the state that names it, so the archive
// is read again.
func (c *contents) readFile(ctx context.Context, hunt fsm.HuntID, hash blob.Hash, size int64) ([]byte, error) {
	var content []byte
	err := c.readFiles(ctx, map[blob.Hash]int64{hash: size}, func(_ blob.Hash, r io.Reader) (err error) {
		content, err = io.ReadAll(r)
		return err
	})
	if err == nil && content == nil {
		return nil, fsm.Errorf(fsm.NotFound,
			"the state of hunt %s was already lost when this backup was taken; use an earlier one", hunt)
	}
	return content, err
}

var errQuarantined = fsm.Errorf(fsm.Conflict,
	"this version of Cairn has a fault that stops the hunt; use a corrected version, or an earlier backup")

// readFiles reads the archive again and passes the files that are needed to write. The reader checks their
// hashes, so an archive that has changed in the meantime cannot supply other content.
func (c *contents) readFiles(
	ctx context.Context, needed map[blob.Hash]int64, write func(blob.Hash, io.Reader) error,
) error {
	pending := maps.Clone(needed)
	maps.DeleteFunc(pending, func(hash blob.Hash, _ int64) bool {
		_, present := c.present[hash]
		return !present
	})
	if len(pending) == 0 {
		return nil
	}

	if archive, ok := c.source.Archive.(io.Seeker); ok {
		if _, err := archive.Seek(0, io.SeekStart); err != nil {
			return err
		}
	}
	wanted := func(s backup.Section) bool {
		_, isPending := pending[s.Hash]
		return isPending
	}

	r, err := c.source.open(ctx, wanted)
	for err == nil && len(pending) > 0 {
		var s backup.Section
		if s, err = r.Next(); err != nil || !wanted(s) {
			continue
		}
		if s.Kind == backup.MissingFile { // its object is damaged, which only this pass has shown
			c.missing[s.Hash] = true
			c.damaged++
			delete(c.present, s.Hash)
			delete(pending, s.Hash)
			continue
		}

		if err = write(s.Hash, r); err == nil {
			delete(pending, s.Hash)
		} else if errors.Is(err, backup.ErrAbandoned) {
			err = nil // the backup has retried this file, or it is damaged, so another section of it follows
		}
	}

	if errors.Is(err, io.EOF) {
		return errors.New("the archive has changed since it was verified")
	}
	return err
}
