//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/store"
)

// smash overwrites half of every file under dir whose path contains part, and returns their
// number.
func smash(t *testing.T, dir, part string) (files int) {
	t.Helper()
	err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err != nil || info.IsDir() || !strings.Contains(path[len(dir):], part) || info.Size() == 0 {
			return err
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		// Large files are mostly preallocated space, so start within the data.
		middle := raw[min(len(raw)/4, 8<<10):][:max(1, len(raw)/2)]
		copy(middle, bytes.Repeat([]byte{0xa5}, len(middle)))
		files++
		return os.WriteFile(path, raw, 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestCorruptionIsRepaired corrupts each kind of file on one node. The affected replicas must be
// replaced by new incarnations.
func TestCorruptionIsRepaired(t *testing.T) {
	for _, part := range []string{"logs", "controller", "snapshots"} {
		t.Run(part, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				defer s.close()
				h := s.create(8)
				for i := range 8 {
					if _, err := s.submit(0, h, team(i), "a", "yes", "k"); err != nil {
						t.Fatal(err)
					}
				}
				for _, r := range s.nodes[2].node.Replicas.All() {
					// A follower can take a snapshot only after it has applied its configuration.
					s.until("a snapshot is taken", func() bool { return r.Raft().Snapshot() == nil })
				}
				before, member := names(s.nodes[2].node), s.nodes[2].node.Identity.Incarnation
				s.crash(2)
				if smash(t, s.nodes[2].data, part) == 0 {
					t.Fatalf("the node has no file named %s", part)
				}
				s.start(2)
				s.until("every damaged replica has a successor", func() bool {
					after := names(s.nodes[2].node)
					for p, name := range before {
						if part != "controller" && (after[p] == name || after[p].IsZero()) {
							return false
						}
					}
					return part != "controller" || s.nodes[2].node.Identity.Incarnation != member
				})
				time.Sleep(heartbeat.MaxAge + heartbeat.DefaultInterval) // until heartbeats reflect the damage
				s.settle()
				// Crash the other follower, so that the quorum needs the repaired node.
				s.crash(1)
				for i := range 8 {
					sub, err := s.submit(2, h, team(i), "a", "yes", "k")
					if err != nil || !sub.Replayed {
						t.Errorf("team %d after healing: %+v, %v", i, sub, err)
					}
				}
			})
		})
	}
}

func names(n *Node) map[fsm.PartitionID]fsm.Replica {
	out := map[fsm.PartitionID]fsm.Replica{}
	for _, r := range n.Replicas.All() {
		out[r.ID()] = r.Raft().Replica()
	}
	return out
}

// TestLastCopyIsKept corrupts a replica in a single-node cluster. Its snapshots and log must be
// kept until the operator recovers the partition.
func TestLastCopyIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		h := s.create(8)
		r := s.nodes[0].node.Replicas.Get(0)
		for i := range 2 {
			s.played(h, 8)
			s.until("a snapshot is taken", func() bool {
				return r.Raft().Snapshot() == nil && r.Raft().LastSnapshot() != nil
			})
			if _, _, err := r.Raft().Propose(nil); err != nil {
				t.Fatal(i, err)
			}
		}
		s.crash(0)
		path := filepath.Join(s.nodes[0].data, "snapshots", replica.Name(0), "*")
		before, _ := filepath.Glob(path)
		if len(before) != 2 || smash(t, s.nodes[0].data, filepath.Base(before[1])) != 1 {
			t.Fatalf("there are snapshots %v", before)
		}
		kept := append(before, filepath.Join(filepath.Dir(before[0]), "entries"))
		s.start(0)
		if s.nodes[0].node.Replicas.Damaged()[0].IsZero() {
			t.Error("the damage was not found")
		}
		for range 2 {
			time.Sleep(20 * time.Second) // the controller assigns a new incarnation, which has no source to copy from
			if after, _ := filepath.Glob(filepath.Join(filepath.Dir(kept[0]), "*")); !slices.Equal(after, kept) {
				t.Errorf("of the snapshots %v are left %v", kept, after)
			}
			s.crash(0)
			s.start(0)
		}
		var plan []admin.Recovery
		s.until("the partition can be recovered", func() bool {
			plan, _ = s.plan()
			return len(plan) == 1 && plan[0].Damaged
		})
		s.do("recover", func(ctx context.Context) error { return s.live(0).Admin().Recover(ctx, noAct, plan) })
		s.settle()
		s.remembered(h, 8)
	})
}

// TestInterruptedDrop crashes between deleting a replica's log and its snapshots. The next start
// must delete exactly the orphaned snapshots.
func TestInterruptedDrop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		for _, r := range s.nodes[0].node.Replicas.All() {
			s.until("a snapshot is taken", func() bool {
				return r.Raft().Snapshot() == nil && r.Raft().LastSnapshot() != nil
			})
		}
		s.crash(0)
		const dropped = 2
		dir, err := s.openDir(s.nodes[0])
		if err != nil {
			t.Fatal(err)
		}
		logs, err := dir.Logs()
		if err == nil {
			err = logs.Drop(rpc.GroupOf(dropped))
		}
		if err = errors.Join(err, dir.Close()); err != nil {
			t.Fatal(err)
		}
		s.start(0)
		for p := range fsm.PartitionID(simPartitions) {
			files, err := filepath.Glob(filepath.Join(s.nodes[0].data, "snapshots", replica.Name(p), "*"))
			if err != nil || (len(files) == 0) != (p == dropped) {
				t.Errorf("partition %d has snapshots %v, %v", p, files, err)
			}
		}
	})
}

// TestCorruptIdentity checks that such a node fails to start with an actionable error.
func TestCorruptIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		s.crash(0)
		if smash(t, s.nodes[0].data, "identity") != 1 {
			t.Fatal("there is no identity file")
		}
		err := s.tryStart(0)
		if err == nil || !strings.Contains(err.Error(), "join again with a new") {
			t.Errorf("a damaged identity: %v", err)
		}
	})
}

// TestLostAddressBook checks that a node relearns its peers' addresses.
func TestLostAddressBook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(2)
		s.crash(1)
		if smash(t, s.nodes[1].data, "peers") != 1 {
			t.Fatal("there is no address book")
		}
		s.start(1)
		time.Sleep(heartbeat.MaxAge + heartbeat.DefaultInterval)
		s.settle()
		s.crash(2)
		for i := range 2 {
			if _, err := s.submit(1, h, team(i), "a", "yes", "k"); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestGrows adds nodes up to five while submissions continue.
func TestGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		h := s.create(4)
		for n := 2; n <= 5; n++ {
			s.nodes = append(s.nodes, &simNode{name: fmt.Sprintf("n%d", n-1), data: filepath.Join(t.TempDir(), "data")})
			s.start(n - 1)
			for i := range 4 {
				_, err := s.submit(i, h, team(i), "a", fmt.Sprintf("guess %d", n), fmt.Sprintf("k%d", n))
				if err != nil && fsm.KindOf(err) != fsm.AttemptsExhausted {
					t.Errorf("with %d nodes: %v", n, err)
				}
			}
			s.settle()
		}
		s.until("leaderships are even", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			v, err := s.live(0).Admin().View(ctx)
			if err != nil {
				return false
			}
			voters := 0
			for _, m := range v.Nodes {
				if m.Leading > 1 || m.Replicas > 3 {
					return false
				}
				if m.Controller != "non_voter" {
					voters++
				}
			}
			return voters == 5
		})
	})
}

// TestChangesAreInForce checks that no node uses a hunt's old state after a change is
// acknowledged.
func TestChangesAreInForce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(6)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for round := range 5 {
			for _, want := range []struct {
				state string
				kind  fsm.Kind
			}{{"paused", fsm.HuntPaused}, {"closed", fsm.HuntOver}, {"draft", fsm.HuntNotOpen}} {
				if _, err := s.live(round).SetHuntState(ctx, "h", want.state, ""); err != nil {
					t.Fatal(err)
				}
				for i := range 6 {
					if _, err := s.submit(i, h, team(i), "a", "x", "never"); fsm.KindOf(err) != want.kind {
						t.Fatalf("in a %s hunt: %v", want.state, err)
					}
				}
			}
		}
		if _, err := s.live(1).SetHuntState(ctx, "h", "open", ""); err != nil {
			t.Fatal(err)
		}
		info, err := s.live(2).FreshHunt(ctx, "h")
		if err != nil {
			t.Fatal(err)
		}
		other := strings.ReplaceAll(simHunt, `"yes"`, `"no"`)
		if _, err := s.live(0).PutHunt(ctx, "h", info.Version-1,
			[]byte(other)); fsm.KindOf(err) != fsm.PreconditionFailed {
			t.Errorf("a stale version: %v", err)
		}
		if _, err := s.live(0).PutHunt(ctx, "h", info.Version, []byte(other)); err != nil {
			t.Fatal(err)
		}
		for i := range 6 {
			sub, err := s.submit(i, h, team(i), "a", "no", "k")
			if err != nil || sub.Verdict != view.VerdictCorrect {
				t.Errorf("under the new document: %+v, %v", sub, err)
			}
		}
		if err := s.live(1).DeleteHunt(ctx, "h"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.submit(2, h, team(0), "a", "no", "k"); fsm.KindOf(err) != fsm.NotFound {
			t.Errorf("in a deleted hunt: %v", err)
		}
		again := s.create(1)
		if again.Incarnation == h.Incarnation {
			t.Error("a hunt that was created again has its old incarnation")
		}
		if got, _, err := s.live(0).Team(ctx, again, team(0), Default); err != nil || got.Submitted != 0 {
			t.Errorf("it has state of its previous incarnation: %+v, %v", got, err)
		}
		s.until("the deleted hunt is forgotten", func() bool { return len(s.live(0).Meta.State().Deleted()) == 0 })
	})
}

// TestTokens checks that every node verifies every kind of token, and that an acknowledged
// rotation or revocation holds on all nodes.
func TestTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if p, err := s.live(1).Auth().Authenticate(ctx, s.tokens.AdminToken); err != nil || p.Role != "admin" {
			t.Fatalf("%+v, %v", p, err)
		}
		_, organizer, err := s.live(2).Auth().CreateToken(ctx, noAct, auth.NewToken{Role: "organizer", Hunt: "h"})
		if err != nil {
			t.Fatal(err)
		}
		p, err := s.live(0).Auth().Authenticate(ctx, organizer)
		if err != nil || p.Role != "organizer" || p.Hunt != h {
			t.Fatalf("%+v, %v", p, err)
		}
		mine := s.live(0).game().Access.TeamToken(h, team(0), 1)
		who, err := s.live(1).game().Access.AuthenticateTeam(ctx, mine)
		if err != nil || who.Team != team(0) || who.Hunt != h {
			t.Fatalf("%+v, %v", who, err)
		}
		if err := s.live(2).CheckTeam(ctx, who, Default); err != nil {
			t.Error(err)
		}
		for i := range mine[8:] {
			forged := []byte(mine)
			forged[8+i] ^= 1
			_, err := s.live(0).game().Access.AuthenticateTeam(ctx, string(forged))
			if fsm.KindOf(err) != fsm.Unauthenticated {
				t.Fatalf("a token with another character %d: %v", i, err)
			}
		}
		if _, err := s.live(0).RotateToken(ctx, &game.RotateToken{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0), Key: "r"},
		}); err != nil {
			t.Fatal(err)
		}
		if err := s.live(1).CheckTeam(ctx, who, Default); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("a rotated token: %v", err)
		}
		revoke(t, s, ctx, organizer)
	})
}

func revoke(t *testing.T, s *sim, ctx context.Context, text string) {
	t.Helper()
	list, err := s.live(0).Auth().ListTokens(ctx, "", catalog.MaxTokens)
	if err != nil {
		t.Fatal(err)
	}
	var id string
	for _, token := range list {
		if token.Role == "organizer" {
			id = token.ID
		}
	}
	if err := s.live(1).Auth().RevokeToken(ctx, noAct, id); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		if _, err := s.live(i).Auth().Authenticate(ctx, text); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("node %d honors a revoked token: %v", i, err)
		}
	}
	if err := s.live(1).Auth().RevokeToken(ctx, noAct, id); fsm.KindOf(err) != fsm.NotFound {
		t.Errorf("revoked again: %v", err)
	}
}

func TestSingleNodeNeedsItsControllerLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		original := newSimOf(t, 1, 1)
		defer original.close()
		s := original.restored(original.takeArchive(), 1) // it begins with a snapshot
		defer s.stopNodes()
		s.create(1)

		s.crash(0)
		if err := os.RemoveAll(filepath.Join(s.nodes[0].data, "controller")); err != nil {
			t.Fatal(err)
		}
		if err := s.tryStart(0); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("the start without the log: %v", err)
		}
	})
}
