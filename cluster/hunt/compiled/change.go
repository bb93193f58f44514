package compiled

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Create adds a hunt to the catalog. Each partition installs it on first
// use. Repeating the call with the same document returns created false.
func (c *Catalog) Create(ctx context.Context, act audit.Act, source []byte) (h *Hunt, created bool, err error) {
	// A lagging catalog could supply the codes of a deleted hunt with this id.
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	owner, err := c.ownerOf(act.Actor)
	if err != nil {
		return nil, false, err
	}

	return c.createFor(ctx, act, source, owner)
}

// Existing is Create for a caller who may only repeat it. It returns the hunt if that has the document, and otherwise
// Conflict or NotFound.
func (c *Catalog) Existing(ctx context.Context, act audit.Act, ref fsm.HuntRef, source []byte) (*Hunt, error) {
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	h, err := c.Load(ctx, ref)
	if err != nil {
		return nil, err
	}

	p, err := c.prepare(ctx, act, h.ID, source, h.Owner)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p.Stored, h.JSON) {
		return nil, catalog.ErrHuntExists(h.ID)
	}
	return p.advise(h), nil
}

// createFor is Create for the hunt of an owner, or of the admin if that is empty. This node's catalog must be current.
func (c *Catalog) createFor(
	ctx context.Context, act audit.Act, source []byte, owner string,
) (h *Hunt, created bool, err error) {
	h, created, err = c.create(ctx, act, source, origin{owner: owner})
	if fsm.KindOf(err) == fsm.Conflict {
		// A concurrent attempt may have stored the same document with another salt or suffix.
		return c.create(ctx, act, source, origin{owner: owner})
	}
	return h, created, err
}

// create makes one attempt to add a hunt, or a run of one.
func (c *Catalog) create(
	ctx context.Context, act audit.Act, source []byte, from origin,
) (h *Hunt, created bool, err error) {
	if c.Pressure() >= MemoryTight {
		return nil, false, ErrMemory
	}
	id, err := c.IDOf(ctx, source)
	if err != nil {
		return nil, false, err
	}
	id, requested := c.chooseID(id, from)
	p, err := c.prepare(ctx, act, id, source, from.owner)
	if err != nil {
		return nil, false, err
	}

	doc := p.doc
	res, err := c.store(ctx, act, doc.ID, p.Stored, func(stored storedDocument) controller.Command {
		cmd := &catalog.CreateHunt{
			Now:       c.meta.Now(),
			Hunt:      doc.ID,
			Hash:      stored.hash,
			File:      stored.file,
			Salt:      p.salt,
			State:     doc.State,
			Creator:   creator(act),
			Spread:    c.spread,
			RunOf:     from.runOf,
			RunKey:    from.runKey,
			HasPrizes: len(doc.Prizes) > 0,
			Listing:   c.listing(doc),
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
		h, err = c.Load(ctx, fsm.HuntRef{ID: res.Hunt.ID, Incarnation: res.Hunt.Incarnation})
		return h, false, err
	}
	h, err = c.compileCommitted(ctx, *res.Hunt, p.Stored)
	if err != nil {
		return nil, res.Created, err
	}
	return p.advise(h), res.Created, nil
}

// AcceptClaims returns h with the setting ClaimsAccepted, and stores that version unless h has it already. The error is
// PreconditionFailed if h is not the current version.
func (c *Catalog) AcceptClaims(ctx context.Context, act audit.Act, h *Hunt) (*Hunt, error) {
	if h.Document.ClaimsAccepted {
		return h, nil
	}
	source, err := c.rewrite(ctx, h, func(doc *document.Document) { doc.ClaimsAccepted = true })
	if err != nil {
		return nil, err
	}
	return c.Put(ctx, act, h.ID, h.Version, source)
}

// Put replaces a hunt's document if the hunt has version ifVersion. The caller must have read
// that version through this node.
func (c *Catalog) Put(
	ctx context.Context, act audit.Act, id fsm.HuntID, ifVersion uint64, source []byte,
) (*Hunt, error) {
	declared, err := c.IDOf(ctx, source)
	if err != nil {
		return nil, err
	}
	if declared != id {
		return nil, fsm.Errorf(fsm.Invalid, "the document's id is %s: a hunt's id cannot change", declared)
	}
	entry, _ := c.meta.State().Hunt(id)
	p, err := c.prepare(ctx, act, id, source, entry.Owner)
	if err != nil {
		return nil, err
	}

	doc := p.doc
	if err := c.checkSchedule(ctx, act, id, "", doc); err != nil {
		return nil, err
	}
	otherRuns, err := c.checkSeriesCodes(ctx, ifVersion, doc)
	if err != nil {
		return nil, err
	}
	if err := c.fencePrizes(ctx, ifVersion, doc); err != nil {
		return nil, err
	}

	onlyContent := p.previous.Version == ifVersion && p.keepsSettings()
	res, err := c.store(ctx, act, id, p.Stored, func(stored storedDocument) controller.Command {
		return &catalog.PutHunt{
			Now:         c.meta.Now(),
			Hunt:        id,
			Incarnation: entry.Incarnation,
			IfVersion:   ifVersion,
			Hash:        stored.hash,
			File:        stored.file,
			HasPrizes:   len(doc.Prizes) > 0,
			Listing:     c.listing(doc),
			IfOtherRuns: otherRuns,
			OnlyContent: onlyContent,
		}
	})
	if err != nil {
		return nil, err
	}

	h, err := c.compileCommitted(ctx, *res.Hunt, p.Stored)
	if err != nil {
		return nil, err
	}
	return c.Publish(ctx, p.advise(h))
}

// keepsSettings reports whether an edit changes at most the clues, the title and the description, and removes no file.
// Any other field may hide something, such as the leaderboard, which no node must go on showing.
func (p *prepared) keepsSettings() bool {
	var before, after map[string]json.RawMessage
	if json.Unmarshal(p.previous.JSON, &before) != nil || json.Unmarshal(p.Stored, &after) != nil {
		return false
	}
	for _, content := range []string{"clues", "title", "description"} {
		delete(before, content)
		delete(after, content)
	}

	files := map[string]bool{}
	for file := range p.previous.Document.Media() {
		files[file.ID] = true
	}
	for file := range p.doc.Media() {
		delete(files, file.ID)
	}
	return len(files) == 0 && maps.EqualFunc(before, after, slices.Equal)
}

// prepare completes a posted document with generated values such as codes, and checks that the cluster can run it.
func (c *Catalog) prepare(
	ctx context.Context, act audit.Act, id fsm.HuntID, source []byte, owner string,
) (*prepared, error) {
	p, err := c.complete(ctx, id, source)
	if err != nil {
		return nil, err
	}
	doc, stored, compiled := p.doc, p.Stored, p.rules

	st := c.meta.State()
	hasPage := func(clue document.Clue) bool { return clue.Page != "" }
	if !st.MayRunPages(owner) && slices.ContainsFunc(doc.Clues, hasPage) {
		return nil, ErrNoPages
	}

	// During an upgrade, older nodes parse and compile the stored document themselves.
	if err := c.meta.CheckLevel(ctx, []any{doc, compiled}); err != nil {
		return nil, err
	}
	previous := p.previous.Document
	if previous != nil && game.RaisesRankingCost(compiled, previous.Compile(rules.Open)) {
		if err := c.checkRankingCost(ctx, doc.ID, *compiled, len(stored)); err != nil {
			return nil, err
		}
	}
	memory, err := game.CheckRules(compiled, c.ruleHistory(ctx, doc.ID))
	if err == nil && (creator(act) != "" || act.Actor.Role == catalog.RoleCreator) { // an admin's document is exempt
		err = cmp.Or(
			checkDocumentSize(st, owner, len(stored), len(p.previous.JSON)),
			c.checkDocumentBudget(doc.ID, owner, len(stored)+winnersMemory(compiled), memory),
		)
	}
	return p, err
}

// checkRankingCost applies game.CheckRankingCost to each partition of a hunt. size is that of the new document.
func (c *Catalog) checkRankingCost(ctx context.Context, id fsm.HuntID, next rules.Hunt, size int) error {
	entry, _ := c.meta.State().Hunt(id)
	scope := view.Scope{Hunt: fsm.HuntRef{ID: id, Incarnation: entry.Incarnation}}
	partitions, _, err := call.ReadAll(ctx, c.engine, scope, engine.Stale, view.GetStats{})
	if err != nil {
		return err
	}

	next.Budget = partitionsBudget(&entry, size+winnersMemory(&next))
	teams := 0
	for _, stats := range partitions {
		teams = max(teams, stats.Registered)
	}
	if err := game.CheckRankingCost(&next, teams); err != nil {
		return err
	}
	return nil
}

// historyTimeout bounds the wait of ruleHistory.
const historyTimeout = time.Second

// ruleHistory returns the input of game.CheckRules, which rejects a document that the partitions could not
// install. That would block all submissions until it was replaced. The home partition has seen the most
// versions. If none of its replicas responds, the edit is not checked, so that it can still be committed.
func (c *Catalog) ruleHistory(ctx context.Context, id fsm.HuntID) []byte {
	entry, exists := c.meta.State().Hunt(id)
	if !exists {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	ref := fsm.HuntRef{ID: id, Incarnation: entry.Incarnation}
	home := call.PartitionOf(ctx, c.engine, engine.Key{Hunt: ref, Hash: &entry.Layout.Home}, engine.Stale)
	history, _, _ := call.Read(home, view.Scope{Hunt: ref}, view.GetRuleHistory{})
	return history
}

// SetState sets a hunt's state to draft, open, paused or closed.
func (c *Catalog) SetState(ctx context.Context, act audit.Act, id fsm.HuntID, state, reason string) (*Hunt, error) {
	if _, ok := document.ParseState(state); !ok {
		return nil, fsm.Errorf(fsm.Invalid, "state %q is not one of draft, open, paused, closed", state)
	}
	return c.Change(ctx, act, id, &catalog.SetHuntState{Now: c.meta.Now(), Hunt: id, State: state, Reason: reason})
}

// SetFreeze sets the freeze of a hunt that still has the version of h. The caller describes act.
func (c *Catalog) SetFreeze(ctx context.Context, act audit.Act, h *Hunt, f catalog.Freeze) (*Hunt, error) {
	res, err := c.commit(ctx, act, h.ID, &catalog.SetFreeze{Hunt: h.Ref(), IfVersion: h.Version, Freeze: f})
	if err != nil {
		return nil, err
	}
	changed, err := c.compileCommitted(ctx, *res.Hunt, h.JSON)
	if err != nil {
		return nil, err
	}
	// A node whose catalog lags learns of the freeze from the version in the partitions' responses.
	return c.Publish(ctx, changed)
}

// Change commits and publishes a command that keeps the hunt's document.
func (c *Catalog) Change(ctx context.Context, act audit.Act, id fsm.HuntID, cmd controller.Command) (*Hunt, error) {
	if _, err := c.Load(ctx, fsm.HuntRef{ID: id}); err != nil {
		return nil, err
	}
	if set, ok := cmd.(*catalog.SetHuntState); ok {
		if err := c.checkSchedule(ctx, act, id, set.State, nil); err != nil {
			return nil, err
		}
	}

	res, err := c.commit(ctx, act, id, cmd)
	if err != nil {
		return nil, err
	}
	h, err := c.Compile(ctx, c.meta.State(), *res.Hunt)
	if err != nil { // the document has been replaced in the meantime
		if h, err = c.Load(ctx, fsm.HuntRef{ID: id, Incarnation: res.Hunt.Incarnation}); err != nil {
			return nil, afterCommit(err)
		}
	}
	return c.Publish(ctx, h)
}

var errUnconfirmed = fsm.Errorf(fsm.OutcomeUnknown,
	"the change is committed, but not every partition confirmed it in time; "+
		"it completes in the background, and repeating the request waits for it")

// Publish waits until the hunt's partitions have installed at least h's version; each
// leader supplies the rules, in PrepareInstall. It returns h even if a later
// version exists, so that the caller cannot overwrite a version it has not read.
func (c *Catalog) Publish(ctx context.Context, h *Hunt) (*Hunt, error) {
	c.chargeVersion(ctx, h)
	err := c.engine.Broadcast(ctx, partition.InstallHunt(h.ID, h.Incarnation, h.Version, fsm.Layout{}, nil))
	if call.Unconfirmed(err) {
		err = errUnconfirmed
	}
	if err != nil {
		return nil, err
	}
	return h, nil
}

// chargeVersion charges the caller for a new version of a hunt, which the nodes compile, and under which the
// partitions score every team again.
func (c *Catalog) chargeVersion(ctx context.Context, h *Hunt) {
	admission.Spend(ctx, h.work)

	// An installation is a broadcast, whose results do not come back. Its work follows from the teams' storage.
	const storedByteWork admission.Work = 2 * time.Nanosecond
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	usages, _, _ := call.ReadAll(ctx, c.engine, view.Scope{Hunt: h.Ref()}, engine.Stale, view.GetUsage{})
	for _, usage := range usages { // there are none if a partition does not respond, and nothing is charged then
		admission.Spend(ctx, storedByteWork*admission.Work(usage.Used))
	}
}

// Delete deletes a hunt and all of its teams.
func (c *Catalog) Delete(ctx context.Context, act audit.Act, id fsm.HuntID) error {
	h, known := c.meta.State().Hunt(id)
	if !known {
		fresh, err := c.Uncompiled(ctx, id)
		if err != nil {
			return err
		}
		h = fresh.Hunt
	}

	// The incarnation keeps a retry from deleting a newer hunt with the same id.
	res, err := c.commit(ctx, act, id, &catalog.DeleteHunt{Now: c.meta.Now(), Hunt: id, Incarnation: h.Incarnation})
	if err != nil || res.Hunt == nil { // nil: every partition has confirmed an earlier attempt
		return err
	}
	err = c.engine.Broadcast(ctx, deleteCommand(*res.Hunt))
	if call.Unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the hunt is deleted, but not every partition confirmed the removal of its teams in time; "+
				"it completes in the background")
	}
	return err
}

// storedDocument is how a command refers to a document.
type storedDocument struct {
	hash [32]byte
	file catalog.FileSize
}

// store stores a document and proposes the command that refers to it.
//
// The hash depends on the deflated bytes, which differ between Go releases. A retry through another node may thus
// have another hash for the same document, and be rejected. To keep it idempotent, the command is then proposed again
// with the hunt's current hash.
func (c *Catalog) store(
	ctx context.Context, act audit.Act, id fsm.HuntID, doc []byte,
	command func(storedDocument) controller.Command,
) (res controller.Result, rejection error) {
	sealed, err := sealDocument(c.cipher, doc)
	if err != nil {
		return res, err
	}
	if len(sealed) > catalog.MaxDocument {
		return res, catalog.ErrLargeDocument(len(sealed))
	}

	stored := storedDocument{
		hash: sha256.Sum256(sealed),
		file: catalog.FileSize{Stored: uint32(len(sealed)), Inflated: uint32(len(doc))},
	}
	if err := c.engine.Documents().Stage(ctx, command(stored), sealed); err != nil {
		return res, err
	}
	res, rejection = c.commit(ctx, act, id, command(stored))

	kind := fsm.KindOf(rejection)
	mayBeRetry := rejection != nil && (kind == fsm.Conflict || kind == fsm.PreconditionFailed)
	if !mayBeRetry || c.meta.ReadIndex(ctx) != nil {
		return res, rejection
	}

	st := c.meta.State()
	entry, _ := st.Hunt(id)
	current, err := c.cache.document(ctx, st, entry)
	onlyHashDiffers := err == nil && entry.Hash != stored.hash && bytes.Equal(current, doc)
	if !onlyHashDiffers {
		return res, rejection
	}
	return c.commit(ctx, act, id, command(storedDocument{hash: entry.Hash}))
}

// commit proposes a change of a hunt, and records it as act unless that is zero.
func (c *Catalog) commit(
	ctx context.Context, act audit.Act, hunt fsm.HuntID, cmd controller.Command,
) (controller.Result, error) {
	act.Hunt.ID = hunt
	switch cmd := cmd.(type) {
	case *catalog.CreateHunt:
		act.Action = "hunt.create"
		act.Detail = cmd.State
		if cmd.RunOf != 0 {
			act.Detail = "next run"
		}
	case *catalog.PutHunt:
		act.Action = "hunt.update"
		act.Detail = fmt.Sprintf("version %d", cmd.IfVersion+1)
	case *catalog.SetHuntState:
		act.Action = "hunt.set_state"
		act.Detail = cmd.State
	case *catalog.EditPauses:
		act.Action = "hunt.add_pause"
		if cmd.Remove {
			act.Action = "hunt.remove_pause"
		}
		act.Detail = fmt.Sprintf("%v to %v", cmd.Pause.From, cmd.Pause.Until)
	case *catalog.TrashHunt:
		act.Action = "hunt.trash"
		if cmd.Undo {
			act.Action = "hunt.untrash"
		}
	case *catalog.SetBudget:
		act.Action = "hunt.set_budget"
		act.Detail = fmt.Sprintf("%d MiB", cmd.Bytes>>20)
	case *catalog.AdvanceHunt:
		act.Action = "prize.suspend"
		if cmd.Restored {
			act.Action = "hunt.finish_restore"
		}
	case *catalog.RestoreHunt:
		act.Action = "hunt.restore"
		act.Detail = "from backup " + cmd.Hunt.Backup
	case *catalog.TransferHunt:
		act.Action = "hunt.transfer"
		act.Detail = cmp.Or(cmd.Owner, "admin")
	case *catalog.DeleteHunt:
		act.Action = "hunt.delete"
	}

	return c.meta.Propose(ctx, &controller.Audited{Act: act, Command: cmd})
}

// creator returns the catalog.Hunt.Creator of the hunt that act creates.
func creator(act audit.Act) string {
	if act.Actor.Role != RoleOrganizer {
		return ""
	}
	return OrganizerTenant(act.Actor.Token)
}
