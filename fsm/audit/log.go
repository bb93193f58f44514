package audit

import (
	"cmp"
	"math"
	"strings"

	"cairn/fsm"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// Limits of one Log. Beyond them, the oldest record of a stream is dropped.
const (
	// MaxStream limits the records of one stream: the acts of one token on one hunt, or on the
	// cluster. A hunt's judges share a stream, because its organizer can create any number of them.
	// So do its invited organizers, which are the organizers that have a name and no AccountPrefix.
	MaxStream = 5_000
	// MaxPool limits the records of organizers, creators and judges together, and separately those of all
	// other roles. The pool's longest stream loses a record.
	MaxPool = 25_000
	// MaxEncoded bounds the bytes that Log.Append writes.
	MaxEncoded = 2 * MaxPool * (8*MaxField + MaxDetail + 128)
)

// streamID identifies a stream; see MaxStream.
type streamID struct {
	role, token string
	hunt        fsm.HuntRef
}

func (a *Act) stream() streamID {
	invited := a.Actor.Name != "" && !strings.HasPrefix(a.Actor.Token, AccountPrefix)
	if a.Actor.Role == "judge" || a.Actor.Role == "organizer" && invited {
		return streamID{role: a.Actor.Role, hunt: a.Hunt}
	}
	return streamID{a.Actor.Role, a.Actor.Token, a.Hunt}
}

func (s streamID) compare(o streamID) int {
	return cmp.Or(cmp.Compare(s.hunt.Incarnation, o.hunt.Incarnation), cmp.Compare(s.hunt.ID, o.hunt.ID),
		cmp.Compare(s.role, o.role), cmp.Compare(s.token, o.token))
}

// pool returns the index of the stream's pool; see MaxPool.
func (s streamID) pool() int {
	if s.role == "organizer" || s.role == "creator" || s.role == "judge" {
		return 1
	}
	return 0
}

type stream struct {
	streamID
	len     int
	dropped fsm.Time // the time of the latest record that it lost
}

// position orders records by stream, so that the oldest record of a stream can be found.
type position struct {
	stream streamID
	key    Key
}

// Log is a bounded set of records. The zero value is an empty log. Add and Clone must be called
// by one goroutine at a time, and Add needs exclusive access.
//
// Invariants:
//  1. records and positions hold the same acts, and streams has their nonzero counts.
//  2. No stream exceeds MaxStream, and no pool MaxPool.
//  3. Records are never modified, so clones can share them.
type Log struct {
	records   ordered.Set[*Record] // by key; nil until the first record
	positions ordered.Set[position]
	streams   ordered.Set[stream]
	pools     [2]int
	dropped   fsm.Time // like stream.dropped, for streams that lost all of their records
}

func (l *Log) init() {
	l.records = ordered.NewSet(func(a, b *Record) bool { return a.Compare(b.Key) < 0 })
	l.streams = ordered.NewSet(func(a, b stream) bool { return a.compare(b.streamID) < 0 })
	l.positions = ordered.NewSet(func(a, b position) bool {
		return cmp.Or(a.stream.compare(b.stream), a.key.Compare(b.key)) < 0
	})
}

// Clone returns an independent copy, in constant time.
func (l *Log) Clone() Log {
	c := *l
	if l.records != nil {
		c.records = ordered.Clone(l.records)
		c.positions = ordered.Clone(l.positions)
		c.streams = ordered.Clone(l.streams)
	}
	return c
}

// Len returns the number of records.
func (l *Log) Len() int { return l.pools[0] + l.pools[1] }

// Has reports whether the log has a record of the act.
func (l *Log) Has(a Act) bool { return l.get(a.truncated().Key) != nil }

func (l *Log) get(k Key) (rec *Record) {
	if l.records != nil {
		rec, _ = l.records.Get(&Record{Act: Act{Key: k}})
	}
	return rec
}

// Add records that a command with this act changed something at the time now. If the act has a
// record already, Add increments its count.
func (l *Log) Add(a Act, now fsm.Time) { l.AddCount(a, 1, now) }

// AddCount is Add for n commands, the last of which was applied at the time now.
func (l *Log) AddCount(a Act, n uint64, now fsm.Time) {
	if a.ID == "" {
		return
	}
	a = a.truncated()
	if old := l.get(a.Key); old != nil {
		l.records.Set(&Record{Act: old.Act, Count: old.Count + n, Last: max(old.Last, now)})
		return
	}

	s := l.insert(&Record{Act: a, Count: n, Last: max(a.At, now)})
	switch {
	case s.len > MaxStream:
		l.dropOldest(s)
	case l.pools[s.pool()] > MaxPool:
		l.dropOldest(l.longest(s.pool()))
	}
}

// insert adds a record with a new key, and returns its stream.
func (l *Log) insert(rec *Record) stream {
	if l.records == nil {
		l.init()
	}

	id := rec.stream()
	s, _ := l.streams.Get(stream{streamID: id})
	s.streamID = id
	s.len++
	l.streams.Set(s)

	l.records.Set(rec)
	l.positions.Set(position{id, rec.Key})
	l.pools[id.pool()]++
	return s
}

func (l *Log) oldest(s stream) (first position) {
	l.positions.Ascend(position{s.streamID, Key{At: math.MinInt64}}, func(p position) bool {
		first = p
		return false
	})
	return first
}

// longest returns the longest stream of a pool, and of several the one with the oldest record.
func (l *Log) longest(pool int) (best stream) {
	l.streams.Scan(func(s stream) bool {
		if s.pool() != pool {
			return true
		}
		if s.len > best.len || s.len == best.len && l.oldest(s).key.Compare(l.oldest(best).key) < 0 {
			best = s
		}
		return true
	})
	return best
}

func (l *Log) dropOldest(s stream) {
	p := l.oldest(s)
	rec := l.get(p.key)
	l.positions.Delete(p)
	l.records.Delete(rec)
	l.pools[s.pool()]--

	s.len--
	s.dropped = max(s.dropped, rec.At)
	if s.len > 0 {
		l.streams.Set(s)
		return
	}

	// An empty stream is not kept, so the log itself must remember that its records were dropped.
	l.streams.Delete(s)
	l.dropped = max(l.dropped, s.dropped)
}

// Append encodes l canonically: a count and the tagged records, ordered by key; then, unless
// the count is 0, the times of the last dropped records of the log and of each stream, in order.
func (l *Log) Append(w *wire.Writer) {
	w.Uvarint(uint64(l.Len()))
	if l.Len() == 0 {
		return
	}
	l.records.Scan(func(rec *Record) bool {
		w.Tagged(rec)
		return true
	})
	w.Varint(int64(l.dropped))
	l.streams.Scan(func(s stream) bool {
		w.Varint(int64(s.dropped))
		return true
	})
}

// ReadLog decodes what Log.Append wrote, and fails r for any other input.
func ReadLog(r *wire.Reader) (l Log) {
	var last Key
	for i := range r.Count(2 * MaxPool) {
		var rec Record
		r.Tagged(&rec)
		valid := rec.ID != "" && rec.Act == rec.truncated() && rec.Count != 0 && rec.Last >= rec.At
		ascending := i == 0 || rec.Compare(last) > 0
		if !valid || !ascending {
			r.Fail("audit record %d is invalid or out of order", i)
			return Log{}
		}
		if s := l.insert(&rec); s.len > MaxStream || l.pools[s.pool()] > MaxPool {
			r.Fail("audit record %d exceeds a limit", i)
		}
		last = rec.Key
	}

	if l.Len() == 0 {
		return l
	}
	l.dropped = fsm.Time(r.Varint())
	for _, s := range l.streams.Items() {
		s.dropped = fsm.Time(r.Varint())
		l.streams.Set(s)
	}
	return l
}
