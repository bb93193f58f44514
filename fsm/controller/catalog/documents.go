package catalog

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// Content is the bytes of a complete inline document, wherever the node keeps them.
type Content interface {
	// Bytes returns them, or stops the node. The caller must not modify them.
	Bytes() []byte
}

// A Keeper takes over the bytes of each inline document (see FileLevel), so that the documents of all hunts that a
// cluster has ever had need not be in memory. No command reads a document, so its result never depends on the Keeper.
type Keeper func(data []byte) Content

// InMemory is the Keeper that leaves a document where it is.
func InMemory(data []byte) Content { return memoryContent(data) }

type memoryContent []byte

func (c memoryContent) Bytes() []byte { return c }

// document is a complete or partially uploaded hunt document. It is immutable except for the spare
// capacity of Data: the next chunk is appended in place, beyond the length visible to any older
// State.
type document struct {
	Hash  [32]byte `cbor:"1,keyasint,omitzero"`
	Total int      `cbor:"2,keyasint,omitempty"`
	Idle  uint64   `cbor:"3,keyasint,omitempty"` // State version at which it became unreferenced; 0 while referenced
	// Data is the prefix uploaded so far. Once that is all of the document, only a snapshot has it here.
	Data    []byte  `cbor:"4,keyasint,omitempty"`
	content Content `cbor:"-"` // nil unless the document is inline and complete
	refs    int     `cbor:"-"` // derived: the number of hunts that reference it
	// Owner is the owner that has uploaded or released an unreferenced document; see evictUpload.
	Owner string `cbor:"150,keyasint,omitempty" level:"3"`
	// Inflated is that of the FileSize.
	Inflated uint32 `cbor:"151,keyasint,omitempty" level:"4"`
	// InFile is set if the bytes are outside the state. Such a document is dropped with its last reference.
	InFile bool `cbor:"5,keyasint,omitempty" level:"4"`
}

func (d *document) complete() bool { return d.content != nil || d.InFile }

// uploaded returns the number of bytes that have arrived.
func (d *document) uploaded() int {
	if d.complete() {
		return d.Total
	}
	return len(d.Data)
}

// finish hands Data to keep if that is all of the document. It returns false if it then does not match the hash.
func (d *document) finish(keep Keeper) bool {
	if len(d.Data) != d.Total {
		return true
	}
	if sha256.Sum256(d.Data) != d.Hash {
		return false
	}
	d.content = keep(d.Data)
	d.Data = nil
	return true
}

// InlineDocument returns a complete inline document, deflated and encrypted. That may read the disk; see Keeper.
func (cat *Catalog) InlineDocument(hash [32]byte) ([]byte, bool) {
	d := sorted.Get(cat.documents, string(hash[:]))
	if d == nil || d.content == nil {
		return nil, false
	}
	return d.content.Bytes(), true
}

// Referenced reports whether a hunt has the document with this hash.
func (cat *Catalog) Referenced(hash [32]byte) bool {
	d := sorted.Get(cat.documents, string(hash[:]))
	return d != nil && d.refs > 0
}

// DocumentSize returns the bytes of a complete document, or 0.
func (cat *Catalog) DocumentSize(hash [32]byte) int {
	if d := sorted.Get(cat.documents, string(hash[:])); d != nil && d.complete() {
		return d.Total
	}
	return 0
}

// inflatedSize returns the bytes with which a document counts toward a quota. Its cost to a node follows its text,
// which can be a thousand times as large as what is stored. For a document that was inline, only the stored
// size is known.
func (cat *Catalog) inflatedSize(hash [32]byte) int {
	if d := sorted.Get(cat.documents, string(hash[:])); d != nil && d.complete() {
		return max(d.Total, int(d.Inflated))
	}
	return 0
}

// Contents yields what the Keeper has returned for each complete inline document.
func (cat *Catalog) Contents() iter.Seq[Content] {
	return func(yield func(Content) bool) {
		for _, d := range sorted.All(cat.inlineDocuments) {
			if d.complete() && !yield(d.content) {
				return
			}
		}
	}
}

// uploadAgain is the retry delay for a client whose upload was evicted.
const uploadAgain = time.Second

func errUploadAgain(msg string) *fsm.Error {
	return &fsm.Error{Kind: fsm.Unavailable, Msg: msg, After: uploadAgain}
}

// ErrLargeDocument rejects a document of more than MaxDocument bytes.
func ErrLargeDocument(size int) *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "the document is %d bytes deflated; the limit is %d", size, MaxDocument)
}

// PutChunk is proposed only below FileLevel.
// It stores one chunk of a document (deflated, encrypted) under the SHA-256 of the whole document.
// Chunks must arrive in order. A repeated chunk is a no-op; a gap returns Unavailable, and the
// upload must restart. If the completed document does not match Hash, the upload is discarded and
// the result is Invalid, with Changed set if earlier chunks were stored. Beyond MaxUploads,
// unreferenced documents are evicted; see evictUpload.
type PutChunk struct {
	Hash  [32]byte `cbor:"1,keyasint,omitzero"`
	Total int      `cbor:"2,keyasint,omitempty"` // size of the whole document in bytes
	Off   int      `cbor:"3,keyasint,omitempty"`
	Data  []byte   `cbor:"4,keyasint,omitempty"`
	Owner string   `cbor:"150,keyasint,omitempty" level:"3"` // of the hunt that the document is for
}

// Kind allows a retry, because a stored chunk changes no hunt.
func (*PutChunk) Kind() command.Kind { return command.Kind{Number: 8, RetrySafe: true} }

// Format prints the chunk's position without its data.
func (c PutChunk) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "%d bytes at %d of %d of document %x", len(c.Data), c.Off, c.Total, c.Hash[:4])
}

func (c *PutChunk) apply(t *Tx) Result {
	switch {
	case c.Total < 1 || len(c.Data) == 0 || c.Off < 0:
		return reject(fsm.Invalid, "a chunk must lie inside its document and not be empty")
	case c.Total > MaxDocument:
		return rejected(ErrLargeDocument(c.Total))
	case len(c.Data) > MaxChunk:
		return reject(fsm.TooLarge, "the chunk is %d bytes; the limit is %d", len(c.Data), MaxChunk)
	case c.Off > c.Total-len(c.Data):
		return reject(fsm.Invalid, "the chunk extends past the document's %d bytes", c.Total)
	}

	old := sorted.Get(t.documents, string(c.Hash[:]))
	var d document
	switch {
	case old == nil && c.Off > 0:
		return rejected(errUploadAgain("the upload was evicted by newer ones: upload the document again"))
	case old == nil:
		d = document{
			Hash:  c.Hash,
			Total: c.Total,
			Data:  make([]byte, 0, c.Total),
			Idle:  t.table.Version(),
			Owner: c.Owner,
		}
	case old.Total != c.Total:
		return reject(fsm.Invalid, "the document's declared size is %d bytes, not %d", old.Total, c.Total)
	case c.Off+len(c.Data) <= old.uploaded():
		return Result{} // a retry of a chunk that is already stored
	case c.Off != old.uploaded():
		return rejected(errUploadAgain("the chunk is out of order: upload the document again"))
	default:
		d = *old
	}

	d.Data = append(d.Data, c.Data...)
	if !d.finish(t.keep) {
		// A wrong upload that stayed under this hash would block the correct one, whose chunks would count as
		// retries. This rejection therefore changes the state.
		t.setDocument(c.Hash, nil)
		res := reject(fsm.Invalid, "the document does not match its hash: upload it again")
		res.Changed = old != nil
		return res
	}

	t.setDocument(c.Hash, &d)
	t.evictUpload()
	return Result{Changed: true}
}

// retainDocument adds a reference to a document, which must be a file or complete. An admin's hunt may use the
// reserve. The document of an owner's hunt counts toward the owner's quota instead.
func (t *Tx) retainDocument(hash [32]byte, file FileSize, owner string, admin bool) *fsm.Error {
	if err := t.addFile(hash, file); err != nil {
		return err
	}
	old := sorted.Get(t.documents, string(hash[:]))
	if old == nil || !old.complete() {
		return errUploadAgain("the hunt's document is missing or incomplete: upload it again")
	}

	d := *old
	if d.refs == 0 {
		t.documentBytes += d.Total
	}
	if used := t.sharedUse().DocumentBytes; owner == "" && used > t.capacity(MaxDocuments, admin) {
		return fsm.Errorf(fsm.TooLarge,
			"hunt documents would total %d bytes deflated; the limit is %d: delete a hunt first",
			used, MaxDocuments)
	}

	d.refs++
	d.Idle = 0
	d.Owner = ""
	t.setDocument(hash, &d)
	return nil
}

// releaseDocument undoes one retainDocument.
func (t *Tx) releaseDocument(hash [32]byte, owner string) {
	d := *sorted.Get(t.documents, string(hash[:]))
	d.refs--
	if d.refs == 0 {
		t.documentBytes -= d.Total
		d.Idle = t.table.Version()
		d.Owner = owner
	}

	if d.refs == 0 && d.InFile {
		t.setDocument(hash, nil)
		return
	}
	t.setDocument(hash, &d)
	t.evictUpload()
}

// eraseDocumentsLevel introduced eraseDocuments. Before it, the document of a deleted hunt stayed until it was evicted.
const eraseDocumentsLevel feature.Level = 3

// eraseDocuments drops the complete, unreferenced documents of an owner that deletes a hunt. Earlier versions of
// the hunt and rejected edits are among those documents, but a document is encrypted and does not show its hunt. So
// this may also drop an upload for another hunt that is about to be referenced. Its node then uploads it again.
func (t *Tx) eraseDocuments(owner string) {
	if t.table.Level() < eraseDocumentsLevel {
		return
	}
	for _, d := range sorted.Values(t.idleDocuments) {
		if d.Owner == owner && d.complete() {
			t.setDocument(d.Hash, nil)
		}
	}
}
