package controller

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

func signInAs(account, role, session string) *catalog.SignIn {
	hash := sha256.Sum256([]byte(session))
	return &catalog.SignIn{Account: account, Name: session, Role: role, Hash: hash, Session: catalog.Session{
		Hash: hash, Renewed: 1, Expires: 9,
	}}
}

func TestSignIn(t *testing.T) {
	m, err := Restore(bytes.NewReader(snapshotOf(t, goldenState(t))))
	if err != nil {
		t.Fatal(err)
	}
	id := catalog.AccountToken("ada")
	for _, step := range []struct {
		role, session string
		changed       bool
		sessions      int
	}{
		{"organizer", "laptop", true, 1},
		{"organizer", "laptop", false, 1},
		{"organizer", "phone", true, 2},
		{"admin", "tablet", true, 1},
	} {
		res := apply(t, m, signInAs("ada", step.role, step.session))
		k, _ := m.State().Token(id)
		sessions := len(sessionsOf(m.State())[id])
		if res.Err != nil || res.Changed != step.changed || k.Role != step.role || sessions != step.sessions {
			t.Errorf("%v: %s, role %s, %d sessions", step, describe(res), k.Role, sessions)
		}
	}
	wantKind(t, apply(t, m, signInAs("ada", "join", "node")), fsm.Invalid)

	// The provider may fail, so an account does not count as the last admin token.
	createToken(t, m, catalog.Token{ID: "last", Role: "admin"})
	for _, k := range m.State().Tokens() {
		if k.ID != id && k.ID != "last" {
			apply(t, m, &catalog.RevokeToken{ID: k.ID})
		}
	}
	wantKind(t, apply(t, m, &catalog.RevokeToken{ID: "last"}), fsm.Conflict)
}

func TestPromotionKeepsWhatACreatorHasMade(t *testing.T) {
	o := newOwnersTest(t)
	o.raiseLevel()
	signIn := func(role, session string) {
		c := signInAs("cy", role, session)
		c.NewOwner = "cy"
		o.must(c)
	}
	signIn(catalog.RoleCreator, "first")
	id := catalog.AccountToken("cy")
	h := o.must(o.create("cy", "a")).Hunt
	judge := catalog.Token{ID: "judge", Role: "judge", Hunt: h.ID, Creator: id, Hash: sha256.Sum256([]byte("judge"))}
	o.must(&catalog.CreateToken{Now: 1, Token: judge})

	signIn("organizer", "promoted")
	if _, kept := o.m.State().Token("judge"); !kept || len(sessionsOf(o.m.State())[id]) != 1 {
		t.Errorf("after the promotion, the judge exists: %v; the sessions are %v", kept, sessionsOf(o.m.State())[id])
	}

	signIn(catalog.RoleCreator, "demoted")
	if _, kept := o.m.State().Token("judge"); kept {
		t.Error("the judge has outlasted the demotion")
	}
}

func TestRecoveryEndsSessions(t *testing.T) {
	h := newHomes(t, 1)
	h.must(signInAs("ada", "organizer", "laptop"))

	h.must(&table.Resume{Now: 2, Node: "n1", Skip: 10})
	if left := sessionsOf(h.m.State()); len(left) > 0 {
		t.Errorf("these sessions may have been ended by lost entries: %v", left)
	}
}
