package catalog

import (
	"iter"

	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// FileSize describes the file of a command's document, which the leader has made durable before it proposed the
// command. The catalog keeps only the document's hash and these sizes. A command may leave the sizes zero if the
// catalog already has the document.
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

// NewFile returns the document file that must be durable before c is proposed. file.Size is 0 if c brings no file.
// payer is the Hunt.Tenant of the command's hunt: the owner, the creating organizer, or else the hunt itself. It is
// empty for a restore, which only an admin requests.
func (cat *Catalog) NewFile(c command.Command) (file File, payer string) {
	switch c := c.(type) {
	case *CreateHunt:
		h := Hunt{ID: c.Hunt, Owner: c.Owner, Creator: c.Creator}
		return File{c.Hash, int64(c.File.Stored)}, h.Tenant()
	case *PutHunt:
		return File{c.Hash, int64(c.File.Stored)}, cat.Tenant(c.Hunt)
	case *ChangeHunt:
		if c.Put != nil {
			return cat.NewFile(c.Put)
		}
	case *RestoreHunt:
		return File{c.Hunt.Hash, int64(c.File.Stored)}, ""
	}
	return File{}, ""
}

// HuntsNotIn yields the entries of cat that other lacks or has in a different form. other may be an earlier or a later
// catalog: if it is later, the entries are the hunts that were changed or removed since. The entries must not be
// modified. A node that keeps documents uses it to examine only the hunts that have changed since its last round.
//
// The cost follows the number of changes between the two catalogs. If a snapshot was restored in between, or if other
// is the zero Catalog, HuntsNotIn yields all entries.
func (cat *Catalog) HuntsNotIn(other *Catalog) iter.Seq[*Hunt] {
	return sorted.Difference(cat.byIncarnation, other.byIncarnation)
}
