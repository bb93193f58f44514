package controller

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func createToken(t *testing.T, m *Machine, k catalog.Token) Result {
	t.Helper()
	k.Hash = sha256.Sum256([]byte(k.ID))
	return apply(t, m, &catalog.CreateToken{Now: 5, Token: k})
}

func TestSessionsAreBoundedByToken(t *testing.T) {
	m := bootstrapped(t)
	createToken(t, m, catalog.Token{ID: "busy", Role: "organizer"})
	want := func(token string, n byte, exists bool) {
		t.Helper()
		if _, ok := m.State().Session(token, [32]byte{n}); ok != exists {
			t.Errorf("session %d of %s: exists = %t", n, token, ok)
		}
	}
	apply(t, m, &catalog.CreateSession{Token: "admin", Session: catalog.Session{Hash: [32]byte{0}}})
	for n := range byte(catalog.MaxSessions) {
		apply(t, m, &catalog.CreateSession{Token: "busy", Session: catalog.Session{Hash: [32]byte{n}}})
	}
	apply(t, m, &catalog.RenewSession{Now: 9, Token: "busy", Hash: [32]byte{0}})
	apply(t, m, &catalog.CreateSession{Token: "busy", Session: catalog.Session{Hash: [32]byte{catalog.MaxSessions}}})
	want("admin", 0, true)
	want("busy", 0, true)
	want("busy", 1, false)
	want("busy", 2, true)

	apply(t, m, &catalog.RevokeSession{Token: "busy", Hash: [32]byte{2}})
	apply(t, m, &catalog.RenewSession{Now: 10, Token: "busy", Hash: [32]byte{2}})
	want("busy", 2, false)

	apply(t, m, &catalog.RevokeToken{Now: 11, ID: "busy"})
	apply(t, m, &catalog.CreateSession{Token: "busy", Session: catalog.Session{Hash: [32]byte{0}}})
	want("busy", 0, false)
	if len(sessionsOf(ForBackup(m.State()))) != 0 {
		t.Error("a backup has sessions")
	}
	m, err := Restore(bytes.NewReader(snapshotOf(t, m.State())))
	if err != nil {
		t.Fatal(err)
	}
	want("admin", 0, true)
}

// TestCreatorMustExist covers requests that are authorized before a revocation and applied after it.
func TestCreatorMustExist(t *testing.T) {
	m, err := Restore(bytes.NewReader(snapshotOf(t, goldenState(t))))
	if err != nil {
		t.Fatal(err)
	}
	for _, res := range []Result{
		createToken(t, m, catalog.Token{ID: "j", Role: "judge", Hunt: "here", Creator: "revoked"}),
		apply(t, m, &catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w2", Hunt: 2, Creator: "revoked"}}),
	} {
		if res.Err == nil || res.Err.Kind != fsm.Unauthenticated {
			t.Errorf("got %s, want Unauthenticated", describe(res))
		}
	}
}
