package controller

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

// random generates commands from small sets of names, so that they interact.
type random struct {
	src rand.PCG
	now fsm.Time
}

func (r *random) n(limit int) int { return rand.New(&r.src).IntN(limit) }

// often returns true except one time in n.
func (r *random) often(n int) bool { return r.n(n) != 0 }

func (r *random) node() fsm.NodeID { return fsm.NodeID(fmt.Sprint("n", r.n(6))) }
func (r *random) hunt() fsm.HuntID { return fsm.HuntID(fmt.Sprint("h", r.n(5))) }

func (r *random) state() string {
	return []string{"draft", "open", "paused", "closed", "ajar"}[r.n(5)]
}

func (r *random) partition() fsm.PartitionID { return fsm.PartitionID(r.n(randomPartitions + 1)) }

const randomPartitions = 4

func randomDocument(i int) []byte { return fmt.Appendf(nil, "document %02d", i) }

func (r *random) document() []byte { return randomDocument(r.n(8)) }

func (r *random) hash() [32]byte { return sha256.Sum256(r.document()) }

func (r *random) member() table.Member {
	id := r.node()
	m := table.Member{
		ID: id, Name: "name-" + string(id), Address: "a:1", Zone: []string{"", "east"}[r.n(2)],
		Level: []feature.Level{0, feature.Oldest - 1, feature.Oldest, feature.Latest + 1}[r.n(4)],
	}
	if !r.often(6) {
		m.Name = "name-n1"
	}
	if !r.often(20) {
		m.Name = "line\nbreak"
	}
	return m
}

func (r *random) token() catalog.Token {
	id := fmt.Sprint("t", r.n(8))
	k := catalog.Token{
		ID: id, Role: []string{"admin", "organizer", "join", "join", "king"}[r.n(5)],
		Hash: sha256.Sum256([]byte{byte(r.n(10))}), Expires: []fsm.Time{0, 0, r.now + 1, r.now + 50}[r.n(4)],
	}
	if k.Role == "join" && r.n(2) == 0 {
		k.Limited, k.Uses = true, uint32(r.n(3))
	}
	if k.Role == "organizer" && r.n(2) == 0 {
		k.Hunt = r.hunt()
	}
	return k
}

func (r *random) change(s *State) table.TargetChange {
	c := table.TargetChange{Partition: r.partition(), Epoch: 1}
	if p, ok := s.Partition(c.Partition); ok && r.often(5) {
		c.Epoch = p.Epoch
	}
	for range r.n(4) {
		c.Target = append(c.Target, table.DesiredReplica{Node: r.node(), Voter: r.often(3)})
	}
	if len(c.Target) > 0 {
		c.Preferred = c.Target[r.n(len(c.Target))].Node
	}
	if !r.often(4) {
		c.Renew = append(c.Renew, r.node())
	}
	return c
}

// recovery usually picks survivors from the current targets.
func (r *random) recovery(s *State) *table.Recover {
	c := &table.Recover{}
	for range r.n(3) {
		v := table.Recovery{
			Partition: r.partition(), Epoch: 1, Survivor: fsm.Replica{Node: r.node(), Incarnation: uint64(r.n(40))},
		}
		if p, ok := s.Partition(v.Partition); ok && r.often(5) {
			v.Epoch = p.Epoch
			if r.often(4) {
				v.Survivor = p.Target[r.n(len(p.Target))].Replica
			}
		}
		c.Partitions = append(c.Partitions, v)
	}
	return c
}

// recreation usually marks the nodes of a target as down first, so that Recreate can succeed.
func (r *random) recreation(s *State) Command {
	c := &table.Recreate{}
	for range r.n(3) {
		v := table.Recreation{Partition: r.partition(), Epoch: 1, Node: r.node()}
		if p, ok := s.Partition(v.Partition); ok && r.often(5) {
			v.Epoch = p.Epoch
			down := p.Target[0].Replica.Node
			if r.n(2) == 0 {
				return &table.NodeDown{Now: r.now, Nodes: []fsm.NodeID{down}}
			}
		}
		c.Partitions = append(c.Partitions, v)
	}
	return c
}

func (r *random) markRecreated(s *State) *table.MarkRecreated {
	c := &table.MarkRecreated{
		Partition: r.partition(), Replica: fsm.Replica{Node: r.node(), Incarnation: uint64(r.n(40))},
	}
	if p, ok := s.Partition(c.Partition); ok && r.often(4) {
		c.Replica = p.Bootstrapper()
	}
	return c
}

// reuseReplicas picks previously allocated incarnations.
func (r *random) reuseReplicas(s *State) *table.ReuseReplicas {
	c := &table.ReuseReplicas{Changes: []table.TargetChange{r.change(s)}}
	for range r.n(3) {
		ch := c.Changes[0]
		k := table.ReusedReplica{
			Partition: ch.Partition, Replica: fsm.Replica{Node: r.node(), Incarnation: uint64(r.n(40))},
		}
		if len(ch.Target) > 0 && r.often(4) {
			k.Replica.Node = ch.Target[r.n(len(ch.Target))].Node
		}
		c.Keep = append(c.Keep, k)
	}
	return c
}

func (r *random) snapshot() table.Snapshot {
	return table.Snapshot{
		Partition: r.partition(), Replica: fsm.Replica{Node: r.node(), Incarnation: uint64(r.n(9) + 1)},
		Index: uint64(r.n(100)), Term: 1, Size: int64(r.n(50)), Taken: r.now,
	}
}

// fileSize is sometimes zero, which is valid only if a hunt has the document already.
func (r *random) fileSize() catalog.FileSize {
	if r.n(4) == 0 {
		return catalog.FileSize{}
	}
	return smallFile
}

// memberCommand generates a change of liveness or admin state.
func (r *random) memberCommand() Command {
	nodes := []fsm.NodeID{r.node()}
	for range r.n(2) {
		nodes = append(nodes, r.node())
	}
	switch r.n(3) {
	case 0:
		return &table.NodeDown{Now: r.now, Nodes: nodes}
	case 1:
		return &table.NodeUp{Now: r.now, Nodes: nodes}
	default:
		return &table.SetAdminState{Now: r.now, Node: r.node(), AdminState: table.AdminState(r.n(4))}
	}
}

// command generates a command, using s so that many of them are valid.
func (r *random) command(s *State) Command {
	r.now += fsm.Time(r.n(3))
	switch r.n(20) {
	case 0:
		return &AddMember{Now: r.now, Member: r.member(), Token: fmt.Sprint("t", r.n(8))}
	case 1:
		return &AddMember{Now: r.now, Member: r.member(), Token: "join"}
	case 2:
		return &table.RemoveMember{Now: r.now, Node: r.node()}
	case 3:
		return &table.RenewMember{Now: r.now, Node: r.node()}
	case 4:
		return r.memberCommand()
	case 5, 6:
		c := &table.SetTargets{Changes: []table.TargetChange{r.change(s)}}
		for range r.n(3) {
			c.Changes = append(c.Changes, r.change(s))
		}
		return c
	case 7:
		return &table.MarkBootstrapped{Partitions: []fsm.PartitionID{r.partition(), r.partition()}}
	case 8, 9, 10:
		return &catalog.CreateHunt{Now: r.now, Hunt: r.hunt(), Hash: r.hash(), File: r.fileSize(), State: r.state()}
	case 11, 12:
		return &catalog.PutHunt{
			Now: r.now, Hunt: r.hunt(), Hash: r.hash(), File: r.fileSize(), IfVersion: uint64(r.n(5)),
		}
	case 13:
		h, _ := s.Hunt(r.hunt())
		if r.n(3) == 0 {
			ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation + fsm.Incarnation(r.n(8)/7)}
			if r.n(2) == 0 {
				move := fsm.Move{From: h.Transitioned, To: h.Transitioned + 1 - fsm.Time(r.n(4))}
				return &catalog.RewindHunt{Hunt: ref, IfVersion: h.Version - uint64(r.n(4)/3), Moves: []fsm.Move{move}}
			}
			return &catalog.SetFreeze{
				Hunt: ref, IfVersion: h.Version - uint64(r.n(4)/3),
				Freeze: catalog.Freeze{Set: r.n(2) == 0, At: fsm.Time(r.n(2))},
			}
		}
		if r.n(4) == 0 {
			ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation + fsm.Incarnation(r.n(8)/7)}
			from := r.now - fsm.Time(r.n(30))
			pause := fsm.Pause{From: from, Until: from + fsm.Time(r.n(10))}
			remove := r.n(3) == 0
			if len(h.Pauses) > 0 && r.n(2) == 0 { // a random interval rarely meets a pause
				pause, remove = h.Pauses[len(h.Pauses)-1], true
			}
			return &catalog.EditPauses{Now: r.now, Hunt: ref, Pause: pause, Remove: remove}
		}
		return &catalog.SetHuntState{
			Now: r.now, Hunt: r.hunt(), State: r.state(), Reason: "rain", Opened: fsm.Time(r.n(8) / 7),
		}
	case 14:
		return &catalog.DeleteHunt{Now: r.now, Hunt: r.hunt(), Incarnation: fsm.Incarnation(r.n(12))}
	case 15:
		return r.rare(s)
	case 17, 18:
		h, _ := s.Hunt(r.hunt())
		id, data := fmt.Sprint("w", r.n(3)), []byte{byte(r.n(2))}
		add := &catalog.AddWebhook{Webhook: catalog.Webhook{ID: id, Hunt: h.Incarnation, Config: data, Progress: data}}
		return []Command{
			add, add, &catalog.RemoveWebhook{ID: id}, &catalog.SetWebhookProgress{ID: id, Progress: data},
		}[r.n(4)]
	case 16:
		return &catalog.CreateToken{Now: r.now, Token: r.token()}
	default:
		return &catalog.RevokeToken{Now: r.now, ID: fmt.Sprint("t", r.n(8))}
	}
}

func (r *random) rare(s *State) Command {
	if !r.often(25) {
		return &table.Resume{Now: r.now, Node: r.node(), Skip: uint64(r.n(3))}
	}
	switch r.n(13) {
	case 5, 6:
		return r.recovery(s)
	case 7, 8, 9:
		return r.recreation(s)
	case 10:
		return r.markRecreated(s)
	case 11, 12:
		return r.reuseReplicas(s)
	case 0:
		return randomBootstrap(r.now)
	case 1:
		return &table.SetFeatureLevel{Level: feature.Level(r.n(int(feature.Latest) + 1))}
	case 2, 3:
		return &catalog.ForgetDeleted{Incarnation: fsm.Incarnation(r.n(12))}
	default:
		return &table.RegisterSnapshots{Snapshots: []table.Snapshot{r.snapshot(), r.snapshot()}}
	}
}

// randomBootstrap bootstraps a cluster with the names that command uses.
func randomBootstrap(now fsm.Time) *Bootstrap {
	return &Bootstrap{
		Cluster: "c", Now: now, Partitions: randomPartitions,
		Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1}, CA: []byte("ca"),
		Secrets: []byte("sealed"),
		Member:  table.Member{ID: "n0", Name: "name-n0", Address: "a:1"},
		Tokens: []catalog.Token{
			{ID: "join", Role: "join", Hash: [32]byte{1}}, {ID: "admin", Role: "admin", Hash: [32]byte{2}},
		},
	}
}
