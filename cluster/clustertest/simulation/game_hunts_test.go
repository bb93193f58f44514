//go:build full

package simulation

import (
	"compress/flate"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestPutKnowsItsVersion checks that putting an unchanged document against a version from before a
// state change fails.
func TestPutKnowsItsVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		h, n := s.create(0), s.nodes[0].node
		if _, err := n.SetHuntState(t.Context(), h.ID, "closed", "over"); err != nil {
			t.Fatal(err)
		}
		if _, err := n.PutHunt(t.Context(), h.ID, 1, []byte(simHunt)); fsm.KindOf(err) != fsm.PreconditionFailed {
			t.Errorf("a put against the version before it was closed: %v", err)
		}
	})
}

// TestSameDocumentDeflatedOtherwise checks that a create and a put stay idempotent when they are
// retried through a node whose Go release deflates differently.
func TestSameDocumentDeflatedOtherwise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		n := s.nodes[0].node
		propose := func(c controller.Command) {
			if _, err := n.Meta.Propose(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		file := func(source string) ([32]byte, catalog.FileSize) {
			_, stored, err := document.Prepare([]byte(source), nil)
			if err != nil {
				t.Fatal(err)
			}
			return upload(t, n, stored, flate.HuffmanOnly)
		}
		hash, size := file(simHunt)
		propose(&catalog.CreateHunt{Now: n.Clock.Time(), Hunt: "h", State: "open", Hash: hash, File: size})
		if _, created, err := n.CreateHunt(t.Context(), []byte(simHunt)); err != nil || created {
			t.Errorf("posted again: created %t, %v", created, err)
		}
		changed := strings.Replace(simHunt, `"H"`, `"I"`, 1)
		hash, size = file(changed)
		propose(&catalog.PutHunt{Now: n.Clock.Time(), Hunt: "h", IfVersion: 1, Hash: hash, File: size})
		if info, err := n.PutHunt(t.Context(), "h", 1, []byte(changed)); err != nil || info.Version != 2 {
			t.Errorf("put again: %+v, %v", info, err)
		}
		if _, _, err := n.CreateHunt(t.Context(), []byte(simHunt)); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("another document is posted: %v", err)
		}
	})
}

// TestConcurrentCreatesAgreeOnCodes creates one hunt through all nodes, each of which draws a salt.
func TestConcurrentCreatesAgreeOnCodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		const document = `{"id":"codes","clues":[{"id":"a","answers":[{"kind":"code"}]}]}`
		var stored [3]string
		var wg sync.WaitGroup
		for i := range stored {
			wg.Go(func() {
				h, _, err := s.nodes[i].node.CreateHunt(t.Context(), []byte(document))
				if err != nil {
					t.Error(err)
					return
				}
				stored[i] = string(h.JSON)
			})
		}
		wg.Wait()
		if stored[0] != stored[1] || stored[0] != stored[2] {
			t.Errorf("the documents differ: %q", stored)
		}
	})
}

// TestTokenOfUnreadableHunt checks that a token stays valid if this node cannot parse its hunt,
// which a newer release may have stored.
func TestTokenOfUnreadableHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		n := s.nodes[0].node
		hash, size := upload(t, n, []byte(`{"id":"newer","of":"tomorrow"}`), flate.BestSpeed)
		token, text, err := n.Auth().Generate(auth.RoleOrganizer, "newer", 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []controller.Command{
			&catalog.CreateHunt{Now: n.Clock.Time(), Hunt: "newer", State: "draft", Hash: hash, File: size},
			&catalog.CreateToken{Now: n.Clock.Time(), Token: token},
		} {
			if _, err := n.Meta.Propose(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := n.Auth().Authenticate(t.Context(), text); err != nil {
			t.Errorf("Authenticate: %v", err)
		}
		if _, err := n.Hunt(t.Context(), "newer"); fsm.KindOf(err) != fsm.Internal {
			t.Errorf("Hunt returned %v, want an internal error", err)
		}
	})
}

// TestDeletedAndForgotten checks that a delete succeeds through a lagging node, even after the
// controller has removed the tombstone.
func TestDeletedAndForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.ControllerGroup)
		from := (lead + 1) % 3
		if s.leads(rpc.GroupOf(0)) == from {
			from = (lead + 2) % 3
		}
		s.net.hold(s.nodes[lead].name, s.nodes[from].name, true)
		done := make(chan error, 1)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			done <- s.nodes[from].node.DeleteHunt(ctx, h.ID)
		}()
		time.Sleep(5 * time.Second)
		if st := s.nodes[lead].node.Meta.State(); len(st.Hunts())+len(st.Deleted()) > 0 {
			t.Fatalf("the controller still knows the hunt: %v, %v", st.Hunts(), st.Deleted())
		}
		s.net.repair()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestNothingOfADeletedHunt checks that queries for a deleted incarnation return NotFound, not
// empty results.
func TestNothingOfADeletedHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		old, n := s.create(3), s.nodes[0].node
		if err := n.DeleteHunt(t.Context(), old.ID); err != nil {
			t.Fatal(err)
		}
		gone := func(when string) {
			t.Helper()
			_, _, board := n.Board(t.Context(), old, BoardQuery{Limit: 10})
			_, _, teams := n.Teams(t.Context(), old, "", 10, Default)
			_, _, stats := n.Stats(t.Context(), old, Default)
			for what, err := range map[string]error{"board": board, "teams": teams, "stats": stats} {
				if fsm.KindOf(err) != fsm.NotFound {
					t.Errorf("%s, its %s: %v", when, what, err)
				}
			}
		}
		gone("deleted")
		s.create(3)
		gone("made again")
	})
}

// TestTooManyClueIDs checks that a document is rejected if its clue ids, with those of earlier
// versions, exceed the limit, and that the previous version stays playable.
func TestTooManyClueIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h, n := s.create(1), s.nodes[0].node
		// Install the earlier versions directly, which is faster than through the editor.
		version := uint64(1)
		for ; version*rules.MaxClues < rules.MaxClueIDs; version++ {
			compiled := &rules.Hunt{Clues: []rules.Clue{{ID: "a"}}}
			for i := range rules.MaxClues - 1 {
				compiled.Clues = append(compiled.Clues, rules.Clue{ID: fsm.ClueID(fmt.Sprintf("v%d-%d", version, i))})
			}
			c := partition.InstallHunt(h.ID, h.Incarnation, version+1, fsm.Layout{}, compiled.Encode())
			if res, err := n.Replicas.Get(0).Queue().Do(t.Context(), c); err != nil || res.Err != nil {
				t.Fatal(err, res.Err)
			}
			if _, err := n.SetHuntState(t.Context(), h.ID, []string{"open", "draft"}[version%2], ""); err != nil {
				t.Fatal(err)
			}
		}
		var doc strings.Builder
		doc.WriteString(`{"id":"h","clues":[{"id":"a","answers":["yes"]}`)
		for i := range rules.MaxClues - 1 {
			fmt.Fprintf(&doc, `,{"id":"new-%d","answers":["x"]}`, i)
		}
		if _, err := n.PutHunt(t.Context(), h.ID, version, []byte(doc.String()+"]}")); fsm.KindOf(err) != fsm.TooLarge {
			t.Fatal(err)
		}
		if got, err := s.submit(0, h, team(0), "a", "yes", "k"); err != nil || got.Verdict != view.VerdictCorrect {
			t.Errorf("afterwards an answer is %+v, %v", got, err)
		}
	})
}
