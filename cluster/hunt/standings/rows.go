package standings

import (
	"iter"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// Rows travel in two hops: from each partition's leader to the hunt's aggregator, and from there to the nodes
// that serve the hunt. In both, the sender numbers its changes in a rowLog, and the receiver's mirror asks for
// those after its position. Both are soft state: a position in another log yields all rows.

const (
	// maxDeltaBytes keeps a delta within one message between nodes.
	maxDeltaBytes = 2 << 20
	// rowBytes bounds the encoding of a row without its strings, and estimates its memory.
	rowBytes = 256
	// A log remembers minRemoved removed rows, or as many as it has live rows if those are more.
	minRemoved = 1024
	// maxEncodedDeltas bounds the encodings that a log keeps. A further delta is encoded for each mirror that needs it.
	maxEncodedDeltas = 4
)

// position is a point in a rowLog: the log's identity, and the number of changes up to that point.
type position struct {
	Log uint64 `cbor:"1,keyasint,omitempty"` // random
	Seq uint64 `cbor:"2,keyasint,omitempty"`
}

// summary is what standings have besides their rows; see view.Page. It is immutable.
type summary struct {
	Version uint64            `cbor:"1,keyasint,omitempty"`
	AsOf    fsm.Time          `cbor:"2,keyasint,omitempty"`
	Solves  []view.ClueSolves `cbor:"4,keyasint,omitempty"`
}

// size estimates the memory of the summary, and of the clue values that derive from it.
func (s *summary) size() (bytes int) {
	const solveBytes = 256
	for _, clue := range s.Solves {
		bytes += solveBytes * (1 + len(clue.First))
	}
	return bytes
}

// delta holds the changes from a mirror's position to End.
type delta struct {
	End     position     `cbor:"1,keyasint,omitempty"`
	More    bool         `cbor:"2,keyasint,omitempty"` // the mirror is inconsistent until a delta without it
	Rows    []view.Row   `cbor:"3,keyasint,omitempty"`
	Removed []fsm.TeamID `cbor:"4,keyasint,omitempty"`
	Summary *summary     `cbor:"5,keyasint,omitempty"` // nil if it is unchanged

	// encoded, if it is set, replaces all other fields. A delta that was received has only this until a mirror needs
	// its rows, so a relay can pass it on cheaply. See also rowLog.encodedSince.
	encoded []byte `cbor:"-"`
}

// fields returns d as a type without the methods for CBOR.
func (d *delta) fields() any {
	type fields delta
	return (*fields)(d)
}

// MarshalCBOR implements cbor.Marshaler.
func (d *delta) MarshalCBOR() ([]byte, error) {
	if d.encoded != nil {
		return d.encoded, nil
	}
	return wire.Marshal(d.fields()), nil
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (d *delta) UnmarshalCBOR(data []byte) error {
	d.encoded = slices.Clone(data)
	return nil
}

// decode replaces d.encoded by the other fields.
func (d *delta) decode() error {
	data := d.encoded
	if data == nil {
		return nil
	}
	d.encoded = nil
	return wire.Unmarshal(data, d.fields())
}

// rowLog holds rows in the order of their last change. It is safe for concurrent use, and the zero value is empty.
type rowLog struct {
	mu         sync.Mutex
	end        position
	summary    *summary
	summarySeq uint64
	byTeam     map[fsm.TeamID]*logEntry
	bySeq      ordered.Map[uint64, *logEntry]
	pass       uint64 // counts the calls of replace
	removed    int    // entries without a row
	bytes      int

	encoded map[position][]byte // deltas since the last update, by where they start
}

type logEntry struct {
	row     *view.Row // only Team is set if it was removed
	removed bool
	seq     uint64
	pass    uint64 // the last call of replace that had the row
}

func sizeOf(r *view.Row) int {
	return rowBytes + len(r.Team) + len(r.Name) + len(r.Division) + len(r.Categories)
}

// rowChanges yields teams with their rows, and with nil if they have none. A row may be the same as before.
// A log keeps the rows that it gets, so they must be immutable.
type rowChanges = iter.Seq2[fsm.TeamID, *view.Row]

// update records the changes of some rows. It takes time linear in their number.
func (l *rowLog) update(s *summary, changes rowChanges) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record(s, changes)
	l.limitTombstones()
}

// replace is update for all rows: it removes those that are not among them.
func (l *rowLog) replace(s *summary, all rowChanges) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.pass++
	l.record(s, all)
	for team, e := range l.byTeam {
		if e.pass != l.pass {
			l.remove(team)
		}
	}
	l.limitTombstones()
}

// record appends the summary and the rows that differ from the last ones, and marks all given rows as present.
func (l *rowLog) record(s *summary, changes rowChanges) {
	if l.byTeam == nil {
		l.end.Log = rand.Uint64() | 1 // never 0, the log of an empty mirror
		l.byTeam = map[fsm.TeamID]*logEntry{}
		l.bySeq = ordered.NewMap[uint64, *logEntry]()
		l.encoded = map[position][]byte{}
	}

	clear(l.encoded)
	if !reflect.DeepEqual(s, l.summary) {
		l.end.Seq++
		l.summary = s
		l.summarySeq = l.end.Seq
	}

	for team, row := range changes {
		if row == nil {
			l.remove(team)
			continue
		}
		e := l.byTeam[team]
		if e == nil || e.removed || *e.row != *row {
			e = l.put(logEntry{row: row})
		}
		e.pass = l.pass
	}
}

// remove replaces a team's row, if it has one, with a tombstone, from which mirrors learn of the removal.
func (l *rowLog) remove(team fsm.TeamID) {
	if e := l.byTeam[team]; e != nil && !e.removed {
		l.put(logEntry{row: &view.Row{Place: view.Place{Team: team}}, removed: true})
	}
}

// limitTombstones drops all tombstones once there are too many. The log then takes a new identity, so that every
// mirror starts afresh.
func (l *rowLog) limitTombstones() {
	if l.removed <= max(len(l.byTeam)-l.removed, minRemoved) {
		return
	}

	l.end.Log = rand.Uint64() | 1
	for team, e := range l.byTeam {
		if e.removed {
			l.delete(team)
		}
	}
}

// put appends e to the log, in place of the team's previous entry.
func (l *rowLog) put(e logEntry) *logEntry {
	l.delete(e.row.Team)
	l.end.Seq++
	e.seq = l.end.Seq
	l.byTeam[e.row.Team] = &e
	l.bySeq.Set(e.seq, &e)
	l.bytes += sizeOf(e.row)
	if e.removed {
		l.removed++
	}
	return &e
}

func (l *rowLog) delete(team fsm.TeamID) {
	if old := l.byTeam[team]; old != nil {
		delete(l.byTeam, team)
		l.bySeq.Delete(old.seq)
		l.bytes -= sizeOf(old.row)
		if old.removed {
			l.removed--
		}
	}
}

// since returns the next changes after a position. It takes time linear in their number.
func (l *rowLog) since(from position) delta {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.collect(from)
}

// encodedSince is like since, but the delta is encoded. The nodes that follow a hunt ask in step, so a changed row is
// encoded once and not for each node.
func (l *rowLog) encodedSince(from position) delta {
	l.mu.Lock()
	defer l.mu.Unlock()

	encoded, known := l.encoded[from]
	if !known {
		encoded = wire.Marshal(new(l.collect(from)).fields())
		if l.encoded != nil && len(l.encoded) < maxEncodedDeltas {
			l.encoded[from] = encoded
			time.AfterFunc(maxRefreshInterval, func() { l.dropEncoded(from) }) // size does not count it
		}
	}
	return delta{encoded: encoded}
}

func (l *rowLog) dropEncoded(from position) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.encoded, from)
}

// collect returns the next changes after a position. It requires l.mu.
func (l *rowLog) collect(from position) delta {
	// A position in another log, such as that of a previous leader, says nothing about this one.
	if from.Log != l.end.Log {
		from.Seq = 0
	}
	d := delta{End: l.end}
	if l.summarySeq > from.Seq {
		d.Summary = l.summary
	}
	if l.bySeq == nil {
		return d
	}

	size := 0
	l.bySeq.Ascend(from.Seq+1, func(seq uint64, e *logEntry) bool {
		size += sizeOf(e.row)
		switch {
		case size > maxDeltaBytes:
			d.End.Seq = seq - 1
			d.More = true
		case e.removed:
			d.Removed = append(d.Removed, e.row.Team)
		default:
			d.Rows = append(d.Rows, *e.row)
		}
		return !d.More
	})
	return d
}

func (l *rowLog) size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.summary == nil {
		return l.bytes
	}
	return l.bytes + l.summary.size()
}

// mirror is a copy of a rowLog's rows, which are immutable. The zero value is empty.
type mirror struct {
	at      position
	summary summary
	byTeam  ordered.Map[fsm.TeamID, *view.Row]
	bytes   int
}

// rowObserver is called for each change of a mirror. before is nil for a new row, and after for a removed one.
type rowObserver func(before, after *view.Row)

// sync applies deltas until it has the last one. After an error the mirror may be inconsistent, and the next
// call continues.
func (m *mirror) sync(next func(position) (delta, error), changed rowObserver) error {
	if m.byTeam == nil {
		m.byTeam = ordered.NewMap[fsm.TeamID, *view.Row]()
	}

	for {
		d, err := next(m.at)
		if err == nil {
			err = d.decode()
		}
		if err != nil {
			return err
		}
		m.apply(&d, changed)
		if !d.More {
			return nil
		}
	}
}

func (m *mirror) size() int { return m.bytes + m.summary.size() }

func (m *mirror) apply(d *delta, changed rowObserver) {
	// A delta from another log starts at that log's beginning, and does not name the rows that it lacks.
	removed := d.Removed
	if d.End.Log != m.at.Log {
		removed = m.byTeam.Keys()
	}

	m.at = d.End
	if d.Summary != nil {
		m.summary = *d.Summary
	}

	for _, team := range removed {
		if before, found := m.byTeam.Delete(team); found {
			m.bytes -= sizeOf(before)
			changed(before, nil)
		}
	}
	for _, row := range d.Rows { // a copy, so that one row does not keep a whole delta in memory
		before, found := m.byTeam.Set(row.Team, &row)
		if found {
			m.bytes -= sizeOf(before)
		}
		m.bytes += sizeOf(&row)
		changed(before, &row)
	}
}
