package jepsen

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// fakeAdmin is an in-memory Admin that is correct except for one optional bug. It drops some
// responses.
type fakeAdmin struct {
	bug string

	mu           sync.Mutex
	rng          *rand.Rand
	calls        int
	incarnations int
	hunts        map[fsm.HuntID]*fakeHunt
	tokens       map[string]*fakeHunt
}

type fakeHunt struct {
	incarnation          int
	paused, disqualified bool
	enrolled, solved     bool
	generation           int
	rotationKey          string // key of the last rotation
	answers              map[string]Result
	starts               []fsm.Time
}

func newFakeAdmin(bug string) *fakeAdmin {
	return &fakeAdmin{
		bug: bug, rng: rand.New(rand.NewPCG(1, 1)), hunts: map[fsm.HuntID]*fakeHunt{}, tokens: map[string]*fakeHunt{},
	}
}

// do runs call on a hunt, and drops one response in nine. A fixed period could hit the same task
// in every lifecycle.
func (b *fakeAdmin) do(id fsm.HuntID, call func(h *fakeHunt) error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls++
	h := b.hunts[id]
	if h == nil {
		return fsm.Errorf(fsm.NotFound, "no hunt")
	}
	err := call(h)
	if err == nil && b.rng.IntN(9) == 0 {
		return fsm.Errorf(fsm.OutcomeUnknown, "response lost")
	}
	return err
}

func (b *fakeAdmin) Nodes() int { return 3 }

func (b *fakeAdmin) CreateHunt(_ context.Context, _ int, document []byte) error {
	var doc struct{ ID fsm.HuntID }
	if err := json.Unmarshal(document, &doc); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.hunts[doc.ID] == nil {
		b.incarnations++
		b.hunts[doc.ID] = &fakeHunt{incarnation: b.incarnations, generation: 1, answers: map[string]Result{}}
	}
	return nil
}

func (b *fakeAdmin) DeleteHunt(_ context.Context, _ int, id fsm.HuntID) error {
	return b.do(id, func(h *fakeHunt) error {
		switch b.bug {
		case "deletes nothing":
		case "keeps the teams of a deleted hunt":
			h.incarnation = 0
		default:
			delete(b.hunts, id)
		}
		return nil
	})
}

func (b *fakeAdmin) SwitchHunt(_ context.Context, _ int, id fsm.HuntID, state string) error {
	return b.do(id, func(h *fakeHunt) error {
		h.paused = state == "paused" && b.bug != "accepts answers while paused"
		return nil
	})
}

func (b *fakeAdmin) token(h *fakeHunt) string {
	return fmt.Sprintf("%d-%d", h.incarnation, h.generation)
}

func (b *fakeAdmin) RegisterTeam(_ context.Context, _ int, id fsm.HuntID, _ string) (token string, err error) {
	err = b.do(id, func(h *fakeHunt) error { h.enrolled, token = true, b.token(h); return nil })
	return token, err
}

func (b *fakeAdmin) RotateToken(_ context.Context, _ int, id fsm.HuntID, key string) (token string, err error) {
	err = b.do(id, func(h *fakeHunt) error {
		if h.rotationKey != key && b.bug != "does not rotate tokens" {
			h.generation, h.rotationKey = h.generation+1, key
		}
		token = b.token(h)
		return nil
	})
	return token, err
}

func (b *fakeAdmin) Disqualify(_ context.Context, _ int, id fsm.HuntID, on bool) error {
	return b.do(id, func(h *fakeHunt) error { h.disqualified = on && b.bug != "ignores disqualification"; return nil })
}

func (b *fakeAdmin) SubmitAs(_ context.Context, _ int, id fsm.HuntID, token, answer, key string) (r Result, err error) {
	err = b.do(id, func(h *fakeHunt) error {
		r, err = h.answers[key], nil
		r.Replayed = true
		switch _, known := h.answers[key]; {
		case token != b.token(h) || !h.enrolled:
			return fsm.Errorf(fsm.Unauthenticated, "revoked")
		case known && b.bug != "forgets keys":
			return nil
		case len(h.starts) == 0 && b.bug != "accepts answers before the start":
			return fsm.Errorf(fsm.HuntNotOpen, "not started")
		case h.paused:
			return fsm.Errorf(fsm.HuntPaused, "paused")
		case h.disqualified:
			return fsm.Errorf(fsm.Forbidden, "disqualified")
		}
		r = Result{Number: len(h.answers) + 1, Key: key, Verdict: "incorrect"}
		if answer == right {
			r.Verdict, h.solved = "correct", true
		}
		h.answers[key] = r
		return nil
	})
	return r, err
}

func (b *fakeAdmin) StartAs(_ context.Context, _ int, id fsm.HuntID, _, _ string) (at fsm.Time, err error) {
	err = b.do(id, func(h *fakeHunt) error {
		switch {
		case len(h.starts) == 0 || b.bug == "starts twice":
			h.starts = append(h.starts, fsm.Time(b.calls))
		case b.bug == "moves the start":
			h.starts[0]++
		}
		at = h.starts[0]
		return nil
	})
	return at, err
}

func (b *fakeAdmin) Starts(_ context.Context, _ int, id fsm.HuntID) (starts []fsm.Time, err error) {
	err = b.do(id, func(h *fakeHunt) error { starts = h.starts; return nil })
	return starts, err
}

func (b *fakeAdmin) CountTeams(_ context.Context, _ int, id fsm.HuntID) (teams int, err error) {
	err = b.do(id, func(h *fakeHunt) error {
		if h.solved && (!h.disqualified || b.bug == "lists disqualified teams") {
			teams = 1
		}
		return nil
	})
	return teams, err
}

func (b *fakeAdmin) CreateToken(_ context.Context, _ int, id fsm.HuntID) (_, token string, err error) {
	err = b.do(id, func(h *fakeHunt) error { token = fmt.Sprint("staff-", b.calls); b.tokens[token] = h; return nil })
	return token, token, err
}

func (b *fakeAdmin) RevokeToken(_ context.Context, _ int, id string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bug != "honors revoked tokens" {
		delete(b.tokens, id)
	}
	return nil
}

func (b *fakeAdmin) ListTeams(_ context.Context, _ int, _ fsm.HuntID, token string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tokens[token] == nil {
		return fsm.Errorf(fsm.Unauthenticated, "revoked")
	}
	return nil
}

// adminHistory returns the history of RunAdmin on a fakeAdmin.
func adminHistory(t *testing.T, bug string) (ops []Op) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		log := NewLog(time.Now(), nil)
		w := Workload{Seed: 7, Rounds: 1, Round: 10 * time.Minute, Pause: time.Second, Timeout: time.Second}
		w.RunAdmin(t.Context(), newFakeAdmin(bug), log)
		ops, _ = log.Ops()
	})
	return ops
}

// TestOrganizers checks that a correct implementation completes its lifecycles and that each bug
// is detected.
func TestOrganizers(t *testing.T) {
	ops := adminHistory(t, "")
	ends := 0
	for _, op := range ops {
		if op.Outcome == Unexpected {
			t.Errorf("%s returned %s", op.Text, op.Code)
		}
		if strings.HasSuffix(op.Text, ": "+end.what) {
			ends++
		}
	}
	if ends < 10 {
		t.Errorf("only %d hunts were deleted in %d tasks", ends, len(ops))
	}
	for _, bug := range []string{
		"deletes nothing", "keeps the teams of a deleted hunt", "accepts answers while paused",
		"does not rotate tokens",
		"ignores disqualification", "forgets keys", "lists disqualified teams", "honors revoked tokens",
		"accepts answers before the start", "starts twice", "moves the start",
	} {
		if found := checkResponses(&history{ops: adminHistory(t, bug)}); len(found) == 0 {
			t.Errorf("the bug %q was not detected", bug)
		}
	}
}
