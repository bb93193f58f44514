package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/table"
)

// Command is a change of the catalog.
type Command interface {
	command.Command
	apply(*Tx) Result
}

// Commands has a value of each type of Command.
var Commands = []command.Command{
	// The life of a hunt: hunts.go, changehunt.go and trash.go.
	&CreateHunt{}, &PutHunt{}, &SetHuntState{}, &EditPauses{}, &SetFreeze{}, &ChangeHunt{},
	&TrashHunt{}, &DeleteHunt{}, &ForgetDeleted{},

	// What the nodes record about a hunt: layout.go, storage.go and divisionlock.go.
	&SpreadHunt{}, &RecordStorage{}, &SwapDivisionLock{},

	// Repairs: restorehunt.go, recovery.go, rewind.go and slowclock.go.
	&RestoreHunt{}, &AdvanceHunt{}, &RewindHunt{}, &SuspendPeriods{}, &RestartPeriods{},

	// Messages to other programs: webhooks.go and deliveries.go.
	&AddWebhook{}, &RemoveWebhook{}, &TakeOverWebhook{}, &WakeWebhooks{}, &SetWebhookProgress{},

	// Who may do what: tokens.go, invitations.go, accounts.go and sessions.go.
	&CreateToken{}, &RevokeToken{}, &AcceptInvitation{}, &SignIn{},
	&CreateSession{}, &RenewSession{}, &RevokeSession{},

	// What admins decide: owners.go, quota.go, budget.go and site.go.
	&UpdateOwner{}, &DeleteOwner{}, &TransferHunt{}, &SetDefaultQuota{}, &SetBudget{}, &SetSite{},
}

// Result is the outcome of a command: either Err, or the fields that apply to the command.
type Result struct {
	Err     *fsm.Error
	Changed bool
	Hunt    *Hunt // set by commands on a hunt; after DeleteHunt, nil once the hunt is forgotten
	Created bool  // CreateHunt, AddWebhook
}

// reject returns the result of a command that violates a rule.
func reject(k fsm.Kind, format string, args ...any) Result {
	return Result{Err: fsm.Errorf(k, format, args...)}
}

// rejected returns a result with err, which must not be nil.
func rejected(err *fsm.Error) Result { return Result{Err: err} }

// Tx is the catalog under construction for one log entry. Like a [table.Tx] it is a shallow copy, so its methods must
// replace what they change, and never write through a slice or pointer. After a rejection the Tx is discarded, so a
// command may be rejected after it has changed the Tx.
type Tx struct {
	Catalog
}

// Begin starts the next version of the catalog before. next is the table under construction for the same log entry,
// which the catalog's commands read.
func Begin(before *Catalog, next *table.Tx) *Tx {
	t := &Tx{Catalog: *before}
	t.table = &next.Table
	return t
}

// Apply applies a command.
func (t *Tx) Apply(c Command) Result { return c.apply(t) }

// Commit returns the new catalog. The Tx must not be used afterward.
func (t *Tx) Commit() *Catalog { return &t.Catalog }
