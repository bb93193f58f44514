package controller

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"cairn/fsm"
)

func createToken(t *testing.T, m *Machine, k Token) Result {
	t.Helper()
	k.Hash = sha256.Sum256([]byte(k.ID))
	return apply(t, m, &CreateToken{5, k, false})
}

func TestSessionsAreBoundedByToken(t *testing.T) {
	m := bootstrapped(t)
	createToken(t, m, Token{ID: "busy", Role: "organizer"})
	want := func(token string, n byte, exists bool) {
		t.Helper()
		if _, ok := m.State().Session(token, [32]byte{n}); ok != exists {
			t.Errorf("session %d of %s: exists = %t", n, token, ok)
		}
	}
	apply(t, m, &CreateSession{"admin", Session{Hash: [32]byte{0}}})
	for n := range byte(MaxSessions) {
		apply(t, m, &CreateSession{"busy", Session{Hash: [32]byte{n}}})
	}
	apply(t, m, &RenewSession{9, "busy", [32]byte{0}})
	apply(t, m, &CreateSession{"busy", Session{Hash: [32]byte{MaxSessions}}})
	want("admin", 0, true)
	want("busy", 0, true)
	want("busy", 1, false)
	want("busy", 2, true)

	apply(t, m, &RevokeSession{"busy", [32]byte{2}})
	apply(t, m, &RenewSession{10, "busy", [32]byte{2}})
	want("busy", 2, false)

	apply(t, m, &RevokeToken{11, "busy"})
	apply(t, m, &CreateSession{"busy", Session{Hash: [32]byte{0}}})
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
		createToken(t, m, Token{ID: "j", Role: "judge", Hunt: "here", Creator: "revoked"}),
		apply(t, m, &AddWebhook{Webhook{ID: "w2", Hunt: 2, Creator: "revoked"}}),
	} {
		if res.Err == nil || res.Err.Kind != fsm.Unauthenticated {
			t.Errorf("got %s, want Unauthenticated", describe(res))
		}
	}
}
