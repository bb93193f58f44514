package hunt

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// Catalog reads and changes the hunts in the controller's catalog.
//
// PutHunt, SetHuntState and DeleteHunt return once every partition has applied
// the change. If a partition does not confirm before the deadline they return
// OutcomeUnknown, and the change completes in the background.
type Catalog struct {
	engine engine.Engine
	meta   engine.Metadata
	cipher *atrest.Cipher
	cache  *huntCache
	act    audit.Act // see as
}

// Hunt returns a hunt from this node's copy of the catalog, which may lag.
// It consults the controller's leader before it returns NotFound.
func (c *Catalog) Hunt(ctx context.Context, id fsm.HuntID) (*Hunt, error) {
	c.meta.AwaitStartup(ctx) // the hunt may have been hidden while this node was down
	return c.load(ctx, fsm.HuntRef{ID: id})
}

// FreshHunt is like Hunt, but includes every change acknowledged before the call.
func (c *Catalog) FreshHunt(ctx context.Context, id fsm.HuntID) (*Hunt, error) {
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return c.Hunt(ctx, id)
}

// load returns the current version of a hunt. An incarnation of 0 matches any.
func (c *Catalog) load(ctx context.Context, ref fsm.HuntRef) (*Hunt, error) {
	for synced := false; ; synced = true {
		st := c.meta.State()
		entry, ok := st.Hunt(ref.ID)
		if ok && (ref.Incarnation == 0 || entry.Incarnation == ref.Incarnation) {
			return c.cache.get(st, entry)
		}
		if synced || ok && entry.Incarnation > ref.Incarnation {
			return nil, fsm.Errorf(fsm.NotFound, "no hunt %s", ref.ID)
		}
		if err := c.meta.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
}

// cached returns the current version of a hunt if this node has compiled it, and otherwise nil.
func (c *Catalog) cached(ref fsm.HuntRef) *Hunt {
	if entry, ok := c.meta.State().HuntByIncarnation(ref.Incarnation); ok && entry.ID == ref.ID {
		return c.cache.cached(entry)
	}
	return nil
}

// CreateHunt adds a hunt to the catalog. Each partition installs it on first
// use. Repeating the call with the same document returns created false.
func (c *Catalog) CreateHunt(ctx context.Context, document []byte) (h *Hunt, created bool, err error) {
	// A lagging catalog could supply the codes of a deleted hunt with this id.
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}
	h, created, err = c.createHunt(ctx, document)
	if fsm.KindOf(err) == fsm.Conflict {
		// A concurrent attempt may have stored the same document with another salt.
		return c.createHunt(ctx, document)
	}
	return h, created, err
}

func (c *Catalog) createHunt(ctx context.Context, source []byte) (h *Hunt, created bool, err error) {
	doc, err := document.ParseContext(ctx, source)
	if err != nil {
		return nil, false, err
	}
	stored, salt, err := c.prepare(ctx, doc)
	if err != nil {
		return nil, false, err
	}
	res, err := c.store(ctx, doc.ID, stored, func(hash [32]byte) controller.Command {
		return &controller.CreateHunt{
			Now: c.meta.Now(), Hunt: doc.ID, Hash: hash, Salt: salt, State: doc.State, Creator: c.creator(),
		}
	})
	if err != nil {
		return nil, false, err
	}
	h, err = c.cache.compile(*res.Hunt, func() ([]byte, error) { return stored, nil })
	return h, res.Created, err
}

// PutHunt replaces a hunt's document if the hunt has version ifVersion. The caller must have read
// that version through this node.
func (c *Catalog) PutHunt(ctx context.Context, id fsm.HuntID, ifVersion uint64, source []byte) (*Hunt, error) {
	doc, err := document.ParseContext(ctx, source)
	if err != nil {
		return nil, err
	}
	if doc.ID != id {
		return nil, fsm.Errorf(fsm.Invalid, "the document's id is %s: a hunt's id cannot change", doc.ID)
	}
	stored, _, err := c.prepare(ctx, doc)
	if err != nil {
		return nil, err
	}
	if err := c.checkInstallable(doc); err != nil {
		return nil, err
	}
	res, err := c.store(ctx, id, stored, func(hash [32]byte) controller.Command {
		return &controller.PutHunt{Now: c.meta.Now(), Hunt: id, IfVersion: ifVersion, Hash: hash}
	})
	if err != nil {
		return nil, err
	}
	h, err := c.cache.compile(*res.Hunt, func() ([]byte, error) { return stored, nil })
	if err != nil {
		return nil, err
	}
	return c.publish(ctx, h)
}

// prepare completes a posted document and returns its stored form. It keeps the salt and the
// generated values of the existing hunt with that id, so posting the same document again changes
// nothing. A new hunt gets a random salt, because every backup holds the key of KeyedHash.
func (c *Catalog) prepare(ctx context.Context, doc *document.Document) (stored []byte, salt [32]byte, err error) {
	var previous *document.Document
	st := c.meta.State()
	if entry, exists := st.Hunt(doc.ID); exists {
		salt = entry.Salt
		if h, err := c.cache.get(st, entry); err == nil { // an unreadable document can still be replaced
			previous = h.Document
		}
	} else {
		rand.Read(salt[:])
	}
	secret, err := c.engine.Keyring().KeyedHash(ctx, append([]byte("\x00hunt secret\x00"), salt[:]...))
	if err != nil {
		return nil, salt, err
	}
	if err := doc.Generate(ctx, previous, secret); err != nil {
		return nil, salt, err
	}
	stored, err = doc.Stored(ctx, previous)
	if err != nil {
		return nil, salt, err
	}
	compiled, err := doc.Rules(rules.Open)
	if err != nil {
		return nil, salt, err
	}
	// Older nodes parse and compile the stored document themselves.
	if err := c.meta.CheckLevel(ctx, []any{doc, compiled}); err != nil {
		return nil, salt, err
	}
	return stored, salt, c.checkDocumentBudget(doc, stored)
}

// checkInstallable rejects a document that the partitions could not install,
// which would block all submissions until it was replaced. It checks the local
// replicas only, because all partitions install the same versions after first use.
func (c *Catalog) checkInstallable(doc *document.Document) error {
	entry, _ := c.meta.State().Hunt(doc.ID)
	rules, err := doc.Rules(rules.Open)
	if err != nil {
		return err
	}
	for _, r := range c.engine.Replicas() {
		r.View(func(m *partition.Machine) {
			err = game.NewReader(m, fsm.HuntRef{ID: doc.ID, Incarnation: entry.Incarnation}).Fits(rules)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// SetHuntState sets a hunt's state to draft, open, paused or closed.
func (c *Catalog) SetHuntState(ctx context.Context, id fsm.HuntID, state, reason string) (*Hunt, error) {
	if _, ok := document.ParseState(state); !ok {
		return nil, fsm.Errorf(fsm.Invalid, "state %q is not one of draft, open, paused, closed", state)
	}
	return c.change(ctx, id, &controller.SetHuntState{Now: c.meta.Now(), Hunt: id, State: state, Reason: reason})
}

// change commits and publishes a command that keeps the hunt's document.
func (c *Catalog) change(ctx context.Context, id fsm.HuntID, cmd controller.Command) (*Hunt, error) {
	if _, err := c.load(ctx, fsm.HuntRef{ID: id}); err != nil {
		return nil, err
	}
	res, err := c.commit(ctx, id, cmd)
	if err != nil {
		return nil, err
	}
	h, err := c.cache.get(c.meta.State(), *res.Hunt)
	if err != nil { // the document has been replaced in the meantime
		if h, err = c.load(ctx, fsm.HuntRef{ID: id, Incarnation: res.Hunt.Incarnation}); err != nil {
			return nil, err
		}
	}
	return c.publish(ctx, h)
}

// publish waits until every partition has installed at least h's version; each
// leader supplies the rules, in hooks.Prepare. It returns h even if a later
// version exists, so that the caller cannot overwrite a version it has not read.
func (c *Catalog) publish(ctx context.Context, h *Hunt) (*Hunt, error) {
	err := c.engine.Broadcast(ctx, partition.InstallHunt(h.ID, h.Incarnation, h.Version, nil))
	if unconfirmed(err) {
		err = fsm.Errorf(fsm.OutcomeUnknown, "the change is committed, but not every partition confirmed it in time; "+
			"it completes in the background, and repeating the request waits for it")
	}
	if err != nil {
		return nil, err
	}
	return h, nil
}

// DeleteHunt deletes a hunt and all of its teams.
func (c *Catalog) DeleteHunt(ctx context.Context, id fsm.HuntID) error {
	h, err := c.load(ctx, fsm.HuntRef{ID: id})
	if err != nil {
		return err
	}
	// The incarnation keeps a retry from deleting a newer hunt with the same id.
	res, err := c.commit(ctx, id, &controller.DeleteHunt{Now: c.meta.Now(), Hunt: id, Incarnation: h.Incarnation})
	if err != nil || res.Hunt == nil { // nil: every partition has confirmed an earlier attempt
		return err
	}
	err = c.engine.Broadcast(ctx, deleteCommand(*res.Hunt))
	if unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the hunt is deleted, but not every partition confirmed the removal of its teams in time; "+
				"it completes in the background")
	}
	return err
}

// unconfirmed reports whether a request failed without a definite result, so that it should be retried.
func unconfirmed(err error) bool {
	if err == nil {
		return false
	}
	k := fsm.KindOf(err)
	return k == fsm.Unavailable || k == fsm.OutcomeUnknown || k == fsm.Overloaded
}

// store uploads a document and proposes the command that refers to it by hash.
//
// The hash depends on the deflated bytes, which differ between Go releases. To keep
// a retry through another node idempotent, a rejected command is proposed again
// with the hunt's current hash if that denotes the same document.
func (c *Catalog) store(
	ctx context.Context, id fsm.HuntID, doc []byte, command func(hash [32]byte) controller.Command,
) (controller.Result, error) {
	hash, err := c.upload(ctx, doc)
	if err != nil {
		return controller.Result{}, err
	}
	res, rejection := c.commit(ctx, id, command(hash))
	k := fsm.KindOf(rejection)
	if rejection == nil || k != fsm.Conflict && k != fsm.PreconditionFailed || c.meta.ReadIndex(ctx) != nil {
		return res, rejection
	}
	st := c.meta.State()
	entry, _ := st.Hunt(id)
	if current, err := c.cache.document(st, entry); err != nil || entry.Hash == hash || !bytes.Equal(current, doc) {
		return res, rejection
	}
	return c.commit(ctx, id, command(entry.Hash))
}

// upload stores a document in the catalog, in idempotent chunks, and returns its hash.
func (c *Catalog) upload(ctx context.Context, raw []byte) ([32]byte, error) {
	stored, err := sealDocument(c.cipher, raw)
	if err != nil {
		return [32]byte{}, err
	}
	hash := sha256.Sum256(stored)
	if _, ok := c.meta.State().Document(hash); ok {
		return hash, nil
	}
	for off := 0; off < len(stored); off += controller.MaxChunk {
		data := stored[off:min(off+controller.MaxChunk, len(stored))]
		_, err := c.meta.Propose(ctx, &controller.PutChunk{Hash: hash, Total: len(stored), Off: off, Data: data})
		if err != nil {
			return hash, err
		}
	}
	return hash, nil
}
