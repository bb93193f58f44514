package partition

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/feature"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// A hunt is installed once the partition has its rules. An incarnation tells apart hunts that have had the same id. An
// installed hunt is in one of three conditions: loaded, with its state in memory; unloaded to a file because it is
// idle, with only a stub in memory; or quarantined because the game has panicked, with its commands postponed. A hunt
// is small while all of its teams live in one slot, its home slot.

// Machine is the state of one partition. Apply, Freeze and AdoptStateFile need exclusive access, and so do the methods
// that say so; all other methods may run concurrently with each other.
//
// Invariants, verified by Check:
//
//  1. The slot of every team, and of every blob's Team, is in the partition's range.
//  2. A hunt's installed incarnation is later than its deleted incarnation.
//  3. A journal is not empty, and has at most one record per kind and idempotency key.
//  4. The game's state equals the fold of the journals under the installed rules.
//  5. Memory that a Frozen reads is never written again.
//  6. The slots of an outgoing state follow the partition's, and that state has no outgoing state of its own.
//  7. A small hunt is installed only if its home slot is in the range.
//  8. An id is in at most one of hunts and stubs, and only a small hunt has a stub.
//  9. A hunt has notices only if its home slot is in the range.
type Machine struct {
	conf  Config
	info  Info
	level feature.Level // the highest of all entries since Init; 0 before it
	hunts ordered.Map[fsm.HuntID, *hunt]
	stubs stubs     // the unloaded hunts
	audit audit.Log // outlives hunts and teams

	unsettled []audit.Record // see settle.go
	outgoing  *outgoing      // nil unless a split is unfinished

	stamp     fsm.Time // of the last command; not part of the state
	changes   []Change // of the last entry; not part of the state
	released  []*Stub  // by the last entry; not part of the state
	discarded bool     // by the last entry; not part of the state
	spreads   int      // see Spreads
	acts      actRun   // of the current entry

	quarantineChanges int         // see QuarantineChanges
	subscribers       Subscribers // may be nil

	// These are reused to save allocations.
	cmds []Timed // of the current entry
	tx   Tx      // of the current command
	undo undoLog // likewise
}

// Info identifies a partition.
type Info struct {
	Initialized bool            `cbor:"-"` // Init was applied; until then the other fields are zero
	Partition   fsm.PartitionID `cbor:"1,keyasint,omitempty"`
	Range       fsm.Range       `cbor:"2,keyasint,omitempty"`
	Epoch       uint64          `cbor:"3,keyasint,omitempty"`
}

// hunt is what the partition knows about one hunt id: the installed incarnation, if any, and the latest deleted
// incarnation.
type hunt struct {
	deleted     fsm.Incarnation // the latest deleted incarnation, or 0
	deletion    uint64          // orders the hunts that are not installed; see maxDeleted
	incarnation fsm.Incarnation // the installed incarnation; if 0, the fields below are zero
	version     uint64          // of the rules
	rules       []byte
	layout      fsm.Layout
	now         fsm.Time                // log time; see time.go
	teams       map[fsm.TeamID]*Journal // nothing may depend on the order of iteration
	bytes       int64                   // of all journals
	shareOffset int64                   // added to the slots' share of the budget; 0 in sum over all partitions
	state       Hunt
	blobs       *blobs
	notices     fsm.Notices
	stub        *Stub       // set only in a result of Machine.hunt
	quarantine  *quarantine // if it is set, the hunt has no state and no teams
}

// Config is what a machine needs besides its log.
type Config struct {
	Game Game
	// OnPanic, if set, makes a panic of the game quarantine its hunt; see quarantine.go. OnPanic is called before the
	// stack is unwound, and must not use the machine. If OnPanic is nil, the panic propagates, as tests and rehearsals
	// need.
	OnPanic func(hunt fsm.HuntID, cause any)
}

// New returns an empty machine for the game g. It has no Config.OnPanic, so a panic of the game propagates.
func New(g Game) *Machine { return Config{Game: g}.New() }

// New returns the state that precedes the first entry of a log.
func (c Config) New() *Machine {
	return &Machine{conf: c, hunts: ordered.NewMap[fsm.HuntID, *hunt](), stubs: newStubs()}
}

// Apply applies a log entry and returns one Result per command, in order. It
// does not retain the entry.
//
// A command that breaks a rule is rejected in its Result. An error of Apply itself means that the entry is corrupt or
// was written by a later release. Part of the entry may then have been applied, and the replica must stop.
func (m *Machine) Apply(entry []byte) ([]Result, error) {
	cmds, err := decode(entry, m.cmds)
	if err != nil {
		return nil, fmt.Errorf("decoding an entry: %w", err)
	}
	defer clear(cmds) // they refer to the entry
	m.cmds = cmds[:0]
	clear(m.changes) // they refer to the previous entry
	m.changes = m.changes[:0]
	m.released = nil
	m.discarded = false

	results := make([]Result, len(cmds))
	for i := range cmds {
		m.stamp = cmds[i].Now
		if results[i], err = m.applyOrQuarantine(&cmds[i].Command); err != nil {
			return nil, fmt.Errorf("applying command %d of %d: %w", i+1, len(cmds), err)
		}

		// Erasing a team invalidates its token, so a command that the team sends afterwards is rejected. But the log
		// entry still holds that player's data, which must be purged from the log like the erased data.
		if rejected := results[i].Err; rejected != nil && rejected.Kind == fsm.Unauthenticated {
			m.discarded = true
		}
	}
	m.flushActs()

	if invariants && m.quarantineChanges == 0 {
		if err := m.Check(); err != nil {
			panic(fmt.Sprintf("partition: invariant violated: %v", err))
		}
	}
	return results, nil
}

// Discarded reports whether the last entry removed data from the state, for example by erasing a team or deleting a
// hunt. The log up to that entry, and earlier snapshots, still hold the data, and need to be purged.
func (m *Machine) Discarded() bool { return m.discarded }

// apply applies one command. A rejection is part of the result, and an error is fatal; see Apply.
func (m *Machine) apply(c *Command) (res Result, fatal error) {
	if m.info.Initialized {
		m.level = max(m.level, c.Level)
	}

	switch {
	case c.Kind == KindInit:
		return applyBody(c, func(info Info) Result { return Result{Err: m.init(info, c.Level)} })
	case !m.info.Initialized:
		res.Err = errUninitialized()
	case c.Kind == KindSettleAct: // it changes no hunt, so a quarantine does not postpone it
		return applyBody(c, m.settleAct)
	case c.Kind != KindDeleteHunt && m.IsQuarantined(c.Ref()):
		return m.postpone(c)
	case c.Kind == KindInstallHunt:
		res, fatal = m.applyInstall(c)
		res.Slots = m.info.Range
	case c.Kind == KindDeleteHunt:
		res.Err = m.delete(c)
		res.Slots = m.info.Range
	case c.Kind == KindSplit:
		return applyBody(c, func(body splitBody) Result { return Result{Err: m.split(body)} })
	case c.Kind == KindFinishSplit:
		return applyBody(c, m.finishSplit)
	case c.Kind == KindUnload:
		return applyBody(c, func(body unloadBody) Result { return Result{Err: m.unload(c.Ref(), body)} })
	case c.Kind == KindLoad:
		return m.applyLoad(c)
	case c.Kind == KindConsistencyCheck:
		res.ConsistencyCheck = true
	default:
		return m.execute(c)
	}
	return res, fatal
}

// applyBody decodes the body of c as a T, and returns the result of calling apply with it.
//
// An unknown field is a fatal error: a replica of a later release may accept the command, so rejecting it here would
// make the replicas diverge. A body that is malformed in another way is rejected as Internal, because every release
// rejects it.
func applyBody[T any](c *Command, apply func(T) Result) (res Result, fatal error) {
	var body T
	switch err := wire.UnmarshalStrict(c.Body, &body); {
	case errors.Is(err, wire.ErrUnknownField):
		fatal = err
	case err != nil:
		res.Err = fsm.Errorf(fsm.Internal, "malformed command")
	default:
		res = apply(body)
	}
	return res, fatal
}

func errUninitialized() *fsm.Error {
	return &fsm.Error{
		Kind: fsm.Unavailable, After: 100 * time.Millisecond,
		Msg: "the partition is not initialized yet; the request was not applied",
	}
}

func (m *Machine) init(info Info, level feature.Level) *fsm.Error {
	if m.info.Initialized {
		return fsm.Errorf(fsm.Conflict, "partition %d is already initialized", m.info.Partition)
	}
	if info.Range.First > info.Range.Last {
		return fsm.Errorf(fsm.Invalid, "invalid slot range %d to %d", info.Range.First, info.Range.Last)
	}
	info.Initialized = true
	m.info = info
	m.level = level
	return nil
}

// hunt returns the state of a hunt id, and never nil. For an unknown id it returns a new zero value. For an unloaded
// hunt it returns a temporary value that has only what the hunt's stub knows. Changing either of those values does not
// change the machine.
func (m *Machine) hunt(id fsm.HuntID) *hunt {
	if h, ok := m.hunts.Get(id); ok {
		return h
	}
	if s := m.stubs.get(id); s != nil {
		return &hunt{deleted: s.deleted, incarnation: s.Hunt.Incarnation, version: s.Version, layout: s.layout, stub: s}
	}
	return &hunt{}
}

func (m *Machine) applyInstall(c *Command) (Result, error) {
	var fatalInstall error
	res, fatal := applyBody(c, func(in Installation) (res Result) {
		res.Err, fatalInstall = m.install(c, in)
		return res
	})
	return res, errors.Join(fatal, fatalInstall)
}

// install applies an InstallHunt, whose comment lists the outcomes. Several nodes may send the same installation, so
// the command may arrive late or more than once.
func (m *Machine) install(c *Command, in Installation) (rejected *fsm.Error, fatal error) {
	if err := validateHunt(c); err != nil {
		return err, nil
	}

	// h is a copy, so that a rejection leaves the stored hunt unchanged.
	h := *m.hunt(c.Hunt)
	switch {
	case c.Version == 0:
		return fsm.Errorf(fsm.Invalid, "hunt %s: versions start at 1", c.Hunt), nil
	case len(in.Rules) > MaxRules:
		return fsm.Errorf(fsm.Invalid, "hunt %s: the rules exceed %d bytes", c.Hunt, MaxRules), nil
	case !in.Layout.Valid():
		return fsm.Errorf(fsm.Internal, "hunt %s: malformed layout", c.Hunt), nil
	case c.Incarnation <= h.deleted, c.Incarnation < h.incarnation:
		return fsm.Errorf(fsm.Stale, "hunt %s: incarnation %d was deleted", c.Hunt, c.Incarnation), nil

	case c.Incarnation > h.incarnation && in.Layout.Small && !m.info.Range.Contains(in.Layout.Home):
		return nil, nil // a small hunt is installed only in its home partition

	case c.Incarnation > h.incarnation:
		// This partition may still have an earlier incarnation whose deletion has not arrived. Replacing it is safe,
		// because the controller reuses a hunt id only after deleting the hunt.
		m.discarded = m.discarded || h.incarnation != 0
		h = hunt{
			deleted:     h.deleted,
			incarnation: c.Incarnation,
			layout:      in.Layout,
			teams:       map[fsm.TeamID]*Journal{},
			blobs:       newBlobs(),
		}

	case c.Version < h.version:
		return fsm.Errorf(fsm.Stale, "hunt %s: version %d is older than the installed version %d",
			c.Hunt, c.Version, h.version), nil

	case h.stub != nil && (c.Version > h.version || !in.Layout.Small):
		return ErrUnloaded, nil

	case c.Version == h.version:
		// A hunt keeps its version when it spreads, so installing the same version again may bring a new layout.
		m.hunt(c.Hunt).layout = m.mergeLayouts(h.layout, in.Layout)
		return nil, nil
	}

	m.undo.begin(new(h))
	m.undo.saveState()
	if h.state == nil {
		if h.state, fatal = m.conf.Game(nil); fatal != nil {
			return nil, fatal
		}
	}

	h.layout = m.mergeLayouts(h.layout, in.Layout)
	isEdit := h.version != 0
	previousNotices := h.notices.End()
	previousTime := h.now
	previousRewind := h.state.LastRewind().Number
	h.advance(m.stamp)
	if rejected, fatal = h.state.Install(h.now, c.Version, in.Rules); rejected != nil || fatal != nil {
		return rejected, fatal
	}
	h.version = c.Version
	h.rules = bytes.Clone(in.Rules)

	// An operator repairs a log time that is ahead of the clock by a new version that carries a rewind.
	if r := h.state.LastRewind(); r.Number > previousRewind && r.Affects(previousTime) {
		// The rules are installed even if the rewind fails. The hunt's log time then remains ahead, and the replica
		// keeps running.
		if err := m.rewind(&h, r); err != nil {
			rejected = fsm.Errorf(fsm.Conflict, "the times of hunt %s cannot be moved: %v", c.Hunt, err)
		}
	}

	m.undo.end()
	m.releaseStub(c.Hunt) // of an earlier incarnation

	if isEdit && m.info.Range.Contains(h.layout.Home) {
		retimed := h.notices.End() != previousNotices
		m.changes = append(m.changes, Change{Hunt: c.Ref(), Seq: uint32(h.version), Edited: true, Notices: retimed})
	}

	// The id shares memory with the whole entry, so the state keeps a copy.
	m.setHunt(fsm.HuntID(strings.Clone(string(c.Hunt))), &h)
	return rejected, nil
}

func (m *Machine) delete(c *Command) *fsm.Error {
	if err := validateHunt(c); err != nil {
		return err
	}

	// The deletion is remembered even if the hunt was never installed here, so that a delayed installation is
	// rejected. A later incarnation is not affected.
	h := m.hunt(c.Hunt)
	h.deleted = max(h.deleted, c.Incarnation)
	if h.stub != nil && h.incarnation > c.Incarnation {
		stub := *h.stub
		stub.deleted = h.deleted
		m.stubs.set(&stub)
		return nil
	}

	m.releaseStub(c.Hunt)
	if h.incarnation <= c.Incarnation && h.deletion == 0 {
		m.discarded = m.discarded || h.incarnation != 0
		h = &hunt{deleted: h.deleted, deletion: m.nextDeletion()}
	}
	m.setHunt(fsm.HuntID(strings.Clone(string(c.Hunt))), h)
	return nil
}

// maxDeleted limits the deleted hunts that are remembered in order to reject a delayed installation.
const maxDeleted = 4096

// nextDeletion returns the sequence number for a new deletion of a hunt, which is above that of every remembered
// deletion. If the partition already remembers maxDeleted deleted hunts, it forgets the hunt that was deleted first,
// to make room.
func (m *Machine) nextDeletion() uint64 {
	var (
		count  int
		oldest fsm.HuntID
		first  uint64 = math.MaxUint64
		last   uint64
	)
	m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
		if h.incarnation != 0 {
			return true
		}
		count++
		last = max(last, h.deletion)
		if h.deletion < first {
			oldest = id
			first = h.deletion
		}
		return true
	})

	if count >= maxDeleted {
		m.hunts.Delete(oldest)
	}
	return last + 1
}

func validateHunt(c *Command) *fsm.Error {
	switch {
	case !fsm.ValidID(string(c.Hunt)):
		return fsm.Errorf(fsm.Invalid, "%.64q is not a valid hunt id", c.Hunt)
	case c.Incarnation == 0:
		return fsm.Errorf(fsm.Invalid, "hunt %s: incarnations start at 1", c.Hunt)
	}
	return nil
}

// execute checks the envelope of a game, blob or notice command and passes it to its hunt.
//
// The engine handles two rejections itself. On Moved, the sender looks up the team's partition again. On Stale, the
// leader loads the hunt or installs the current rules, and then prepares and proposes the command again.
func (m *Machine) execute(c *Command) (Result, error) {
	h := m.hunt(c.Hunt)
	switch {
	case len(c.Hunt) > fsm.MaxID:
		return Result{Err: ErrMoved}, nil // no partition covers an overlong id
	case c.Incarnation <= h.deleted, c.Incarnation < h.incarnation:
		return Result{Err: fsm.Errorf(fsm.NotFound, "hunt %s no longer exists", c.Hunt)}, nil
	case c.Incarnation > h.incarnation:
		return Result{Err: fsm.Errorf(fsm.Stale, "hunt %s is not installed yet", c.Hunt)}, nil
	case len(c.Team) > fsm.MaxID || !m.info.Range.Contains(c.Slot(h.layout)):
		// The sender's table is out of date, or a split was committed while this command was queued.
		return Result{Err: ErrMoved}, nil
	case h.stub != nil:
		return Result{Err: ErrUnloaded}, nil
	case c.Kind == KindAddNotice:
		return applyBody(c, func(in NewNotice) Result { return m.addNotice(h, c, in) })
	case h.awaitsSpread(c):
		return Result{Err: ErrMoved}, nil
	case len(c.Key) > MaxKey:
		return Result{Err: fsm.Errorf(fsm.Invalid, "Idempotency-Key must have 1 to %d characters", MaxKey)}, nil
	case !c.ForTeam():
		return m.executeBlob(h, c)
	}

	m.undo.begin(h)
	h.advance(m.stamp)

	// The journal of an unknown team is stored only if the game appends a record to it.
	j, exists := h.teams[c.Team]
	if !exists {
		j = &Journal{team: fsm.TeamID(strings.Clone(string(c.Team)))}
	}

	// A known idempotency key marks a retry, which gets the result of the first attempt. The key is checked before the
	// version, because the first result stands even if the rules have changed since.
	if rec, known := j.Find(c.Kind, c.Key); known {
		res, fatal := h.state.Replay(c, rec)
		res.Replayed = res.Err == nil
		return res, fatal
	}

	// A guess is matched with the answers of one version before it is proposed. If an edit of the hunt was applied in
	// between, the match may be wrong.
	if c.Version != 0 && c.Version != h.version {
		return Result{
			Err: fsm.Errorf(fsm.Stale, "prepared for version %d, but version %d is installed", c.Version, h.version),
		}, nil
	}

	m.undo.saveTeam(j)
	m.tx = Tx{m: m, hunt: h, journal: j, cmd: c}
	res, fatal := h.state.Execute(h.now, c, &m.tx)
	if !exists && m.tx.changed {
		m.pin(h, c)
	}
	m.undo.end()

	m.recordAct(c, m.tx.changed)
	m.tx = Tx{}
	return res, fatal
}

// executeBlob applies a command that adds, removes or expires references to files.
func (m *Machine) executeBlob(h *hunt, c *Command) (Result, error) {
	m.undo.begin(h)
	if c.Kind == KindAddBlob && h.state.Deleted(c.Team) { // during its upload
		return Result{Err: fsm.Errorf(fsm.NotFound, "team %s has been deleted", c.Team)}, nil
	}

	m.undo.saveBlobs()
	before := h.blobs.refs.Len()
	res, fatal := h.blobs.apply(c, h.slotOf(c.Hunt, c.Team), h.usage(m.info.Range), m.level)
	if h.blobs.refs.Len() > before {
		m.pin(h, c)
	}
	m.undo.end()

	m.recordAct(c, h.blobs.refs.Len() != before)
	return res, fatal
}

// actRun counts consecutive commands of an entry that share an act, which is their description for the audit log. An
// import has many such commands, and thus updates the audit log only once per entry.
type actRun struct {
	act   *audit.Act // nil between entries
	count uint64
	last  fsm.Time
}

// recordAct counts c toward the audit record of its act. It does nothing if c has no act, or if changed is false
// because c had no effect. The count reaches the audit log when another act follows, or at the end of the entry.
func (m *Machine) recordAct(c *Command, changed bool) {
	if c.Act == nil || !changed {
		return
	}
	if c.Act != m.acts.act {
		m.flushActs()
	}
	m.acts = actRun{c.Act, m.acts.count + 1, m.stamp}
}

func (m *Machine) flushActs() {
	if run := m.acts; run.act != nil {
		m.audit.Add(*run.act, run.count, run.last)
	}
	m.acts = actRun{}
}

// MaxSteps estimates the worst case of applying c now, in the unit of Hunt.MaxSteps. It takes constant time. For an
// installation it returns math.MaxInt, because it does not decode the rules. It returns 0 for the machine's other
// commands, and if the hunt is not installed, is unloaded or is quarantined. The leader calls it before it proposes c,
// to schedule expensive commands apart from cheap commands.
func (m *Machine) MaxSteps(c *Command) int {
	if c.Kind == KindInstallHunt {
		return math.MaxInt
	}
	h, loaded := m.hunts.Get(c.Hunt)
	if !loaded || h.state == nil || !c.ForTeam() {
		return 0
	}

	j, exists := h.teams[c.Team]
	if !exists {
		j = new(Journal)
	}

	// After a panic the command counts as expensive. The estimate changes nothing, so it needs no quarantine.
	steps := math.MaxInt
	m.conf.panics(c.Hunt, func() { steps = h.state.MaxSteps(c, j) })
	return steps
}

// Audit returns a page of the partition's audit log.
func (m *Machine) Audit(q *audit.Query) audit.Page { return m.audit.List(q) }

// Game returns the game that the machine runs.
func (m *Machine) Game() Game { return m.conf.Game }

// Info returns the partition's identity.
func (m *Machine) Info() Info { return m.info }

// Installed describes the latest known incarnation of a hunt.
type Installed struct {
	Incarnation fsm.Incarnation
	Version     uint64 // 0 if Deleted, or if a quarantine has postponed the first installation
	Deleted     bool
}

// Installed describes the latest incarnation of a hunt that this partition knows, whether it is loaded, unloaded or
// deleted. It returns false if the hunt was never installed here and no deletion of it is remembered.
func (m *Machine) Installed(id fsm.HuntID) (Installed, bool) {
	h, ok := m.hunts.Get(id)
	switch {
	case !ok:
		if s := m.stubs.get(id); s != nil {
			return Installed{Incarnation: s.Hunt.Incarnation, Version: s.Version}, true
		}
		return Installed{}, false
	case h.incarnation == 0:
		return Installed{Incarnation: h.deleted, Deleted: true}, true
	}
	return Installed{Incarnation: h.incarnation, Version: h.version}, true
}

// Hunt returns the game's state for queries, or nil if that incarnation is not
// installed, is unloaded or is quarantined. The state must not be used concurrently with Apply.
func (m *Machine) Hunt(id fsm.HuntID, inc fsm.Incarnation) Hunt {
	h, ok := m.hunts.Get(id)
	if !ok || h.incarnation != inc || h.state == nil {
		return nil
	}
	return h.state.ForQueries()
}

// Derived returns the Journal.Derived of a team, or nil if the team has no journal here. Like the result of
// Machine.Hunt, the value must not be used concurrently with Apply.
func (m *Machine) Derived(ref fsm.HuntRef, team fsm.TeamID) any {
	if h, ok := m.hunts.Get(ref.ID); ok && h.incarnation == ref.Incarnation {
		if j, exists := h.teams[team]; exists {
			return j.Derived
		}
	}
	return nil
}

// Level returns the partition's feature level.
func (m *Machine) Level() feature.Level { return m.level }
