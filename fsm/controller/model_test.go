package controller

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

// model is a naive reference implementation of the controller that uses maps and copies its whole
// state for each command. It is written from the commands' doc comments and shares no logic with
// Machine.
type model struct {
	Members    map[fsm.NodeID]table.Member
	Table      map[fsm.PartitionID]table.Partition
	Hunts      map[fsm.HuntID]catalog.Hunt
	Deleted    map[fsm.Incarnation]catalog.Hunt
	Webhooks   map[string]catalog.Webhook
	Tokens     map[string]catalog.Token
	Register   map[fsm.PartitionID]table.Snapshot
	Level      feature.Level
	Replica    uint64
	Life       fsm.Incarnation
	Incarnated uint64 // result of the last command
	Hunt       *catalog.Hunt
	Created    bool
}

func newModel(c *Bootstrap) *model {
	m := c.Member
	m.Level, m.Since, m.Joined, m.Incarnation = feature.Oldest, c.Now, c.Now, 1
	w := &model{
		Members: map[fsm.NodeID]table.Member{m.ID: m}, Table: map[fsm.PartitionID]table.Partition{},
		Hunts:   map[fsm.HuntID]catalog.Hunt{},
		Deleted: map[fsm.Incarnation]catalog.Hunt{}, Tokens: map[string]catalog.Token{},
		Register: map[fsm.PartitionID]table.Snapshot{},
		Webhooks: map[string]catalog.Webhook{},
		Level:    feature.Oldest, Replica: 2, Life: 1,
	}
	for i, r := range fsm.SplitSlots(c.Partitions) {
		w.Table[fsm.PartitionID(i)] = table.Partition{
			ID: fsm.PartitionID(i), Range: r, Epoch: 1, Preferred: m.ID,
			Target: []table.TargetReplica{{Replica: fsm.Replica{Node: m.ID, Incarnation: w.next()}, Voter: true}},
		}
	}
	for _, k := range c.Tokens {
		k.Created = c.Now
		w.Tokens[k.ID] = k
	}
	return w
}

func (w *model) next() uint64 { w.Replica++; return w.Replica - 1 }

func (w *model) clone() *model {
	c := *w
	c.Members = maps.Clone(w.Members)
	c.Table = maps.Clone(w.Table)
	c.Hunts = maps.Clone(w.Hunts)
	c.Deleted = maps.Clone(w.Deleted)
	c.Tokens = maps.Clone(w.Tokens)
	c.Register = maps.Clone(w.Register)
	c.Webhooks = maps.Clone(w.Webhooks)
	c.Incarnated, c.Hunt, c.Created = 0, nil, false
	return &c
}

const fine = fsm.Kind(255) // no error

// apply returns the model after c, and the error kind if c was rejected.
func (w *model) apply(c Command) (*model, fsm.Kind) {
	n := w.clone()
	if k := n.do(c); k != fine {
		return w, k
	}
	return n, fine
}

func (w *model) do(c Command) fsm.Kind {
	switch c := c.(type) {
	case *Bootstrap:
		return fsm.Conflict
	case *AddMember:
		return w.add(c)
	case *table.RemoveMember:
		return w.remove(c)
	case *table.RenewMember:
		return w.alter(c.Node, func(m *table.Member) { m.Incarnation = w.next(); w.Incarnated = m.Incarnation })
	case *table.NodeDown:
		return w.states(c.Nodes, table.Down, c.Now)
	case *table.NodeUp:
		return w.states(c.Nodes, table.Alive, c.Now)
	case *table.SetAdminState:
		if c.AdminState > table.Leaving {
			return fsm.Invalid
		}
		return w.alter(c.Node, func(m *table.Member) { m.AdminState = c.AdminState })
	case *table.SetTargets:
		return w.targets(c.Changes, nil)
	case *table.Recover, *table.Resume, *table.Recreate, *table.MarkRecreated, *table.ReuseReplicas:
		return w.doRecovery(c)
	case *table.MarkBootstrapped:
		for _, id := range c.Partitions {
			p, ok := w.Table[id]
			if !ok {
				return fsm.NotFound
			}
			if !p.Bootstrapped {
				if p.Base > 0 {
					return fsm.Conflict
				}
				p.Bootstrapped = true
				p.Epoch++
			}
			w.Table[id] = p
		}
	case *catalog.CreateToken:
		return w.newToken(c)
	case *catalog.RevokeToken:
		return w.revoke(c.ID)
	case *table.RegisterSnapshots:
		for _, s := range c.Snapshots {
			if _, ok := w.Table[s.Partition]; !ok {
				return fsm.NotFound
			}
			if s.Index == 0 {
				return fsm.Invalid
			}
			if s.Index > w.Register[s.Partition].Index {
				w.Register[s.Partition] = s
			}
		}
	case *table.SetFeatureLevel:
		for _, m := range w.Members {
			if m.State != table.Left && m.Level < c.Level && c.Level > w.Level {
				return fsm.Conflict
			}
		}
		w.Level = max(w.Level, c.Level)
	default:
		return w.doHunt(c)
	}
	return fine
}

func (w *model) add(c *AddMember) fsm.Kind {
	m := c.Member
	if m.Level == 0 {
		m.Level = feature.Oldest
	}
	old, known := w.Members[m.ID]
	switch {
	case m.Name == "line\nbreak":
		return fsm.Invalid
	case m.Level < w.Level || (known && old.State == table.Left):
		return fsm.Conflict
	}
	for _, o := range w.Members {
		if o.Name == m.Name && o.ID != m.ID && o.State != table.Left {
			return fsm.Conflict
		}
	}
	if !known || c.Token != "" {
		k, ok := w.Tokens[c.Token]
		switch {
		case !ok:
			return fsm.Unauthenticated
		case k.Role != "join":
			return fsm.Forbidden
		case k.Expires != 0 && k.Expires <= c.Now:
			return fsm.Unauthenticated
		case known:
		case k.Limited && k.Uses == 0:
			return fsm.Forbidden
		case k.Limited:
			k.Uses--
			w.Tokens[k.ID] = k
		}
	}
	if !known {
		old = table.Member{Since: c.Now, Joined: c.Now, Incarnation: w.next()}
	}
	m.State = old.State
	m.Since = old.Since
	m.Joined = old.Joined
	m.Incarnation = old.Incarnation
	m.AdminState = old.AdminState
	w.Members[m.ID] = m
	w.Incarnated = m.Incarnation
	return fine
}

func (w *model) remove(c *table.RemoveMember) fsm.Kind {
	m, ok := w.Members[c.Node]
	if !ok {
		return fsm.NotFound
	}
	if m.State == table.Left {
		return fine
	}
	for _, p := range w.Table {
		for _, r := range p.Target {
			if r.Replica.Node == c.Node {
				return fsm.Conflict
			}
		}
	}
	m.State, m.Since = table.Left, c.Now
	w.Members[c.Node] = m
	return fine
}

func (w *model) states(ids []fsm.NodeID, state table.MemberState, now fsm.Time) fsm.Kind {
	if len(ids) == 0 {
		return fsm.Invalid
	}
	for _, id := range ids {
		m, ok := w.Members[id]
		if !ok {
			return fsm.NotFound
		}
		if m.State != table.Left && m.State != state {
			m.State, m.Since = state, now
			w.Members[id] = m
		}
	}
	return fine
}

func (w *model) alter(id fsm.NodeID, change func(*table.Member)) fsm.Kind {
	m, ok := w.Members[id]
	if !ok {
		return fsm.NotFound
	}
	if m.State == table.Left {
		return fsm.Conflict
	}
	change(&m)
	w.Members[id] = m
	return fine
}

func (w *model) targets(changes []table.TargetChange, keep map[fsm.PartitionID]map[fsm.NodeID]fsm.Replica) fsm.Kind {
	seen := map[fsm.PartitionID]bool{}
	for _, ch := range changes {
		p, ok := w.Table[ch.Partition]
		switch {
		case !ok:
			return fsm.NotFound
		case seen[ch.Partition]:
			return fsm.Invalid
		case p.Epoch != ch.Epoch || (p.Base > 0 && !p.Bootstrapped):
			return fsm.Conflict
		case len(ch.Target) == 0:
			return fsm.Invalid
		}
		seen[ch.Partition] = true
		had := map[fsm.NodeID]fsm.Replica{}
		for _, r := range p.Target {
			had[r.Replica.Node] = r.Replica
		}
		votes := map[fsm.NodeID]bool{}
		for _, desired := range ch.Target {
			if k := w.alter(desired.Node, func(*table.Member) {}); k != fine {
				return k
			}
			if _, twice := votes[desired.Node]; twice {
				return fsm.Invalid
			}
			votes[desired.Node] = desired.Voter
		}
		if !votes[ch.Preferred] {
			return fsm.Invalid
		}
		for _, n := range ch.Renew {
			if _, in := votes[n]; !in {
				return fsm.Invalid
			}
			delete(had, n)
		}
		p.Target = nil
		for _, n := range slices.Sorted(maps.Keys(votes)) {
			r, kept := had[n]
			if back, ok := keep[p.ID][n]; ok {
				r, kept = back, true
			}
			if !kept {
				r = fsm.Replica{Node: n, Incarnation: w.next()}
			}
			p.Target = append(p.Target, table.TargetReplica{Replica: r, Voter: votes[n]})
		}
		p.Preferred = ch.Preferred
		p.Epoch++
		w.Table[p.ID] = p
	}
	return fine
}

func (w *model) newToken(c *catalog.CreateToken) fsm.Kind {
	k := c.Token
	if k.Role == "king" || (k.Limited && k.Uses == 0) || k.Hash == [32]byte{} {
		return fsm.Invalid
	}
	if old, ok := w.Tokens[k.ID]; ok {
		if old.Hash == k.Hash {
			return fine
		}
		return fsm.Conflict
	}
	for _, o := range w.Tokens {
		if o.Hash == k.Hash {
			return fsm.Conflict
		}
	}
	if _, there := w.Hunts[k.Hunt]; k.Hunt != "" && !there {
		return fsm.NotFound
	}
	k.Created = c.Now
	w.Tokens[k.ID] = k
	return fine
}

func (w *model) revoke(id string) fsm.Kind {
	k, ok := w.Tokens[id]
	if !ok {
		return fsm.NotFound
	}
	left := 0
	delete(w.Tokens, id)
	for _, o := range w.Tokens {
		if o.Role == "admin" && o.Expires == 0 {
			left++
		}
	}
	if k.Role == "admin" && k.Expires == 0 && left == 0 {
		return fsm.Conflict
	}
	return fine
}

// sortedValues are a map's values in order of key.
func sortedValues[K cmp.Ordered, V any](m map[K]V) []V {
	out := make([]V, 0, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		out = append(out, m[k])
	}
	return out
}

// pair is a machine and its model.
type pair struct {
	m *Machine
	w *model
}

func newPair(t rapid.TB) *pair {
	found := randomBootstrap(1)
	p := &pair{New(), newModel(found)}
	if res, err := p.m.Apply(Encode(found)); err != nil || !res.Changed {
		t.Fatal(res, err)
	}
	return p
}

func (p *pair) step(t rapid.TB, c Command) {
	before := p.m.State()
	res, err := p.m.Apply(Encode(c))
	if err != nil {
		t.Fatalf("%T %+v: %v", c, c, err)
	}
	w, kind := p.w.apply(c)
	sameResult(t, c, res, w, kind, !reflect.DeepEqual(p.w.withoutResult(), w.withoutResult()))
	sameState(t, c, p.m.State(), w)
	if !res.Changed && p.m.State() != before {
		t.Fatalf("%T %+v: a new State and nothing changed", c, c)
	}
	if err := p.m.State().check(); err != nil {
		t.Fatalf("%T %+v: %v", c, c, err)
	}
	p.w = w
}

func TestMachineMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p, r := newPair(t), &random{now: 1}
		// One draw per command lets rapid shrink a failure by dropping whole commands.
		for range rapid.IntRange(1, 400).Draw(t, "commands") {
			r.src.Seed(rapid.Uint64().Draw(t, "seed"), 0)
			p.step(t, r.command(p.m.State()))
		}
	})
}

func (w *model) withoutResult() model {
	c := *w
	c.Incarnated, c.Hunt, c.Created = 0, nil, false
	return c
}

func sameResult(t rapid.TB, c Command, res Result, w *model, kind fsm.Kind, changed bool) {
	got := fine
	if res.Err != nil {
		got = res.Err.Kind
	}
	if got != kind || res.Changed != changed {
		t.Fatalf("%T %+v: kind %d changed %t, the model says %d %t: %v", c, c, got, res.Changed, kind, changed, res.Err)
	}
	if kind == fine &&
		(res.Incarnation != w.Incarnated || res.Created != w.Created || !reflect.DeepEqual(res.Hunt, w.Hunt)) {
		t.Fatalf("%T %+v: %+v %v, the model says %d %t %v", c, c, res, res.Hunt, w.Incarnated, w.Created, w.Hunt)
	}
}

func sameState(t rapid.TB, c Command, s *State, w *model) {
	documents := map[[32]byte]bool{}
	for _, d := range documentsOf(s) {
		documents[d.Hash] = true
	}

	for _, v := range []struct {
		what      string
		got, want any
	}{
		{"members", s.Members(), sortedValues(w.Members)},
		{"table", s.Partitions(), sortedValues(w.Table)},
		{"hunts", s.Hunts(), sortedValues(w.Hunts)},
		{"deleted", s.Deleted(), sortedValues(w.Deleted)},
		{"webhooks", webhooksOf(s), w.Webhooks},
		{"tokens", s.Tokens(), sortedValues(w.Tokens)},
		{"register", s.Snapshots(), sortedValues(w.Register)},
		{"documents", documents, w.documents()},
		{"level", s.Level(), w.Level},
	} {
		if !reflect.DeepEqual(v.got, v.want) {
			t.Fatalf("after %T %+v: %s\n  %+v\nthe model has\n  %+v", c, c, v.what, v.got, v.want)
		}
	}
}
