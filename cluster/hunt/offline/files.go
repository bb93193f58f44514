package offline

import (
	"context"
	"encoding/hex"
	"io"
	"maps"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// maxFiles is the number of files beyond which a hunt's packs are TooLarge. No hunt can upload more.
const maxFiles = 10_000

// File is an encrypted file. It is the same for all teams and versions of a hunt.
type File struct {
	Name string
	Size int64 // of the ciphertext, in bytes

	sealed seal.File
	blob   partition.Blob
}

// fileIndex holds the uploaded files that one document refers to. These cannot be deleted, so an index only grows.
// Its maps are replaced, and never modified.
type fileIndex struct {
	version uint64           // see documentVersion
	byID    map[string]*File // by media id
	byName  map[string]*File
	read    time.Time // when missing files were last looked up
}

func (x fileIndex) Size() int {
	const perFile = 512
	return perFile * len(x.byID)
}

// loadIndex returns the files of h. A hunt is stored before its files are uploaded, so missing ones are looked up
// again, at most once in cache.MaxAge.
func (s *Service) loadIndex(ctx context.Context, h *compiled.Hunt) (fileIndex, error) {
	if len(h.Media()) > maxFiles {
		return fileIndex{}, fsm.Errorf(fsm.TooLarge, "offline play supports at most %d files", maxFiles)
	}
	return s.indexes.Update(ctx, h.Tenant(), h.Incarnation, func(ctx context.Context, x *fileIndex) error {
		switch {
		case x.version > documentVersion(h):
			return errEdited
		case x.version < documentVersion(h):
			*x = fileIndex{version: documentVersion(h), byID: map[string]*File{}, byName: map[string]*File{}}
		}

		if len(x.byID) == len(h.Media()) || time.Since(x.read) < cache.MaxAge {
			return nil
		}
		return s.addMissing(ctx, h, x)
	})
}

// addMissing adds the files of h that have been uploaded since x was last read.
func (s *Service) addMissing(ctx context.Context, h *compiled.Hunt, x *fileIndex) error {
	secret := s.secret(h)
	var missing []compiled.MediaHash
	for id := range h.Media() {
		if hash, ok := compiled.ParseMediaID(id); ok && x.byID[id] == nil {
			missing = append(missing, hash)
		}
	}

	// Other requests are reading the old maps without a lock.
	x.byID = maps.Clone(x.byID)
	x.byName = maps.Clone(x.byName)
	scope := view.Scope{Hunt: h.Ref()}
	for hashes := range slices.Chunk(missing, view.MaxHuntBlobs) {
		blobs, _, err := call.ReadTeam(ctx, s.engine, scope, "", engine.Default, view.GetHuntBlobs{Hashes: hashes})
		if err != nil {
			return err
		}
		for _, blob := range blobs {
			id := hex.EncodeToString(blob.Hash[:])
			sealed := seal.NewFile(secret, id)
			f := &File{Name: sealed.Name, Size: seal.FileSize(blob.Size), sealed: sealed, blob: blob}
			x.byID[id] = f
			x.byName[f.Name] = f
		}
	}

	x.read = time.Now()
	return nil
}

// FindFile returns a file of the hunt's current packs, or NotFound. It does not read the team, because the
// ciphertext is of no use without a key that the team has earned.
func (s *Service) FindFile(ctx context.Context, session *access.Session, name string) (*File, error) {
	if err := authorize(ctx, session); err != nil {
		return nil, err
	}

	for refreshed := false; ; refreshed = true {
		index, err := s.loadIndex(ctx, session.Hunt())
		if err != nil {
			return nil, err
		}
		if f := index.byName[name]; f != nil {
			return f, nil
		}
		if refreshed {
			return nil, fsm.Errorf(fsm.NotFound, "the current pack has no such file; download the pack again")
		}

		// The phone may have got its pack from a node with a later version of the hunt.
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
		session.SkipRecheck()
	}
}

// Blob returns the plaintext's reference.
func (f *File) Blob() partition.Blob { return f.blob }

// Encrypt returns the ciphertext of the file, and takes over the content of its Blob. The result is not safe for
// concurrent use.
func (f *File) Encrypt(plain io.ReadSeekCloser) io.ReadSeekCloser {
	return struct {
		io.ReadSeeker
		io.Closer
	}{f.sealed.Encrypt(&seekingReader{file: plain}, f.blob.Size), plain}
}

// seekingReader is an io.ReaderAt for one goroutine.
type seekingReader struct {
	file   io.ReadSeeker
	offset int64 // of file
}

func (r *seekingReader) ReadAt(p []byte, offset int64) (int, error) {
	if offset != r.offset { // a seek may cost a request to a bucket
		if _, err := r.file.Seek(offset, io.SeekStart); err != nil {
			return 0, err
		}
	}
	n, err := io.ReadFull(r.file, p)
	r.offset = offset + int64(n)
	return n, err
}
