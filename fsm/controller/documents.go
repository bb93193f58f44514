package controller

import (
	"crypto/sha256"
	"time"

	"cairn/fsm"
)

// document is a complete or partially uploaded hunt document. It is immutable except for the spare
// capacity of data: the next chunk is appended in place, beyond the length visible to any older
// State.
type document struct {
	total int
	data  []byte // the prefix uploaded so far
	refs  int    // number of hunts that reference it
	idle  uint64 // State version at which it became unreferenced; 0 while referenced
}

func (d *document) complete() bool { return len(d.data) == d.total }

// uploadAgain is the retry delay for a client whose upload was evicted.
const uploadAgain = time.Second

func errUploadAgain(msg string) *fsm.Error {
	return &fsm.Error{Kind: fsm.Unavailable, Msg: msg, After: uploadAgain}
}

func (t *tx) putChunk(c *PutChunk) Result {
	switch {
	case c.Total < 1 || len(c.Data) == 0 || c.Off < 0:
		return reject(fsm.Invalid, "a chunk must lie inside its document and not be empty")
	case c.Total > MaxDocument:
		return reject(fsm.TooLarge, "the document is %d bytes deflated; the limit is %d", c.Total, MaxDocument)
	case len(c.Data) > MaxChunk:
		return reject(fsm.TooLarge, "the chunk is %d bytes; the limit is %d", len(c.Data), MaxChunk)
	case c.Off > c.Total-len(c.Data):
		return reject(fsm.Invalid, "the chunk extends past the document's %d bytes", c.Total)
	}
	key := string(c.Hash[:])
	old := t.documents.get(key)
	var d document
	switch {
	case old == nil && c.Off > 0:
		return rejected(errUploadAgain("the upload was evicted by newer ones: upload the document again"))
	case old == nil:
		d = document{total: c.Total, data: make([]byte, 0, c.Total), idle: t.version}
	case old.total != c.Total:
		return reject(fsm.Invalid, "the document's declared size is %d bytes, not %d", old.total, c.Total)
	case c.Off+len(c.Data) <= len(old.data):
		return Result{}
	case c.Off != len(old.data):
		return rejected(errUploadAgain("the chunk is out of order: upload the document again"))
	default:
		d = *old
	}
	d.data = append(d.data, c.Data...)
	if d.complete() && sha256.Sum256(d.data) != c.Hash {
		t.documents = t.documents.without(key)
		res := reject(fsm.Invalid, "the document does not match its hash: upload it again")
		res.Changed = old != nil
		return res
	}
	t.documents = t.documents.with(key, &d)
	t.dropUploads()
	return Result{Changed: true}
}

// dropUploads evicts the oldest unreferenced document if there are more than MaxUploads. There are
// no ties, because a command makes at most one document idle.
func (t *tx) dropUploads() {
	idle := 0
	oldest := ""
	var since uint64
	for key, d := range t.documents.all() {
		if d.refs > 0 {
			continue
		}
		idle++
		if since == 0 || d.idle < since {
			oldest = key
			since = d.idle
		}
	}
	if idle > MaxUploads {
		t.documents = t.documents.without(oldest)
	}
}

// retain adds a reference to a document, which must be complete.
func (t *tx) retain(hash [32]byte) *fsm.Error {
	old := t.documents.get(string(hash[:]))
	if old == nil || !old.complete() {
		return errUploadAgain("the hunt's document is missing or incomplete: upload it again")
	}
	d := *old
	if d.refs == 0 {
		t.held += d.total
	}
	if t.held > MaxDocuments {
		return fsm.Errorf(fsm.TooLarge,
			"hunt documents would total %d bytes deflated; the limit is %d: delete a hunt first",
			t.held, MaxDocuments)
	}
	d.refs++
	d.idle = 0
	t.documents = t.documents.with(string(hash[:]), &d)
	return nil
}

// release undoes one retain.
func (t *tx) release(hash [32]byte) {
	d := *t.documents.get(string(hash[:]))
	d.refs--
	if d.refs == 0 {
		t.held -= d.total
		d.idle = t.version
	}
	t.documents = t.documents.with(string(hash[:]), &d)
	t.dropUploads()
}
