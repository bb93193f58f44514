package editor

import (
	"bytes"
	"context"

	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// Create adds a hunt to the catalog. Each partition installs it on first
// use. Repeating the call with the same document returns created false.
func (e *Editor) Create(ctx context.Context, act audit.Act, source []byte) (result *Result, created bool, err error) {
	// A lagging catalog could supply the codes of a deleted hunt with this id.
	if err := e.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	owner, err := e.ownerOf(act.Actor)
	if err != nil {
		return nil, false, err
	}

	return e.createFor(ctx, act, source, owner)
}

// Existing is Create for a caller who may only repeat it. It returns the hunt if that has the document, and otherwise
// Conflict or NotFound.
func (e *Editor) Existing(ctx context.Context, act audit.Act, ref fsm.HuntRef, source []byte) (*Result, error) {
	if err := e.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	h, err := e.cache.Load(ctx, ref)
	if err != nil {
		return nil, err
	}

	p, err := e.prepare(ctx, act, h.ID, source, h.Owner)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p.Stored, h.JSON) {
		return nil, catalog.ErrHuntExists(h.ID)
	}
	return &Result{Hunt: h, Advice: p.Advice}, nil
}

// createFor is Create for the hunt of an owner, or of the admin if that is empty. This node's catalog must be current.
func (e *Editor) createFor(
	ctx context.Context, act audit.Act, source []byte, owner string,
) (result *Result, created bool, err error) {
	result, created, err = e.create(ctx, act, source, origin{owner: owner})
	if fsm.KindOf(err) == fsm.Conflict {
		// A concurrent attempt may have stored the same document with another salt or suffix.
		return e.create(ctx, act, source, origin{owner: owner})
	}
	return result, created, err
}

// create makes one attempt to add a hunt, or a run of one.
func (e *Editor) create(
	ctx context.Context, act audit.Act, source []byte, from origin,
) (result *Result, created bool, err error) {
	if e.cache.Pressure() >= compiled.MemoryTight {
		return nil, false, compiled.ErrMemory
	}
	id, err := e.IDOf(ctx, source)
	if err != nil {
		return nil, false, err
	}
	id, requested := e.chooseID(id, from)
	p, err := e.prepare(ctx, act, id, source, from.owner)
	if err != nil {
		return nil, false, err
	}

	doc := p.doc
	series := doc.ID
	if source, isRun := e.meta.State().HuntByIncarnation(from.runOf); isRun {
		series = source.ID
	}
	mayAdopt := from.owner == "" && from.runOf == 0
	listing := compiled.ListingOf(e.cipher, doc, e.codeHash(p, series, mayAdopt))

	res, err := e.store(ctx, act, doc.ID, p.Stored, nil, func(stored storedDocument) controller.Command {
		cmd := &catalog.CreateHunt{
			Now:       e.meta.Now(),
			Hunt:      doc.ID,
			Hash:      stored.hash,
			File:      stored.file,
			Salt:      p.salt,
			State:     doc.State,
			Creator:   creator(act),
			Spread:    e.spread,
			RunOf:     from.runOf,
			RunKey:    from.runKey,
			HasPrizes: len(doc.Prizes) > 0,
			Listing:   listing,
		}
		if from.owner != "" {
			cmd.Creator = ""
			cmd.Owner = from.owner
			cmd.RequestedID = requested
		}
		return cmd
	})
	if err != nil {
		return nil, false, err
	}

	if from.runOf != 0 && !res.Created { // an earlier attempt may have stored another document
		h, err := e.cache.Load(ctx, fsm.HuntRef{ID: res.Hunt.ID, Incarnation: res.Hunt.Incarnation})
		if err != nil {
			return nil, false, err
		}
		return &Result{Hunt: h}, false, nil
	}
	h, err := e.compileCommitted(ctx, *res.Hunt, p.Stored)
	if err != nil {
		return nil, res.Created, err
	}
	return &Result{Hunt: h, Advice: p.Advice}, res.Created, nil
}
