package hunttest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"os"
	"slices"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// Blobs implements engine.Engine. Calls and Fault name its operations "PutBlob", "OpenBlob"
// and "PurgeBlobs".
func (e *Engine) Blobs() engine.Blobs { return blobs{e} }

type blobs struct{ e *Engine }

func (s blobs) Put(ctx context.Context, u engine.Upload) (partition.Blob, error) {
	var content bytes.Buffer
	if err := u.Write(&content); err != nil {
		return partition.Blob{}, err
	}
	b := partition.Blob{Hash: sha256.Sum256(content.Bytes()), Team: u.Team, Size: int64(content.Len()), Type: u.Type}

	if err := s.e.Begin(ctx, "PutBlob"); err != nil {
		return b, err
	}
	s.e.blobs.Store(b.Hash, content.Bytes())

	if u.Expires != nil {
		b.Expires = u.Expires()
	}
	cmd := partition.AddBlob(u.Hunt, b, u.Quota)
	if u.Act != nil {
		cmd.Act = u.Act(b)
	}
	_, err := s.e.lead(ctx, cmd)
	return b, err
}

func (s blobs) Open(ctx context.Context, _ fsm.HuntRef, b partition.Blob) (io.ReadSeekCloser, error) {
	if err := s.e.Begin(ctx, "OpenBlob"); err != nil {
		return nil, err
	}
	content, _ := s.e.blobs.Load(b.Hash)
	return struct {
		io.ReadSeeker
		io.Closer
	}{bytes.NewReader(content.([]byte)), io.NopCloser(nil)}, nil
}

func (blobs) Scratch() (*os.File, error) { return os.CreateTemp("", "cairn-scratch-") }

// Purge deletes no content, because another hunt may have a file with the same hash.
func (s blobs) Purge(ctx context.Context, _ fsm.HuntRef, _ []partition.Blob) error {
	return s.e.Begin(ctx, "PurgeBlobs")
}

func (s blobs) Holds(hunt fsm.HuntRef, b partition.Blob) (found bool) {
	replica(s).View(func(m *partition.Machine) { _, found = m.Blob(hunt, b.Team, b.Hash) })
	return found
}

func (blobs) Touch(partition.Blob) {}

// HuntBackup returns a hunt as a backup would contain it. The result is valid until the next command.
func (e *Engine) HuntBackup(id fsm.HuntID) *engine.HuntBackup {
	b := &engine.HuntBackup{Controller: e.Metadata().State(), Cipher: e.Keyring().Cipher()}
	b.Entry, _ = b.Controller.Hunt(id)
	b.Entry.Backup = "01JEXAMPLE0000000000000000"
	b.Document, _ = e.Documents().Read(context.Background(), b.Controller, &b.Entry)

	e.mu.Lock()
	defer e.mu.Unlock()
	b.Began = e.now
	b.Audit = e.partition.Audit(&audit.Query{Hunt: fsm.HuntRef{ID: id}, Limit: audit.MaxPage}).Records
	for _, h := range e.partition.Contents() {
		if h.Hunt.ID == id {
			b.States = append(b.States, e.partition.Hunt(id, h.Hunt.Incarnation))
			b.Blobs = h.Blobs
			b.Notices = slices.Concat(b.Notices, e.partition.Notices(h.Hunt))
		}
	}

	b.ReadFiles = func(write func([sha256.Size]byte, io.Reader) error) error {
		for _, ref := range b.Blobs {
			content, _ := e.blobs.Load(ref.Hash)
			if err := write(ref.Hash, bytes.NewReader(content.([]byte))); err != nil {
				return err
			}
		}
		return nil
	}
	return b
}

func (blobs) RetainsDeleted(context.Context) (bool, error) { return false, nil }
