package handlers

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestMovesRejectTrustedFields tries to set each field of each move that only the server may set, under every
// name that a decoder might know it by.
func TestMovesRejectTrustedFields(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)

	for _, op := range rest.Operations() {
		if !op.Move {
			continue
		}
		names := []string{"-", ""}
		for _, f := range reflect.VisibleFields(op.In) {
			if tag := f.Tag.Get("json"); tag == "-" || tag == "" {
				names = append(names, f.Name)
			}
		}

		path := rest.URL(op, rest.TeamPath{Hunt: "maze", Team: "red"})
		for _, name := range names {
			for _, value := range []string{`1`, `"x"`, `{}`} {
				a := s.do(t, op.Method, path, apitest.Organizer, fmt.Sprintf(`{%q:%s}`, name, value))
				if a.status != 400 || !strings.Contains(a.body, "is not a field of this request") {
					t.Errorf("%s with %q: %d %s", op.ID, name, a.status, a.body)
				}
			}
		}
	}
}

// TestMovesNeedTheirTeam is the row of the matrix of roles for every move.
func TestMovesNeedTheirTeam(t *testing.T) {
	w := newWorld(t)
	rejected := map[string]int{"none": 401, "other": 403, "peer": 403, "otherorg": 403, "judge": 403, "display": 403}

	for _, op := range rest.Operations() {
		if !op.Move {
			continue
		}
		for caller, token := range w.tokens {
			a := w.do(t, op.Method, rest.URL(op, rest.TeamPath{Hunt: "maze", Team: "red"}), token, `{"x":1}`)
			// An authorized caller gets as far as the error in its body.
			if want := cmp.Or(rejected[caller], 400); a.status != want {
				t.Errorf("%s as %s: status %d, want %d", op.ID, caller, a.status, want)
			}
		}
	}
}
