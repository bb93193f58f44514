package document

import (
	"errors"
	"strings"
	"testing"
)

func TestUnaffordableClues(t *testing.T) {
	// Teams start with one key. $ is the price of a clue, and + what it gives.
	expand := strings.NewReplacer("$", "key_cost: ", "+", "gives_keys: ", "; ", "}\n- {answers: [x], id: ").Replace
	for clues, want := range map[string]string{
		"a, $1; b, $1":                                  "",
		"a, $2; b, unlock: a":                           "clues[0].key_cost",
		"a, $3; b, $2, +3; c, +1":                       "",
		"a, $2, +5":                                     "clues[0].key_cost",
		"a, $2; b, unlock: a, +5":                       "clues[0].key_cost",
		"a, $1; b, unlock: a; c, unlock: b, $1":         "clues[2].key_cost",
		"a, $1, +1; b, unlock: a, $1":                   "",
		"a, $1; b, $1; c, unlock: {all: [a, b]}":        "clues[2].unlock",
		"a, $1; b, $1; c, unlock: {any: [a, b]}":        "",
		"a, $1; b, unlock: a; c, unlock: {all: [a, b]}": "",
		"a, $1; b, unlock: a, +2; c, unlock: a, $2":     "",
	} {
		_, err := ParseYAML([]byte("id: h\nkeys: {start: 1}\nclues:\n- {answers: [x], id: " + expand(clues) + "}"))
		var paths []string
		if invalid, ok := errors.AsType[*Error](err); ok {
			for _, p := range invalid.Problems {
				paths = append(paths, p.Path)
			}
		}
		if strings.Join(paths, " ") != want || (err == nil) != (want == "") {
			t.Errorf("%s: got %v, want a problem at %q", clues, err, want)
		}
	}
}

func TestKeysNeedAConnection(t *testing.T) {
	_, err := ParseYAML([]byte("id: h\noffline: all\nkeys: {start: 1}\nclues: [{id: a, key_cost: 1, answers: [x]}]"))
	if err == nil || !strings.Contains(err.Error(), "offline: is not possible") {
		t.Errorf("got %v", err)
	}
}
