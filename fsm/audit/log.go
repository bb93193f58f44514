package audit

import (
	"cmp"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// Limits of one Log. Beyond them, the oldest record of a stream is dropped.
const (
	// MaxStream limits the records of one stream. A stream is the acts of one token on one hunt, or on the cluster.
	//
	// Two groups of actors share a stream per hunt instead:
	//   - The hunt's judges, because its organizer can create any number of judges.
	//   - Its invited organizers, which are the organizers that have a name and no AccountPrefix.
	MaxStream = 5_000
	// MaxPool limits the records of a pool. A log has a pool for teams, a pool for organizers, creators and judges, and
	// a pool for all other roles. pool.loser chooses the record that a full pool drops.
	MaxPool = 25_000
	pools   = 3
	// MaxOwnerShare limits the records of one owner in a full pool. An owner may use free room beyond it.
	MaxOwnerShare = 5_000
	// Recent is the age beyond which a full pool drops a record for being old, and not for being in a long stream; see
	// pool.loser. If pools only ever shortened their longest streams, years of old hunts would fill a pool, and leave
	// one or two records to each hunt in play.
	Recent = fsm.Time(90 * 24 * time.Hour / time.Microsecond)
	// MaxEncoded bounds the bytes that Log.Append writes.
	MaxEncoded = pools * MaxPool * (9*MaxField + MaxDetail + 128)
)

// streamID identifies a stream; see MaxStream.
type streamID struct {
	role, token string
	hunt        fsm.HuntRef
	owner       string
}

func (a *Act) stream() streamID {
	invited := a.Actor.Name != "" && !strings.HasPrefix(a.Actor.Token, AccountPrefix)
	invitedOrganizer := a.Actor.Role == "organizer" && invited
	if a.Actor.Role == "judge" || invitedOrganizer {
		return streamID{role: a.Actor.Role, hunt: a.Hunt, owner: a.Owner}
	}
	return streamID{a.Actor.Role, a.Actor.Token, a.Hunt, a.Owner}
}

func (s streamID) compare(o streamID) int {
	if order := cmp.Compare(s.hunt.Incarnation, o.hunt.Incarnation); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(s.hunt.ID, o.hunt.ID), cmp.Compare(s.role, o.role), cmp.Compare(s.token, o.token),
		cmp.Compare(s.owner, o.owner))
}

// pool returns the index of the stream's pool; see MaxPool.
func (s streamID) pool() int {
	switch s.role {
	case RoleTeam:
		return 2
	case "organizer", "creator", "judge", "reader":
		return 1
	}
	return 0
}

// stream summarizes the records with one streamID. It is never modified.
type stream struct {
	oldest  *Record
	len     int
	dropped fsm.Time // the time of the latest record that was dropped from the stream
}

func (s *stream) id() streamID { return s.oldest.stream() }

// Log is a bounded set of records of administrative acts, which is part of a state machine. The zero value is an empty
// log. Add and Clone must be called by one goroutine at a time, and Add needs exclusive access.
//
// Invariants:
//  1. records and byStream hold the same records, and streams summarizes them.
//  2. A pool holds the streams that belong to it, and the sum of their lengths, in all and for each owner.
//  3. No stream exceeds MaxStream, and no pool MaxPool.
//  4. Records and streams are never modified, so clones can share them.
type Log struct {
	records  ordered.Set[*Record] // by key; nil until the first record
	byStream ordered.Set[*Record] // by stream, and then by key
	streams  ordered.Set[*stream] // by id
	pools    [pools]pool
	dropped  fsm.Time // like stream.dropped, for streams that lost all of their records
}

func (l *Log) init() {
	l.records = ordered.NewSet(func(a, b *Record) bool { return a.Compare(b.Key) < 0 })
	l.byStream = ordered.NewSet(func(a, b *Record) bool {
		if order := a.stream().compare(b.stream()); order != 0 {
			return order < 0
		}
		return a.Compare(b.Key) < 0
	})
	l.streams = ordered.NewSet(func(a, b *stream) bool { return a.id().compare(b.id()) < 0 })

	for i := range l.pools {
		l.pools[i] = newPool()
	}
}

// Clone returns an independent copy, in constant time.
func (l *Log) Clone() Log {
	c := *l
	if l.records == nil {
		return c
	}

	c.records = ordered.Clone(l.records)
	c.byStream = ordered.Clone(l.byStream)
	c.streams = ordered.Clone(l.streams)
	for i, p := range l.pools {
		c.pools[i] = p.clone()
	}
	return c
}

// Len returns the number of records.
func (l *Log) Len() int { return l.pools[0].records + l.pools[1].records + l.pools[2].records }

// Has reports whether the log has a record of the act.
func (l *Log) Has(a Act) bool { return l.get(a.truncated().Key) != nil }

func (l *Log) get(k Key) (rec *Record) {
	if l.records != nil {
		rec, _ = l.records.Get(&Record{Act: Act{Key: k}})
	}
	return rec
}

// ScanNodeActs calls f for each act of RoleNode on the cluster, oldest first. It visits no other stream. The controller
// finds its recorded losses of writes in this way after every change.
func (l *Log) ScanNodeActs(f func(*Act)) {
	if l.records == nil {
		return
	}
	first := &Record{Act: Act{Actor: Actor{Role: RoleNode}}}
	l.byStream.Ascend(first, func(rec *Record) bool {
		inStream := rec.stream() == first.stream()
		if inStream {
			f(&rec.Act)
		}
		return inStream
	})
}

// Add records that n commands with this act changed something, the last of them at the time now. If the act has a
// record already, Add increases that record's count. Otherwise it adds a record, and drops an old record if the stream
// or the pool is then over its limit. An act without an ID is ignored.
func (l *Log) Add(a Act, n uint64, now fsm.Time) {
	if a.ID == "" {
		return
	}
	a = a.chargedToTeam().truncated()
	if old := l.get(a.Key); old != nil {
		l.update(&Record{Act: old.Act, Count: old.Count + n, Last: max(old.Last, now)})
		return
	}

	s := l.insert(&Record{Act: a, Count: n, Last: max(a.At, now)})
	p := &l.pools[s.id().pool()]
	switch {
	case s.len > MaxStream:
		l.dropOldest(s)
	case p.records > MaxPool:
		l.dropOldest(p.loser(now))
	}
}

// Count returns the count of an act's record, or 0.
func (l *Log) Count(a Act) uint64 {
	if rec := l.get(a.truncated().Key); rec != nil {
		return rec.Count
	}
	return 0
}

// Set is like Add, but replaces the count and the time of an existing record. It is for a count that is known in full,
// so that repeating the command counts nothing twice.
func (l *Log) Set(a Act, n uint64, now fsm.Time) {
	if old := l.get(a.truncated().Key); old != nil {
		l.update(&Record{Act: old.Act, Count: n, Last: max(a.At, now)})
	} else {
		l.Add(a, n, now)
	}
}

// update stores rec in both indexes, and replaces any record of the same act. A stream's oldest may still point to the
// replaced record. That does no harm, because a stream reads only the act, which is the same in both records.
func (l *Log) update(rec *Record) {
	l.records.Set(rec)
	l.byStream.Set(rec)
}

// insert adds a record with a new key, and returns its stream.
func (l *Log) insert(rec *Record) *stream {
	if l.records == nil {
		l.init()
	}
	l.update(rec)

	s := &stream{oldest: rec, len: 1}
	if old, ok := l.streams.Get(s); ok {
		l.removeStream(old)
		s.len += old.len
		s.dropped = old.dropped
		if old.oldest.Compare(rec.Key) < 0 {
			s.oldest = old.oldest
		}
	}
	l.addStream(s)
	return s
}

func (l *Log) addStream(s *stream) {
	l.streams.Set(s)
	l.pools[s.id().pool()].add(s)
}

func (l *Log) removeStream(s *stream) {
	l.streams.Delete(s)
	l.pools[s.id().pool()].remove(s)
}

func (l *Log) dropOldest(s *stream) {
	l.records.Delete(s.oldest)
	l.byStream.Delete(s.oldest)
	l.removeStream(s)

	rest := &stream{len: s.len - 1, dropped: max(s.dropped, s.oldest.At)}
	if rest.len == 0 {
		// An empty stream is not kept, so the log itself must remember that its records were dropped.
		l.dropped = max(l.dropped, rest.dropped)
		return
	}

	l.byStream.Ascend(s.oldest, func(next *Record) bool {
		rest.oldest = next
		return false
	})
	l.addStream(rest)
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
	l.streams.Scan(func(s *stream) bool {
		w.Varint(int64(s.dropped))
		return true
	})
}

// ReadLog decodes what Log.Append wrote, and fails r for any other input.
func ReadLog(r *wire.Reader) (l Log) {
	var last Key
	for i := range r.Count(pools * MaxPool) {
		var rec Record
		r.Tagged(&rec)
		valid := rec.ID != "" && rec.Act == rec.truncated() && rec.Count != 0 && rec.Last >= rec.At
		ascending := i == 0 || rec.Compare(last) > 0
		if !valid || !ascending {
			r.Fail("audit record %d is invalid or out of order", i)
			return Log{}
		}
		if s := l.insert(&rec); s.len > MaxStream || l.pools[s.id().pool()].records > MaxPool {
			r.Fail("audit record %d exceeds a limit", i)
		}
		last = rec.Key
	}

	if l.Len() == 0 {
		return l
	}
	l.dropped = fsm.Time(r.Varint())
	for _, s := range l.streams.Items() {
		s.dropped = fsm.Time(r.Varint()) // no clone shares it yet
	}
	return l
}
