//go:build full

package simulation

import (
	"context"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// TestPausedEverywhere checks that an acknowledged pause also applies on a partition leader with
// an outdated catalog.
func TestPausedEverywhere(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		lead, late := s.lagLeader()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := s.NodeAt(lead).SetHuntState(ctx, s.hunt.ID, "paused", "the weather"); err != nil {
			t.Fatal(err)
		}

		_, err := s.guess(ctx, late, "wrong one", "k")
		if fsm.KindOf(err) != fsm.HuntPaused {
			t.Errorf("a submission during the pause returned %v", err)
		}
	})
}

// TestRevokedEverywhere checks that a revoked token is rejected even by a node that has not
// received the revocation.
func TestRevokedEverywhere(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		id, token := s.createToken(ctx)
		use := func(i int) error {
			who, err := s.NodeAt(i).Auth().Authenticate(ctx, token)
			if err == nil {
				_, _, err = s.NodeAt(i).Teams(ctx, who.Hunt, "", 10, Default)
			}
			return err
		}
		for i := range s.nodes {
			if err := use(i); err != nil {
				t.Fatal(err)
			}
		}

		lead, late := s.lagLeader()
		if err := s.NodeAt(lead).Auth().RevokeToken(ctx, noAct, id); err != nil {
			t.Fatal(err)
		}
		if use(late) == nil {
			t.Error("a revoked token was accepted")
		}
	})
}

// TestRestoredHuntOnLaggingNode checks that a hunt is found once its restore has finished, even through a node whose
// catalog still shows the restore in progress.
func TestRestoredHuntOnLaggingNode(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		entry, _ := s.NodeAt(0).Meta.State().Hunt(s.hunt.ID)
		entry.ID = "restored"
		entry.Backup = "b"
		res, err := s.NodeAt(0).Meta.Propose(ctx, &catalog.RestoreHunt{Hunt: entry})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // all nodes apply it

		lead, late := s.lagLeader()
		if _, err := s.NodeAt(lead).Meta.Propose(ctx, &catalog.AdvanceHunt{
			Hunt: fsm.HuntRef{ID: entry.ID, Incarnation: res.Hunt.Incarnation}, Past: res.Hunt.Version, Restored: true,
		}); err != nil {
			t.Fatal(err)
		}
		if h, _ := s.NodeAt(late).Meta.State().Hunt(entry.ID); !h.Restoring {
			t.Fatal("precondition failed: the node does not lag")
		}

		as := asOrganizer(entry.ID, "")
		as.Fresh = false
		if _, err := s.NodeAt(late).authorize(ctx, as); isKind(err, fsm.NotFound) {
			t.Errorf("after the restore: %v", err)
		}
	})
}
