package identity

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"cairn/fsm/controller/table"
	"cairn/store"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func openDir(tb testing.TB) *store.Dir {
	d := must(store.Open(tb.TempDir()+"/data", store.Options{NoSync: true, OnFatal: func(err error) { tb.Error(err) }}))
	tb.Cleanup(func() { d.Close() })
	return d
}

// clone returns a node with the identity and keys of id, in another directory.
func clone(tb testing.TB, id *Identity) *Identity {
	other := &Identity{Cluster: id.Cluster, Node: id.Node, Key: id.Key}
	if err := other.SetKeys(openDir(tb), id.Keys.Load().Export()); err != nil {
		tb.Fatal(err)
	}
	return other
}

// begin returns the first phase of a rotation in which id is the only member.
func begin(id *Identity) table.Keys {
	k := id.Keys.Load()
	next := must(k.Next(1, []table.Member{{ID: id.Node, PublicKey: id.PublicKey()}}, false))
	return table.Keys{Phase: table.Distributing, Latest: next, Previous: &k.Public.Latest}
}

func rotate(tb testing.TB, id *Identity) table.Keys {
	public := begin(id).Advance().Advance()
	if err := id.Keys.Adopt(public); err != nil {
		tb.Fatal(err)
	}
	return public
}

// TestPhases checks what a node uses and accepts in each phase, also after a restart.
func TestPhases(t *testing.T) {
	d := openDir(t)
	id := must(NewCluster(d, NewAppSecrets()))
	if err := id.Save(d); err != nil {
		t.Fatal(err)
	}
	old, first := id.Keys.Load().Latest.ClusterKey, begin(id)
	for _, tt := range []struct {
		public   table.Keys
		usesOld  bool
		accepted int
	}{
		{first, true, 2},
		{first.Advance(), false, 2},
		{first.Advance().Advance(), false, 1},
		{first, false, 1}, // as when the log is reapplied
	} {
		if err := id.Keys.Adopt(tt.public); err != nil {
			t.Fatal(err)
		}
		k := must(Load(d)).Keys.Load()
		if (k.Active().ClusterKey == old) != tt.usesOld || len(k.Accepted()) != tt.accepted {
			t.Errorf("after %s: uses the old key %t, accepts %d",
				tt.public.Phase, k.Active().ClusterKey == old, len(k.Accepted()))
		}
	}
}

func TestMissedRotations(t *testing.T) {
	id := must(NewCluster(openDir(t), NewAppSecrets()))
	inTime, late := clone(t, id), clone(t, id)
	for range MaxMissed {
		rotate(t, id)
	}
	if err := inTime.Keys.Adopt(id.Keys.Load().Public); err != nil {
		t.Errorf("after %d rotations: %v", MaxMissed, err)
	}
	if err := late.Keys.Adopt(rotate(t, id)); !errors.Is(err, ErrUnrelated) {
		t.Errorf("after one more: %v", err)
	}
}

// TestAdoptRejects offers records that the holder of a retired generation can make.
func TestAdoptRejects(t *testing.T) {
	id := must(NewCluster(openDir(t), NewAppSecrets()))
	thief, retired := clone(t, id), id.Keys.Load().Public
	current := rotate(t, id)
	rotate(t, thief)
	forged := rotate(t, thief)
	renumber := func(k table.Keys) table.Keys { k.Latest.Number = 9; return k }
	for name, public := range map[string]table.Keys{
		"another history":    forged,
		"a forged successor": {Phase: table.Switching, Latest: forged.Latest, Previous: &current.Latest},
		"the retired one as previous": {
			Phase: table.Distributing, Latest: begin(id).Latest, Previous: &retired.Latest,
		},
		"the retired one, renumbered":  renumber(retired),
		"the current one, renumbered":  renumber(current),
		"a phase without its previous": {Phase: table.Switching, Latest: begin(id).Latest},
	} {
		if err := id.Keys.Adopt(public); err == nil || id.Keys.Load().Public.Compare(current) != 0 {
			t.Fatalf("%s: adopted, with the error %v", name, err)
		}
	}
}

func TestAppSecretsRoundTrip(t *testing.T) {
	a := NewAppSecrets()
	s := Secrets{AppSecrets: a, CAKey: []byte("key")}
	if got, err := ParseAppSecrets(s.Backup()); err != nil || got != a || bytes.Contains(s.Backup(), []byte("ca_key")) {
		t.Errorf("the backup %s yields the error %v", s.Backup(), err)
	}
	if _, err := ParseAppSecrets([]byte("{}")); err == nil {
		t.Error("accepted missing keys")
	}
}

// FuzzFollow checks that no record from a peer yields a cluster key that the members did not create.
func FuzzFollow(f *testing.F) {
	id := must(NewCluster(openDir(f), NewAppSecrets()))
	held, genuine := id.Keys.Load(), begin(id)
	next := must(held.follow(id, genuine))
	f.Add(must(json.Marshal(genuine)))
	f.Add(must(json.Marshal(genuine.Advance().Advance())))
	f.Fuzz(func(t *testing.T, raw []byte) {
		var public table.Keys
		if json.Unmarshal(raw, &public) != nil {
			return
		}
		if k, err := held.follow(id, public); err == nil {
			for _, g := range k.Accepted() {
				if g.ClusterKey != next.Latest.ClusterKey && g.ClusterKey != next.Previous.ClusterKey {
					t.Error("accepted an unknown cluster key")
				}
			}
		}
	})
}
