package archive

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/fxamacker/cbor/v2"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/worker"
	"cairn/fsm"
)

// Parts selects what Open prepares for an import.
type Parts struct {
	Hunt    bool
	ID      fsm.HuntID // replaces the hunt's id, unless it is empty
	Results bool       // if the archive has any
}

// Contents is what a worker has found in an archive.
type Contents struct {
	Version    int                 // of the format
	PrintedID  fsm.HuntID          // the id in the archive, if the hunt has codes for sheets; only with Parts.Hunt
	Document   []byte              // as JSON; only with Parts.Hunt
	References []document.MediaRef // of Document
	Warnings   document.Problems   // about what differs from the earlier release that wrote the archive
	Schedule   *Schedule           // nil if the archive has no results
	Media      []File              // of the hunt
	Photos     []File              // of the teams
}

// File is a media file in an archive.
type File struct {
	_ struct{} `cbor:",toarray"` // without the fields' names, the most files of an archive fit in worker.MaxResult

	Team   fsm.TeamID // empty for a file of the hunt
	ID     string     // what its name claims to be the SHA-256 of its content
	Path   string
	Extent zipfs.Extent
	// Clean is set by an import for a picture or a recording that loses its metadata. ID is then that of the result.
	Clean bool
}

// Archive is an archive that a worker has checked. The node parses none of it: it proposes the events that the worker
// has encoded, and uploads the files from where the worker has found them.
type Archive struct {
	Contents
	file    *worker.File
	batches *worker.File // a sequence of Batch in CBOR
}

const (
	// A worker gets timePerMiB for each MiB of the largest archive that the caller may send, besides its default.
	timePerMiB = 250 * time.Millisecond
	// importBytes is the memory of an import's uploads. Its batches take up to batchesBytes more.
	importBytes  = 1 << 20
	batchesBytes = teamWorkers * 4 * batchBytes
)

// Limit returns the size of the largest archive that the caller may send, and the error for a larger one. An
// owner and its colleagues cannot make a node hold more than the owner's quota could take in.
func (s *Service) Limit(session *access.Session) (limit int64, tooLarge error) {
	st := s.meta.State()
	who := session.Who()
	owner := who.Owner
	if h, exists := st.Hunt(who.Hunt.ID); exists {
		owner = h.Owner
	}

	quota := st.Quota(owner)
	if limit = quota.FileBytes + quota.StateBytes; owner != "" && limit < MaxSize {
		return limit, fsm.Errorf(fsm.TooLarge, "your quota allows an archive of %d MiB; ask an admin to raise it",
			limit>>20)
	}
	return MaxSize, fsm.Errorf(fsm.TooLarge, "an archive may have at most %d GiB", MaxSize>>30)
}

// Open has a worker check an archive, and changes nothing. The caller must close the result, and then the file.
func (s *Service) Open(ctx context.Context, session *access.Session, file *worker.File, parts Parts) (*Archive, error) {
	limit, tooLarge := s.Limit(session)
	batches, err := s.workers.NewFile(ctx, limit, tooLarge)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, worker.DefaultTimeout+timePerMiB*time.Duration(limit>>20))
	defer cancel()
	fileLimit, tooLarge := s.media.NewHuntFileLimit(session.Who().Owner)
	request := &readRequest{Parts: parts, FileLimit: fileLimit, TooLarge: fsm.AsError(tooLarge)}
	request.Owned = session.Who().IsCreator()
	contents, err := readTask.Run(ctx, s.workers, request, worker.Options{File: file, Output: batches})
	if err == nil {
		err = admission.Hold(ctx, importBytes+int(min(4*batches.Reader().Size(), batchesBytes)))
	}
	if err != nil {
		batches.Close()
		return nil, err
	}
	return &Archive{Contents: *contents, file: file, batches: batches}, nil
}

// Close deletes the archive's temporary file. Its Contents stay valid.
func (a *Archive) Close() { a.batches.Close() }

func writeBatch(w io.Writer, b *Batch) error { return cbor.NewEncoder(w).Encode(b) }

// readBatches passes the teams' events to handle, in the order of the archive, until it returns an error. handle may
// retain the batch.
func (a *Archive) readBatches(handle func(*Batch) error) error {
	for batches := cbor.NewDecoder(a.batches.Reader()); ; {
		// An event may refer to the bytes that it was decoded from, so these must not be the decoder's buffer.
		var encoded cbor.RawMessage
		if err := batches.Decode(&encoded); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		var b Batch
		if err := cbor.Unmarshal(encoded, &b); err != nil {
			return invalid("cannot read %s: %v", eventsName, err)
		}
		if err := handle(&b); err != nil {
			return err
		}
	}
}
