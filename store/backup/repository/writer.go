package repository

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/restic/chunker"
	"golang.org/x/sync/errgroup"

	"cairn/store"
	"cairn/store/backup"
)

const (
	// pieceSize is the size of the objects of a file, except for the last. A file never changes, so the names of its
	// pieces follow from its hash, and a backup need not read a file that is already stored.
	pieceSize = 2 << 20

	// A state changes in places, so it is cut where a rolling hash of its content has chunkBits zeros. An insertion
	// then changes only the chunk around it. Chunks have 48 KiB on average.
	minChunk, maxChunk = 16 << 10, 256 << 10
	chunkBits          = 15
	chunkPolynomial    = chunker.Pol(0x3DA3358B4DC173) // any irreducible polynomial of degree 53 would do

	// For the same reason, the names of a backup's objects are cut into lists by content: a list ends with a name whose
	// first two bytes are a multiple of meanList, or after maxList names.
	meanList, maxList = 1 << 10, 8 << 10

	// putAttempts is how often an object is sent if the store rejects it, as a busy store does now and then.
	putAttempts = 3
	// putBackoff is the least delay before the second attempt, and doubles for the third. Amazon S3 asks for a backoff
	// after status 503, and Cloudflare R2 and Google Cloud Storage allow one write of a key per second.
	putBackoff = time.Second
	// fullAfter is the number of rejected backups after which a store may be full. Not every store says so.
	fullAfter = 2
)

// Kinds of content, which never share a name. Only lists are stored without encryption.
const (
	kindPiece = 'P'
	kindChunk = 'C'
	kindList  = 'L'
)

// storedSection is a section, and the objects that hold its content.
type storedSection struct {
	backup.Section
	objects []ObjectName
}

// Writer writes one backup. It is not safe for concurrent use.
//
// Content is cut into objects, and only the objects that the store lacks are sent. They are sent in the background, and
// only Commit returns an error of the store. After such an error, the Writer sends nothing and reads no file, but still
// learns which objects the backup would need, so that it can delete other objects from a full store.
type Writer struct {
	repo     *Repository
	sequence uint64
	sections []storedSection
	size     int64                    // see manifest.Size
	queued   map[contentID]ObjectName // to be stored by this backup

	ctx     context.Context
	sending context.Context // ends with the first failure of an upload
	cancel  context.CancelCauseFunc
	uploads errgroup.Group

	mu       sync.Mutex   // guards the rest
	uploaded []ObjectName // read back, and found intact
	sent     int64
}

// Begin starts a backup. The caller must read the states to back up only after Begin has returned, and must close the
// Writer.
func (r *Repository) Begin(ctx context.Context) (*Writer, error) {
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	// This backup would supersede a newer parent that the listing has omitted.
	if err := r.confirmListing(ctx, r.newest.name.Sequence); err != nil {
		return nil, err
	}
	if r.reusable == nil || r.interrupted || r.relist {
		if err := r.findReusable(ctx); err != nil {
			return nil, err
		}
	}
	r.interrupted = true

	// The term in the upper 32 bits keeps the numbers of two leaders apart. Announced is higher than that only if an
	// unsafe recovery has lowered the term.
	r.begun = max(r.conf.Term<<32, r.conf.Announced, r.begun) + 1
	w := &Writer{repo: r, sequence: r.begun, queued: map[contentID]ObjectName{}, ctx: ctx}
	w.sending, w.cancel = context.WithCancelCause(ctx)
	w.uploads.SetLimit(workers)

	if r.conf.Fork != (Fork{}) && !r.forkStored {
		record, _ := json.Marshal(r.conf.Fork) // it has only strings
		if _, err := put(ctx, r.conf.Store, forkName(r.conf.Branch), record); err != nil {
			w.cancel(err)
		}
	}
	return w, nil
}

// Close cancels the uploads and waits for them to end. If the backup was not committed, the objects that it has stored
// are left for the next backup to reuse.
func (w *Writer) Close() {
	w.cancel(nil)
	_ = w.flush() // the error is the cancellation
}

// flush waits for the uploads, and notes which objects are now known to be intact. It returns the first error of an
// upload, or the cause of a cancellation.
func (w *Writer) flush() error {
	_ = w.uploads.Wait() // they report through cancel
	for _, name := range w.uploaded {
		w.repo.reusable[name.id()] = name
		delete(w.repo.unchecked, name)
		delete(w.repo.brokenOff, name)
		delete(w.repo.damaged, name)
	}
	w.uploaded = nil
	return context.Cause(w.sending)
}

func (w *Writer) idOf(kind byte, identity []byte) contentID {
	mac := hmac.New(sha256.New, w.repo.nameKey)
	mac.Write([]byte{kind})
	mac.Write(identity)
	return contentID(mac.Sum(nil))
}

func (w *Writer) pieceID(file backup.Section, offset int64) contentID {
	return w.idOf(kindPiece, binary.BigEndian.AppendUint64(file.Hash[:], uint64(offset)))
}

// intact returns the name under which the content with this id is already stored. ok is false if there is no such
// object, or if the object is damaged or has not been read back yet.
func (w *Writer) intact(id contentID) (_ ObjectName, ok bool) {
	name, ok := w.repo.reusable[id]
	return name, ok && !w.repo.damaged[name] && !w.repo.unchecked[name]
}

// Reuse tries to add a file to the backup without reading its content, which is possible if all pieces of the file are
// already stored. If it returns false, the caller must add the file with Add. Once an upload has failed, Reuse accepts
// every file, because nothing more is sent.
func (w *Writer) Reuse(file backup.Section) (added bool) {
	var objects []ObjectName
	for offset := int64(0); offset < file.Size; offset += pieceSize {
		name, ok := w.intact(w.pieceID(file, offset))
		if !ok && w.sending.Err() == nil {
			return false
		}
		objects = append(objects, name)
	}
	w.sections = append(w.sections, storedSection{file, objects})
	return true
}

// Add adds a section to the backup, such as a partition's state or a file, and calls write to produce the section's
// content. For a file it calls write twice: first to check the hash, and then to store the content. If write fails or
// the hash is wrong, the error wraps backup.ErrAbandoned, and the backup goes on without the section.
func (w *Writer) Add(s backup.Section, write func(io.Writer) error) (err error) {
	var objects []ObjectName
	switch s.Kind {
	case backup.MissingFile:
	case backup.File:
		objects, err = w.storeFile(s, write)
	default:
		objects, err = pipe(write, w.storeChunks)
	}

	if w.ctx.Err() != nil {
		return context.Cause(w.ctx)
	}
	if err != nil {
		return fmt.Errorf("%v: %w: %w", s, backup.ErrAbandoned, err)
	}
	w.sections = append(w.sections, storedSection{s, objects})
	return nil
}

// pipe runs write and store concurrently, with the output of write as the input of store. When both have ended, it
// returns the objects that store has returned. An error of write takes precedence over an error of store.
func pipe(write func(io.Writer) error, store func(io.Reader) ([]ObjectName, error)) ([]ObjectName, error) {
	from, to := io.Pipe()
	written := make(chan error, 1)
	go func() {
		defer to.Close()
		written <- write(to)
	}()

	objects, err := store(from)
	from.Close()
	return objects, cmp.Or(<-written, err)
}

func (w *Writer) storeFile(file backup.Section, write func(io.Writer) error) ([]ObjectName, error) {
	// The hash is checked before the first piece is sent. The names of the pieces follow from the hash, so wrong
	// content under those names would be reused by all later backups.
	sum := sha256.New()
	if err := write(sum); err != nil {
		return nil, err
	}
	if [sha256.Size]byte(sum.Sum(nil)) != file.Hash {
		return nil, errors.New("the content does not match its hash")
	}

	return pipe(write, func(content io.Reader) (objects []ObjectName, _ error) {
		for offset := int64(0); offset < file.Size && w.ctx.Err() == nil; offset += pieceSize {
			piece := make([]byte, min(pieceSize, file.Size-offset))
			if _, err := io.ReadFull(content, piece); err != nil {
				return nil, err
			}
			objects = append(objects, w.store(w.pieceID(file, offset), piece, w.repo.recipients))
		}
		return objects, nil
	})
}

func (w *Writer) storeChunks(content io.Reader) (objects []ObjectName, _ error) {
	chunks := chunker.New(content, chunkPolynomial,
		chunker.WithBoundaries(minChunk, maxChunk), chunker.WithAverageBits(chunkBits))
	for buffer := make([]byte, maxChunk); w.ctx.Err() == nil; {
		chunk, err := chunks.Next(buffer)
		if err == io.EOF {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		w.size += int64(len(chunk.Data))
		objects = append(objects, w.store(w.idOf(kindChunk, chunk.Data), chunk.Data, w.repo.recipients))
	}
	return nil, context.Cause(w.ctx)
}

func (w *Writer) storeLists(names []ObjectName) (lists []ObjectName) {
	first := 0
	for i, name := range names {
		if binary.BigEndian.Uint16(name[:])%meanList == 0 || i-first+1 == maxList || i == len(names)-1 {
			joined := joinNames(names[first : i+1])
			lists = append(lists, w.store(w.idOf(kindList, joined), joined, nil))
			first = i + 1
		}
	}
	return lists
}

// store returns the name of the object for some content, and starts its upload in the background. It starts no upload
// if the object is already stored or queued, or if an earlier upload has failed. The caller may reuse content
// afterward.
func (w *Writer) store(id contentID, content []byte, recipients []backup.Recipient) ObjectName {
	if name, ok := w.intact(id); ok {
		return name
	}
	if name, ok := w.queued[id]; ok {
		return name
	}

	// A damaged object keeps its name, so that storing it again repairs the earlier backups too. Content that the
	// previous backup, the parent, did not have gets a new name even if an older backup had it, because a previous
	// leader may be about to delete its old object.
	name, exists := w.repo.reusable[id]
	if !exists {
		name = nameOf(id, w.sequence)
	}
	if w.sending.Err() != nil {
		return name
	}
	w.queued[id] = name
	w.repo.brokenOff[name] = !exists // until flush knows better

	content = bytes.Clone(content)
	w.uploads.Go(func() error {
		sent, err := w.upload(name.path(w.repo.conf.Branch), content, recipients, exists)
		if err != nil {
			w.cancel(err)
			return nil
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.uploaded = append(w.uploaded, name)
		w.sent += int64(sent)
		return nil
	})
	return name
}

func (w *Writer) upload(path string, content []byte, to []backup.Recipient, mayExist bool) (sent int, _ error) {
	if mayExist {
		if _, err := get(w.sending, w.repo.conf.Store, path); !isCorrupt(err) {
			return 0, err
		}
	}

	payload, err := backup.Encrypt(content, to)
	if err != nil {
		return 0, err
	}
	for attempt := 1; w.sending.Err() == nil; attempt++ {
		stored, err := put(w.sending, w.repo.conf.Store, path, payload)
		_, brokeOff := errors.AsType[net.Error](err)
		if err == nil || brokeOff || store.IsDiskFull(err) || attempt == putAttempts {
			return len(stored), err
		}

		backoff := putBackoff << (attempt - 1)
		select {
		case <-time.After(backoff + rand.N(backoff/2)):
		case <-w.sending.Done():
		}
	}
	return 0, w.sending.Err()
}

// Result describes a committed backup.
type Result struct {
	Name Name
	Hash [sha256.Size]byte // of the stored manifest
	Sent int64             // bytes
}

// Commit completes the backup: it stores the index, waits for all uploads, and then stores the manifest. It omits the
// files for which needed returns false. The backup may exist even after an error, because a request to store the
// manifest can take effect although it has failed.
func (w *Writer) Commit(d Description, needed func(hash [sha256.Size]byte) bool) (Result, error) {
	r := w.repo
	index, names := w.index(needed)
	for _, s := range w.sections {
		if s.Kind == backup.File && needed(s.Hash) {
			w.size += s.Size
		}
	}
	indexObjects, err := w.storeChunks(bytes.NewReader(index))
	lists := w.storeLists(names)
	objects := slices.Concat(names, lists, indexObjects)
	if err := cmp.Or(w.flush(), err); err != nil {
		return Result{}, w.rejected(err, objects)
	}

	m := &manifest{
		name:        Name{Branch: r.conf.Branch, ID: d.ID, Sequence: w.sequence, Encrypted: len(r.recipients) > 0},
		Description: d,
		Format:      Format,
		Writer:      r.conf.Writer,
		Size:        w.size,
		Lists:       joinNames(lists),
		Index:       joinNames(indexObjects),
	}
	for _, s := range w.sections {
		if s.Kind == backup.Secrets {
			m.Probe = joinNames(s.objects)
		}
	}
	m.follow(r.newest)
	m.Earlier = r.existingManifests()
	isFirst := len(r.names) == 0 && r.conf.Fork == Fork{}
	m.Empty = d.Empty && (isFirst || r.newest.Empty)
	payload, err := json.Marshal(m)
	if err != nil {
		return Result{}, err
	}

	if err := r.conf.Announce(w.ctx, m.Writer, w.sequence); err != nil {
		return Result{}, err
	}
	r.attempted = w.sequence
	stored, err := put(w.ctx, r.conf.Store, m.name.String(), payload)
	if isCorrupt(err) { // a restore would select this damaged manifest
		err = errors.Join(err, r.conf.Store.Delete(w.ctx, m.name.String()))
	}
	if err != nil {
		return Result{}, w.rejected(err, objects)
	}

	r.adopt(m, objects)
	return Result{Name: m.name, Hash: sha256.Sum256(stored), Sent: w.sent + int64(len(stored))}, nil
}

// rejected handles a backup that the store did not accept, and returns cause. wanted lists the backup's objects. After
// fullAfter such backups in a row, the store may be full, so rejected tries to make room for the next attempt.
func (w *Writer) rejected(cause error, wanted []ObjectName) error {
	if w.repo.rejections++; w.repo.rejections >= fullAfter && w.ctx.Err() == nil {
		_ = w.discardUnneeded(wanted, store.IsDiskFull(cause)) // the next failure tries again
	}
	return cause
}

// index returns the backup's index, and the objects of its sections. For each section, the index has the length of its
// description as a byte, that description as in an archive, and the number of its objects as a uvarint.
func (w *Writer) index(needed func(hash [sha256.Size]byte) bool) (index []byte, names []ObjectName) {
	// Files are added in any order. Sorting them makes most chunks of the index equal to the previous backup's chunks.
	// States have no hash, so they come first, and keep their order.
	slices.SortStableFunc(w.sections, func(a, b storedSection) int { return bytes.Compare(a.Hash[:], b.Hash[:]) })

	for _, s := range w.sections {
		if s.Kind == backup.File && !needed(s.Hash) {
			continue
		}
		description := s.Encode()
		index = append(index, byte(len(description)))
		index = append(index, description...)
		index = binary.AppendUvarint(index, uint64(len(s.objects)))
		names = append(names, s.objects...)
	}
	return index, names
}

// adopt makes m, which was just committed, the parent of the next backup. That backup may reuse only objects, which are
// the objects of m.
func (r *Repository) adopt(m *manifest, objects []ObjectName) {
	r.committed = m.name.Sequence
	r.names = append(r.names, m.name)
	maps.DeleteFunc(r.exists, func(_ Name, exists bool) bool { return !exists }) // m does not name them
	r.exists[m.name] = true
	r.manifests[m.name] = m
	r.newest = m
	r.interrupted = false
	r.rejections = 0

	// Emptying a bucket takes a while, and may have gone on during the backup that was to repair the loss.
	r.relist = r.needsBackup || m.Parent == 0
	r.needsBackup = false

	clear(r.unchecked)
	clear(r.brokenOff)
	clear(r.reusable)
	for _, name := range objects {
		r.reusable[name.id()] = name
	}
}
