package partition

import "cairn/fsm"

// Game creates the state of one incarnation of a hunt. state is nil for a new hunt. When a snapshot is restored, state
// is what [Hunt.State] returned. The game must not retain state.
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

	// MaxSteps estimates the worst case of Execute in steps, given the team's journal, which may be empty. A step takes
	// about as long as evaluating one clue for one team. MaxSteps takes constant time and affects no result. The leader
	// calls it before it proposes c, to schedule expensive commands apart from cheap commands.
	MaxSteps(c *Command, j *Journal) int

	// Replay returns the result of a retry. c has the same kind and idempotency key as the earlier command that wrote
	// rec.
	Replay(c *Command, rec Record) (res Result, fatal error)

	// Fold updates the derived state with the last record of a team's journal. It returns an error if that record
	// contradicts the preceding records or is later than now. The hunt may keep j for reading, and may set j's Derived
	// field and marks.
	Fold(now fsm.Time, team fsm.TeamID, j *Journal) error

	// Forget removes a team from the derived state, as if the team's records had never been folded.
	Forget(team fsm.TeamID)

	// Split removes the teams for which moves returns true, and returns a new Hunt that has only those teams. Each of
	// the two hunts must equal what Restore would build from its journals and its State. They must share no memory that
	// either hunt modifies later.
	Split(moves func(fsm.TeamID) bool) Hunt

	// Deleted reports whether a team no longer exists. Either the team's journal only records its deletion, or the team
	// has no journal and Tx.Remove may have removed it. A deleted team cannot own blobs.
	Deleted(team fsm.TeamID) bool

	// LookupKeys returns, in any order, the keys under which Machine.UnloadedWithKey is to find the hunt once it has
	// been unloaded from memory to a state file. An example is the hashes of its join codes. The journals must have at
	// least nine bytes for each key, so that the encoded keys are no larger than the state file.
	LookupKeys() []uint64

	// Memory returns an estimate of the bytes that the hunt takes in this partition, journals included. It also returns
	// the hunt's budget for all partitions together, or 0 if the hunt has no budget. It takes constant time.
	Memory() (used, budget int64)

	// State returns what a snapshot must hold besides the rules and the journals, at most MaxState bytes. When that
	// state changes, the game must not modify a slice that State returned earlier. Execute must call Tx.SaveState
	// before it changes that state. State is the only method whose panic the machine cannot contain by a quarantine.
	State() []byte

	// LastRewind returns the rewind that the installed rules carry. A rewind moves back the times that a wrong clock
	// has put in the future. When a version brings a new rewind, the machine discards this Hunt, and builds another
	// from the results of RetimeState and RetimeRecord.
	LastRewind() fsm.Rewind

	// RetimeState returns State with each log time t replaced by move(t). It changes nothing.
	RetimeState(move func(fsm.Time) fsm.Time) []byte

	// RetimeRecord returns the data of a folded record with each log time t replaced by move(t). A rewind must not make
	// the data longer.
	RetimeRecord(rec Record, move func(fsm.Time) fsm.Time) []byte

	// ForQueries returns what Machine.Hunt hands to the game's queries, which convert it to the game's own type. That
	// is the receiver, unless it delegates to another Hunt.
	ForQueries() Hunt

	// Verify checks the game's invariants, given a copy of the hunt that was
	// restored from a snapshot.
	Verify(restored Hunt) error
}
