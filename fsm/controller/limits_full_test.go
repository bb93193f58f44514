//go:build full

package controller

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
)

// createHunt names the hunt's partition, because choosing a partition without Homes visits every hunt.
func createHunt(t *testing.T, m *Machine, id string, hash [32]byte) Result {
	homes := []fsm.PartitionID{0}
	return apply(t, m, &catalog.CreateHunt{Now: 2, Hunt: fsm.HuntID(id), Hash: hash, State: "open", Homes: homes})
}

// TestTablesAreBounded fills the catalog, the deleted hunts and the tokens.
func TestTablesAreBounded(t *testing.T) {
	m := bootstrapped(t)
	data := []byte("one document for all")
	hash := sha256.Sum256(data)
	apply(t, m, &catalog.PutChunk{Hash: hash, Total: len(data), Data: data})
	create := func(i int) Result {
		return createHunt(t, m, fmt.Sprintf("h%05d", i), hash)
	}
	token := func(i int) Result {
		k := catalog.Token{ID: fmt.Sprintf("k%05d", i), Role: "organizer"}
		k.Hash = sha256.Sum256([]byte(k.ID))
		return apply(t, m, &catalog.CreateToken{Now: 2, Token: k})
	}
	for i := range catalog.MaxHuntsAtLevel2 {
		if res := create(i); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	wantKind(t, create(catalog.MaxHuntsAtLevel2), fsm.TooLarge)
	for i := range catalog.MaxTokens - 2 { // Bootstrap created two
		if res := token(i); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	wantKind(t, token(catalog.MaxTokens), fsm.TooLarge)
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

func TestLevel3RaisesTheLimitOfHunts(t *testing.T) {
	m := New()
	bootstrap := randomBootstrap(1)
	bootstrap.Member.Level = feature.Latest
	apply(t, m, bootstrap)
	data := []byte("one document for all")
	hash := sha256.Sum256(data)
	apply(t, m, &catalog.PutChunk{Hash: hash, Total: len(data), Data: data})

	for i := range catalog.MaxHuntsAtLevel2 + catalog.MaxHuntsAtLevel2*catalog.ReservePercent/100 + 1 {
		if res := createHunt(t, m, fmt.Sprint("h", i), hash); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	if err := reopen(t, m).State().check(); err != nil {
		t.Error(err)
	}
}

// TestAdminsHaveAReserve fills the tokens as organizers can, and then creates those that an operator needs.
func TestAdminsHaveAReserve(t *testing.T) {
	m := New()
	bootstrap := randomBootstrap(1)
	bootstrap.Member.Level = feature.Latest
	apply(t, m, bootstrap)
	data := []byte("one document for all")
	apply(t, m, &catalog.PutChunk{Hash: sha256.Sum256(data), Total: len(data), Data: data})

	create := func(role string, hunt fsm.HuntID) Result {
		k := catalog.Token{ID: fmt.Sprint("k", m.State().Version()), Role: role, Hunt: hunt}
		k.Hash = sha256.Sum256([]byte(k.ID))
		return apply(t, m, &catalog.CreateToken{Now: 2, Token: k})
	}
	for i := range catalog.MaxTokens - len(bootstrap.Tokens) {
		hunt := fsm.HuntID(fmt.Sprint("h", i/100))
		if i%100 == 0 {
			apply(t, m, &catalog.CreateHunt{Now: 2, Hunt: hunt, Hash: sha256.Sum256(data), State: "open"})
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
