package partition

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/feature"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// A snapshot is snapshotMagic followed by frames, each prefixed with its length
// as a u32:
//
//	header  feature level u8 (0 before Init), tagged snapshotHeader
//	hunt    tagged huntHeader
//	team    id string, journal bytes, a tagged Cell for each of its cells
//	blob    tagged Blob
//	notice  tagged fsm.Notice
//	entry   a log entry of one command; only in the backlog of a quarantined hunt
//	stub    tagged stubHeader
//	audit   see audit.Log.Append
//	act     tagged audit.Record; one for each unsettled act
//	split   id u64; only if splitting, and followed by the frames of the outgoing state
//
// Hunts are ordered by id. Each hunt is followed by its teams in the order of their ids, by its blobs in the order of
// hash and team, and by its notices. Equal states therefore have equal snapshots. The stubs of unloaded hunts follow
// all hunts, likewise in order and each with its blobs. A quarantined hunt is written as its base, followed by its
// backlog. Checksums are the store's job.
//
// A stub is what remains in memory of an idle hunt that was moved to a file. A hunt is quarantined after its game has
// panicked: its base is its state before the panic, and its backlog is the commands since. The outgoing state is the
// teams that an unfinished split is moving to a new partition.
const snapshotMagic = "cairn partition 1\n"

type snapshotHeader struct {
	Info      Info   `cbor:"1,keyasint,omitempty"`
	Hunts     uint64 `cbor:"2,keyasint,omitempty"`
	Splitting bool   `cbor:"3,keyasint,omitempty"`
	Stubs     uint64 `cbor:"4,keyasint,omitempty"`
	Unsettled uint32 `cbor:"5,keyasint,omitempty"`
}

// huntHeader has the fields of a hunt in a snapshot. If Incarnation is 0, only a deletion is remembered, and all later
// fields are zero.
type huntHeader struct {
	ID          fsm.HuntID      `cbor:"1,keyasint,omitempty"`
	Deleted     fsm.Incarnation `cbor:"2,keyasint,omitempty"`
	Deletion    uint64          `cbor:"3,keyasint,omitempty"`
	Incarnation fsm.Incarnation `cbor:"4,keyasint,omitempty"`
	Now         fsm.Time        `cbor:"5,keyasint,omitempty"`
	Version     uint64          `cbor:"6,keyasint,omitempty"`
	Rules       []byte          `cbor:"7,keyasint,omitempty"`
	State       []byte          `cbor:"8,keyasint,omitempty"`
	ShareOffset int64           `cbor:"9,keyasint,omitempty"`
	Teams       uint32          `cbor:"10,keyasint,omitempty"` // frames that follow
	Blobs       uint32          `cbor:"11,keyasint,omitempty"` // likewise
	Layout      fsm.Layout      `cbor:"12,keyasint,omitempty"`

	Backlog uint32    `cbor:"13,keyasint,omitempty"` // frames that follow the notices
	Slots   fsm.Range `cbor:"14,keyasint,omitempty"` // of the partition before the backlog
	Notices uint32    `cbor:"15,keyasint,omitempty"` // frames that follow the blobs
}

// Size limits of frames.
const (
	maxHeaderFrame = 1 << 10
	maxHuntFrame   = MaxRules + MaxState + 4<<10
	maxBlobFrame   = MaxBlobLocation + 1<<10
	maxNoticeFrame = fsm.MaxNotice + 1<<10
	maxTeamFrame   = MaxJournal + maxAllCells + 1<<10
)

// Frozen is an immutable copy of a machine's durable state. It is safe for
// concurrent use, also while the machine applies entries.
type Frozen struct {
	info  Info
	level feature.Level
	hunts []frozenHunt
	stubs ordered.Set[stubByID]
	audit audit.Log

	unsettled []audit.Record

	split    uint64
	outgoing *Frozen // nil unless a split is unfinished
}

type frozenHunt struct {
	id                   fsm.HuntID
	deleted, incarnation fsm.Incarnation
	version              uint64
	now                  fsm.Time
	deletion             uint64
	shareOffset          int64
	layout               fsm.Layout
	rules, state         []byte
	notices              fsm.Notices
	teams                []frozenTeam      // in any order; WriteTo sorts them, which need not delay Apply
	blobs                ordered.Set[Blob] // nil if incarnation is 0
	quarantine           *quarantine       // if it is set, it is written instead
}

type frozenTeam struct {
	id    fsm.TeamID
	log   []byte
	cells *cells
}

// Freeze returns an immutable copy of the current state, from which a snapshot can be written while Apply goes on.
// Journals only grow, so Freeze copies no journal, and only notes the length of each. It needs exclusive access.
func (m *Machine) Freeze() *Frozen {
	f := m.view()
	f.audit = m.audit.Clone()
	f.stubs = ordered.Clone(m.stubs.byID)
	for i := range f.hunts {
		if h := &f.hunts[i]; h.blobs != nil {
			h.blobs = ordered.Clone(h.blobs)
		}
	}
	return f
}

// view returns the current state like Freeze, but without cloning the B-trees, which counts as a write. view therefore
// needs no exclusive access, and its result is valid only until the next Apply.
func (m *Machine) view() *Frozen {
	f := &Frozen{info: m.info, level: m.level, audit: m.audit, hunts: make([]frozenHunt, 0, m.hunts.Len())}
	f.stubs = m.stubs.byID
	f.unsettled = m.unsettled
	if m.outgoing != nil {
		f.split = m.outgoing.split
		f.outgoing = m.outgoing.frozen
	}

	m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
		f.hunts = append(f.hunts, h.view(id))
		return true
	})
	return f
}

// view returns the durable state of a hunt, which is valid until the next Apply.
func (h *hunt) view(id fsm.HuntID) frozenHunt {
	fh := h.viewWithoutState(id)
	if h.state != nil {
		fh.state = h.state.State()
	}
	if h.quarantine != nil {
		fh.quarantine = new(*h.quarantine)
		fh.quarantine.base.deleted = h.deleted // deletions are never postponed
	}
	return fh
}

// viewWithoutState is view without the game's Hunt.State and without the quarantine. It does not call the game, so it
// also works after the game has panicked.
func (h *hunt) viewWithoutState(id fsm.HuntID) frozenHunt {
	fh := frozenHunt{id: id, deleted: h.deleted, incarnation: h.incarnation, version: h.version, rules: h.rules}
	fh.deletion = h.deletion
	fh.shareOffset = h.shareOffset
	fh.layout = h.layout
	if h.incarnation != 0 {
		fh.now = h.now
		fh.notices = h.notices
		fh.blobs = h.blobs.refs
		fh.teams = make([]frozenTeam, 0, len(h.teams))
		for id, j := range h.teams {
			fh.teams = append(fh.teams, frozenTeam{id, j.log, j.cells})
		}
	}
	return fh
}

// Info returns the partition's identity.
func (f *Frozen) Info() Info { return f.info }

// Blobs yields the references of all hunts, including the state files of unloaded hunts. It omits the references that
// an unfinished split is moving out.
func (f *Frozen) Blobs() iter.Seq2[fsm.HuntRef, Blob] {
	return func(yield func(fsm.HuntRef, Blob) bool) {
		more := true
		for i := 0; more && i < len(f.hunts); i++ {
			if h := &f.hunts[i]; h.blobs != nil {
				h.blobs.Scan(func(b Blob) bool {
					more = yield(fsm.HuntRef{ID: h.id, Incarnation: h.incarnation}, b)
					return more
				})
			}
		}
		if more {
			blobsOfStubs(f.stubs)(yield)
		}
	}
}

// Hash returns the SHA-256 of the machine's snapshot. It encodes the whole state, and must not run concurrently with
// Apply. To let Apply go on meanwhile, hash the result of Freeze.
func (m *Machine) Hash() [sha256.Size]byte { return m.view().Hash() }

// Hash returns the SHA-256 of what WriteTo writes.
func (f *Frozen) Hash() (sum [sha256.Size]byte) {
	h := sha256.New()
	if _, err := f.WriteTo(h); err != nil {
		panic("partition: writing to a hash: " + err.Error())
	}
	h.Sum(sum[:0])
	return sum
}

// WriteTo streams the snapshot to w. It returns the number of bytes written and
// w's first error.
func (f *Frozen) WriteTo(w io.Writer) (int64, error) {
	s := &snapshotWriter{out: bufio.NewWriterSize(w, 64<<10)}
	s.write([]byte(snapshotMagic))
	s.state(f)
	if f.outgoing != nil {
		s.w.U64(f.split)
		s.frame(nil)
		s.state(f.outgoing)
	}
	if s.err == nil {
		s.err = s.out.Flush()
	}
	return s.n, s.err
}

type snapshotWriter struct {
	out    *bufio.Writer
	w      wire.Writer // the current frame
	length [4]byte
	n      int64
	err    error
}

func (s *snapshotWriter) write(b []byte) {
	if s.err == nil {
		_, s.err = s.out.Write(b)
		s.n += int64(len(b))
	}
}

// frame writes s.w followed by tail, which is not copied, as one frame.
func (s *snapshotWriter) frame(tail []byte) {
	binary.LittleEndian.PutUint32(s.length[:], uint32(len(s.w.B)+len(tail)))
	s.write(s.length[:])
	s.write(s.w.B)
	s.write(tail)
	s.w.B = s.w.B[:0]
}

func (s *snapshotWriter) state(f *Frozen) {
	s.w.U8(uint8(f.level))
	s.w.Tagged(snapshotHeader{
		Info:      f.info,
		Hunts:     uint64(len(f.hunts)),
		Splitting: f.outgoing != nil,
		Stubs:     uint64(f.stubs.Len()),
		Unsettled: uint32(len(f.unsettled)),
	})
	s.frame(nil)
	for i := range f.hunts {
		s.hunt(&f.hunts[i])
	}
	s.stubs(f.stubs)
	f.audit.Append(&s.w)
	s.frame(nil)
	for _, rec := range f.unsettled {
		s.w.Tagged(rec)
		s.frame(nil)
	}
}

func (s *snapshotWriter) hunt(h *frozenHunt) {
	var q quarantine
	if h.quarantine != nil {
		q = *h.quarantine
		h = &q.base
	}

	header := huntHeader{
		ID:          h.id,
		Deleted:     h.deleted,
		Deletion:    h.deletion,
		Incarnation: h.incarnation,
		Now:         h.now,
		Version:     h.version,
		Rules:       h.rules,
		State:       h.state,
		ShareOffset: h.shareOffset,
		Teams:       uint32(len(h.teams)),
		Layout:      h.layout,
		Backlog:     uint32(len(q.backlog)),
		Slots:       q.slots,
		Notices:     uint32(len(h.notices)),
	}
	if h.incarnation != 0 {
		header.Blobs = uint32(h.blobs.Len())
	}
	s.w.Tagged(header)
	s.frame(nil)
	if h.incarnation == 0 {
		return
	}

	// Other goroutines may read the same Frozen, so the teams are sorted in a copy.
	teams := slices.Clone(h.teams)
	slices.SortFunc(teams, func(a, b frozenTeam) int { return cmp.Compare(a.id, b.id) })
	for _, t := range teams {
		s.team(t)
	}

	h.blobs.Scan(func(b Blob) bool {
		s.w.Tagged(b)
		s.frame(nil)
		return s.err == nil
	})
	for _, n := range h.notices {
		s.w.Tagged(n)
		s.frame(nil)
	}
	for _, entry := range q.backlog {
		s.frame(entry)
	}
}

func (s *snapshotWriter) team(t frozenTeam) {
	s.w.String(string(t.id))
	// Without cells, the journal ends the frame, and is written without being copied.
	if t.cells == nil {
		s.w.Uvarint(uint64(len(t.log)))
		s.frame(t.log)
		return
	}
	s.w.Bytes(t.log)
	for _, c := range t.cells.list {
		s.w.Tagged(c)
	}
	s.frame(nil)
}
