// Package live streams a hunt's events to the phones, consoles and screens that are connected to this
// node.
package live

import (
	"context"
	"sync"
	"sync/atomic"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
)

// maxTeamReads bounds the concurrent reads of teams for streams. The start of a hunt causes one for every
// watched team. They wait here, in fair order, where the scheduler would reject them after a second.
const maxTeamReads = 64

// Hub connects the streams of a node to their sources. It subscribes to the teams
// that have a stream, and to the hunts whose staff have one. It also follows the catalog, and
// has one goroutine per watched hunt that follows its leaderboard if a stream needs it. It never blocks on a
// stream: it leaves what is new in a bounded mailbox, and wakes the stream.
type Hub struct {
	engine    engine.Engine
	meta      engine.Metadata
	catalog   *catalog.Catalog
	access    *access.Authorizer
	values    *standings.ValueCache
	standings *standings.Service
	teams     *teams.Service
	views     *hunts.Service
	teamReads *admission.Pool
	versions  *versions
	sub       engine.Subscription

	mu    sync.Mutex
	hunts map[fsm.HuntRef]*watchedHunt
	stop  context.CancelFunc // ends followCatalog
}

// NewHub returns a hub without streams.
func NewHub(
	e engine.Engine, catalog *catalog.Catalog, access *access.Authorizer, values *standings.ValueCache,
	standings *standings.Service, teams *teams.Service, views *hunts.Service,
) *Hub {
	h := &Hub{
		engine: e, meta: e.Metadata(), catalog: catalog, access: access, values: values,
		standings: standings, teams: teams, views: views,
		teamReads: admission.NewPool(admission.PoolConfig{
			Name: "reads of teams", Size: maxTeamReads, Wait: cache.FetchTimeout,
		}),
		versions: newVersions(),
		hunts:    map[fsm.HuntRef]*watchedHunt{},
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
	uses    []versionUse // see keep
	end     func()       // ends the stream's request, even while it is blocked
}

// Ready receives a value when Poll may have something to send.
func (s *subscriber) Ready() <-chan struct{} { return s.mailbox.ready }

// followHunt binds the session to this node's current version of the hunt.
func (s *subscriber) followHunt() error {
	st := s.hub.meta.State()
	entry, ok := st.HuntByIncarnation(s.session.Ref().Incarnation)
	switch {
	case !ok:
		return catalog.Deleted(s.session.Ref().ID)
	case entry.Version == s.session.Version():
		return nil
	}
	h, err := s.hub.catalog.Compile(st, entry)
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

// watchedHunt is a hunt with open streams. Hub.mu guards all but the boards.
type watchedHunt struct {
	ref        fsm.HuntRef
	all, staff streamSet // staff are organizers
	judges     streamSet // including staff
	boards     streamSet // those that need the standings
	teams      map[fsm.TeamID]*watchedTeam
	stop       context.CancelFunc

	version uint64 // of the hunt, when its streams were last woken
	notices int    // likewise

	interrupt context.CancelFunc // makes followBoard read again; never nil

	// The boards are the same page, except during a freeze. Then live is nil without an organizer.
	public, live atomic.Pointer[standings.LeaderboardPage]
	head         atomic.Pointer[standings.Head] // of public
	outdated     atomic.Int64                   // the fsm.Time since which they cannot be read, or 0
}

// watchedTeam is a team with open streams.
type watchedTeam struct {
	streams streamSet    // guarded by Hub.mu
	states  atomic.Int32 // how many of them are a StateStream
	clues   unlockedClues
	reads   sharedReads
}

// join registers a stream.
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
		h.engine.Go(ctx, h.followCatalog)
	}
	w := h.hunts[s.session.Ref()]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &watchedHunt{
			ref: s.session.Ref(), all: streamSet{}, staff: streamSet{}, judges: streamSet{}, boards: streamSet{},
			teams: map[fsm.TeamID]*watchedTeam{},
			stop:  stop, version: s.session.Version(), interrupt: func() {},
		}
		h.hunts[w.ref] = w
		h.engine.Go(ctx, func(ctx context.Context) { h.followBoard(ctx, w) })
	}
	s.hunt = w
	w.all[s] = struct{}{}
	if s.session.Organizes() {
		w.staff[s] = struct{}{}
		if w.live.Load() == nil {
			w.interrupt()
		}
	}
	if s.session.Judges() {
		w.judges[s] = struct{}{}
		h.sub.Add(engine.Topic{Hunt: w.ref})
	}
	if id := s.session.OwnTeam(); id != "" {
		if w.teams[id] == nil {
			w.teams[id] = &watchedTeam{
				streams: streamSet{}, clues: unlockedClues{lock: make(chan struct{}, 1)},
				reads: sharedReads{lock: make(chan struct{}, 1)},
			}
			h.sub.Add(engine.Topic{Hunt: w.ref, Team: id})
		}
		s.team = w.teams[id]
		s.team.streams[s] = struct{}{}
		if s.mailbox.wantsTeam {
			s.team.states.Add(1)
		}
	}
}

// needBoards sets whether a stream is woken when the standings change. They are read only while one is.
func (h *Hub) needBoards(s *subscriber, need bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := s.hunt
	followed := len(w.boards) > 0
	delete(w.boards, s)
	if need {
		w.boards[s] = struct{}{}
	}
	if followed != (len(w.boards) > 0) {
		w.interrupt()
	}
}

func (h *Hub) leave(s *subscriber) {
	_ = s.keep() // releasing cannot fail
	h.needBoards(s, false)
	h.mu.Lock()
	defer h.mu.Unlock()
	w := s.hunt
	delete(w.all, s)
	delete(w.staff, s)
	delete(w.judges, s)
	if len(w.judges) == 0 {
		h.sub.Remove(engine.Topic{Hunt: w.ref})
	}
	if s.team != nil {
		delete(s.team.streams, s)
		if s.mailbox.wantsTeam {
			s.team.states.Add(-1)
		}
		if len(s.team.streams) == 0 {
			delete(w.teams, s.session.OwnTeam())
			h.sub.Remove(engine.Topic{Hunt: w.ref, Team: s.session.OwnTeam()})
		}
	}
	if len(w.all) > 0 {
		return
	}
	w.stop()
	delete(h.hunts, w.ref)
	if len(h.hunts) == 0 {
		h.stop()
	}
}

// EndStreams makes the next Poll of every open stream return err.
func (h *Hub) EndStreams(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.hunts {
		for stream := range w.all {
			stream.mailbox.fail(err)
		}
	}
}

// followCatalog wakes the streams of each hunt that was changed, deleted or given
// a notice. It wakes organizers and judges at any change, which may have revoked a token.
func (h *Hub) followCatalog(ctx context.Context) {
	for meta := h.meta; ctx.Err() == nil; {
		st := meta.State()
		h.mu.Lock()
		for _, w := range h.hunts {
			entry, _ := st.HuntByIncarnation(w.ref.Incarnation)
			notices := len(st.Notices(w.ref.Incarnation))
			wake := w.judges
			if entry.Version != w.version {
				w.interrupt()
			}
			if entry.Version != w.version || notices != w.notices {
				w.version = entry.Version
				w.notices = notices
				wake = w.all
			}
			for s := range wake {
				s.mailbox.wake()
			}
		}
		h.mu.Unlock()
		meta.AwaitChange(ctx, st)
	}
}
