package simtest

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// bureau is a toy for organizers: it does everything right, but for its bug, and now and then
// nobody hears what it did.
type bureau struct {
	bug string

	mu    sync.Mutex
	calls int
	lives int
	hunts map[fsm.HuntID]*toyHunt
	staff map[string]*toyHunt
}

type toyHunt struct {
	life             int
	paused, barred   bool
	enrolled, solved bool
	generation       int
	renewed          string // by which key
	answers          map[string]Result
}

func newBureau(bug string) *bureau {
	return &bureau{bug: bug, hunts: map[fsm.HuntID]*toyHunt{}, staff: map[string]*toyHunt{}}
}

// do runs a call on a hunt of the catalog. The answers of some are lost.
func (b *bureau) do(id fsm.HuntID, call func(h *toyHunt) error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls++
	h := b.hunts[id]
	if h == nil {
		return fsm.Errorf(fsm.NotFound, "no hunt")
	}
	err := call(h)
	if err == nil && b.calls%9 == 0 {
		return fsm.Errorf(fsm.OutcomeUnknown, "who knows")
	}
	return err
}

func (b *bureau) Nodes() int { return 3 }

func (b *bureau) CreateHunt(_ context.Context, _ int, document []byte) error {
	var doc struct{ ID fsm.HuntID }
	if err := json.Unmarshal(document, &doc); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.hunts[doc.ID] == nil {
		b.lives++
		b.hunts[doc.ID] = &toyHunt{life: b.lives, generation: 1, answers: map[string]Result{}}
	}
	return nil
}

func (b *bureau) DeleteHunt(_ context.Context, _ int, id fsm.HuntID) error {
	return b.do(id, func(h *toyHunt) error {
		switch b.bug {
		case "deletes nothing":
		case "keeps the teams of a deleted hunt":
			h.life = 0
		default:
			delete(b.hunts, id)
		}
		return nil
	})
}

func (b *bureau) SwitchHunt(_ context.Context, _ int, id fsm.HuntID, state string) error {
	return b.do(id, func(h *toyHunt) error { h.paused = state == "paused" && b.bug != "judges in a pause"; return nil })
}

func (b *bureau) token(h *toyHunt) string { return fmt.Sprintf("%d-%d", h.life, h.generation) }

func (b *bureau) RegisterTeam(_ context.Context, _ int, id fsm.HuntID, _ string) (token string, err error) {
	err = b.do(id, func(h *toyHunt) error { h.enrolled, token = true, b.token(h); return nil })
	return token, err
}

func (b *bureau) RotateToken(_ context.Context, _ int, id fsm.HuntID, key string) (token string, err error) {
	err = b.do(id, func(h *toyHunt) error {
		if h.renewed != key && b.bug != "renews nothing" {
			h.generation, h.renewed = h.generation+1, key
		}
		token = b.token(h)
		return nil
	})
	return token, err
}

func (b *bureau) Disqualify(_ context.Context, _ int, id fsm.HuntID, on bool) error {
	return b.do(id, func(h *toyHunt) error { h.barred = on && b.bug != "disqualifies nobody"; return nil })
}

func (b *bureau) SubmitAs(_ context.Context, _ int, id fsm.HuntID, token, answer, key string) (r Result, err error) {
	err = b.do(id, func(h *toyHunt) error {
		r, err = h.answers[key], nil
		r.Replayed = true
		switch _, known := h.answers[key]; {
		case token != b.token(h) || !h.enrolled:
			return fsm.Errorf(fsm.Unauthenticated, "void")
		case known && b.bug != "forgets keys":
			return nil
		case h.paused:
			return fsm.Errorf(fsm.HuntPaused, "paused")
		case h.barred:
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

func (b *bureau) CountTeams(_ context.Context, _ int, id fsm.HuntID) (teams int, err error) {
	err = b.do(id, func(h *toyHunt) error {
		if h.solved && (!h.barred || b.bug == "lists who is disqualified") {
			teams = 1
		}
		return nil
	})
	return teams, err
}

func (b *bureau) CreateToken(_ context.Context, _ int, id fsm.HuntID) (_, token string, err error) {
	err = b.do(id, func(h *toyHunt) error { token = fmt.Sprint("staff-", b.calls); b.staff[token] = h; return nil })
	return token, token, err
}

func (b *bureau) RevokeToken(_ context.Context, _ int, id string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bug != "honors revoked tokens" {
		delete(b.staff, id)
	}
	return nil
}

func (b *bureau) ListTeams(_ context.Context, _ int, _ fsm.HuntID, token string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.staff[token] == nil {
		return fsm.Errorf(fsm.Unauthenticated, "revoked")
	}
	return nil
}

// organized are the errands of an organizer at a bureau.
func organized(t *testing.T, bug string) (ops []Op) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		log := NewLog(time.Now(), nil)
		w := Workload{Seed: 7, Rounds: 1, Round: 10 * time.Minute, Pause: time.Second, Timeout: time.Second}
		w.RunAdmin(t.Context(), newBureau(bug), log)
		ops, _ = log.Ops()
	})
	return ops
}

// TestOrganizers: what is right is through with whole lives of hunts, and each bug is found.
func TestOrganizers(t *testing.T) {
	ops := organized(t, "")
	ends := 0
	for _, op := range ops {
		if op.Outcome == Unexpected {
			t.Errorf("%s came to %s", op.Text, op.Code)
		}
		if strings.HasSuffix(op.Text, ": "+end.what) {
			ends++
		}
	}
	if ends < 10 {
		t.Errorf("only %d hunts were deleted in %d errands", ends, len(ops))
	}
	for _, bug := range []string{
		"deletes nothing", "keeps the teams of a deleted hunt", "judges in a pause", "renews nothing",
		"disqualifies nobody", "forgets keys", "lists who is disqualified", "honors revoked tokens",
	} {
		if found := checkSense(&evidence{ops: organized(t, bug)}); len(found) == 0 {
			t.Errorf("a bureau that %s was not found out", bug)
		}
	}
}
