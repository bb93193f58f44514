package archive

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// CreateRun creates the next run of the hunt, copies its files, and binds the session to it. Repeating it
// with the same idempotency key copies what is missing, and returns created false.
//
// It needs permission.Organize for all hunts, or as the owner. An organizer of only this one could not open the run,
// and must not be able to redirect the sheets of the other runs.
func (s *Service) CreateRun(ctx context.Context, session *access.Session, run editor.NewRun) (created bool, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return false, err
	}
	if !session.Who().CreatesHunts() {
		return false, fsm.Errorf(fsm.Forbidden,
			"a run is a new hunt, and your access is for this one only; ask an organizer of all hunts")
	}

	return s.createFrom(ctx, session, func(ctx context.Context, source *compiled.Hunt) (*compiled.Hunt, bool, error) {
		return s.editor.CreateRun(ctx, session.Act(), source, run)
	})
}

// CreateCopy is CreateRun for an independent copy with new codes. A creator who organizes the hunt by invitation may
// call it too, because it could as well export the hunt and import it. A creator's copy is its own. Any other copy has
// the owner of the source.
func (s *Service) CreateCopy(
	ctx context.Context, session *access.Session, in editor.NewCopy,
) (created bool, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return false, err
	}

	session.ActAsCreator()
	who := session.Who()
	if !who.CreatesHunts() {
		return false, fsm.Errorf(fsm.Forbidden,
			"a copy is a new hunt, and your access is for this one only; ask an organizer of all hunts")
	}

	return s.createFrom(ctx, session, func(ctx context.Context, source *compiled.Hunt) (*compiled.Hunt, bool, error) {
		return s.editor.CreateCopy(ctx, session.Act(), source, cmp.Or(who.Owner, source.Owner), in)
	})
}

// createFrom calls create, which must be idempotent, with the session's hunt. It binds the session to the new hunt,
// and copies the files that this lacks.
func (s *Service) createFrom(
	ctx context.Context, session *access.Session,
	create func(ctx context.Context, source *compiled.Hunt) (h *compiled.Hunt, created bool, _ error),
) (created bool, _ error) {
	// The files are listed first, while the session is still bound to the source.
	source := session.Hunt()
	files, err := s.huntFiles(ctx, session)
	if err != nil {
		return false, err
	}

	if err := retry(ctx, func(ctx context.Context) error {
		h, isNew, err := create(ctx, source)
		if err != nil {
			return err
		}
		created = created || isNew
		return session.BindCreated(ctx, h.Ref())
	}); err != nil {
		return false, err
	}

	for _, b := range files {
		err := s.copyFile(ctx, session, source.Ref(), b)
		if err == nil {
			continue
		}

		// After most failures, a retry completes the hunt. But if the files exceed a quota, the caller gives up, and
		// would be left with a draft whose pictures are missing.
		if created && fsm.KindOf(err) == fsm.TooLarge {
			discard := func(ctx context.Context) error { return s.editor.Delete(ctx, session.Act(), session.Ref().ID) }
			err = cmp.Or(retry(ctx, discard), err)
		}
		return false, fmt.Errorf("copy the files to %s: %w", session.Ref().ID, err)
	}
	return created, nil
}

// copyFile stores a file of another hunt as an upload, so it outlives that hunt.
func (s *Service) copyFile(ctx context.Context, session *access.Session, from fsm.HuntRef, b partition.Blob) error {
	var found []partition.Blob
	err := retry(ctx, func(ctx context.Context) (err error) {
		found, err = call.ReadBlob(ctx, s.engine, session.Ref(), "", b.Hash)
		return err
	})
	if err != nil || len(found) > 0 {
		return err
	}

	content, err := s.openFile(ctx, from, b)
	if err != nil {
		return err
	}
	defer content.Close()

	return retry(ctx, func(ctx context.Context) error {
		if _, err := content.Seek(0, io.SeekStart); err != nil {
			return err
		}
		upload := media.Upload{Size: -1, Body: content, Bulk: session.BulkAct("import.media", "")}
		_, err := s.media.Upload(ctx, session, upload)
		return err
	})
}
