//go:build full

package simulation

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/game"
)

func huntNamed(id string) string {
	return strings.Replace(simHunt, `"id":"h"`, fmt.Sprintf(`"id":%q`, id), 1)
}

// documentHash returns the hash of a hunt's current document.
func (s *sim) documentHash(id fsm.HuntID) [32]byte {
	s.do("read the catalog", s.live(0).Meta.ReadIndex)
	h, _ := s.live(0).Meta.State().Hunt(id)
	return h.Hash
}

func (s *sim) documentPath(i int, hash [32]byte) string {
	return filepath.Join(s.nodes[i].data, "documents", fmt.Sprintf("%x", hash))
}

// documentHolders returns the nodes that have a file, whether they are running or not.
func (s *sim) documentHolders(hash [32]byte) (nodes []int) {
	for i := range s.nodes {
		if _, err := os.Stat(s.documentPath(i, hash)); err == nil {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

// blockDocuments makes a node that has no documents yet unable to store any.
func (s *sim) blockDocuments(i int) (unblock func()) {
	path := filepath.Join(s.nodes[i].data, "documents")
	if err := errors.Join(os.RemoveAll(path), os.WriteFile(path, nil, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.Remove(path), os.MkdirAll(path, 0o700)); err != nil {
			s.t.Fatal(err)
		}
	}
}

// readDocument reads a hunt's document on a node, without its cache of compiled hunts.
func (s *sim) readDocument(i int, id fsm.HuntID) error {
	st := s.nodes[i].node.Meta.State()
	h, _ := st.Hunt(id)
	_, err := s.nodes[i].node.Engine.Documents().Read(s.t.Context(), st, &h)
	return err
}

func TestDocumentNeedsAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		leader := s.controllerLeader()
		unblock := s.blockDocuments((leader + 1) % 3)
		s.blockDocuments((leader + 2) % 3)
		create := func(ctx context.Context) error {
			_, _, err := s.live(leader).CreateHunt(ctx, []byte(simHunt))
			return err
		}

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := create(ctx); fsm.KindOf(err) != fsm.Unavailable || s.live(leader).Meta.State().HuntCount() > 0 {
			t.Fatalf("a hunt whose document only one voter can store: %v", err)
		}

		unblock()
		s.do("create the hunt on two voters", create)
		time.Sleep(time.Second)
		if err := s.readDocument((leader+2)%3, "h"); err != nil {
			t.Errorf("the node that cannot store the document: %v", err)
		}
	})
}

func TestDocumentSurvivesPowerCutOfAll(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		if _, _, err := s.NodeAt(0).CreateHunt(t.Context(), []byte(huntNamed("new"))); err != nil {
			t.Fatal(err)
		}

		s.kill(rand.New(rand.NewPCG(2, 2)), s.Running(), true)
		for i := range s.nodes {
			s.Revive(i)
		}

		s.until("the hunt can be read", func() bool {
			_, err := s.NodeAt(1).FreshHunt(t.Context(), "new")
			return err == nil
		})
	})
}

// TestNewVoterNeedsDocuments decommissions a voter whose successor cannot store the documents for a while.
func TestNewVoterNeedsDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hunts, leaving, successor = 70, 2, 3 // more hunts than Guard fetches by itself
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.another(0)
		s.settle()
		unblock := s.blockDocuments(successor)
		for i := range hunts {
			s.createFrom(huntNamed(fmt.Sprint("h", i)), 0)
		}
		votes := func() bool { return slices.Contains(s.controllers(), s.nodes[successor].id) }

		s.do("decommission", func(ctx context.Context) error {
			n := s.live(0)
			leave := &table.SetAdminState{Now: n.Clock.Time(), Node: s.nodes[leaving].id, AdminState: table.Leaving}
			_, err := n.Meta.Propose(ctx, leave)
			return err
		})
		time.Sleep(time.Minute)
		if left := s.nodes[leaving].left.Load(); votes() || left {
			t.Fatalf("without the documents, the successor votes: %t; the old voter has left: %t", votes(), left)
		}

		if !s.warns(0, "copying_documents") {
			t.Error("the status does not say what the cluster waits for")
		}

		unblock()
		s.until("the successor votes", votes)
		if files, _ := os.ReadDir(filepath.Join(s.nodes[successor].data, "documents")); len(files) != hunts {
			t.Errorf("the new voter has %d documents, want %d", len(files), hunts)
		}
		s.until("the old voter has left", s.nodes[leaving].left.Load)
	})
}

// TestDocumentOutlivesTheVoters checks which nodes hold a document, and then loses all voters of the controller.
func TestDocumentOutlivesTheVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newDefaultSim(t, 9, 3)
		defer s.close()
		time.Sleep(time.Minute) // until each node has one replica
		voters := s.controllers()
		nonvoter := func(i int) bool { return !slices.Contains(voters, s.nodes[i].id) }

		var survivors []fsm.HuntID
		for n := range 3 {
			h := s.createFrom(huntNamed(fmt.Sprint("h", n)), 0)
			time.Sleep(time.Second)
			home, _ := s.live(0).Meta.State().Partition(s.homeOf(h))
			var want []int
			for i, sn := range s.nodes {
				if !nonvoter(i) || home.HasTarget(sn.id) {
					want = append(want, i)
				}
			}
			if got := s.documentHolders(s.documentHash(h.ID)); !slices.Equal(got, want) {
				t.Errorf("the document of %s is on the nodes %v, want %v", h.ID, got, want)
			}
			if slices.ContainsFunc(want, nonvoter) {
				survivors = append(survivors, h.ID)
			}
		}
		if len(survivors) == 0 {
			t.Fatal("no hunt has a replica on a non-voter")
		}

		// The voters fall silent, so a read must not wait for one timeout after another.
		for _, id := range voters {
			for _, other := range s.nodes {
				s.net.hold(s.nodes[s.number(id)].name, other.name, true)
			}
		}
		defer s.net.repair()
		for i := range s.nodes {
			for _, id := range survivors {
				if began := time.Now(); nonvoter(i) {
					if err := s.readDocument(i, id); err != nil || time.Since(began) > 2*time.Second {
						t.Errorf("node %d reads %s after %v: %v", i, id, time.Since(began), err)
					}
				}
			}
		}
	})
}

func TestCollectionOfDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.create(0)
		s.createFrom(huntNamed("deleted"), 0)
		original, deleted := s.documentHash("h"), s.documentHash("deleted")
		time.Sleep(2 * time.Minute) // both are pinned

		s.do("delete", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, "deleted") })
		s.put(0, strings.ReplaceAll(simHunt, `"yes"`, `"first"`))
		replaced := s.documentHash("h")
		s.put(1, strings.ReplaceAll(simHunt, `"yes"`, `"second"`))

		// The edits are undone shortly before the original file would be collected.
		time.Sleep(7 * time.Minute)
		s.put(2, simHunt)
		time.Sleep(3 * time.Minute)

		if holders := s.documentHolders(original); len(holders) != 3 {
			t.Errorf("the current document is on the nodes %v", holders)
		}
		if holders := slices.Concat(s.documentHolders(deleted), s.documentHolders(replaced)); len(holders) > 0 {
			t.Errorf("after ten minutes, the nodes %v have documents without a reference", holders)
		}
	})
}

// stage stores a document on a node, as the first step of an organizer's creation of a hunt.
func (s *sim) stage(i int, creator string, content []byte) error {
	cmd := &catalog.CreateHunt{
		Hash: sha256.Sum256(content), File: catalog.FileSize{Stored: uint32(len(content))}, Creator: creator,
	}
	return s.live(i).Engine.Documents().Stage(s.t.Context(), cmd, content)
}

// TestIsolatedNodeKeepsDocuments cuts a voter off between a file and its entry, so it cannot know whether it counts.
func TestIsolatedNodeKeepsDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		content := []byte("a document")
		if err := errors.Join(s.stage(0, "", content), s.stage(2, "", content)); err != nil {
			t.Fatal(err)
		}

		s.net.isolate(s.nodes[2].name, true)
		time.Sleep(10 * time.Minute)

		if holders := s.documentHolders(sha256.Sum256(content)); !slices.Equal(holders, []int{2}) {
			t.Errorf("the file is on the nodes %v, want only the isolated node", holders)
		}
	})
}

func TestRecentDocumentsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		content := make([]byte, catalog.MaxDocument)
		for range blobs.MaxRecentDocuments / len(content) {
			content[0]++
			if err := s.stage(0, "ada", content); err != nil {
				t.Fatal(err)
			}
		}

		if err := s.stage(0, "ada", []byte("more")); fsm.KindOf(err) != fsm.RateLimited {
			t.Errorf("a document beyond the limit: %v", err)
		}
		if err := s.stage(0, "bo", []byte("more")); err != nil {
			t.Errorf("a document of another organizer: %v", err)
		}
		time.Sleep(11 * time.Minute)
		if err := s.stage(0, "ada", []byte("more")); err != nil {
			t.Errorf("after the old documents were collected: %v", err)
		}
	})
}

func TestCorruptAndLostDocument(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.create(1)
		s.createFrom(huntNamed("intact"), 0)
		time.Sleep(time.Second)
		hash := s.documentHash("h")
		intact, _ := os.ReadFile(s.documentPath(0, hash))
		corrupt := func(i int) {
			if err := os.WriteFile(s.documentPath(i, hash), make([]byte, len(intact)), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		corrupt(0)
		s.until("the scrubber has the copy replaced", func() bool {
			content, _ := os.ReadFile(s.documentPath(0, hash))
			return bytes.Equal(content, intact)
		})

		s.stopNodes()
		for i := range s.nodes {
			corrupt(i)
			s.start(i)
		}
		s.settle()
		if _, err := s.live(1).FreshHunt(t.Context(), "h"); !errors.Is(err, engine.ErrDocumentLost) {
			t.Errorf("reading the hunt: %v", err)
		}
		s.until("the status warns", func() bool { return s.warns(0, "hunt_document_lost") })

		// One lost document must prevent neither new voters, nor backups, nor the deletion of its hunt.
		s.another(0)
		s.another(0)
		s.until("five nodes vote", func() bool { return len(s.controllers()) == 5 })
		archive := s.takeArchive()
		for id, lost := range map[fsm.HuntID]bool{"h": true, "intact": false} {
			source := restore.Source{Archive: bytes.NewReader(archive), Game: game.NewHunt}
			if _, _, err := restore.ReadHunt(t.Context(), source, id); (err != nil) != lost {
				t.Errorf("reading %s from the backup: %v", id, err)
			}
		}
		s.do("delete", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, "h") })
		s.until("the warning ends", func() bool { return !s.warns(0, "hunt_document_lost") })
	})
}

// TestLostDocumentIsReplaced loses the only copy, which a stranger must not notice and the organizer's copy repairs.
func TestLostDocumentIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		private := strings.Replace(simHunt, `"public":true,`, "", 1)
		h := s.createFrom(private, 2)
		s.played(h, 2)
		path := s.documentPath(0, s.documentHash(h.ID))
		s.crash(0)
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		s.start(0)
		s.until("the status warns", func() bool { return s.warns(0, "hunt_document_lost") })

		_, err := s.live(0).authorize(t.Context(), access.Request{Hunt: h.ID, Level: permission.Preview})
		if fsm.KindOf(err) != fsm.NotFound {
			t.Errorf("a stranger gets %v", err)
		}

		s.do("save the hunt file again", func(ctx context.Context) error {
			session, err := s.live(0).authorize(ctx, access.Request{
				Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Organize, Hunt: h.ID, Replaces: true,
			})
			if err == nil {
				_, err = session.game.Hunts.Put(ctx, session.Session, 1, []byte(private))
			}
			return err
		})
		s.remembered(h, 2)
		s.until("the warning ends", func() bool { return !s.warns(0, "hunt_document_lost") })
	})
}

func TestDocumentsAreRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)

		restored := s.restored(s.takeArchive(), 1)
		defer restored.stopNodes()

		if err := restored.readDocument(0, h.ID); err != nil {
			t.Errorf("after a restore: %v", err)
		}
	})
}
