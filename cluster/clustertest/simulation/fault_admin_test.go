//go:build full

package simulation

import (
	"context"
	"testing"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// faultWorld implements the organizer's operations by calling the node directly, without HTTP.
var _ clustertest.Admin = (*faultWorld)(nil)

func (w *faultWorld) CreateHunt(ctx context.Context, i int, document []byte) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		_, _, err := n.CreateHunt(ctx, document)
		return err
	})
}

// withHunt runs call with the hunt's current incarnation.
func (w *faultWorld) withHunt(
	ctx context.Context, i int, id fsm.HuntID, call func(context.Context, *Node, HuntRef) error,
) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		info, err := n.FreshHunt(ctx, id)
		if err != nil {
			return err
		}
		return call(ctx, n, HuntRef{ID: info.ID, Incarnation: info.Incarnation})
	})
}

func (w *faultWorld) DeleteHunt(ctx context.Context, i int, id fsm.HuntID) error {
	return w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, _ HuntRef) error { return n.DeleteHunt(ctx, id) })
}

func (w *faultWorld) SwitchHunt(ctx context.Context, i int, id fsm.HuntID, state string) error {
	return w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, _ HuntRef) error {
		_, err := n.SetHuntState(ctx, id, state, "the weather")
		return err
	})
}

// tokenOf runs a call that returns a team, and returns that team's token.
func (w *faultWorld) tokenOf(
	ctx context.Context, i int, id fsm.HuntID, call func(context.Context, *Node, HuntRef) (*view.Team, error),
) (token string, err error) {
	err = w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) error {
		t, err := call(ctx, n, h)
		if err == nil {
			token = n.game().Access.TeamToken(h, t.ID, t.Generation)
		}
		return err
	})
	return token, err
}

func (w *faultWorld) RegisterTeam(ctx context.Context, i int, id fsm.HuntID, key string) (token string, err error) {
	return w.tokenOf(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) (*view.Team, error) {
		t, _, err := n.CreateTeam(ctx, &game.CreateTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: clustertest.AdminTeam, Key: key},
			Name:     "T",
		})
		return t, err
	})
}

func (w *faultWorld) RotateToken(ctx context.Context, i int, id fsm.HuntID, key string) (token string, err error) {
	return w.tokenOf(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) (*view.Team, error) {
		return n.RotateToken(ctx, &game.RotateToken{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: clustertest.AdminTeam, Key: key},
		})
	})
}

func (w *faultWorld) Disqualify(ctx context.Context, i int, id fsm.HuntID, on bool) error {
	status := view.Active
	if on {
		status = view.Disqualified
	}
	return w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) error {
		_, err := n.PatchTeam(ctx, &game.PatchTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: clustertest.AdminTeam},
			Status:   &status,
		})
		return err
	})
}

// SubmitAs takes the hunt's incarnation from the token.
func (w *faultWorld) SubmitAs(
	ctx context.Context, i int, _ fsm.HuntID, token, answer, key string,
) (out clustertest.Result, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		principal, err := n.game().Access.AuthenticateTeam(ctx, token)
		if err != nil {
			return err
		}
		s, err := n.Submit(ctx, Submission{
			Hunt: principal.Hunt, Team: principal.Team, Generation: principal.Generation, Clue: clustertest.AdminClue,
			Answer: answer, Key: key,
		})
		if err == nil {
			out = result(s)
		}
		return err
	})
	return out, err
}

func (w *faultWorld) StartAs(ctx context.Context, i int, _ fsm.HuntID, token, key string) (at fsm.Time, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		who, err := n.game().Access.AuthenticateTeam(ctx, token)
		if err != nil {
			return err
		}
		t, _, err := teams.Propose(ctx, n.engine(), admission.Player, &game.Start{
			Envelope: partition.Envelope{
				Hunt: who.Hunt.ID, Incarnation: who.Hunt.Incarnation, Team: who.Team,
				Generation: who.Generation, Key: key,
			},
		})
		if err == nil {
			at = t.StartsAt
		}
		return err
	})
	return at, err
}

func (w *faultWorld) Starts(ctx context.Context, i int, id fsm.HuntID) (starts []fsm.Time, err error) {
	err = w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) error {
		entries, _, err := n.Timeline(ctx, h, clustertest.AdminTeam, 0, partition.MaxRecords, Default)
		for _, e := range entries {
			if e.Type == "started" {
				starts = append(starts, e.At)
			}
		}
		return err
	})
	return starts, err
}

func (w *faultWorld) CountTeams(ctx context.Context, i int, id fsm.HuntID) (teams int, err error) {
	err = w.withHunt(ctx, i, id, func(ctx context.Context, n *Node, h HuntRef) error {
		page, _, err := n.Board(ctx, h, BoardQuery{Limit: maxPage - 1, Consistency: Strong})
		if err == nil {
			teams = len(page.Rows)
		}
		return err
	})
	return teams, err
}

func (w *faultWorld) CreateToken(ctx context.Context, i int, hunt fsm.HuntID) (id, token string, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		t, text, err := n.Auth().CreateToken(ctx, noAct, "organizer", hunt, 0, 0)
		id, token = t.ID, text
		return err
	})
	return id, token, err
}

func (w *faultWorld) RevokeToken(ctx context.Context, i int, id string) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error { return n.Auth().RevokeToken(ctx, noAct, id) })
}

func (w *faultWorld) ListTeams(ctx context.Context, i int, _ fsm.HuntID, token string) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		principal, err := n.Auth().Authenticate(ctx, token)
		if err == nil {
			_, _, err = n.Teams(ctx, principal.Hunt, "", 10, Default)
		}
		return err
	})
}

// TestPausedEverywhere checks that an acknowledged pause also applies on a partition leader with
// an outdated catalog.
func TestPausedEverywhere(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		lead, late := s.lagLeader()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := s.SwitchHunt(ctx, lead, clustertest.HuntID, "paused"); err != nil {
			t.Fatal(err)
		}
		_, err := s.Submit(ctx, late, clustertest.TeamID(0), "free", "wrong one", "k")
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
		id, token, err := s.CreateToken(ctx, 0, clustertest.HuntID)
		if err != nil {
			t.Fatal(err)
		}
		for i := range s.nodes {
			if err := s.ListTeams(ctx, i, clustertest.HuntID, token); err != nil {
				t.Fatal(err)
			}
		}
		lead, late := s.lagLeader()
		if err := s.RevokeToken(ctx, lead, id); err != nil {
			t.Fatal(err)
		}
		if err := s.ListTeams(ctx, late, clustertest.HuntID, token); err == nil {
			t.Error("a revoked token was accepted")
		}
	})
}

// lagLeader moves the partition's leadership to a node and holds the messages from the
// controller's leader to it for ten seconds.
func (s *scenario) lagLeader() (controller, late int) {
	controller = s.controllerLeader()
	late = (controller + 1) % 3
	s.move(late)
	from, to := s.nodes[controller].name, s.nodes[late].name
	s.net.hold(from, to, true)
	time.AfterFunc(10*time.Second, func() { s.net.hold(from, to, false) })
	return controller, late
}
