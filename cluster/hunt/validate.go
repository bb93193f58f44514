package hunt

import (
	"bytes"
	"encoding/json"
	"fmt"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// FieldError is an Invalid error that names the offending field of a request.
type FieldError struct{ Path, Detail string }

func (e *FieldError) Error() string { return e.Path + ": " + e.Detail }

// Unwrap gives the error its kind.
func (e *FieldError) Unwrap() error { return fsm.Errorf(fsm.Invalid, "%s", e.Error()) }

func invalid(path, detail string) error { return &FieldError{path, detail} }

// cleanName validates a name and replaces it with its stored form; see hunt.CleanName.
func cleanName(path string, name *string) (err error) {
	if *name, err = document.CleanName(*name); err != nil {
		return invalid(path, err.Error())
	}
	return nil
}

// CleanDivision validates the name of a division and replaces it with its stored
// form. The empty name means no division.
func CleanDivision(name *string) error {
	if *name == "" {
		return nil
	}
	if err := cleanName("division", name); err != nil {
		return err
	}
	if len(*name) > fsm.MaxID {
		return invalid("division", fmt.Sprintf("has more than %d bytes", fsm.MaxID))
	}
	return nil
}

// checkReason validates the optional reason of an organizer's change.
func checkReason(reason string) error {
	if reason == "" {
		return nil
	}
	if err := document.CheckName(reason); err != nil {
		return invalid("reason", err.Error())
	}
	return nil
}

func checkClue(clue fsm.ClueID) error {
	if !fsm.ValidID(string(clue)) {
		return invalid("clue", "must be the id of a clue")
	}
	return nil
}

// cleanPlayer is cleanName for the optional name of a player.
func cleanPlayer(name *string) error {
	if *name == "" {
		return nil
	}
	return cleanName("player", name)
}

// compactMeta validates a team's metadata and replaces it with its stored form.
func compactMeta(meta *string) error {
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(*meta)); err != nil || b.Len() == 0 || b.Bytes()[0] != '{' {
		return invalid("meta", "must be a JSON object")
	}
	if b.Len() > rules.MaxMeta {
		return invalid("meta", fmt.Sprintf("has %d bytes; at most %d are allowed", b.Len(), rules.MaxMeta))
	}
	*meta = b.String()
	return nil
}
