package hunt

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
)

// A new leaderboard wakes fanOutBatch streams every fanOutStep, which is 10,000
// in 300 ms. Waking all at once would queue submissions behind their writes.
const (
	fanOutBatch = 100
	fanOutStep  = 3 * time.Millisecond
)

// hub connects the streams of a node to their sources. While any stream is open
// it has one subscription to the partitions and one to the catalog, and one
// goroutine per watched hunt that computes its leaderboard. It never blocks on a
// stream: it leaves what is new in a bounded mailbox, and wakes the stream.
type hub struct {
	service *Service

	mu      sync.Mutex
	hunts   map[fsm.HuntRef]*watchedHunt
	stop    context.CancelFunc // ends the subscriptions
	covered *coverage
}

type streamSet map[*Stream]struct{}

// watchedHunt is a hunt with open streams. hub.mu guards all but the boards.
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
	public, live atomic.Pointer[LeaderboardPage]
}

// watchedTeam is a team with open streams.
type watchedTeam struct {
	streams streamSet // guarded by hub.mu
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
func (h *hub) join(s *Stream) (subscribed <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.hunts) == 0 {
		h.start()
	}
	w := h.hunts[s.session.ref]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &watchedHunt{
			ref: s.session.ref, all: streamSet{}, staff: streamSet{}, judges: streamSet{},
			teams: map[fsm.TeamID]*watchedTeam{},
			stop:  stop, version: s.session.Version(), changed: make(chan struct{}, 1),
		}
		h.hunts[w.ref] = w
		h.boardChanged(w)
		go h.followBoard(ctx, w)
	}
	s.hunt = w
	w.all[s] = struct{}{}
	if s.session.organizes() {
		w.staff[s] = struct{}{}
		if w.live.Load() == nil {
			h.boardChanged(w)
		}
	}
	if s.session.judges() {
		w.judges[s] = struct{}{}
	}
	if id := s.session.player(); id != "" {
		if w.teams[id] == nil {
			w.teams[id] = &watchedTeam{streams: streamSet{}, clues: unlockedClues{lock: make(chan struct{}, 1)}}
		}
		s.team = w.teams[id]
		s.team.streams[s] = struct{}{}
	}
	return h.covered.complete
}

// start begins the subscriptions. It requires h.mu.
func (h *hub) start() {
	ctx, stop := context.WithCancel(context.Background())
	covered := newCoverage()
	h.stop = stop
	h.covered = covered
	go h.followCatalog(ctx)
	go h.service.Store.engine.Subscribe(ctx, func(c engine.Changes) error {
		err := h.dispatch(c)
		h.mu.Lock()
		defer h.mu.Unlock()
		covered.add(c.Slots)
		return err
	})
}

func (h *hub) leave(s *Stream) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := s.hunt
	delete(w.all, s)
	delete(w.staff, s)
	delete(w.judges, s)
	if s.team != nil {
		delete(s.team.streams, s)
		if len(s.team.streams) == 0 {
			delete(w.teams, s.session.player())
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
func (s *Service) EndStreams(err error) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	for _, w := range s.hub.hunts {
		for stream := range w.all {
			stream.mailbox.fail(err)
		}
	}
}

// followCatalog wakes the streams of each hunt that was changed, deleted or given
// a notice. It wakes organizers and judges at any change, which may have revoked a token.
func (h *hub) followCatalog(ctx context.Context) {
	for meta := h.service.meta; ctx.Err() == nil; {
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
func (h *hub) boardChanged(w *watchedHunt) {
	w.outdated = h.service.computations.Load()
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// followBoard publishes the hunt's leaderboards after each change, and when a freeze begins or
// ends. It shares the cache of Standings.Leaderboard, which limits it to one computation per second.
func (h *hub) followBoard(ctx context.Context, w *watchedHunt) {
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
					due = time.After(next.Std().Sub(h.service.meta.Now().Std()))
				}
			} else if !delay.Sleep(ctx, recentAge) {
				return
			}
		}
	}
}

var errOutdated = errors.New("the leaderboard was computed for an earlier freeze")

// refreshBoards publishes leaderboards whose numbers are greater than outdated. It returns the
// lower number, and when the freeze next begins or ends.
func (h *hub) refreshBoards(
	ctx context.Context, w *watchedHunt, outdated uint64, staff bool,
) (number uint64, next fsm.Time, err error) {
	short, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	hunt, err := h.service.Store.load(short, w.ref)
	if err != nil {
		return 0, 0, err
	}
	now := h.service.meta.Now()
	public, err := h.service.boardAfter(short, hunt, hunt.freeze().at(now), outdated)
	if err != nil {
		return 0, 0, err
	}
	if public.version > hunt.Version { // this node's catalog may lack a freeze
		hunt, err = h.service.Store.FreshHunt(short, w.ref.ID)
		if err != nil || hunt.freeze().at(now) != public.visibility {
			return 0, 0, cmp.Or(err, errOutdated)
		}
	}
	page := headOf(public)
	livePage := page
	number = public.number
	if public.visibility.cutoff != 0 {
		livePage = nil
		if staff {
			live, err := h.service.boardAfter(short, hunt, visibility{}, outdated)
			if err != nil {
				return 0, 0, err
			}
			livePage = headOf(live)
			number = min(number, live.number)
		}
		if last := w.public.Load(); last != nil && public.equal(last.Board) {
			// An event would show that a team has scored.
			page = last
		}
	}
	w.live.Store(livePage)
	h.wake(ctx, w, w.public.Swap(page) != page)
	return number, hunt.freeze().next(now), nil
}

// streamRows is the length of the leaderboard in a stream.
const streamRows = 10

func headOf(b *Leaderboard) *LeaderboardPage {
	return &LeaderboardPage{Board: b, Rows: b.Rows()[:min(len(b.Rows()), streamRows)]}
}

// wake wakes all streams of a hunt, or only those of organizers.
func (h *hub) wake(ctx context.Context, w *watchedHunt, all bool) {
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

// boardAfter returns the head of a leaderboard whose number is greater than outdated.
func (s *Service) boardAfter(ctx context.Context, h *Hunt, visible visibility, outdated uint64) (*Leaderboard, error) {
	key := boardKey{incarnation: h.Incarnation, ranking: rankingOf(h.Document), visibility: visible}
	for {
		f, _, err := s.fetchBoard(ctx, h, key)
		if err != nil {
			return nil, err
		}
		if f.value.number > outdated {
			return f.value, nil
		}
		if err := s.boards.wait(ctx, f.holder, f.expired); err != nil {
			return nil, err
		}
	}
}
