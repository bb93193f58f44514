// Package live streams a hunt's events to the phones, consoles and screens that are connected to this
// node.
package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
)

// A new leaderboard wakes fanOutBatch streams every fanOutStep, which is 10,000
// in 300 ms. Waking all at once would queue submissions behind their writes.
const (
	fanOutBatch = 100
	fanOutStep  = 3 * time.Millisecond
)

// Hub connects the streams of a node to their sources. While any stream is open
// it has one subscription to the partitions and one to the catalog, and one
// goroutine per watched hunt that computes its leaderboard. It never blocks on a
// stream: it leaves what is new in a bounded mailbox, and wakes the stream.
type Hub struct {
	engine    engine.Engine
	meta      engine.Metadata
	catalog   *catalog.Catalog
	access    *access.Authorizer
	values    *standings.ValueCache
	standings *standings.Service
	teams     *teams.Service
	clueReads *admission.Pool

	mu      sync.Mutex
	hunts   map[fsm.HuntRef]*watchedHunt
	stop    context.CancelFunc // ends the subscriptions
	covered *coverage
}

// NewHub returns a hub without streams.
func NewHub(
	e engine.Engine, catalog *catalog.Catalog, access *access.Authorizer, values *standings.ValueCache,
	standings *standings.Service, teams *teams.Service,
) *Hub {
	return &Hub{
		engine: e, meta: e.Metadata(), catalog: catalog, access: access, values: values,
		standings: standings, teams: teams,
		clueReads: admission.NewPool(admission.PoolConfig{
			Name: "clue reads", Size: maxClueReads, Wait: cache.FetchTimeout,
		}),
		hunts: map[fsm.HuntRef]*watchedHunt{},
	}
}

type streamSet map[*Stream]struct{}

// watchedHunt is a hunt with open streams. Hub.mu guards all but the boards.
type watchedHunt struct {
	ref        fsm.HuntRef
	all, staff streamSet // staff are organizers
	judges     streamSet // including staff
	teams      map[fsm.TeamID]*watchedTeam
	stop       context.CancelFunc

	version uint64 // of the hunt, when its streams were last woken
	notices int    // likewise

	outdated uint64        // leaderboards up to this number began before the last change
	changed  chan struct{} // capacity 1

	// The boards are the same page, except during a freeze. Then live is nil without an organizer.
	public, live atomic.Pointer[standings.LeaderboardPage]
}

// watchedTeam is a team with open streams.
type watchedTeam struct {
	streams streamSet // guarded by Hub.mu
	clues   unlockedClues
}

// coverage tracks the slots that a new subscription has reached. Ranges are reported again after a
// split, so their sizes cannot be summed.
type coverage struct {
	last     map[fsm.Slot]fsm.Slot // of the largest range that begins at a slot
	next     int                   // all lower slots are covered
	complete chan struct{}
}

func newCoverage() *coverage {
	return &coverage{last: map[fsm.Slot]fsm.Slot{}, complete: make(chan struct{})}
}

func (c *coverage) add(r fsm.Range) {
	c.last[r.First] = max(c.last[r.First], r.Last)
	for c.next < fsm.Slots {
		last, ok := c.last[fsm.Slot(c.next)]
		if !ok {
			return
		}
		c.next = int(last) + 1
		if c.next == fsm.Slots {
			close(c.complete)
		}
	}
}

// join registers a stream. The result is closed once the subscription has reached every partition.
func (h *Hub) join(s *Stream) (subscribed <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.hunts) == 0 {
		h.start()
	}
	w := h.hunts[s.session.Ref()]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &watchedHunt{
			ref: s.session.Ref(), all: streamSet{}, staff: streamSet{}, judges: streamSet{},
			teams: map[fsm.TeamID]*watchedTeam{},
			stop:  stop, version: s.session.Version(), changed: make(chan struct{}, 1),
		}
		h.hunts[w.ref] = w
		h.boardChanged(w)
		go h.followBoard(ctx, w)
	}
	s.hunt = w
	w.all[s] = struct{}{}
	if s.session.Organizes() {
		w.staff[s] = struct{}{}
		if w.live.Load() == nil {
			h.boardChanged(w)
		}
	}
	if s.session.Judges() {
		w.judges[s] = struct{}{}
	}
	if id := s.session.OwnTeam(); id != "" {
		if w.teams[id] == nil {
			w.teams[id] = &watchedTeam{streams: streamSet{}, clues: unlockedClues{lock: make(chan struct{}, 1)}}
		}
		s.team = w.teams[id]
		s.team.streams[s] = struct{}{}
	}
	return h.covered.complete
}

// start begins the subscriptions. It requires h.mu.
func (h *Hub) start() {
	ctx, stop := context.WithCancel(context.Background())
	covered := newCoverage()
	h.stop = stop
	h.covered = covered
	go h.followCatalog(ctx)
	go h.engine.Subscribe(ctx, func(c engine.Changes) error {
		err := h.dispatch(c)
		h.mu.Lock()
		defer h.mu.Unlock()
		covered.add(c.Slots)
		return err
	})
}

func (h *Hub) leave(s *Stream) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := s.hunt
	delete(w.all, s)
	delete(w.staff, s)
	delete(w.judges, s)
	if s.team != nil {
		delete(s.team.streams, s)
		if len(s.team.streams) == 0 {
			delete(w.teams, s.session.OwnTeam())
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
				h.boardChanged(w)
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

// boardChanged requires h.mu.
func (h *Hub) boardChanged(w *watchedHunt) {
	w.outdated = h.standings.BoardComputations()
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// followBoard publishes the hunt's leaderboards after each change, and when a freeze begins or
// ends. It shares the cache of package standings, which limits it to one computation per second.
func (h *Hub) followBoard(ctx context.Context, w *watchedHunt) {
	var published uint64
	var due <-chan time.Time
	for {
		select {
		case <-w.changed:
		case <-due:
			h.mu.Lock()
			h.boardChanged(w)
			h.mu.Unlock()
			continue
		case <-ctx.Done():
			return
		}
		h.mu.Lock()
		outdated := w.outdated
		staff := len(w.staff) > 0
		h.mu.Unlock()
		for published <= outdated {
			if number, next, err := h.refreshBoards(ctx, w, outdated, staff); err == nil {
				published = number
				due = nil
				if next != fsm.Never {
					due = time.After(next.Std().Sub(h.meta.Now().Std()))
				}
			} else if !delay.Sleep(ctx, cache.MaxAge) {
				return
			}
		}
	}
}

var errOutdated = errors.New("the leaderboard was computed for an earlier freeze")

// refreshBoards publishes leaderboards whose numbers are greater than outdated. It returns the
// lower number, and when the freeze next begins or ends.
func (h *Hub) refreshBoards(
	ctx context.Context, w *watchedHunt, outdated uint64, staff bool,
) (number uint64, next fsm.Time, err error) {
	short, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()
	hunt, err := h.catalog.Load(short, w.ref)
	if err != nil {
		return 0, 0, err
	}
	now := h.meta.Now()
	public, err := h.standings.BoardAfter(short, hunt, hunt.FreezeInterval().At(now), outdated)
	if err != nil {
		return 0, 0, err
	}
	if public.Version > hunt.Version { // this node's catalog may lack a freeze
		hunt, err = h.catalog.Fresh(short, w.ref.ID)
		if err != nil {
			return 0, 0, err
		}
		if hunt.FreezeInterval().At(now) != public.Visibility {
			return 0, 0, errOutdated
		}
	}
	page := headOf(public)
	livePage := page
	number = public.Number
	if public.Visibility.Cutoff != 0 {
		livePage = nil
		if staff {
			live, err := h.standings.BoardAfter(short, hunt, catalog.Visibility{}, outdated)
			if err != nil {
				return 0, 0, err
			}
			livePage = headOf(live)
			number = min(number, live.Number)
		}
		if last := w.public.Load(); last != nil && public.Equal(last.Board) {
			// An event would show that a team has scored.
			page = last
		}
	}
	w.live.Store(livePage)
	h.wake(ctx, w, w.public.Swap(page) != page)
	return number, hunt.FreezeInterval().Next(now), nil
}

// streamRows is the length of the leaderboard in a stream.
const streamRows = 10

func headOf(b *standings.Leaderboard) *standings.LeaderboardPage {
	return &standings.LeaderboardPage{Board: b, Rows: b.Rows()[:min(len(b.Rows()), streamRows)]}
}

// wake wakes all streams of a hunt, or only those of organizers.
func (h *Hub) wake(ctx context.Context, w *watchedHunt, all bool) {
	h.mu.Lock()
	set := w.staff
	if all {
		set = w.all
	}
	streams := slices.AppendSeq(make([]*Stream, 0, len(set)), maps.Keys(set))
	h.mu.Unlock()
	next := time.Now()
	for batch := range slices.Chunk(streams, fanOutBatch) {
		if !delay.Sleep(ctx, time.Until(next)) {
			return
		}
		for _, s := range batch {
			s.mailbox.wake()
		}
		next = next.Add(fanOutStep)
	}
}
