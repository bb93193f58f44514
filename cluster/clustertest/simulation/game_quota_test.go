//go:build full

package simulation

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/clustertest"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// newQuotaSim returns three nodes with three partitions, which unload after ten seconds.
func newQuotaSim(t *testing.T) *sim {
	return newSimTuned(t, 3, 3, func(_ *simNode, c *cluster.Config) {
		c.Attach = attachDefault
		c.UnloadAfter = 10 * time.Second
	})
}

// ownedHunts creates an owner with a quota, and n empty hunts of it.
func (s *sim) ownedHunts(quota catalog.Quota, n int) (owner string, hunts []HuntRef) {
	node := s.live(0)
	token, _, err := node.Auth().Generate(auth.RoleCreator, "", 0, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	token.Name = "Ada"
	token.Owner = token.ID
	for _, cmd := range []controller.Command{
		&catalog.CreateToken{Now: token.Created, Token: token, NewOwner: true},
		&catalog.UpdateOwner{Now: token.Created, ID: token.Owner, Quota: quota},
	} {
		s.do("create the owner", func(ctx context.Context) error { return onlyErr(node.Meta.Propose(ctx, cmd)) })
	}

	who := &access.Principal{Role: access.RoleCreator, Owner: token.Owner, Token: token.ID}
	for i := range n {
		s.do("create a hunt", func(ctx context.Context) error {
			session, err := node.authorize(ctx, access.Request{Who: who, Level: permission.Create})
			if err != nil {
				return err
			}
			document := fmt.Appendf(nil, `{"id":"h%d","clues":[{"id":"a","answers":["a"]}]}`, i)
			h, _, err := session.game.Hunts.Create(ctx, session.Session, document)
			if err == nil {
				hunts = append(hunts, h.Ref())
			}
			return err
		})
	}
	return token.Owner, hunts
}

// registerBatch registers teams in one batch, and returns how many of them the budget has rejected.
func (s *sim) registerBatch(through int, h HuntRef, first, n int) (rejected int) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	var cmds []*partition.Command
	for i := first; i < first+n; i++ {
		envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "k"}
		cmds = append(cmds, game.Encode(&game.CreateTeam{Envelope: envelope, Name: strings.Repeat("名", 200)}))
	}
	for _, res := range s.live(through).engine().ProposeAll(ctx, cmds) {
		if res.Err != nil && res.Err.Kind == fsm.BudgetExceeded {
			rejected++
		}
	}
	return rejected
}

// Each hunt is unloaded with the largest budget. Then all of them are filled at once, through all nodes, and spread.
func TestHuntsThatGrowAtOnceShareTheQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const quota, huntCount, batch = 16 << 20, 12, 50
		s := newQuotaSim(t)
		defer s.close()
		_, hunts := s.ownedHunts(catalog.Quota{StateBytes: quota}, huntCount)
		for _, h := range hunts {
			s.registerBatch(0, h, 0, 1)
		}
		s.awaitUnloaded(hunts[0])

		var fillers sync.WaitGroup
		for i, h := range hunts {
			fillers.Go(func() {
				for round := range 200 {
					if s.registerBatch(i%3, h, 1+round*batch, batch) == batch {
						return
					}
				}
				t.Errorf("hunt %s has no limit", h.ID)
			})
		}
		fillers.Wait()

		var stored int64
		for _, r := range s.live(0).Replicas.All() {
			for _, h := range hunts {
				r.View(func(m *partition.Machine) { stored += m.Usage(h).Used })
			}
		}
		t.Logf("%d hunts store %d bytes under a quota of %d", huntCount, stored, quota)
		if stored < quota/2 || stored > quota+huntCount*catalog.MinBudget {
			t.Errorf("the hunts store %d MiB under a quota of %d", stored>>20, quota>>20)
		}
	})
}

// fullestDisk returns the most bytes that any node has in uploaded files, including its cache.
func (s *sim) fullestDisk() (most int64) {
	for _, sn := range s.nodes {
		var sum int64
		durable, _ := filepath.Glob(filepath.Join(sn.data, "blobs", "*"))
		cached, _ := filepath.Glob(filepath.Join(sn.data, "cache", "*"))
		for _, name := range append(durable, cached...) {
			if info, err := os.Stat(name); err == nil {
				sum += info.Size()
			}
		}
		most = max(most, sum)
	}
	return most
}

func TestDeletedAndRejectedUploadsShareTheQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const quota, fitting, attempts = 1 << 20, 8, 24
		s := newQuotaSim(t)
		defer s.close()
		owner, hunts := s.ownedHunts(catalog.Quota{FileBytes: quota}, 3)
		_, neighbor := s.ownedHunts(catalog.Quota{FileBytes: quota}, 1)

		random := rand.NewChaCha8([32]byte{})
		newFile := func() []byte {
			file := make([]byte, quota/fitting)
			random.Read(file)
			return file
		}
		uploadAndDelete := func(through int, h HuntRef) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			m, err := s.live(through).media(ctx, h.ID)
			if err != nil {
				return err
			}
			file := newFile()
			upload := media.Upload{Size: -1, Body: bytes.NewReader(file)}
			if _, err := m.game.Media.Upload(ctx, m.Session, upload); err != nil {
				return err
			}
			return m.game.Media.Delete(ctx, m.Session, clustertest.MediaID(file))
		}

		// The partition rejects these files, because their own quota is zero.
		for i := range attempts {
			write := func(w io.Writer) error { return onlyErr(w.Write(newFile())) }
			upload := engine.Upload{Hunt: hunts[0], Type: "text/plain", Payer: owner, Write: write}
			if _, err := s.live(i%3).engine().Blobs().Put(t.Context(), upload); fsm.KindOf(err) != fsm.TooLarge {
				t.Fatal(err)
			}
		}
		if left := s.fullestDisk(); left != 0 {
			t.Errorf("rejected uploads have left %d bytes", left)
		}

		// Neither another node nor another hunt brings more room.
		accepted := 0
		for i := range attempts {
			if err := uploadAndDelete(i%3, hunts[i/3%3]); err == nil {
				accepted++
			} else if fsm.KindOf(err) != fsm.TooLarge {
				t.Fatal(err)
			}
		}
		left := s.fullestDisk()
		t.Logf("deleted uploads have left %d bytes under a quota of %d", left, quota)
		if accepted != fitting || left > 2*quota {
			t.Errorf("%d uploads were accepted, and have left %d bytes", accepted, left)
		}
		if err := uploadAndDelete(0, neighbor[0]); err != nil {
			t.Errorf("another owner: %v", err)
		}

		time.Sleep(10 * time.Minute)
		if err := uploadAndDelete(0, hunts[0]); err != nil || s.fullestDisk() > quota/2 {
			t.Errorf("after the collection: %v, with %d bytes", err, s.fullestDisk())
		}
	})
}
