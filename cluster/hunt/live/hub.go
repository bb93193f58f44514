package live

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
)

// maxTeamReads bounds one tenant's concurrent reads of teams for streams. The start of a hunt causes a read for every
// watched team at once. The scheduler would reject the reads that wait for over a second, so they wait for this limit
// instead, in fair order.
const maxTeamReads = 64

// Hub connects the streams of a node to their sources. A hunt or a team is watched while it has a stream on this node.
// The hub subscribes to each watched team, to the home partition of each watched hunt (which reports notices and
// edits), and to all teams of a hunt while a judge or an organizer has a stream; see staff.go.
//
// While any stream is open, a goroutine follows the catalog. Each watched hunt has another goroutine, which follows its
// leaderboard. A Hub is safe for concurrent use.
type Hub struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	access    *access.Authorizer
	values    *standings.ValueCache
	standings *standings.Service
	teams     *teams.Service
	views     *hunts.Service
	notices   *notices.Store
	teamReads *admission.TenantLimit // see maxTeamReads
	versions  *versions              // reserves the memory of the compiled hunts that streams refer to
	requested *versions              // the same for requests; see ReserveForRequest
	sub       engine.Subscription    // reports to dispatch
	log       *slog.Logger

	mu    sync.Mutex
	hunts map[fsm.HuntRef]*watchedHunt
	stop  context.CancelFunc // ends followCatalog
}

// NewHub returns a hub without streams.
func NewHub(
	e engine.Engine, huntCache *compiled.Cache, access *access.Authorizer, values *standings.ValueCache,
	standings *standings.Service, teams *teams.Service, views *hunts.Service, notices *notices.Store, log *slog.Logger,
) *Hub {
	h := &Hub{
		engine:    e,
		meta:      e.Metadata(),
		huntCache: huntCache,
		access:    access,
		values:    values,
		standings: standings,
		teams:     teams,
		views:     views,
		notices:   notices,
		log:       log,
		teamReads: admission.NewTenantLimit(admission.PoolConfig{
			Name: "reads of teams", Size: maxTeamReads, Wait: cache.FetchTimeout,
		}),
		versions:  newVersions("hunts with open streams", huntCache.Memory().Scale(admission.StreamedHuntBytes)),
		requested: newVersions("large hunts in use", huntCache.Memory().Scale(admission.RequestedHuntBytes)),
		hunts:     map[fsm.HuntRef]*watchedHunt{},
	}
	h.sub = e.Subscribe(0, h.dispatch)
	return h
}

// subscriber is the part of a Stream or a StateStream that the hub knows.
type subscriber struct {
	hub     *Hub
	session *access.Session
	hunt    *watchedHunt
	team    *watchedTeam // nil unless the caller is a team of the hunt
	mailbox mailbox
	uses    []versionUse // see reserveHunts
	end     func()       // ends the stream's request, even while it is blocked

	noticeRequest atomic.Uint64 // the read of the notices that the stream waits for, or 0; see listNotices
}

// Ready receives a value when Poll may have something to send.
func (s *subscriber) Ready() <-chan struct{} { return s.mailbox.ready }

// followHunt binds the session to this node's current version of the hunt. Both kinds of stream call it in Poll, and
// must then reserve that version's memory; see reserveHunts. It returns NotFound if the hunt has been deleted, or if an
// edit has hidden the hunt from the caller. For a hunt in the trash, it returns the error of access.Session.InTrash. An
// error ends the stream.
func (s *subscriber) followHunt(ctx context.Context) error {
	entry, ok := s.hub.meta.State().HuntByIncarnation(s.session.Ref().Incarnation)
	switch {
	case !ok:
		return compiled.Deleted(s.session.Ref().ID)
	case entry.InTrash():
		return s.session.InTrash()
	case entry.Version == s.session.Version():
		return nil
	}

	h, err := s.hub.huntCache.Load(ctx, s.session.Ref())
	if err != nil {
		return err
	}
	s.session.SetHunt(h)
	if !s.session.Visible() {
		return access.HiddenHunt(entry.ID)
	}
	return nil
}

type streamSet map[*subscriber]struct{}

func (set streamSet) wake() {
	for s := range set {
		s.mailbox.wake()
	}
}

// watchedHunt is a hunt with open streams. Hub.mu guards all but the atomic fields.
type watchedHunt struct {
	ref   fsm.HuntRef
	start func(task func(context.Context)) // runs a task in the turns of the hunt's tenant
	stop  context.CancelFunc               // ends the tasks that start has run

	all          streamSet
	organizers   streamSet // the streams of organizers
	judges       streamSet // the streams of judges and of organizers
	boardStreams streamSet // the streams that need the standings; see needBoards
	teams        map[fsm.TeamID]*watchedTeam

	version  uint64   // of the hunt, when its streams were last woken
	restored fsm.Time // the hunt's RestoredAt at that time; a loss of data changes it without a new version
	notices  watchedNotices
	staff    staffFeed
	reads    map[fsm.PartitionID]*feedReads // of the partitions for which readFeed is running

	interrupt context.CancelFunc // makes followBoard read again; never nil

	// followBoard publishes the leaderboard here. public has the first rows as everyone sees them, and live has the
	// first rows as organizers see them. The two differ only during a freeze, and then live is nil unless an organizer
	// has a stream.
	public, live atomic.Pointer[standings.LeaderboardPage]
	head         atomic.Pointer[standings.Head] // the standings that public was taken from
	outdated     atomic.Int64                   // the fsm.Time since which reads have failed, or 0
}

// watchedTeam is a team with open streams.
type watchedTeam struct {
	events streamSet                  // the team's event streams; guarded by Hub.mu
	states atomic.Pointer[[]*mailbox] // the mailboxes of its state streams; replaced under Hub.mu, and never nil

	clues    unlockedClues
	reads    sharedReads
	patching admission.Mutex // held while a stream applies a delta, so that its teammates can use the result
}

func newWatchedTeam() *watchedTeam {
	t := &watchedTeam{
		events:   streamSet{},
		clues:    unlockedClues{lock: admission.NewMutex()},
		reads:    sharedReads{lock: admission.NewMutex()},
		patching: admission.NewMutex(),
	}
	t.states.Store(new([]*mailbox))
	return t
}

// stateMailboxes returns the mailboxes of the team's state streams. The result must not be modified.
func (t *watchedTeam) stateMailboxes() []*mailbox { return *t.states.Load() }

// add registers an event stream or a state stream of the team. It requires Hub.mu.
func (t *watchedTeam) add(s *subscriber) {
	if s.mailbox.ofState {
		t.states.Store(new(append(slices.Clip(t.stateMailboxes()), &s.mailbox)))
	} else {
		t.events[s] = struct{}{}
	}
}

// remove unregisters s, and reports whether s was the team's last stream. It requires Hub.mu.
func (t *watchedTeam) remove(s *subscriber) (wasLast bool) {
	delete(t.events, s)
	others := slices.DeleteFunc(slices.Clone(t.stateMailboxes()), func(m *mailbox) bool { return m == &s.mailbox })
	t.states.Store(&others)
	return len(t.events)+len(others) == 0
}

// join registers a new stream, and starts to follow each source that no earlier stream has needed: the catalog for the
// node's first stream, the notices and the leaderboard for a hunt's first stream, and a team's changes for that team's
// first stream. The caller must call leave when the stream ends.
func (h *Hub) join(ctx context.Context, s *subscriber, session *access.Session) {
	s.hub = h
	s.end = admission.Displacer(ctx)
	s.session = session
	s.mailbox.ready = make(chan struct{}, 1)
	s.mailbox.generation = session.Generation()

	h.mu.Lock()
	defer h.mu.Unlock()

	if len(h.hunts) == 0 {
		ctx, stop := context.WithCancel(context.Background())
		h.stop = stop
		h.engine.Go(ctx, "", h.followCatalog)
	}

	w := h.hunts[s.session.Ref()]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		ref := session.Ref()
		w = &watchedHunt{
			ref:          ref,
			start:        func(task func(context.Context)) { h.engine.Go(ctx, ref.ID, task) },
			stop:         stop,
			reads:        map[fsm.PartitionID]*feedReads{},
			all:          streamSet{},
			organizers:   streamSet{},
			judges:       streamSet{},
			boardStreams: streamSet{},
			staff:        newStaffFeed(),
			teams:        map[fsm.TeamID]*watchedTeam{},
			version:      s.session.Version(),
			interrupt:    func() {},
		}
		h.hunts[w.ref] = w
		h.watchNotices(ctx, w)
		w.start(func(ctx context.Context) {
			for !engine.Completes(h.log, w.ref.ID, func() { h.followBoard(ctx, w) }) {
				delay.Sleep(ctx, outdatedAfter)
			}
		})
	}
	s.hunt = w
	w.all[s] = struct{}{}

	if s.session.Organizes() {
		w.organizers[s] = struct{}{}
		// During a freeze, followBoard reads the organizers' leaderboard only while an organizer has a stream, so it
		// may have to start now.
		if w.live.Load() == nil {
			w.interrupt()
		}
	}
	if s.session.Judges() {
		w.judges[s] = struct{}{}
		h.subscribeStaff(w)
	}

	if id := s.session.OwnTeam(); id != "" {
		if w.teams[id] == nil {
			w.teams[id] = newWatchedTeam()
			h.sub.Add(engine.Topic{Hunt: w.ref, Team: id})
		}
		s.team = w.teams[id]
		s.team.add(s)
	}
	h.subscribeHome(w)
}

// needBoards sets whether a stream is woken when the standings change. The hub reads a hunt's standings only while at
// least one stream needs them.
func (h *Hub) needBoards(s *subscriber, need bool) {
	h.mu.Lock()
	defer h.mu.Unlock()

	w := s.hunt
	followed := len(w.boardStreams) > 0
	delete(w.boardStreams, s)
	if need {
		w.boardStreams[s] = struct{}{}
	}

	// The first stream that needs the standings starts the reads of followBoard, and the last stream to go stops them.
	if followed != (len(w.boardStreams) > 0) {
		w.interrupt()
	}
}

// leave undoes join, and stops following the sources that no other stream needs.
func (h *Hub) leave(s *subscriber) {
	_ = s.reserveHunts() // releasing cannot fail
	h.needBoards(s, false)

	h.mu.Lock()
	defer h.mu.Unlock()

	w := s.hunt
	delete(w.all, s)
	delete(w.organizers, s)
	delete(w.judges, s)
	if len(w.judges) == 0 {
		h.subscribeStaff(w)
	}

	if s.team != nil && s.team.remove(s) {
		delete(w.teams, s.session.OwnTeam())
		h.sub.Remove(engine.Topic{Hunt: w.ref, Team: s.session.OwnTeam()})
	}

	if len(w.all) > 0 {
		return
	}
	w.stop()
	h.sub.Remove(engine.Topic{Hunt: w.ref, Home: true})
	w.notices.Close()
	delete(h.hunts, w.ref)
	if len(h.hunts) == 0 {
		h.stop()
	}
}

// EndStreams makes the next Poll of every open stream return err. It is called while the node cannot serve. It does not
// affect streams that open later, and each stream's owner must still close it.
func (h *Hub) EndStreams(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.hunts {
		for stream := range w.all {
			stream.mailbox.fail(err)
		}
	}
}

// followCatalog watches the controller's catalog of hunts until ctx ends. It wakes all streams of a hunt that was
// edited, restored or deleted. It wakes the streams of organizers and judges at any change of the catalog, because the
// change may have revoked their token.
func (h *Hub) followCatalog(ctx context.Context) {
	for ctx.Err() == nil {
		st := h.meta.State()

		h.mu.Lock()
		for _, w := range h.hunts {
			entry, _ := st.HuntByIncarnation(w.ref.Incarnation) // a deleted hunt has version 0
			if restored := st.RestoredAt(&entry); entry.Version != w.version || restored != w.restored {
				w.version, w.restored = entry.Version, restored
				w.interrupt() // the scoring or the freeze may have changed
				w.all.wake()
			}
			w.judges.wake()
		}
		h.mu.Unlock()

		h.meta.AwaitChange(ctx, st)
	}
}
