package hunt

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// audience is who may download a file that a hunt's document refers to.
type audience uint8

const (
	audienceNone    audience = iota
	audienceSome             // the teams that can see a round or clue that refers to it
	audienceTeams            // all teams
	audienceReaders          // whoever may read the hunt
)

type mediaUse struct {
	audience audience // the widest
	name     string   // from a clue's files; may be empty
}

// indexMedia returns the uses of each media id in a document.
func indexMedia(d *document.Document) map[string]mediaUse {
	index := map[string]mediaUse{}
	for ref := range d.Media() {
		use := index[ref.ID]
		a := audienceSome
		if ref.Path == "description" || ref.Path == "privacy.notice" {
			a = audienceReaders
		} else if strings.HasPrefix(ref.Path, "map.") {
			a = audienceTeams
		}
		index[ref.ID] = mediaUse{max(use.audience, a), cmp.Or(use.name, ref.Name)}
	}
	return index
}

// huntFile is the key of a file that a hunt's document refers to.
type huntFile struct {
	incarnation fsm.Incarnation
	hash        MediaHash
}

// File is an upload that the caller may download.
type File struct {
	partition.Blob
	Name string // suggested for saving it; may be empty
}

var errNoFile = fsm.Errorf(fsm.NotFound, "there is no such file, or it is not available to you")

// Find returns the file with the given id. Organizers may download every file of their hunt, a
// judge all photos, a team its own, and everyone what the text that they can see refers to. Any
// other id is NotFound. It needs AccessRead.
func (s Media) Find(ctx context.Context, id string) (*File, error) {
	hash, ok := parseMediaID(id)
	if !ok {
		return nil, errNoFile
	}
	visible, err := s.referenced(ctx, id)
	if err != nil {
		return nil, err
	}
	var found []partition.Blob
	switch who := s.req.Who; {
	case s.organizes():
		if found, err = s.store.blobs(ctx, s.ref, "", hash); err == nil && len(found) == 0 {
			found, err = s.store.findBlobs(ctx, s.ref, hash)
		}
	case visible:
		found, err = s.huntFile(ctx, hash)
	case s.judges():
		found, err = s.store.findBlobs(ctx, s.ref, hash)
		if i := slices.IndexFunc(found, func(b partition.Blob) bool { return b.Owner != "" }); err == nil && i >= 0 {
			return &File{Blob: found[i]}, nil
		}
		found = nil
	case who.can(AccessMember, s.ref.ID, ""):
		if err = s.checkToken(ctx, engine.Default); err == nil {
			found, err = s.store.blobs(ctx, s.ref, who.Team, hash)
		}
		if err == nil && len(found) == 0 {
			found, err = s.newlyReferenced(ctx, id, hash)
		} else if err == nil {
			return &File{Blob: found[0]}, nil // the name may be a locked clue's
		}
	}
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return s.noticeFile(ctx, id, hash)
	}
	return &File{found[0], s.hunt.media()[id].name}, nil
}

// noticeFile returns a file of the hunt if a notice that the caller can see refers to it.
func (s Media) noticeFile(ctx context.Context, id string, hash MediaHash) (*File, error) {
	link := []byte("media:" + id)
	stored := s.service.meta.State().Notices(s.ref.Incarnation)
	if !slices.ContainsFunc(stored, func(n controller.Notice) bool { return bytes.Contains(n.Body, link) }) {
		return nil, errNoFile // without decoding the notices or reading the team
	}
	list, err := s.Events().Notices(ctx)
	if err != nil || !slices.ContainsFunc(list, func(n Notice) bool { return strings.Contains(n.Text, string(link)) }) {
		return nil, cmp.Or(err, error(errNoFile))
	}
	found, err := s.huntFile(ctx, hash)
	if err != nil {
		return nil, err
	}
	return &File{Blob: found[0]}, nil // the name may be a locked clue's
}

// newlyReferenced returns a file that a version of the hunt refers to which this node lacks. The
// team may have read that version through another node.
func (s Media) newlyReferenced(ctx context.Context, id string, hash MediaHash) ([]partition.Blob, error) {
	version := s.hunt.Version
	if err := s.refresh(ctx); err != nil || s.hunt.Version == version {
		return nil, err
	}
	if visible, err := s.referenced(ctx, id); err != nil || !visible {
		return nil, err
	}
	return s.huntFile(ctx, hash)
}

// referenced reports whether a part of the document that the caller can see refers to a file.
func (s Media) referenced(ctx context.Context, id string) (bool, error) {
	who := s.req.Who
	switch a := s.hunt.media()[id].audience; {
	case a == audienceReaders:
		return true, nil
	case a == audienceNone || !who.isTeam() || !who.can(AccessRead, s.ref.ID, ""):
		return false, nil
	case a == audienceTeams:
		return true, s.checkToken(ctx, engine.Default)
	}
	if err := s.checkToken(ctx, engine.Default); err != nil {
		return false, err
	}
	s.req.Team = who.Team
	list, err := s.Play().Clues(ctx, engine.Default)
	if fsm.KindOf(err) == fsm.Forbidden { // disqualified
		return false, nil
	}
	return err == nil && list.refersTo(id), err
}

// refersTo looks at the view that the team gets, so that it cannot disagree with it.
func (l *ClueList) refersTo(id string) bool {
	links := func(markdown string) bool { return strings.Contains(markdown, "media:"+id) }
	return slices.ContainsFunc(l.Rounds, func(r RoundProgress) bool { return links(r.Description) }) ||
		slices.ContainsFunc(l.Clues, func(c ClueView) bool {
			return links(c.Prompt) || links(c.Solution) ||
				slices.ContainsFunc(c.Hints, func(h HintView) bool { return links(h.Text) }) ||
				slices.ContainsFunc(c.Files, func(f document.File) bool { return f.Media == id })
		})
}

// huntFile returns the hunt's own reference to a file that its document names. All such references
// are in one partition, so each node reads one at most once in recentAge.
func (s Media) huntFile(ctx context.Context, hash MediaHash) ([]partition.Blob, error) {
	store := s.store
	ref := s.ref
	key := huntFile{ref.Incarnation, hash}
	holder := store.huntHolder(ref.ID)
	f, _, err := s.service.files.get(ctx, holder, key, func(ctx context.Context) ([]partition.Blob, error) {
		found, err := store.blobs(ctx, ref, "", hash)
		if err == nil && len(found) == 0 {
			err = errNoFile // errors are not cached, and the upload may be about to complete
		}
		return found, err
	})
	if err != nil {
		return nil, err
	}
	return f.value, nil
}

// Open returns the content of a result of Find. ctx bounds only the call.
func (s Media) Open(ctx context.Context, f *File) (io.ReadSeekCloser, error) {
	return s.store.engine.Blobs().Open(ctx, s.ref.ID, f.Blob)
}

// Delete removes a file of the hunt, and the photos with this id. It is Conflict if the document
// refers to the file. It needs AccessOrganize.
func (s Media) Delete(ctx context.Context, id string) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	hash, ok := parseMediaID(id)
	if !ok {
		return errNoFile
	}
	if s.hunt.media()[id].audience != audienceNone {
		return fsm.Errorf(fsm.Conflict, "the hunt refers to this file; remove it from the hunt first")
	}
	act := s.Act().Describe("media.delete", "media/"+id, "")
	for removed := false; ; removed = true {
		found, err := s.store.findBlobs(ctx, s.ref, hash)
		for i := 0; err == nil && i < len(found); i++ {
			cmd := partition.RemoveBlob(s.ref, found[i].Owner, hash)
			cmd.Act = &act
			_, err = s.store.engine.Propose(ctx, cmd)
		}
		switch {
		case unconfirmed(err) && (removed || len(found) > 0):
			return fsm.Errorf(fsm.OutcomeUnknown,
				"the file may not have been deleted for all of its owners; repeat the request")
		case err == nil && len(found) == 0 && !removed:
			return errNoFile
		case err != nil || len(found) == 0:
			return err
		}
	}
}

// maxOwners is the number of references to one file that a partition returns at a time.
const maxOwners = 100

// findBlobs returns references to a file from all partitions.
func (s *Store) findBlobs(ctx context.Context, h fsm.HuntRef, hash MediaHash) ([]partition.Blob, error) {
	parts, _, err := query.All(ctx, s.engine, view.Scope{Hunt: h}, engine.Default,
		view.FindBlobs{Hash: hash, Limit: maxOwners})
	return slices.Concat(parts...), err
}
