package editor

import (
	"bytes"
	"context"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/message"
)

// Create adds a hunt to the catalog. Each partition installs it on first
// use. Repeating the call with the same document returns created false.
func (e *Editor) Create(ctx context.Context, act audit.Act, source []byte) (result *Result, created bool, err error) {
	return e.createAs(ctx, act, source, fromClient)
}

// Import is Create for the hunt of an archive.
func (e *Editor) Import(ctx context.Context, act audit.Act, source []byte) (result *Result, created bool, err error) {
	return e.createAs(ctx, act, source, fromArchive)
}

// createAs creates a hunt for the actor's owner, if it has any.
func (e *Editor) createAs(ctx context.Context, act audit.Act, source []byte, p provenance) (*Result, bool, error) {
	// A lagging catalog could supply the codes of a deleted hunt with this id.
	if err := e.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	owner, err := e.ownerOf(act.Actor)
	if err != nil {
		return nil, false, err
	}

	return e.createFor(ctx, act, source, origin{owner: owner, provenance: p})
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

	p, _, err := e.prepareNew(ctx, act, completeInput{Source: source, ID: h.ID}, origin{owner: h.Owner})
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p.Stored, h.JSON) {
		return nil, catalog.ErrHuntExists(h.ID)
	}
	return &Result{Hunt: h, Advice: p.Advice}, nil
}

// createFor is Create for a hunt with the given origin. This node's catalog must be current.
func (e *Editor) createFor(
	ctx context.Context, act audit.Act, source []byte, from origin,
) (result *Result, created bool, err error) {
	result, created, err = e.create(ctx, act, source, from)
	if fsm.KindOf(err) == fsm.Conflict {
		// A concurrent attempt may have stored the same document with another salt or suffix.
		return e.create(ctx, act, source, from)
	}
	return result, created, err
}

// prepareNew is prepare for a new hunt, and also returns the result of codeHash.
//
// A file that comes from another hunt has that hunt's generated code, which would lead this hunt's players there. So
// the new hunt gets a code of its own. A run may keep the code of its series, which is on the posters.
func (e *Editor) prepareNew(
	ctx context.Context, act audit.Act, in completeInput, from origin,
) (*prepared, uint32, error) {
	p, err := e.prepare(ctx, act, in, from.owner)
	if err != nil {
		return nil, 0, err
	}
	if from.source != nil {
		return p, e.codeHash(p, from.source.ID, from.source, false), nil
	}

	hash := e.codeHash(p, in.ID, p.previous, from.owner == "")
	if hash != catalog.ForeignCode || in.NewCode {
		return p, hash, nil
	}
	in.NewCode = true
	if p, hash, err = e.prepareNew(ctx, act, in, from); err == nil {
		p.Advice.Warnings = append(p.Advice.Warnings, document.Problem{Path: "registration_code", Detail: message.New(
			"this code was generated for another hunt, so this hunt has got a new one",
		)})
	}
	return p, hash, err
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
	in := completeInput{Source: source, ID: id, Provenance: from.provenance}
	p, codeHash, err := e.prepareNew(ctx, act, in, from)
	if err != nil {
		return nil, false, err
	}

	// The state in an archive's document is the one with which its hunt was created, maybe long before an import.
	doc, state := p.doc, p.doc.State
	if err := checkReviews(state, doc); err != nil && from.provenance == fromArchive {
		state = "draft"
	} else if err != nil {
		return nil, false, err
	}

	res, err := e.store(ctx, act, doc.ID, p.Stored, nil, func(stored storedDocument) controller.Command {
		cmd := &catalog.CreateHunt{
			Now:       e.meta.Now(),
			Hunt:      doc.ID,
			Hash:      stored.hash,
			File:      stored.file,
			Salt:      p.salt,
			State:     state,
			Creator:   creator(act),
			Spread:    e.spread,
			RunKey:    from.runKey,
			HasPrizes: len(doc.Prizes) > 0,
			Listing:   compiled.ListingOf(e.cipher, e.meta.State().Level(), doc, codeHash),
		}
		if from.source != nil {
			cmd.RunOf = from.source.Incarnation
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

	if from.source != nil && !res.Created { // an earlier attempt may have stored another document
		h, err := e.cache.Load(ctx, fsm.HuntRef{ID: res.Hunt.ID, Incarnation: res.Hunt.Incarnation})
		if err != nil {
			return nil, false, err
		}
		return &Result{Hunt: h}, false, nil
	}
	h, err := e.compileCommitted(ctx, *res.Hunt, p.Stored, p.doc)
	if err != nil {
		return nil, res.Created, err
	}
	return &Result{Hunt: h, Advice: p.Advice}, res.Created, nil
}
