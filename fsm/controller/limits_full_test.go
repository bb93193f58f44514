//go:build full

package controller

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func createHunt(t *testing.T, m *Machine, id fsm.HuntID) Result {
	return apply(t, m, &catalog.CreateHunt{Now: 2, Hunt: id, Hash: [32]byte{1}, File: smallFile, State: "open"})
}

func TestDeletedHuntsAreBounded(t *testing.T) {
	m := bootstrapped(t)
	create := func(i int) Result { return createHunt(t, m, fsm.HuntID(fmt.Sprintf("h%05d", i))) }
	for i := range catalog.MaxDeleted {
		if res := create(i); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	for i := range catalog.MaxDeleted {
		if res := apply(t, m, &catalog.DeleteHunt{Now: 3, Hunt: fsm.HuntID(fmt.Sprintf("h%05d", i))}); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	if res := create(0); res.Err != nil {
		t.Fatal(res.Err)
	}
	wantKind(t, apply(t, m, &catalog.DeleteHunt{Now: 3, Hunt: "h00000"}), fsm.Overloaded)
	if err := reopen(t, m).State().check(); err != nil {
		t.Error(err)
	}
}

// TestAdminsHaveAReserve fills the tokens as organizers can, and then creates those that an operator needs.
func TestAdminsHaveAReserve(t *testing.T) {
	m := New()
	bootstrap := randomBootstrap(1)
	apply(t, m, bootstrap)

	create := func(role string, hunt fsm.HuntID) Result {
		k := catalog.Token{ID: fmt.Sprint("k", m.State().Version()), Role: role, Hunt: hunt}
		k.Hash = sha256.Sum256([]byte(k.ID))
		return apply(t, m, &catalog.CreateToken{Now: 2, Token: k})
	}
	for i := range catalog.MaxTokens - len(bootstrap.Tokens) {
		hunt := fsm.HuntID(fmt.Sprint("h", i/100))
		if i%100 == 0 {
			createHunt(t, m, hunt)
		}
		if res := create("judge", hunt); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	wantKind(t, create("display", "h0"), fsm.TooLarge)

	for i := range catalog.MaxTokens * catalog.ReservePercent / 100 {
		if res := create([]string{"admin", "join", "organizer"}[i%3], ""); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	wantKind(t, create("admin", ""), fsm.TooLarge)
	if err := reopen(t, m).State().check(); err != nil {
		t.Error(err)
	}
}
