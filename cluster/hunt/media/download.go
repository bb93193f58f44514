package media

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// huntFile is the cache key of a file that a hunt's document refers to.
type huntFile struct {
	incarnation fsm.Incarnation
	hash        compiled.MediaHash
}

// File is an upload that the caller may download.
type File struct {
	partition.Blob
	Name string // suggested for saving it; may be empty

	NoStore bool // its content depends on the caller
	Shared  bool // it is a photo that a judge has accepted, and that many callers see
}

// ErrNoFile is the error for a file that is missing or hidden from the caller.
var ErrNoFile = fsm.Errorf(fsm.NotFound, "there is no such file, or it is not available to you")

// Find returns the file with the given id. Organizers may download every file of their hunt, a
// judge all photos, a team its own, and everyone what the text that they can see refers to. Any
// other id is NotFound. It needs permission.Read.
func (s *Service) Find(ctx context.Context, session *access.Session, id string) (*File, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}
	hash, ok := compiled.ParseMediaID(id)
	if !ok {
		return nil, ErrNoFile
	}
	visible, err := s.referenced(ctx, session, id)
	if err != nil {
		return nil, err
	}

	var found []partition.Blob
	switch who := session.Who(); {
	case session.Organizes():
		// A file of the hunt takes one partition's read. A photo may belong to any team, so it takes all.
		if found, err = call.ReadBlob(ctx, s.engine, session.Ref(), "", hash); err == nil && len(found) == 0 {
			found, err = findBlobs(ctx, s.engine, session.Ref(), hash)
		}
	case visible:
		found, err = s.HuntFile(ctx, session.Ref(), hash)
	case session.Judges():
		// A judge gets only the reference of a team. The hunt's own files may give away clues.
		found, err = findBlobs(ctx, s.engine, session.Ref(), hash)
		if i := slices.IndexFunc(found, func(b partition.Blob) bool { return b.Team != "" }); err == nil && i >= 0 {
			return &File{Blob: found[i]}, nil
		}
		found = nil
	case who.Can(permission.Member, session.Ref().ID, ""):
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return nil, err
		}

		// The team's own upload. A locked clue may refer to the same content, so its name is withheld.
		if found, err = call.ReadBlob(ctx, s.engine, session.Ref(), who.Team, hash); err != nil {
			return nil, err
		}
		if len(found) > 0 {
			return &File{Blob: found[0]}, nil
		}
		found, err = s.newlyReferenced(ctx, session, id, hash)
	}

	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return s.noticeFile(ctx, session, id, hash)
	}
	return &File{Blob: found[0], Name: session.Hunt().Media()[id].Name}, nil
}

// noticeFile returns a file of the hunt if a notice that the caller can see refers to it.
func (s *Service) noticeFile(
	ctx context.Context, session *access.Session, id string, hash compiled.MediaHash,
) (*File, error) {
	linked, err := s.notices.Mentions(ctx, session, "media:"+id)
	if err != nil {
		return nil, err
	}
	if !linked {
		return nil, ErrNoFile
	}

	found, err := s.HuntFile(ctx, session.Ref(), hash)
	if err != nil {
		return nil, err
	}
	return &File{Blob: found[0]}, nil // without a name, which may be that of a locked clue's file
}

// newlyReferenced looks for a file in the latest version of the hunt, if this node lacked that. The team may have
// read that version through another node.
func (s *Service) newlyReferenced(
	ctx context.Context, session *access.Session, id string, hash compiled.MediaHash,
) ([]partition.Blob, error) {
	version := session.Hunt().Version
	if err := session.Refresh(ctx); err != nil || session.Hunt().Version == version {
		return nil, err
	}
	if visible, err := s.referenced(ctx, session, id); err != nil || !visible {
		return nil, err
	}
	return s.HuntFile(ctx, session.Ref(), hash)
}

// referenced reports whether a part of the document that the caller can see refers to a file.
func (s *Service) referenced(ctx context.Context, session *access.Session, id string) (bool, error) {
	who := session.Who()
	switch audience := session.Hunt().Media()[id].Audience; {
	case audience == compiled.AudienceReaders:
		return true, nil
	case audience == compiled.AudienceNone || !who.IsTeam() || !who.Can(permission.Read, session.Ref().ID, ""):
		return false, nil
	case audience == compiled.AudienceTeams:
		return true, session.CheckToken(ctx, engine.Default)
	}

	if err := session.CheckToken(ctx, engine.Default); err != nil {
		return false, err
	}

	// Whether the team may see the file depends on its progress. The code that builds the team's view decides, so
	// that a file is available exactly when a link to it is shown.
	own := session.ForTeam(who.Team)
	shown, err := s.play.ShowsFile(ctx, own, id)
	session.SetHunt(own.Hunt())           // the read may have found a newer version
	if fsm.KindOf(err) == fsm.Forbidden { // the team is disqualified
		return false, nil
	}
	return shown, err
}

// HuntFile returns the hunt's own reference to a file that its document names. All such references
// are in one partition, so each node reads one at most once in cache.MaxAge. It authorizes nothing.
func (s *Service) HuntFile(ctx context.Context, ref fsm.HuntRef, hash compiled.MediaHash) ([]partition.Blob, error) {
	key := huntFile{ref.Incarnation, hash}
	holder := s.huntCache.Holder(ref.ID)
	f, _, err := s.files.Get(ctx, holder, key, func(ctx context.Context) ([]partition.Blob, error) {
		found, err := call.ReadBlob(ctx, s.engine, ref, "", hash)
		if err == nil && len(found) == 0 {
			err = ErrNoFile // errors are not cached, and the upload may be about to complete
		}
		return found, err
	})
	if err != nil {
		return nil, err
	}
	return f.Value, nil
}

// Open returns the content of a result of Find. ctx bounds only the call.
func (s *Service) Open(ctx context.Context, session *access.Session, f *File) (io.ReadSeekCloser, error) {
	return s.OpenBlob(ctx, session.Ref(), f.Blob)
}

// OpenBlob returns the content of a reference, or ErrNoFile if the file has been removed since the reference was read.
// It authorizes nothing. ctx bounds only the call.
func (s *Service) OpenBlob(ctx context.Context, hunt fsm.HuntRef, b partition.Blob) (io.ReadSeekCloser, error) {
	content, err := s.engine.Blobs().Open(ctx, hunt, b)
	if err == nil || ctx.Err() != nil {
		return content, err
	}

	// The request's earlier read barrier may precede the removal, so this read has a new barrier.
	switch removed, readErr := isRemoved(engine.WithBarrier(ctx), s.engine, hunt, b); {
	case removed:
		return nil, ErrNoFile
	case readErr == nil && errors.Is(err, fs.ErrNotExist):
		s.log.Warn("cannot fetch a file for a download", "hunt", hunt.ID,
			"hash", hex.EncodeToString(b.Hash[:]), "err", "no source has an intact copy")
	}
	return nil, err
}

// isRemoved reads whether a reference is gone, alone or with its team or hunt. It is false after an error.
func isRemoved(ctx context.Context, e engine.Engine, hunt fsm.HuntRef, b partition.Blob) (bool, error) {
	found, err := call.ReadBlob(ctx, e, hunt, b.Team, b.Hash)
	if fsm.KindOf(err) == fsm.NotFound {
		return true, nil
	}
	return err == nil && len(found) == 0, err
}

// Delete removes a file of the hunt, and the photos with this id. It is Conflict if the document
// refers to the file. It needs permission.Organize.
func (s *Service) Delete(ctx context.Context, session *access.Session, id string) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	hash, ok := compiled.ParseMediaID(id)
	if !ok {
		return ErrNoFile
	}
	if session.Hunt().Media()[id].Audience != compiled.AudienceNone {
		return fsm.Errorf(fsm.Conflict, "the hunt refers to this file; remove it from the hunt first")
	}

	// Any number of teams may have uploaded the same content, and a read returns only maxReferences references of each
	// partition. So this repeats until a read finds none.
	act := session.Act().Describe("media.delete", "media/"+id, "")
	for removed := false; ; removed = true {
		found, err := findBlobs(ctx, s.engine, session.Ref(), hash)
		for i := 0; err == nil && i < len(found); i++ {
			cmd := partition.RemoveBlob(session.Ref(), found[i].Team, hash)
			cmd.Act = &act
			_, err = s.engine.Propose(ctx, cmd)
		}

		switch {
		case call.Unconfirmed(err) && (removed || len(found) > 0):
			// Some references may be gone already, so the request must not be reported as failed.
			return fsm.Errorf(fsm.OutcomeUnknown,
				"the file may not have been deleted for all of its owners; repeat the request")
		case err == nil && len(found) == 0 && !removed:
			return ErrNoFile
		case err != nil || len(found) == 0:
			return err
		}
	}
}

// maxReferences is the number of references to one file that a partition returns at a time.
const maxReferences = 100

// findBlobs returns references to a file from all partitions.
func findBlobs(ctx context.Context, e engine.Engine, h fsm.HuntRef, hash compiled.MediaHash) ([]partition.Blob, error) {
	parts, _, err := call.ReadAll(ctx, e, view.Scope{Hunt: h}, engine.Default,
		view.FindBlobs{Hash: hash, Limit: maxReferences})
	return slices.Concat(parts...), err
}
