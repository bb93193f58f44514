package catalog

import (
	"iter"

	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// FileSize describes the file of a command's document, which the leader has made durable before it proposed the
// command. The catalog keeps only the hash and these sizes. They may be zero for a document that it has already.
type FileSize struct {
	Stored   uint32 `cbor:"1,keyasint,omitempty"` // bytes of the file, which is deflated and encrypted
	Inflated uint32 `cbor:"2,keyasint,omitempty"` // bytes of the document's text
}

// File identifies the file of a document.
type File struct {
	Hash [32]byte `cbor:"1,keyasint,omitzero"`
	Size int64    `cbor:"2,keyasint,omitempty"`
}

// FileOf returns the hash and the size of a hunt's document.
func (cat *Catalog) FileOf(h *Hunt) File { return File{h.Hash, int64(cat.DocumentSize(h.Hash))} }

// NewFile returns the file that must be durable before a command is proposed. Its Size is 0 if there is none. payer
// is the Hunt.Tenant of its hunt. It is empty for a restore, which only an admin requests.
func (cat *Catalog) NewFile(c command.Command) (file File, payer string) {
	switch c := c.(type) {
	case *CreateHunt:
		h := Hunt{ID: c.Hunt, Owner: c.Owner, Creator: c.Creator}
		return File{c.Hash, int64(c.File.Stored)}, h.Tenant()
	case *PutHunt:
		return File{c.Hash, int64(c.File.Stored)}, cat.Tenant(c.Hunt)
	case *RestoreHunt:
		return File{c.Hunt.Hash, int64(c.File.Stored)}, ""
	}
	return File{}, ""
}

// HuntsNotIn yields the entries of cat that were added, changed or removed between other and cat, whichever of the two
// is the earlier. Its cost follows the number of changes. If a snapshot was restored in between, or if other is the
// zero Catalog, it yields all entries. They must not be modified.
func (cat *Catalog) HuntsNotIn(other *Catalog) iter.Seq[*Hunt] {
	return sorted.Difference(cat.byIncarnation, other.byIncarnation)
}
