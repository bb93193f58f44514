package cluster

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/raftgroup"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/wire"
)

// controllerGroup is the controller's group id; partition p is group p+1.
const controllerGroup uint32 = 0

func groupOf(p fsm.PartitionID) uint32 { return uint32(p) + 1 }

// controlMachine adapts the controller's machine to a group. The machine is
// replaced by Restore, so it stands behind a pointer.
type controlMachine struct {
	m       atomic.Pointer[controller.Machine]
	changed func() // called after every change, must not block
}

func newControlMachine(changed func()) *controlMachine {
	c := &controlMachine{changed: changed}
	c.m.Store(controller.New())
	return c
}

func (c *controlMachine) Apply(_ uint64, entry []byte) (any, error) {
	res, err := c.m.Load().Apply(entry)
	if res.Changed {
		c.changed()
	}
	return res, err
}

func (c *controlMachine) Freeze() io.WriterTo { return c.m.Load().State() }

func (c *controlMachine) Restore(r io.Reader) error {
	m, err := controller.Restore(r)
	if err != nil {
		return err
	}
	c.m.Store(m)
	c.changed()
	return nil
}

// control is this node's part in the controller group.
type control struct {
	node    *Node
	group   *raftgroup.Group
	machine *controlMachine
	nudge   chan struct{}

	syncMu  sync.Mutex
	sync    *syncRound // the round that the next caller of catchUp joins
	asked   time.Time  // when the last round asked
	waiting int        // callers of catchUp
	rounds  chan struct{}

	leadMu sync.Mutex
	shared *leadRound // the entry that the next question to this leader shares
	led    time.Time  // when the last one was proposed
}

// leadRound is an entry that answers questions of several nodes.
type leadRound struct {
	done  chan struct{}
	index uint64
	err   error
}

const (
	// maxRounds is how many questions are under way: without a leader none is answered, and
	// each is an entry once there is one.
	maxRounds = 8
	// maxCatchingUp is how many callers wait for an answer. More are refused at once: they hold
	// places that requests need which do not ask.
	maxCatchingUp = 1024
)

// syncGap bounds how often this node asks: every question is an entry in the
// controller's log, and all who come within the gap share one.
const syncGap = 10 * time.Millisecond

// syncRound is one question to the controller's leader, shared by all who asked
// before it was sent.
type syncRound struct {
	done chan struct{}
	err  error
}

// state is this node's copy of the controller's state: maybe behind, see catchUp.
func (c *control) state() *controller.State { return c.machine.m.Load().State() }

// position is a place in the controller's log, by the member that named it. An
// index says nothing without: while two histories overlap, after a recovery with
// loss, each has its own entry there.
type position struct {
	index uint64
	by    fsm.Replica
}

// here is a place in this node's log.
func (c *control) here(index uint64) position { return position{index, c.group.Replica()} }

func (p position) append(w *wire.Writer) {
	w.Uvarint(p.index)
	w.String(p.by.String())
}

func readPosition(r *wire.Reader) position {
	p := position{index: r.Uvarint()}
	by, err := fsm.ParseReplica(r.String(maxReplicaName))
	if err != nil && r.Err() == nil {
		r.Fail("%v", err)
	}
	p.by = by
	return p
}

// errElsewhere means that a place is of another history than this node's copy, or
// that another leader speaks by now.
var errElsewhere = errors.New("the controller's leader has changed")

// reach returns once this node has applied everything up to a place in its history;
// errElsewhere if the place is not in it, or while nobody knows and another leader
// than the one who named it speaks.
func (c *control) reach(ctx context.Context, p position) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.node.valid, cancel)()
	elsewhere := func(began time.Time) bool {
		leader := c.group.Leader()
		return !leader.IsZero() && leader != p.by && c.group.LastContact().After(began)
	}
	if err := c.group.WaitUnless(ctx, p.index, elsewhere); err != nil {
		if errors.Is(err, raftgroup.ErrWaitAborted) {
			return errElsewhere
		}
		return err
	}
	return c.sameHistory(p)
}

// sameHistory tells by whose name it is under which a place was named: no name is
// given out in two histories, and whoever named a place that this node has applied
// is in the configuration here.
func (c *control) sameHistory(p position) error {
	conf, err := c.group.Configuration()
	if err != nil {
		return err
	}
	if _, ok := conf.Has(p.by); !ok {
		return errElsewhere
	}
	return nil
}

// lead proposes a command as the controller's leader.
func (c *control) lead(cmd controller.Command) (uint64, controller.Result, error) {
	return c.leadEntry(controller.Encode(cmd))
}

// leadEntry refuses what no replica could apply: once in the log, it would stop them all,
// and again at each start.
func (c *control) leadEntry(entry []byte) (uint64, controller.Result, error) {
	if _, err := controller.Decode(entry); err != nil {
		return 0, controller.Result{}, fsm.Errorf(fsm.Invalid, "this is no command for the controller here: %v", err)
	}
	index, out, err := c.group.Propose(entry)
	if err != nil {
		return 0, controller.Result{}, err
	}
	c.pokeNudge()
	return index, out.(controller.Result), nil
}

func (c *control) pokeNudge() {
	select {
	case c.nudge <- struct{}{}:
	default:
	}
}

// nudgeLoop follows every change with an empty entry. A follower learns that an
// entry is committed with the next append, which an idle leader sends only after
// commitTimeout; with the nudge every member has the change within a round trip.
func (c *control) nudgeLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.nudge:
			c.group.Propose(nil) // only for its append
		}
	}
}

// propose has the controller's leader, wherever it is, commit a command, and
// returns once this node has applied it too. Errors are those of router.route.
func (c *control) propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	at, res, err := c.commit(ctx, cmd)
	if err != nil {
		return res, err
	}
	if err = c.reach(ctx, at); !errors.Is(err, errElsewhere) {
		return res, err
	}
	// Another one leads meanwhile, of the same history or not.
	if err = c.catchUp(ctx); err == nil {
		err = c.sameHistory(at)
	}
	if err != nil {
		err = fsm.Errorf(fsm.OutcomeUnknown, "the controller's leader was replaced before this node had the change; try again")
	}
	return res, err
}

// commit is propose for a node that may not hear from the leader yet.
func (c *control) commit(ctx context.Context, cmd controller.Command) (at position, res controller.Result, err error) {
	entry := controller.Encode(cmd)
	once := false
	switch cmd.(type) {
	case *controller.SetHuntState, *controller.SetAdminState:
		once = true
	}
	err = c.node.router.toController(ctx, call{
		kind: kindControl,
		once: once,
		body: entry,
		local: func(context.Context) (err error) {
			var index uint64
			index, res, err = c.leadEntry(entry)
			at = c.here(index)
			return cmp.Or(err, unsettled(res.Err))
		},
		decode: func(body []byte) (err error) {
			at, res, err = readCommitted(body)
			return cmp.Or(err, unsettled(res.Err))
		},
	})
	if err == nil && res.Err != nil {
		err = res.Err
	}
	return at, res, err
}

// readCommitted reads what serveControl answers.
func readCommitted(body []byte) (position, controller.Result, error) {
	r := wire.NewReader(body)
	at, res := readPosition(r), controller.ReadResult(r)
	return at, res, understood(r)
}

// catchUp returns once this node's copy of the state includes everything that was
// acknowledged anywhere before the call. Callers share rounds: one that starts
// after them serves them all.
func (c *control) catchUp(ctx context.Context) error {
	c.syncMu.Lock()
	if c.waiting >= maxCatchingUp {
		c.syncMu.Unlock()
		return &fsm.Error{Kind: fsm.Unavailable, After: time.Second, Msg: "too many requests wait for the controller, which does not answer at the moment; nothing was done"}
	}
	c.waiting++
	defer func() {
		c.syncMu.Lock()
		c.waiting--
		c.syncMu.Unlock()
	}()
	round := c.sync
	if round == nil {
		round = &syncRound{done: make(chan struct{})}
		c.sync = round
		go c.runSync(round)
	}
	c.syncMu.Unlock()
	select {
	case <-round.done:
		return round.err
	case <-ctx.Done():
		return fsm.Errorf(fsm.Unavailable, "the controller did not answer in time; nothing was done")
	}
}

// runSync asks once. It closes the round to newcomers before it asks: an answer
// proves nothing to who comes later.
func (c *control) runSync(round *syncRound) {
	select {
	case c.rounds <- struct{}{}:
		defer func() { <-c.rounds }()
	case <-c.node.ctx.Done():
	}
	ctx, cancel := context.WithTimeout(c.node.ctx, syncTimeout)
	defer cancel()
	c.syncMu.Lock()
	wait := time.Until(c.asked.Add(syncGap))
	c.syncMu.Unlock()
	select {
	case <-time.After(wait): // others join this round meanwhile
	case <-ctx.Done():
	}
	c.syncMu.Lock()
	c.sync, c.asked = nil, time.Now()
	c.syncMu.Unlock()
	for attempt := 0; ; attempt++ {
		var at position
		if at, round.err = c.ask(ctx); round.err == nil {
			round.err = c.reach(ctx, at)
		}
		if !errors.Is(round.err, errElsewhere) || !pause(ctx, attempt) {
			break
		}
		c.node.router.remember(controllerGroup, "") // it may lead the past
	}
	if errors.Is(round.err, context.DeadlineExceeded) || errors.Is(round.err, context.Canceled) || errors.Is(round.err, errElsewhere) {
		round.err = fsm.Errorf(fsm.Unavailable, "the controller did not answer in time; nothing was done")
	}
	close(round.done)
}

// ask asks the controller's leader for a place that includes everything that was
// acknowledged before.
func (c *control) ask(ctx context.Context) (at position, err error) {
	err = c.node.router.toController(ctx, call{
		kind: kindControlSync,
		local: func(context.Context) error {
			index, err := c.leadSync()
			at = c.here(index)
			return err
		},
		decode: func(body []byte) error {
			r := wire.NewReader(body)
			at = readPosition(r)
			return r.Done()
		},
	})
	return at, err
}

// leadSync commits an empty entry, proposed after the question arrived: its
// index is one that includes everything acknowledged before. Questions that come within a
// syncGap share one: there may be as many nodes that ask as members.
func (c *control) leadSync() (uint64, error) {
	c.leadMu.Lock()
	r := c.shared
	if r == nil {
		r = &leadRound{done: make(chan struct{})}
		c.shared = r
		go c.runLead(r, time.Until(c.led.Add(syncGap)))
	}
	c.leadMu.Unlock()
	<-r.done
	return r.index, r.err
}

func (c *control) runLead(r *leadRound, wait time.Duration) {
	select {
	case <-time.After(wait):
	case <-c.node.ctx.Done():
	}
	c.leadMu.Lock()
	c.shared, c.led = nil, time.Now()
	c.leadMu.Unlock()
	r.index, _, r.err = c.group.Propose(nil)
	if r.err == nil {
		c.pokeNudge()
	}
	close(r.done)
}

// serveControl and serveControlSync answer other nodes, as the leader.
func (n *Node) serveControl(from fsm.NodeID, entry []byte) ([]byte, error) {
	if !n.control.group.Leads() {
		return nil, n.controllerElsewhere()
	}
	cmd, _ := controller.Decode(entry) // leadEntry reports the error
	if add, ok := cmd.(*controller.AddMember); ok && add.Token == "" && add.Member.ID != from {
		return nil, fsm.Errorf(fsm.Forbidden, "node %s cannot announce node %.80q", from, add.Member.ID)
	}
	index, res, err := n.control.leadEntry(append([]byte(nil), entry...)) // the log keeps it
	if err != nil {
		return nil, err
	}
	var w wire.Writer
	n.control.here(index).append(&w)
	controller.AppendResult(&w, &res)
	return w.B, nil
}

func (n *Node) serveControlSync() ([]byte, error) {
	if !n.control.group.Leads() {
		return nil, n.controllerElsewhere()
	}
	index, err := n.control.leadSync()
	var w wire.Writer
	n.control.here(index).append(&w)
	return w.B, err
}
