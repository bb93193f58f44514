package timeline

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Request asks for a page of a hunt's timeline.
type Request struct {
	After Position   // zero for the first page
	Team  fsm.TeamID // unless it is empty, only this team's events are read
	Limit int
}

// Page is a part of a hunt's timeline. Each team's events are in order.
type Page struct {
	Events []view.Event
	Next   Position
	More   bool // further events may be ready
	// Restarted means that events before the request's position have changed or are lost. The page is then the first.
	Restarted bool
	// ScoresChanged means that scores may have changed without an event. It is reported only without More, so that a
	// client with a backlog reads the scores once.
	ScoresChanged bool
}

// Identity returns the hunt as it was created. Unlike its incarnation, that remains the same after a restore.
func Identity(h *compiled.Hunt) fsm.HuntRef {
	return fsm.HuntRef{ID: h.ID, Incarnation: cmp.Or(h.FirstIncarnation, h.Incarnation)}
}

// EventID returns the id of an event of the hunt with the given Identity. A reset uses positions again, so the id also
// depends on when the event was recorded. An event that a reset keeps also keeps its id.
func EventID(hunt fsm.HuntRef, e *view.Event) string {
	position := int64(e.Entry.Seq)
	if e.Kept != 0 {
		position = -int64(e.Kept)
	}

	w := wire.Writer{B: make([]byte, 0, 192)}
	w.String(string(hunt.ID))
	w.Uvarint(uint64(hunt.Incarnation))
	w.String(string(e.Team))
	w.Varint(int64(max(e.Entry.At, e.ImportedAt)))
	w.Varint(position)
	sum := sha256.Sum256(w.B)
	return hex.EncodeToString(sum[:16])
}

// Read returns the events that follow a position, as staff see them. Unless c is engine.Stale, a page without More
// completes the events that were acknowledged before the call. It needs permission.Results.
func (s *Service) Read(ctx context.Context, session *access.Session, q Request, c engine.Consistency) (*Page, error) {
	if err := session.Require(permission.Results); err != nil {
		return nil, err
	}
	if err := s.engine.Metadata().CheckLevel(ctx, view.ListEvents{}); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil {
		return nil, err
	}

	// Another node may have made the position, and may know of a restore that this node has yet to learn of.
	restored := func() bool { return q.After.cursors != nil && q.After.origin != originOf(session) }
	if restored() {
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
	}
	if !restored() {
		if page, err := s.readPage(ctx, session, q, c); !errors.Is(err, errRewritten) {
			return page, err
		}
	}

	q.After = Position{}
	page, err := s.readPage(ctx, session, q, c)
	if err != nil {
		return nil, err
	}
	page.Restarted = true
	return page, nil
}

func originOf(session *access.Session) origin {
	return origin{session.Ref().Incarnation, session.RestoredAt()}
}

// errRewritten stands for view.Events.Rewritten.
var errRewritten = errors.New("timeline: events before the cursor were rewritten")

func (s *Service) readPage(
	ctx context.Context, session *access.Session, q Request, c engine.Consistency,
) (*Page, error) {
	valuation, err := s.values.Current(ctx, session.Hunt(), c)
	if err != nil {
		return nil, err
	}
	r := pageReader{Request: q, engine: s.engine, session: session, consistency: c, valuation: valuation}
	first := q.After.cursors == nil
	if first {
		r.After.cursors = Start(view.Cursor{}, 1)
	}
	if err := r.fill(ctx); err != nil {
		return nil, err
	}

	next := Position{
		cursors:  r.After.cursors,
		origin:   originOf(session),
		scores:   hashScoring(session.Hunt().Version, valuation),
		departed: r.After.departed,
	}
	changed := q.After.outdated || r.otherVersion ||
		(!first && (next.scores != q.After.scores || next.departed != q.After.departed))

	// While an edit is on its way to the partitions, the scores that the client now reads may still precede it.
	// The change is then reported again.
	next.outdated = r.otherVersion || (changed && r.more)
	return &Page{Events: r.events, Next: next, More: r.more, ScoresChanged: changed && !r.more}, nil
}

// hashScoring returns a hash of what the scores depend on, apart from the events.
func hashScoring(version uint64, valuation *view.Valuation) uint64 {
	var w wire.Writer
	w.Uvarint(version)
	if valuation != nil {
		w.Tagged(valuation)
	}
	return xxhash.Sum64(w.B)
}

// minShare is the least number of events that a poll asks of each partition.
const minShare = 32

// pageReader collects one page. It advances the position of its Request as it takes events.
type pageReader struct {
	Request
	engine      engine.Engine
	session     *access.Session
	consistency engine.Consistency
	valuation   *view.Valuation

	events       []view.Event
	more         bool
	otherVersion bool // a partition has used another version of the hunt than the session's
}

func (r *pageReader) room() int { return r.Limit - len(r.events) }

// fill reads until the page is full or the cursors have caught up.
//
// A partly read range has a large cursor, which names a team. Reading one range at a time to the end of its window
// keeps the page token small, and reads no event twice.
func (r *pageReader) fill(ctx context.Context) error {
	for _, cursor := range r.After.cursors {
		if cursor.After.Window.Until != 0 {
			if err := r.drain(ctx, cursor.Slots); err != nil {
				return err
			}
		}
	}

	// A window stays open if the page is full, or if a stale replica is behind it. Only the former has set r.more, so
	// that a client does not ask such a replica again at once.
	if slices.ContainsFunc(r.After.cursors, func(c view.RangeCursor) bool { return c.After.Window.Until != 0 }) {
		return nil
	}
	if r.more = r.room() == 0; r.more {
		return nil
	}
	return r.poll(ctx)
}

// poll asks all partitions at once for a share of the page, which suffices unless the client has a backlog.
func (r *pageReader) poll(ctx context.Context) error {
	room, small := r.room(), r.session.Hunt().Layout.Small
	pages, err := r.read(ctx, r.After.cursors, func(slots fsm.Range) int {
		if small {
			return room
		}
		return min(room, max(minShare, 2*room*slots.Width()/fsm.Slots))
	})
	if err != nil {
		return err
	}

	// The range that has waited longest comes first, so that busy ranges cannot starve it.
	before := r.After.cursors
	slices.SortFunc(pages, func(a, b view.Events) int {
		return cmp.Or(
			cmp.Compare(before.At(a.Slots.First).At, before.At(b.Slots.First).At),
			cmp.Compare(a.Slots.First, b.Slots.First),
		)
	})

	var moved Cursors
	r.After.departed = 0
	for _, p := range pages {
		r.After.departed += uint64(p.Departed)
		isWhole := !p.More && len(p.List) <= r.room()
		fillsPage := r.room() > 0 && len(p.List) == r.room()
		if isWhole || fillsPage {
			moved = append(moved, r.take(p))
		} else if err := r.drain(ctx, p.Slots); err != nil {
			return err
		}
	}
	slices.SortFunc(moved, bySlot)
	r.After.cursors = r.After.cursors.replace(moved)
	return nil
}

// drain reads one range, for as many events as the page has room for.
func (r *pageReader) drain(ctx context.Context, slots fsm.Range) error {
	room := r.room()
	if room == 0 {
		r.more = true
		return nil
	}
	pages, err := r.read(ctx, r.After.cursors.within(slots), func(fsm.Range) int { return room })
	for _, p := range pages {
		if len(p.List) > r.room() { // the range has split, and each part was asked for the whole room
			r.more = true
			continue
		}
		moved := r.take(p)
		r.After.cursors = r.After.cursors.Advance(moved.Slots, moved.After)
	}
	return err
}

// take adds the events of a range to the page, and returns the range's new cursor.
func (r *pageReader) take(p view.Events) view.RangeCursor {
	r.events = append(r.events, p.List...)
	r.more = r.more || p.More
	return view.RangeCursor{Slots: p.Slots, After: p.Next}
}

// read returns the pages that follow some cursors. limit gives the number of events to ask of a partition.
func (r *pageReader) read(ctx context.Context, after Cursors, limit func(fsm.Range) int) ([]view.Events, error) {
	pages, age, err := rangeRead[view.Events]{
		engine: r.engine,
		scope:  view.Scope{Hunt: r.session.Ref(), Valuation: r.valuation},
		after:  after,
		query: func(slots fsm.Range, after Cursors) view.Query[[]view.Events] {
			return view.ListEvents{Cursors: after, Limit: limit(slots), Team: r.Team}
		},
	}.run(ctx, r.consistency)
	if err != nil {
		return nil, err
	}

	r.session.Observe(age)
	for _, p := range pages {
		if p.Rewritten {
			return nil, errRewritten
		}
		r.otherVersion = r.otherVersion || (p.Version != 0 && p.Version != r.session.Hunt().Version)
	}
	return pages, nil
}
