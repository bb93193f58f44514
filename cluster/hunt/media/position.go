package media

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"io"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/fsm/message"
)

// PositionWarning is the detail of a warning about a setting whose file has mediafile.HasPosition.
const PositionWarning = "has a file that tells teams where it was made; unless that is the puzzle, upload it again " +
	"in the console or with cairn media upload, which remove its metadata, except from the pictures inside a PDF or " +
	"a zip archive"

// unsearchedWarning is the detail of a warning about the first file that the search has not reached.
const unsearchedWarning = "has a file that was not yet checked for a position in its metadata, like any after it; " +
	"save the hunt again to continue the check"

// Limits of the search for positions.
const (
	maxSearchedFiles = 1000 // that one call looks up; the next call goes on with the rest
	searchTimeout    = 2 * time.Second
	maxSearchResults = 16_384 // in a node's cache
)

// positionCache has the result of the search in each file, which never changes.
type positionCache = cache.LRU[huntFile, bool]

func newPositionCache() positionCache {
	return cache.NewLRU[huntFile](maxSearchResults, maxSearchResults, func(bool) int { return 1 })
}

// WarnOfPositions returns a warning for each reference to an upload that says where it was made. Such a file was stored
// byte for byte, by choice or by mistake. It is not changed, because it may be a puzzle, and its id is its hash.
//
// If the search reaches a limit, unsearched has one warning of that. Both results are empty unless the hunt exists
// and the caller organizes it. So they are if the hunt asks to keep metadata.
func (s *Service) WarnOfPositions(
	ctx context.Context, who *access.Principal, id fsm.HuntID, refs []document.MediaRef,
) (warnings, unsearched document.Problems) {
	if len(refs) == 0 || !who.Can(permission.Organize, id, "") {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()

	// The token of a deleted hunt must learn nothing of a new one with the same id.
	h, err := s.huntCache.Get(ctx, id)
	if err != nil {
		return nil, nil
	}
	if ofOtherHunt := who.Hunt.Incarnation != 0 && who.Hunt != h.Ref(); ofOtherHunt {
		return nil, nil
	}

	if h.Document.WantsMetadata() {
		return nil, nil
	}

	searched := 0
	for _, ref := range refs {
		hash, _ := compiled.ParseMediaID(ref.ID)
		key := huntFile{h.Incarnation, hash}
		found, known := s.positions.Get(key)
		atLimit := false
		if !known && searched < maxSearchedFiles && admission.Yield(ctx) == nil {
			searched++
			if found, err = s.hasPosition(ctx, h.Ref(), hash); err == nil {
				s.positions.Put(key, found, func(bool) bool { return true })
				known = true
			}
			atLimit = fsm.KindOf(err) == fsm.Overloaded
		}

		atLimit = atLimit || searched == maxSearchedFiles || ctx.Err() != nil
		if atLimit && !known && unsearched == nil {
			unsearched = document.Problems{{Path: ref.Path, Detail: message.Plain(unsearchedWarning)}}
		}
		if found {
			warnings = append(warnings, document.Problem{Path: ref.Path, Detail: message.Plain(PositionWarning)})
		}
	}
	return warnings, unsearched
}

// hasPosition searches a file of a hunt.
func (s *Service) hasPosition(ctx context.Context, hunt fsm.HuntRef, hash compiled.MediaHash) (bool, error) {
	found, err := s.HuntFile(ctx, hunt, hash)
	if err != nil {
		return false, err
	}
	b := found[0]
	isArchive := b.Type == "application/zip"
	isSmallArchive := isArchive && b.Size <= zipfs.MaxBundleBytes
	if !mediafile.CanHavePosition(b.Type) && !isSmallArchive {
		return false, nil
	}

	content, err := s.OpenBlob(ctx, hunt, b)
	if err != nil {
		return false, err
	}
	defer content.Close()

	file := io.NewSectionReader(seekingReader{content}, 0, b.Size)
	if isArchive {
		return archiveHasPosition(ctx, file)
	}
	return mediafile.HasPosition(file)
}

// archiveHasPosition searches the files of an interactive page, or of a download such as a word processor's document.
func archiveHasPosition(ctx context.Context, archive *io.SectionReader) (bool, error) {
	limits := zipfs.Limits{Files: zipfs.MaxBundleFiles, Bytes: zipfs.MaxBundleBytes}
	z, err := zipfs.Open(archive, archive.Size(), limits)
	if err != nil {
		return false, nil //nolint:nilerr // it is too large, or encrypted or damaged as part of a puzzle
	}

	for _, f := range z.File {
		if err := admission.Yield(ctx); err != nil {
			return false, err
		}
		if found, err := entryHasPosition(ctx, f); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// entryHasPosition searches one file of an archive, unless that is damaged or has an unknown compression. A small
// archive can hold a large file, so the memory is reserved, and no wait for a turn prolongs its use.
func entryHasPosition(ctx context.Context, f *zip.File) (bool, error) {
	r, err := f.Open()
	if err != nil {
		return false, nil //nolint:nilerr // see above
	}
	defer r.Close()

	content := bufio.NewReader(r)
	start, _ := content.Peek(mediafile.SniffLen) // a shorter file is returned with an error
	if !mediafile.CanHavePosition(mediafile.Type(start)) {
		return false, nil
	}

	size := int(f.UncompressedSize64) // zipfs.Open has limited it
	if err := admission.Reserve(ctx, size); err != nil {
		return false, err
	}
	defer admission.Reserve(ctx, 0) //nolint:errcheck // releasing cannot fail

	data := make([]byte, size)
	n, _ := io.ReadFull(content, data) // the intact part is searched
	found, _ := mediafile.HasPosition(io.NewSectionReader(bytes.NewReader(data), 0, int64(n)))
	return found, nil
}

// seekingReader reads a stored file out of order. It is not safe for concurrent use.
type seekingReader struct{ io.ReadSeeker }

func (r seekingReader) ReadAt(p []byte, offset int64) (int, error) {
	if _, err := r.Seek(offset, io.SeekStart); err != nil {
		return 0, err
	}
	return io.ReadFull(r, p)
}
