//go:build full

package simulation

import (
	"context"
	"testing"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func TestAccountSessions(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		n := s.nodes[1].node
		before := len(n.Meta.State().Tokens())
		_, _, err := n.Auth().SignIn(ctx, auth.SignIn{Account: "stranger", Name: "Mallory"})
		if fsm.KindOf(err) != fsm.Forbidden || len(n.Meta.State().Tokens()) != before {
			t.Errorf("a stranger got a token, or the error %v", err)
		}

		secret, _, err := s.nodes[0].node.Auth().SignIn(ctx, auth.SignIn{Account: "ada", Role: auth.RoleAdmin})
		if err != nil {
			t.Fatal(err)
		}
		who, err := n.Auth().Authenticate(ctx, secret)
		if err != nil || time.Until(who.Expires.Std()).Round(time.Hour) != auth.AccountSessionLifetime {
			t.Fatalf("got %+v, %v", who, err)
		}

		// Incomplete claims do not lower a role, which would end that session.
		_, _, err = n.Auth().SignIn(ctx, auth.SignIn{Account: "ada", Role: auth.RoleOrganizer, Incomplete: true})
		if _, ended := n.Auth().Authenticate(ctx, secret); fsm.KindOf(err) != fsm.Forbidden || ended != nil {
			t.Fatalf("the sign-in returned %v, and the earlier session %v", err, ended)
		}

		// A session that was just renewed ends at its expiry.
		secret += "2"
		now := fsm.TimeOf(time.Now())
		session := catalog.Session{
			Hash: transport.HashToken(secret), Renewed: now, Expires: fsm.TimeOf(time.Now().Add(5 * time.Second)),
		}
		if _, err := n.Meta.Propose(ctx, &catalog.CreateSession{Token: who.Token, Session: session}); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Auth().Authenticate(ctx, secret); err != nil {
			t.Fatal(err)
		}
		time.Sleep(6 * time.Second)
		if _, err := n.Auth().Authenticate(ctx, secret); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("an expired session: %v", err)
		}
	})
}
