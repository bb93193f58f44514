package controller

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func TestInvitationsAreBoundedAndExpire(t *testing.T) {
	m, err := Restore(bytes.NewReader(snapshotOf(t, goldenState(t))))
	if err != nil {
		t.Fatal(err)
	}
	for i := range catalog.MaxInvitedOrganizers + 1 {
		res := createToken(t, m, catalog.Token{
			ID: fmt.Sprint("i", i), Role: "organizer", Hunt: "here", Name: "A", AcceptBy: 9,
		})
		if tooMany := res.Err != nil && res.Err.Kind == fsm.TooLarge; tooMany != (i == catalog.MaxInvitedOrganizers) {
			t.Fatalf("invitation %d: %s", i, describe(res))
		}
	}
	for _, tt := range []struct {
		name              string
		now               fsm.Time
		invitation, token string
		ok, changed       bool
	}{
		{"in time", 8, "i0", "ada", true, true},
		{"a retry", 8, "i0", "ada", true, false},
		{"a second use", 8, "i0", "bo", false, false},
		{"a token in place of an invitation", 8, "ada", "bo", false, false},
		{"a late retry", 9, "i0", "ada", false, false},
		{"too late", 9, "i1", "bo", false, false},
	} {
		invitation := sha256.Sum256([]byte(tt.invitation))
		hash := sha256.Sum256([]byte(tt.token))
		res := apply(t, m, &catalog.AcceptInvitation{Now: tt.now, Invitation: invitation, Hash: hash})
		if (res.Err == nil) != tt.ok || res.Changed != tt.changed {
			t.Errorf("%s: %s", tt.name, describe(res))
		}
	}
	if k, _ := m.State().Token("i0"); k.Pending() || k.Expired(1000) {
		t.Errorf("%v does not outlast its invitation", k)
	}
}
