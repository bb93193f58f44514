package show

import (
	"cmp"
	"errors"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Problem is an RFC 9457 problem+json body.
type Problem struct {
	Type          string       `json:"type"`                      // a URN that ends in the code
	Title         string       `json:"title"`                     // the meaning of the code and its reason, in English
	Status        int          `json:"status"`                    // the response's HTTP status
	Code          string       `json:"code"`                      // the stable name of the error, which programs should test
	Detail        string       `json:"detail,omitempty"`          // what is wrong and what to do, in English
	Errors        []FieldError `json:"errors,omitempty"`          // for invalid: the fields that are wrong
	RetryAfterMS  int64        `json:"retry_after_ms,omitempty"`  // milliseconds to wait before a retry
	AvailableAt   *fsm.Time    `json:"available_at,omitempty"`    // for hint_not_available and skip_not_available: when the wait ends
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"` // for cooldown: when the wait ends
	Late          bool         `json:"late,omitempty"`            // the queued action was kept as late play, which staff can accept

	// LocalizedDetail is the detail in the language of the header Cairn-Language, which staff can send: de, en, es or
	// fr. It names clues by their titles. It is absent if there is no translation.
	LocalizedDetail string `json:"localized_detail,omitempty"`

	// Reason distinguishes a few errors from the others with their code: starting (the node has not started yet),
	// in_progress (the result is being computed, so retry for as long as this is the reason),
	// admin_address (the node serves this only at its admin address), upgrade_pending (a feature cannot be used until
	// an upgrade is finalized), changes_results (the request needs confirm=true), start_clock (the team must call
	// startClock first), unconfirmed_clues (an open hunt would have clues with the field review), in_trash (the
	// hunt's organizers can restore it), session_key (a valid cookie came without its session's key), and quota,
	// token_hunts and token_storage (the limit that budget_exceeded has met). Later versions may add reasons.
	Reason string `json:"reason,omitempty"`
	// Results is present with the reason changes_results.
	Results *ResultsChange `json:"results,omitempty"`

	Spans message.Spans `json:"-"` // of Detail, for its translation by the server
}

// FieldError is an error or a warning about one part of a request.
type FieldError struct {
	Path   string `json:"path,omitempty"` // the field, such as clues[2].points; absent for the request as a whole
	Detail string `json:"detail"`         // what is wrong and what to do

	Spans message.Spans `json:"-" cbor:"spans,omitempty"` // of Detail, for its translation by the server
}

// NewFieldError returns the FieldError with a message.
func NewFieldError(path string, detail message.Message) FieldError {
	return FieldError{Path: path, Detail: detail.Text, Spans: detail.Spans}
}

// Message returns the detail, after the path if there is one.
func (e FieldError) Message() message.Message {
	detail := message.Message{Text: e.Detail, Spans: e.Spans}
	if e.Path == "" {
		return detail
	}
	return message.New("%s: %s", e.Path, detail)
}

// defaultRetry is the retry delay of a retryable error that has none.
const defaultRetry = time.Second

// ProblemOf returns the response body for err. It discloses only the message of an *fsm.Error,
// because other errors are not written for users.
func ProblemOf(err error) *Problem {
	kind := fsm.KindOf(err)
	disclosed, isKnown := errors.AsType[*fsm.Error](err)
	switch {
	case kind == fsm.Internal:
		disclosed = &fsm.Error{Msg: "internal error; the node's log has details under this request's id"}
	case kind.Redirects():
		kind = fsm.Unavailable
		disclosed = &fsm.Error{Msg: "the partition is changing its leader or configuration; retry"}
	case !isKnown: // the request's context has ended
		disclosed = &fsm.Error{
			Msg: "the request timed out and may have been applied; retry with the same Idempotency-Key",
		}
	}

	const tooManyRequests, serviceUnavailable = 429, 503
	info := kind.Info()
	after := disclosed.After
	if after <= 0 && (info.Status == tooManyRequests || info.Status == serviceUnavailable) {
		after = defaultRetry
	}

	p := &Problem{
		Type:         "urn:cairn:problem:" + info.Code,
		Title:        cmp.Or(disclosed.Reason.Title(), info.Title),
		Status:       info.Status,
		Code:         info.Code,
		Detail:       disclosed.Msg,
		Spans:        disclosed.Spans,
		Reason:       string(disclosed.Reason),
		RetryAfterMS: int64((after + time.Millisecond - 1) / time.Millisecond), // rounded up
	}
	if e, ok := errors.AsType[*input.FieldError](err); ok {
		p.Errors = []FieldError{NewFieldError(e.Path, e.Detail)}
	}
	if e, ok := errors.AsType[*ResultsChangeError](err); ok {
		p.Results = e.Change
	}
	_, p.Late = errors.AsType[*input.LateError](err)
	if kind == fsm.Cooldown || kind == fsm.NotThere {
		p.NextAttemptAt = Time(disclosed.At)
	} else {
		p.AvailableAt = Time(disclosed.At)
	}
	return p
}
