package catalog

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// These tests set or read what the catalog counts. Package controller has the tests that need only commands.

// emptyTx begins an empty catalog in a new cluster.
func emptyTx() *Tx {
	empty := table.New()
	next := table.Begin(empty)
	cluster := table.NewCluster{ID: "c", Now: 1, Member: table.Member{ID: "n", Name: "n", Address: "n:1"}}
	next.Bootstrap(cluster, 1, table.Settings{NodeTimeout: 1, ReassignAfter: 1})
	return Begin(New(empty), next)
}

func TestAccountsAreBounded(t *testing.T) {
	tx := emptyTx()
	for i := range MaxAccounts {
		account := fmt.Sprint(i)
		tx.putToken(&Token{ID: AccountToken(account), Account: account})
	}
	signIn := func(account string) *fsm.Error {
		hash := sha256.Sum256([]byte(account))
		session := Session{Hash: hash, Renewed: 1, Expires: 9}
		return tx.Apply(&SignIn{Account: account, Role: "organizer", Hash: hash, Session: session}).Err
	}

	if err := signIn("new"); err == nil || err.Kind != fsm.TooLarge {
		t.Errorf("a new account: got %v, want TooLarge", err)
	}
	if err := signIn("0"); err != nil {
		t.Errorf("an existing account: %v", err)
	}
}

func TestHuntsAndDocumentsAreBounded(t *testing.T) {
	// The shared use is all use minus that of the owners, so a negative number there stands for a full catalog.
	for name, leaveRoomForOne := range map[string]func(*Tx){
		"hunts":     func(tx *Tx) { tx.owned.Hunts = 1 - capacity(MaxHunts, true) },
		"documents": func(tx *Tx) { tx.documentBytes = capacity(MaxDocuments, true) - 10 },
	} {
		tx := emptyTx()
		leaveRoomForOne(tx)
		create := func(id fsm.HuntID) *fsm.Error {
			hash := sha256.Sum256([]byte(id))
			return tx.Apply(&CreateHunt{Now: 2, Hunt: id, Hash: hash, File: FileSize{Stored: 10}, State: "open"}).Err
		}

		if err := create("last"); err != nil {
			t.Errorf("at the limit of %s: %v", name, err)
		}
		if err := create("extra"); err == nil || err.Kind != fsm.TooLarge {
			t.Errorf("beyond the limit of %s: got %v, want TooLarge", name, err)
		}
	}
}

func TestOwnersUseNoSharedLimit(t *testing.T) {
	tx := emptyTx()
	data := []byte("ten bytes.")
	hash := sha256.Sum256(data)
	token := Token{ID: "k", Role: RoleCreator, Owner: "a", Name: "Ada", Hash: hash}

	for _, c := range []Command{
		&CreateToken{Now: 1, NewOwner: true, Token: token},
		&CreateHunt{Now: 1, Hunt: "h", Hash: hash, File: FileSize{Stored: 10}, State: "open", Owner: "a"},
	} {
		if res := tx.Apply(c); res.Err != nil {
			t.Fatalf("%T: %v", c, res.Err)
		}
	}

	if shared := tx.sharedUse(); shared != (OwnerUse{}) {
		t.Errorf("the owner uses %+v of the shared limits", shared)
	}
}
