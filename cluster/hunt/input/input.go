// Package input validates the fields that several kinds of request have in common, and the short texts that both
// requests and documents contain.
package input

import (
	"errors"
	"strings"

	"cairn/fsm"
	"cairn/fsm/message"
)

// FieldError is an Invalid error that names the offending field of a request.
type FieldError struct {
	Path   string
	Detail message.Message
}

func (e *FieldError) Error() string { return e.Message().Text }

// Message implements message.Carrier.
func (e *FieldError) Message() message.Message { return message.New("%s: %s", e.Path, e.Detail) }

// Unwrap gives the error its kind.
func (e *FieldError) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%v", e) }

// Invalid returns a *FieldError, whose detail is that of message.New.
func Invalid(path, format string, args ...any) error {
	return &FieldError{Path: path, Detail: message.New(format, args...)}
}

// Within returns err with path before the path of its field, if it is a FieldError.
func Within(path string, err error) error {
	field, ok := errors.AsType[*FieldError](err)
	if !ok {
		return err
	}
	return &FieldError{Path: strings.TrimSuffix(path+"."+field.Path, "."), Detail: field.Detail}
}

// CleanName validates a name and replaces it with its stored form; see StoredName.
func CleanName(path string, name *string) (err error) {
	if *name, err = StoredName(*name); err != nil {
		return Invalid(path, "%v", err)
	}
	return nil
}

// CleanDivision validates the name of a division and replaces it with its stored
// form. The empty name means no division.
func CleanDivision(name *string) error {
	if *name == "" {
		return nil
	}
	if err := CleanName("division", name); err != nil {
		return err
	}
	if len(*name) > fsm.MaxID {
		return Invalid("division", "has more than %d bytes", fsm.MaxID)
	}
	return nil
}

// CheckReason validates the optional reason of an organizer's change.
func CheckReason(reason string) error {
	if reason == "" {
		return nil
	}
	if err := CheckName(reason); err != nil {
		return Invalid("reason", "%v", err)
	}
	return nil
}

// CheckClue validates the form of a clue's id.
func CheckClue(clue fsm.ClueID) error {
	if !fsm.ValidID(string(clue)) {
		return Invalid("clue", "must be the id of a clue")
	}
	return nil
}

// CleanPlayer is CleanName for the optional name of a player.
func CleanPlayer(name *string) error {
	if *name == "" {
		return nil
	}
	return CleanName("player", name)
}
