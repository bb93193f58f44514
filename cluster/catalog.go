package cluster

import (
	"bytes"
	"context"
	"errors"
	"time"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// CreateHunt puts a hunt into the catalog. Partitions learn of it when they
// are first asked about it.
func (n *Node) CreateHunt(ctx context.Context, document []byte) (*HuntInfo, bool, error) {
	doc, stored, err := hunt.Prepare(document, nil)
	if err != nil {
		return nil, false, err
	}
	res, err := n.file(ctx, doc.ID, stored, func(hash [32]byte) controller.Command {
		return &controller.CreateHunt{Now: n.now(), Hunt: doc.ID, Hash: hash, State: doc.State}
	})
	if err != nil {
		return nil, false, err
	}
	return &HuntInfo{Hunt: *res.Hunt, Document: stored}, res.Created, nil
}

// file uploads a hunt's document and proposes what refers to it by its hash. That is of the
// deflated bytes, and another release of Go makes others of the same document: before a
// command is refused, it is tried with the hash that the hunt has, if that is of this one.
func (n *Node) file(ctx context.Context, id fsm.HuntID, doc []byte, cmd func(hash [32]byte) controller.Command) (controller.Result, error) {
	hash, err := n.upload(ctx, doc)
	if err != nil {
		return controller.Result{}, err
	}
	res, refused := n.control.propose(ctx, cmd(hash))
	if k := fsm.KindOf(refused); refused == nil || k != fsm.Conflict && k != fsm.PreconditionFailed || n.control.catchUp(ctx) != nil {
		return res, refused
	}
	st := n.control.state()
	h, _ := st.Hunt(id)
	if have, err := n.hunts.document(st, h); err != nil || h.Hash == hash || !bytes.Equal(have, doc) {
		return res, refused
	}
	return n.control.propose(ctx, cmd(h.Hash))
}

// now is the time that this node gives to what happens.
func (n *Node) now() fsm.Time { return fsm.TimeOf(n.clock.Now()) }

// Now is the time by which this node says whether a hunt has begun: the others', where its
// own clock is wrong.
func (n *Node) Now() fsm.Time { return n.now() }

// lookFirst has a node that has just started ask whether hunts are still as it knew them: what
// was hidden while it was away must not show. Without an answer it goes by what it knows.
func (n *Node) lookFirst(ctx context.Context) {
	left := settledAfter - time.Since(n.opened)
	if n.caughtUp.Load() || left <= 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	_ = n.control.catchUp(ctx)
}

// Hunt returns a hunt of the catalog.
func (n *Node) Hunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	n.lookFirst(ctx)
	c, err := n.hunt(ctx, id, 0)
	if err != nil {
		return nil, err
	}
	return c.info(), nil
}

// FreshHunt returns a hunt as of now: Hunt may answer from a copy that is behind.
func (n *Node) FreshHunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	if err := n.control.catchUp(ctx); err != nil {
		return nil, err
	}
	return n.Hunt(ctx, id)
}

// Documents reads the document of a hunt of the list that it came with.
type Documents func(controller.Hunt) ([]byte, error)

// Hunts returns the whole catalog, by id: as of now, or this node's copy for Stale. All documents together may be
// gigabytes: they are read one by one.
func (n *Node) Hunts(ctx context.Context, c Consistency) ([]controller.Hunt, Documents, error) {
	if c == Stale {
		n.lookFirst(ctx)
	} else if err := n.control.catchUp(ctx); err != nil {
		return nil, nil, err
	}
	st := n.control.state()
	return st.Hunts(), func(h controller.Hunt) ([]byte, error) { return n.hunts.document(st, h) }, nil
}

// PutHunt replaces a hunt's document and returns when every partition judges
// under the new version.
func (n *Node) PutHunt(ctx context.Context, id fsm.HuntID, ifVersion uint64, document []byte) (*HuntInfo, error) {
	var before *hunt.Document
	if c, err := n.hunt(ctx, id, 0); err == nil { // else the controller says so
		before = c.document
	}
	doc, stored, err := hunt.Prepare(document, before)
	if err != nil {
		return nil, err
	}
	if doc.ID != id {
		return nil, fsm.Errorf(fsm.Invalid, "the document's id is %s: a hunt's id cannot change", doc.ID)
	}
	if err := n.fits(doc); err != nil {
		return nil, err
	}
	res, err := n.file(ctx, id, stored, func(hash [32]byte) controller.Command {
		return &controller.PutHunt{Now: n.now(), Hunt: id, IfVersion: ifVersion, Hash: hash}
	})
	if err != nil {
		return nil, err
	}
	return n.ensured(ctx, &HuntInfo{Hunt: *res.Hunt, Document: stored})
}

// fits refuses a document that partitions could not install: once it is in the catalog no
// answer would be judged until it is replaced. A node asks the partitions that it has a
// replica of; all know the same versions, but for those before they were first asked.
func (n *Node) fits(doc *hunt.Document) error {
	h, _ := n.control.state().Hunt(doc.ID) // the controller answers if there is none
	rules, err := doc.Rules(partition.Open)
	if err != nil {
		return err
	}
	for _, r := range n.replicas.all() {
		r.machine.read(func(m *partition.Machine) { err = m.Fits(doc.ID, h.Incarnation, rules) })
		if err != nil {
			return err
		}
	}
	return nil
}

// SetHuntState turns the organizer's switch and returns when every partition
// has applied it.
func (n *Node) SetHuntState(ctx context.Context, id fsm.HuntID, state, reason string) (*HuntInfo, error) {
	if _, ok := hunt.ParseState(state); !ok {
		return nil, fsm.Errorf(fsm.Invalid, "state %q is not one of draft, open, paused, closed", state)
	}
	if _, err := n.hunt(ctx, id, 0); err != nil {
		return nil, err
	}
	res, err := n.control.propose(ctx, &controller.SetHuntState{Now: n.now(), Hunt: id, State: state, Reason: reason})
	if err != nil {
		return nil, err
	}
	doc, err := n.hunts.document(n.control.state(), *res.Hunt)
	if err != nil { // somebody has put another one since
		c, err := n.hunt(ctx, id, res.Hunt.Incarnation)
		if err != nil {
			return nil, err
		}
		return n.ensured(ctx, c.info())
	}
	return n.ensured(ctx, &HuntInfo{Hunt: *res.Hunt, Document: doc})
}

// ensured returns a hunt as it was made, once every partition has applied that version. There
// may be a later one by then: whoever was told of it for his own would overwrite it unread.
func (n *Node) ensured(ctx context.Context, made *HuntInfo) (*HuntInfo, error) {
	if err := n.ensure(ctx, made.Hunt, false); err != nil {
		return nil, err
	}
	return made, nil
}

// DeleteHunt removes a hunt with all team state and returns when it is gone
// from every partition.
func (n *Node) DeleteHunt(ctx context.Context, id fsm.HuntID) error {
	c, err := n.hunt(ctx, id, 0)
	if err != nil {
		return err
	}
	// The incarnation makes a retry safe: it never deletes the id's next life.
	res, err := n.control.propose(ctx, &controller.DeleteHunt{Now: n.now(), Hunt: id, Incarnation: c.entry.Incarnation})
	if err != nil || res.Hunt == nil { // nil: it was, and is forgotten since every partition has confirmed
		return err
	}
	return n.ensure(ctx, *res.Hunt, true)
}

// ensure asks every partition to apply a hunt's version, or its deletion, and
// returns when all have. If one cannot confirm by the deadline the error is
// OutcomeUnknown: the change is committed, and the partition's leader will find
// it in the catalog and complete it by itself, see complete.
func (n *Node) ensure(ctx context.Context, h controller.Hunt, deleted bool) error {
	var w wire.Writer
	w.String(string(h.ID))
	w.Uvarint(uint64(h.Incarnation))
	w.Uvarint(h.Version)
	w.Bool(deleted)
	err := n.allPartitions(ctx, func(p fsm.PartitionID) error {
		return n.router.toPartition(ctx, p, call{
			kind: kindEnsure, body: w.B,
			local: func(ctx context.Context) error {
				r := n.serving(p)
				if r == nil {
					return &fsm.Error{Kind: fsm.NotLeader}
				}
				_, err := r.serveEnsure(ctx, w.B)
				return err
			},
			decode: func([]byte) error { return nil },
		})
	})
	if k := fsm.KindOf(err); err != nil && (k == fsm.Unavailable || k == fsm.OutcomeUnknown || k == fsm.Overloaded) {
		if deleted {
			return fsm.Errorf(fsm.OutcomeUnknown, "the hunt is deleted, but not every partition could confirm in time that it has removed its teams; "+
				"that completes by itself")
		}
		return fsm.Errorf(fsm.OutcomeUnknown, "the change is accepted, but not every partition could confirm it in time; "+
			"it completes by itself, and repeating the request waits for it")
	}
	return err
}

// serveEnsure applies a hunt's version, or deletion, as the partition's leader.
func (r *replica) serveEnsure(ctx context.Context, body []byte) ([]byte, error) {
	rd := wire.NewReader(body)
	id, inc := fsm.HuntID(rd.String(fsm.MaxID)), fsm.Incarnation(rd.Uvarint())
	version, deleted := rd.Uvarint(), rd.Bool()
	if err := rd.Done(); err != nil {
		return nil, err
	}
	if !r.group.Leads() {
		return nil, &fsm.Error{Kind: fsm.NotLeader, Msg: string(r.group.Leader().Node)}
	}
	if deleted {
		return nil, r.delete(ctx, id, inc)
	}
	for {
		c, err := r.node.hunt(ctx, id, inc)
		if err != nil {
			return nil, err
		}
		if c.entry.Version < version { // this node's catalog is behind
			if err := r.node.control.catchUp(ctx); err != nil {
				return nil, err
			}
			continue
		}
		if r.installed(id, inc) >= version {
			// It is in this state, but is this the leader's? Ride the log once.
			return nil, r.queue.Read(ctx)
		}
		return nil, r.install(ctx, c)
	}
}

func (r *replica) delete(ctx context.Context, id fsm.HuntID, inc fsm.Incarnation) error {
	res, err := r.queue.Do(ctx, &partition.DeleteHunt{Hunt: id, Incarnation: inc})
	if err == nil && res.Err != nil {
		err = res.Err
	}
	return err
}

const completeEvery = 2 * time.Second

// complete finishes changes that a request could not see through: the leader of
// each partition brings the hunts it has to the catalog's version, and the
// controller's leader forgets a deleted hunt once no partition has it.
func (n *Node) complete() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.tick(completeEvery):
		}
		st := n.control.state()
		for _, r := range n.replicas.all() {
			if r.group.Leads() {
				r.completeHunts(st)
			}
		}
		if n.control.group.Leads() {
			for _, h := range st.Deleted() {
				n.forgetDeleted(h)
			}
		}
	}
}

func (r *replica) completeHunts(st *controller.State) {
	ctx, cancel := context.WithTimeout(r.node.ctx, attemptTimeout)
	defer cancel()
	for _, h := range st.Hunts() {
		v := r.installed(h.ID, h.Incarnation)
		if v == 0 || v >= h.Version { // never asked for here, or as it should be
			continue
		}
		c, err := r.node.hunts.get(st, h)
		if err == nil {
			err = r.install(ctx, c)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			r.node.log.Warn("installing a hunt's new version failed, trying again", "hunt", h.ID, "partition", r.id, "err", err)
		}
	}
	for _, h := range st.Deleted() {
		if r.installed(h.ID, h.Incarnation) != 0 {
			if err := r.delete(ctx, h.ID, h.Incarnation); err != nil {
				r.node.log.Warn("deleting a hunt failed, trying again", "hunt", h.ID, "partition", r.id, "err", err)
			}
		}
	}
}

func (n *Node) forgetDeleted(h controller.Hunt) {
	ctx, cancel := context.WithTimeout(n.ctx, attemptTimeout)
	defer cancel()
	if n.ensure(ctx, h, true) == nil {
		n.control.propose(ctx, &controller.ForgetDeleted{Incarnation: h.Incarnation}) // tried again with the next tick
	}
}
