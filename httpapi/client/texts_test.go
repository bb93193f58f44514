package client

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestTextsThatCannotBeSent checks that strings that JSON or HTTP would alter or reject fail
// locally with a specific error, not ErrUnreachable.
func TestTextsThatCannotBeSent(t *testing.T) {
	var asked atomic.Int64
	ts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.Write([]byte(`{}`))
	}))
	defer ts.Close()
	c := &Client{Addrs: []string{ts.URL}, Token: "t", Attempts: 2}
	ctx := t.Context()
	for name, send := range map[string]func() error{
		"a key with the end of a line": func() error {
			_, err := Call(ctx, c, rest.SubmitGuess, rest.TeamPath{Hunt: "h", Team: "t"},
				rest.NewSubmission{Clue: "c", Answer: "a"}, WithKey("k\r"))
			return err
		},
		"a name in Latin-1": func() error {
			_, err := Call(ctx, c, rest.CreateTeam, rest.HuntPath{Hunt: "h"},
				rest.NewTeam{Name: "Caf\xe9"})
			return err
		},
		"an answer in Latin-1, in a batch": func() error {
			lines := []rest.BatchLine{{Key: "k", Team: "t", Clue: "c", Answer: "caf\xe9"}}
			_, err := c.SubmitBatch(ctx, "h", lines, func(int, rest.BatchResult) error {
				return errors.New("answered")
			})
			return err
		},
	} {
		if err := send(); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	asked.Store(0)
	for _, name := range []string{"Caf\ufffd", `a \ufffd`, `\\ufffd`} {
		_, err := Call(ctx, c, rest.CreateTeam, rest.HuntPath{Hunt: "h"}, rest.NewTeam{Name: name})
		if err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
	if asked.Load() != 3 {
		t.Errorf("%d requests", asked.Load())
	}
}
