package fsm

import (
	"context"
	"errors"
	"time"

	"cairn/fsm/message"
)

// Error is an error with a Kind. Msg is shown to the client and says what is wrong and how to fix
// it.
type Error struct {
	Kind  Kind          `cbor:"1,keyasint,omitempty"`
	Msg   string        `cbor:"2,keyasint,omitempty"`
	After time.Duration `cbor:"3,keyasint,omitempty"` // suggested retry delay; zero if there is none
	At    Time          `cbor:"4,keyasint,omitempty"` // when a wait imposed by a game rule ends; otherwise zero
	// Leader is the node to try next after NotLeader; empty if unknown.
	Leader NodeID `cbor:"5,keyasint,omitempty"`
	// Spans locates the arguments in Msg, for its translation.
	Spans message.Spans `cbor:"6,keyasint,omitempty"`
	// Reason is set for the few errors that a program must distinguish from other errors of the same kind.
	Reason Reason `cbor:"7,keyasint,omitempty"`
}

// Reason refines a Kind. Clients rely on an error's code, which a new kind would change. A reason keeps the code, and
// only adds information.
type Reason string

// The reasons. Each belongs to one kind.
const (
	ReasonStarting       Reason = "starting"        // Unavailable: the node has not started yet
	ReasonInProgress     Reason = "in_progress"     // Unavailable: the result is still being computed
	ReasonAdminAddress   Reason = "admin_address"   // Forbidden: only the --admin address serves the request
	ReasonUpgradePending Reason = "upgrade_pending" // Conflict: a feature needs an upgrade to be finalized
	ReasonInTrash        Reason = "in_trash"        // NotFound: the caller can restore the hunt
	ReasonChangesResults Reason = "changes_results" // Conflict: a change of the results needs a confirmation
	ReasonSessionKey     Reason = "session_key"     // Unauthenticated: the cookie is valid, but lacks its key
	ReasonStartClock     Reason = "start_clock"     // HuntNotOpen: the team must start its own clock first

	ReasonUnconfirmedClues Reason = "unconfirmed_clues" // Conflict: an open hunt would have clues with the field review

	// BudgetExceeded has these reasons if the limit is not the hunt's own budget.
	ReasonQuota        Reason = "quota"         // an owner's quota
	ReasonTokenHunts   Reason = "token_hunts"   // the number of hunts that an organizer's token has created
	ReasonTokenStorage Reason = "token_storage" // what those hunts store
)

// reasonTitles has the titles of the reasons for which the title of their kind would be wrong.
var reasonTitles = map[Reason]string{
	ReasonQuota:        "The owner's quota is used up",
	ReasonTokenHunts:   "The token's limit of hunts is reached",
	ReasonTokenStorage: "The token's storage budget is used up",
}

// Title returns the title that replaces KindInfo.Title for an error with this reason, or "".
func (r Reason) Title() string { return reasonTitles[r] }

// OverLimit is Errorf for the kind BudgetExceeded, with a reason that names the limit.
func OverLimit(reason Reason, format string, args ...any) *Error {
	err := Errorf(BudgetExceeded, format, args...)
	err.Reason = reason
	return err
}

func (e *Error) Error() string { return e.Msg }

// Message implements message.Carrier.
func (e *Error) Message() message.Message {
	if e == nil { // formatting a nil error must not stop a state machine, so this does what fmt does
		return message.Plain("<nil>")
	}
	return message.Message{Text: e.Msg, Spans: e.Spans}
}

// Errorf returns a new *Error, whose message is that of message.New. It does not wrap errors, because Msg is shown to
// users.
func Errorf(k Kind, format string, args ...any) *Error {
	m := message.New(format, args...)
	return &Error{Kind: k, Msg: m.Text, Spans: m.Spans}
}

// NotLeaderError returns a NotLeader error that names the node to try next. leader is empty if that node is unknown.
func NotLeaderError(leader NodeID) *Error {
	return &Error{Kind: NotLeader, Msg: "this node is not the leader", Leader: leader}
}

// AsError returns the first *Error in err's chain. If the chain has no *Error, it returns a new *Error with err's
// message and the kind that KindOf reports. This is the form in which errors are sent between nodes.
func AsError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	m := message.Of(err)
	return &Error{Kind: KindOf(err), Msg: m.Text, Spans: m.Spans}
}

// KindOf returns the kind of the first *Error in err's chain, or Internal if this release does not
// know that kind. Without an *Error, a canceled or expired context is OutcomeUnknown, because the
// operation may still complete, and any other error is Internal.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind.orInternal()
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return OutcomeUnknown
	}
	return Internal
}

// ReasonOf returns the reason of the first *Error in err's chain, or "".
func ReasonOf(err error) Reason {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Reason
	}
	return ""
}
