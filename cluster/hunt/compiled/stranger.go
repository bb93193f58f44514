package compiled

import (
	"context"
	"errors"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// A stranger is a caller who has no token of the hunt that it asks for.

// Hides reports whether a hunt can be seen to be hidden from strangers without compiling it. With preview, a hunt
// whose registration is open is not hidden. False grants nothing: the caller must then load the hunt, and check that.
func (c *Cache) Hides(ctx context.Context, id fsm.HuntID, preview bool) (bool, error) {
	if hidden, err := c.hidesLocally(ctx, id, preview); !hidden {
		return false, err
	}

	// The hunt may just have been published. This also gives a hidden hunt the error of a missing hunt if the
	// controller has no quorum.
	if err := c.meta.ReadIndex(ctx); err != nil {
		return false, err
	}
	return c.hidesLocally(ctx, id, preview)
}

// Locate brings this node's catalog up to date, and returns the current incarnation of a hunt without compiling it.
// The incarnation is 0 if the hunt is missing, or must look so even to a stranger who presents one of its codes.
func (c *Cache) Locate(ctx context.Context, id fsm.HuntID) (fsm.HuntRef, error) {
	if err := c.meta.ReadIndex(ctx); err != nil {
		return fsm.HuntRef{}, err
	}
	st := c.meta.State()
	if entry, exists := st.Hunt(id); exists && !looksDeleted(st, &entry) {
		return RefOf(&entry), nil
	}
	return fsm.HuntRef{ID: id}, nil
}

func looksDeleted(st *controller.State, entry *catalog.Hunt) bool {
	return entry.Restoring || entry.InTrash() || st.Suspended(entry.Owner)
}

// Previewable reports whether a hunt in this node's catalog is public or has open registration, so that a stranger may
// learn that it exists. It does not compile the hunt.
func (c *Cache) Previewable(ctx context.Context, id fsm.HuntID) (bool, error) {
	st := c.meta.State()
	entry, exists := st.Hunt(id)
	if !exists || looksDeleted(st, &entry) {
		return false, nil
	}
	if h := c.cached(entry); h != nil {
		return h.Public() || h.Document.OpenRegistration(), nil
	}

	hidden, err := c.hidesLocally(ctx, id, true)
	return err == nil && !hidden, err
}

// IsPublic reports whether anyone may read a hunt in this node's catalog. It does not read the document.
func (c *Cache) IsPublic(id fsm.HuntID) bool {
	entry, exists := c.meta.State().Hunt(id)
	return exists && entry.Listing.Public && mayBePublic(&entry)
}

// hidesLocally is Hides for this node's copy of the catalog.
func (c *Cache) hidesLocally(ctx context.Context, id fsm.HuntID, preview bool) (bool, error) {
	st := c.meta.State()
	entry, exists := st.Hunt(id)
	switch {
	case !exists:
		return false, nil
	case looksDeleted(st, &entry):
		return true, nil
	case entry.Listing.Public && mayBePublic(&entry), c.cached(entry) != nil:
		return false, nil
	case !preview:
		return true, nil
	}

	v, err := c.visibilityOf(ctx, st, entry)
	if errors.Is(err, engine.ErrDocumentLost) { // that error would show that a private hunt exists
		return true, nil
	} else if err != nil {
		return false, err
	}
	public := v.Public && mayBePublic(&entry)
	mayPreview := preview && v.Registration.IsOpen()
	return !public && !mayPreview, nil
}

// visibilityOf returns the settings of a hunt that concern strangers. If they are not cached, it searches the document.
func (c *Cache) visibilityOf(
	ctx context.Context, st *controller.State, entry catalog.Hunt,
) (*document.Visibility, error) {
	cached := func() *document.Visibility {
		v, _ := c.visibility.Get(entry.Hash)
		return v
	}

	doc := c.source(st, entry)
	return loadFrom(ctx, doc, cached, func(ctx context.Context) (*document.Visibility, error) {
		raw, err := doc.read(ctx)
		if err != nil {
			return nil, err
		}

		v := new(document.StoredVisibility(raw))
		c.visibility.Put(entry.Hash, v, func(*document.Visibility) bool { return true })
		return v, nil
	})
}
