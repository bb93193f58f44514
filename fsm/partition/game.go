package partition

import "cairn/fsm"

// Game creates the state of one incarnation of a hunt. state is nil for a new
// hunt, and the result of [Hunt.State] when a snapshot is restored; it must not
// be retained.
type Game func(state []byte) (Hunt, error)

// Hunt is the game's state of one hunt in one partition. Its methods must be
// deterministic, as package fsm requires, and must copy the slices and strings
// that they retain from a command.
//
// A rejection is an *fsm.Error and leaves the state unchanged. A fatal error
// means that this release cannot interpret its input; it stops the replica.
// After a panic the machine discards the Hunt, and quarantines that hunt; see Config.
type Hunt interface {
	// Install replaces the rules with a later version. Restore calls it once,
	// before any call of Fold.
	Install(now fsm.Time, version uint64, rules []byte) (rejected *fsm.Error, fatal error)

	// Execute handles a command whose idempotency key is new. It changes the team's
	// journal through tx, which it must not retain.
	Execute(now fsm.Time, c *Command, tx *Tx) (res Result, fatal error)

	// MaxSteps estimates the worst case of Execute in steps, given the team's journal, which may be empty. A step
	// takes about as long as evaluating one clue for one team. MaxSteps takes constant time and affects no result.
	MaxSteps(c *Command, j *Journal) int

	// Replay returns the result of a retry: a command whose kind and idempotency key are those of rec.
	Replay(c *Command, rec Record) (res Result, fatal error)

	// Fold updates derived state with the last record of a team's journal. It
	// returns an error if the record contradicts the preceding ones or is later
	// than now. The hunt may keep j for reading, and set its Derived and marks.
	Fold(now fsm.Time, team fsm.TeamID, j *Journal) error

	// Forget removes a team from the derived state, as if none of its records had
	// been folded.
	Forget(team fsm.TeamID)

	// Split removes the teams for which moves returns true, and returns a state that
	// has only them. Both equal what Restore would build from their journals and their
	// State, and they share no memory that either modifies later.
	Split(moves func(fsm.TeamID) bool) Hunt

	// Deleted reports whether a team no longer exists: its journal only records that, or
	// Tx.Remove may have removed it. Such a team cannot own blobs.
	Deleted(team fsm.TeamID) bool

	// LookupKeys returns the keys under which Machine.UnloadedWithKey is to find the hunt once it is
	// unloaded, in any order. Each must stand for at least nine bytes of the journals.
	LookupKeys() []uint64

	// Memory returns an estimate of the bytes that the hunt takes here, journals included, and
	// the budget of all partitions together, or 0 for none. It takes constant time.
	Memory() (used, budget int64)

	// State returns what a snapshot must hold besides the rules and the
	// journals, at most MaxState bytes. A change of the result must not modify a
	// slice that was returned earlier. Execute must call Tx.SaveState before it
	// changes the result. State is the only method whose panic cannot be contained.
	State() []byte

	// LastRewind returns the rewind that the installed rules carry. When a version brings a new one,
	// the machine replaces the hunt by one that it builds from RetimeState and RetimeRecord.
	LastRewind() fsm.Rewind

	// RetimeState returns State with each log time t replaced by move(t). It changes nothing.
	RetimeState(move func(fsm.Time) fsm.Time) []byte

	// RetimeRecord does the same for the data of a folded record, which a rewind must not lengthen.
	RetimeRecord(rec Record, move func(fsm.Time) fsm.Time) []byte

	// Verify checks the game's invariants, given a copy of the hunt that was
	// restored from a snapshot.
	Verify(restored Hunt) error
}
