package table

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
)

// Command is a change of the table.
type Command interface {
	command.Command
	apply(*Tx) Result
}

// Commands has a value of each type of Command.
var Commands = []command.Command{
	// The health of members, and what operators ask of them: members.go.
	&NodeDown{}, &NodeUp{}, &SetAdminState{}, &RenewMember{}, &RemoveMember{},

	// Where the replicas of partitions belong: partitions.go and replicas.go.
	&SetTargets{}, &ReuseReplicas{}, &MarkBootstrapped{}, &SetReplicas{},

	// Splits: split.go.
	&PublishSplit{}, &FinishSplit{}, &RestorePartition{},

	// Unsafe recovery, after a quorum is permanently lost: recover.go.
	&Recover{}, &Recreate{}, &MarkRecreated{}, &Resume{},

	// Operating the cluster: rotation.go, upgrade.go, registry.go, backups.go and backupledger.go.
	&BeginRotation{}, &SetKeys{},
	&SetFeatureLevel{}, &RecordUpgradeWait{},
	&RegisterSnapshots{},
	&RecordBackup{}, &RecordBackupFailure{}, &RecordBackupVerification{},
	&AnnounceBackup{}, &ShareBackupDirectory{}, &RecordBackupMismatch{}, &AcceptBackupDestination{},
	&ForgetBackupDestinations{},
}

// Result is the outcome of a command: either Err, or the other fields.
type Result struct {
	Err         *fsm.Error
	Changed     bool
	Incarnation uint64 // of a member's controller replica, if the command says so

	// The remaining fields report what the rest of the controller's state may have to react to.

	LostWrites bool   // an unsafe recovery may have discarded acknowledged writes
	Skipped    uint64 // every counter must advance by this much; see Resume
	NewCA      bool   // the cluster's latest CA has changed
}

// reject returns the result of a command that violates a rule.
func reject(k fsm.Kind, format string, args ...any) Result {
	return Result{Err: fsm.Errorf(k, format, args...)}
}

// rejected returns a result with err, which must not be nil.
func rejected(err *fsm.Error) Result { return Result{Err: err} }

// Tx is the table under construction for one log entry: a private shallow copy of the published table. The copy shares
// its contents with the published table, so a method of Tx must replace what it changes, and never write through a
// slice or pointer. After a rejection the Tx is discarded, which makes every command atomic.
type Tx struct {
	Table
	before *Table
}

// Begin starts the next version of a table. The version is incremented first, so that a command can record it as the
// version of its change.
func Begin(before *Table) *Tx {
	t := &Tx{Table: *before, before: before}
	t.meta.Version++
	return t
}

// Apply applies a command.
func (t *Tx) Apply(c Command) Result { return c.apply(t) }

// Commit returns the new table. The Tx must not be used afterward.
func (t *Tx) Commit() *Table {
	t.restartUpgradeWait(t.before)
	t.before = nil // or each table would keep all earlier tables in memory
	return &t.Table
}

// allocateIncarnation allocates the next replica incarnation.
func (t *Tx) allocateIncarnation() uint64 {
	n := t.meta.NextReplica
	t.meta.NextReplica++
	return n
}
