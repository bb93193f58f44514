//go:build full

package simulation

import (
	"context"
	"sync"
	"testing"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// signIn returns the id of a new token, and a session of it.
func (s *scenario) signIn(ctx context.Context, t *testing.T) (id, secret string) {
	t.Helper()
	id, _ = s.createToken(ctx)
	secret, err := s.nodes[0].node.Auth().CreateSession(ctx, id, [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	return id, secret
}

func TestSignedOutEverywhere(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, secret := s.signIn(ctx, t)
		for _, n := range s.nodes {
			if _, err := n.node.Auth().Authenticate(ctx, secret); err != nil {
				t.Fatalf("%s: %v", n.name, err)
			}
		}
		lead, late := s.lagLeader()
		if err := s.nodes[lead].node.Auth().RevokeSession(ctx, secret); err != nil {
			t.Fatal(err)
		}
		if _, err := s.nodes[late].node.Auth().Authenticate(ctx, secret); err == nil {
			t.Error("a lagging node accepted a revoked session")
		}
	})
}

func TestRetriedSignOutWaits(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, secret := s.signIn(ctx, t)
		for _, n := range s.nodes {
			if _, err := n.node.Auth().Authenticate(ctx, secret); err != nil {
				t.Fatalf("%s: %v", n.name, err)
			}
		}
		lead, late := s.lagLeader()
		short, stop := context.WithTimeout(ctx, 100*time.Millisecond)
		defer stop()
		if err := s.nodes[lead].node.Auth().RevokeSession(short, secret); !isKind(err, fsm.OutcomeUnknown) {
			t.Fatalf("the first attempt: %v", err)
		}
		if err := s.nodes[lead].node.Auth().RevokeSession(ctx, secret); err != nil {
			t.Fatal(err)
		}
		if _, err := s.nodes[late].node.Auth().Authenticate(ctx, secret); err == nil {
			t.Error("a lagging node accepted a revoked session")
		}
	})
}

func TestInvitationIsAcceptedOnce(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		inviter := s.nodes[0].node.Auth()
		_, secret, err := inviter.Invite(ctx, audit.Act{}, auth.RoleJudge, s.hunt.ID, "Ada", time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		type winner struct{ nonce, token string }
		winners := make(chan winner, len(s.nodes))
		var wg sync.WaitGroup
		for _, n := range s.nodes {
			wg.Go(func() {
				if _, token, err := n.node.Auth().AcceptInvitation(ctx, secret, n.name, false); err == nil {
					winners <- winner{n.name, token}
				}
			})
		}
		wg.Wait()
		if len(winners) != 1 {
			t.Fatalf("the invitation was accepted %d times", len(winners))
		}
		first := <-winners
		for _, n := range s.nodes {
			_, token, err := n.node.Auth().AcceptInvitation(ctx, secret, first.nonce, false)
			if err != nil || token != first.token {
				t.Errorf("a retry on %s did not return the same token: %v", n.name, err)
			}
			if who, err := n.node.Auth().Authenticate(ctx, token); err != nil || who.Name != "Ada" {
				t.Errorf("%s: %+v, %v", n.name, who, err)
			}
		}
	})
}

func TestSessionLastsWhileUsed(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		id, secret := s.signIn(ctx, t)
		hash := transport.HashToken(secret)
		n := s.nodes[1].node
		for _, tt := range []struct {
			age            time.Duration
			valid, renewed bool
		}{
			{time.Hour, true, false},
			{auth.SessionLifetime - time.Hour, true, true},
			{-auth.SessionLifetime, true, true},
			{auth.SessionLifetime + time.Hour, false, false},
		} {
			then := fsm.TimeOf(time.Now().Add(-tt.age))
			if _, err := n.Meta.Propose(ctx, &catalog.RenewSession{Now: then, Token: id, Hash: hash}); err != nil {
				t.Fatal(err)
			}
			_, err := n.Auth().Authenticate(ctx, secret)
			session, _ := n.Meta.State().Session(id, hash)
			if (err == nil) != tt.valid || (session.Renewed != then) != tt.renewed {
				t.Errorf("%+v: error %v, renewed at %s", tt, err, session.Renewed)
			}
		}
	})
}

func TestRetryReturnsTheSameToken(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		type create func(context.Context, *auth.Service) (catalog.Token, string, error)
		for name, create := range map[string]create{
			"screen": func(ctx context.Context, a *auth.Service) (catalog.Token, string, error) {
				return a.CreateToken(ctx, noAct, auth.NewToken{Role: auth.RoleDisplay, Hunt: s.hunt.ID, Name: "Hall"})
			},
			"invitation": func(ctx context.Context, a *auth.Service) (catalog.Token, string, error) {
				return a.Invite(ctx, noAct, auth.RoleJudge, s.hunt.ID, "Ada", time.Hour)
			},
			"owner": func(ctx context.Context, a *auth.Service) (catalog.Token, string, error) {
				return a.CreateCreator(ctx, noAct, auth.NewCreator{Name: "Grace"})
			},
		} {
			send := func(node int, request string) (id, secret string) {
				time.Sleep(time.Second) // an id begins with its time
				token, secret, err := create(auth.WithRequest(t.Context(), []byte(name+request)), s.live(node).Auth())
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				return token.ID, secret
			}

			id, secret := send(0, "first")
			if again, same := send(1, "first"); again != id || same != secret {
				t.Errorf("%s: the retry of %s has created %s", name, id, again)
			}
			if other, its := send(1, "second"); other == id || its == secret {
				t.Errorf("%s: another request got the same token", name)
			}

			if err := s.live(0).Auth().RevokeToken(t.Context(), noAct, id); err != nil {
				t.Fatal(err)
			}
			if _, revived := send(2, "first"); revived == secret {
				t.Errorf("%s: a retry has made a revoked secret valid again", name)
			}
		}
	})
}
