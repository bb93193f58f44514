package audit

import (
	"math"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// MaxPage is the largest Query.Limit.
const MaxPage = 1001

// Query selects records. A field that is zero selects all.
type Query struct {
	Hunt      fsm.HuntRef // incarnation 0 selects all hunts that have had the id
	HuntsOnly bool        // excludes acts on the cluster
	Action    string      // an action, or its noun
	Target    string
	Actor     string   // a role, or the id of a token or node
	Since     fsm.Time // selects acts from this time on
	Before    Key      // selects older acts
	Limit     int      // 1 to MaxPage
}

func (q *Query) covers(h fsm.HuntRef) bool {
	return (!q.HuntsOnly || h.ID != "") && (q.Hunt.ID == "" || q.Hunt.ID == h.ID) &&
		(q.Hunt.Incarnation == 0 || q.Hunt.Incarnation == h.Incarnation)
}

func (q *Query) matches(rec *Record) bool {
	noun, _, _ := strings.Cut(rec.Action, ".")
	anyOf := func(want string, values ...string) bool { return want == "" || slices.Contains(values, want) }
	return q.covers(rec.Hunt) && anyOf(q.Action, rec.Action, noun) && anyOf(q.Target, rec.Target) &&
		anyOf(q.Actor, rec.Actor.Role, rec.Actor.Token, string(rec.Actor.Node))
}

// Page is the result of a Query.
type Page struct {
	Records []Record // newest first
	// Dropped is the time of the latest dropped record that may have concerned the query's hunts,
	// if it is not before Query.Since, and otherwise 0. All later records are present.
	Dropped fsm.Time
}

// List returns the newest records that q selects. It may scan the whole log.
func (l *Log) List(q *Query) (p Page) {
	if l.records == nil {
		return p
	}
	from := Record{Act: Act{Key: q.Before}}
	if q.Before == (Key{}) {
		from.At = math.MaxInt64
	}
	l.records.Descend(&from, func(rec *Record) bool {
		if rec.At < q.Since {
			return false
		}
		if rec.Key != q.Before && q.matches(rec) {
			p.Records = append(p.Records, *rec)
		}
		return len(p.Records) < q.Limit
	})
	p.Dropped = l.dropped
	l.streams.Scan(func(s stream) bool {
		if q.covers(s.hunt) {
			p.Dropped = max(p.Dropped, s.dropped)
		}
		return true
	})
	if p.Dropped < q.Since {
		p.Dropped = 0
	}
	return p
}

// Merge combines the pages that several logs returned for one query. The records of an act that
// reached several partitions become one.
func Merge(pages []Page, limit int) (out Page) {
	var all []Record
	for _, p := range pages {
		all = append(all, p.Records...)
		out.Dropped = max(out.Dropped, p.Dropped)
	}
	slices.SortStableFunc(all, func(a, b Record) int { return b.Compare(a.Key) })
	for _, rec := range all {
		if n := len(out.Records); n > 0 && out.Records[n-1].Key == rec.Key {
			sum := &out.Records[n-1]
			sum.Count = sum.Count + rec.Count
			sum.Last = max(sum.Last, rec.Last)
		} else if n < limit {
			out.Records = append(out.Records, rec)
		}
	}
	return out
}

// Append encodes q for another node. The encoding is never stored.
func (q *Query) Append(w *wire.Writer) {
	w.String(string(q.Hunt.ID))
	w.Uvarint(uint64(q.Hunt.Incarnation))
	w.Bool(q.HuntsOnly)
	w.String(q.Action)
	w.String(q.Target)
	w.String(q.Actor)
	w.Varint(int64(q.Since))
	w.Varint(int64(q.Before.At))
	w.String(q.Before.ID)
	w.Uvarint(uint64(q.Limit))
}

// ReadQuery decodes what Query.Append wrote.
func ReadQuery(r *wire.Reader) *Query {
	return &Query{
		Hunt: readHunt(r), HuntsOnly: r.Bool(), Action: text(r), Target: text(r), Actor: text(r),
		Since: fsm.Time(r.Varint()), Before: Key{fsm.Time(r.Varint()), text(r)}, Limit: r.Int(MaxPage),
	}
}

// Append encodes p for another node. The encoding is never stored.
func (p Page) Append(w *wire.Writer) {
	w.Varint(int64(p.Dropped))
	w.Uvarint(uint64(len(p.Records)))
	for i := range p.Records {
		p.Records[i].append(w)
	}
}

// ReadPage decodes what Page.Append wrote.
func ReadPage(r *wire.Reader) Page {
	p := Page{Dropped: fsm.Time(r.Varint())}
	for range r.Count(MaxPage) {
		p.Records = append(p.Records, readRecord(r))
	}
	return p
}
