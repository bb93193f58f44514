//go:build full

package simulation

import (
	"bytes"
	"context"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/rules"
	format "cairn/store/backup"
)

// Directed scenarios of the giveaway. The checker "prizes" judges each.

// prizeRun is a cluster with a spread giveaway.
type prizeRun struct {
	*faultWorld
	ctx context.Context
}

// prizeEntrants is the number of teams that are registered for a script.
const prizeEntrants = 10

// runPrizes runs script, heals all faults, audits the giveaway and checks its history.
func runPrizes(t *testing.T, nodes, partitions int, script func(t *testing.T, r *prizeRun)) {
	synctest.Test(t, func(t *testing.T) {
		w := newFaultWorld(t, nodes, partitions, 0, cluster.DefaultReassignAfter, rand.New(rand.NewPCG(1, 1)))
		defer w.close()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		w.log = clustertest.NewLog(time.Now(), nil)
		w.openGiveaway(clustertest.Workload{Seed: rand.Uint64(), Pause: time.Second / 2, Timeout: 8 * time.Second})
		for n := range prizeEntrants {
			if err := w.giveaway.Join(ctx, 0, clustertest.Entrant(n)); err != nil {
				t.Fatal(err)
			}
		}
		script(t, &prizeRun{w, ctx})
		w.heal()
		w.giveaway.Audit(ctx, w.running())
		ops, _ := w.log.Ops() // it has no file
		if unanswered := clustertest.Unanswered(ops); len(unanswered) > 0 {
			t.Fatalf("%s: the audit got no answer: %s", clustertest.Unverified, unanswered[0].Text)
		}
		for _, finding := range clustertest.CheckPrizes(ops) {
			t.Error(finding)
		}
	})
}

// partitionOf returns the partition of a team or of a prize's owner.
func (r *prizeRun) partitionOf(id fsm.TeamID) controller.Partition {
	st := r.live(0).Meta.State()
	row, _ := st.Partition(st.PartitionOf(fsm.SlotOf(clustertest.GiveawayID, id)))
	return row
}

// slowDown makes each write to a disk take the given time, so that requests overlap.
func (r *prizeRun) slowDown(write time.Duration) {
	for _, sn := range r.nodes {
		sn.disk.Slow(write)
	}
}

// solveDuring has twice as many teams as can win make one attempt each, while fault runs.
func (r *prizeRun) solveDuring(prize string, fault func()) {
	var all sync.WaitGroup
	for n := range 2 * clustertest.PrizeCount {
		all.Go(func() { r.giveaway.Solve(n%r.Nodes(), clustertest.Entrant(n), prize, prize) })
	}
	fault()
	all.Wait()
}

// TestPrizesRunOut plays the workload of the random runs without faults. One node receives all claims, so they
// are batched.
func TestPrizesRunOut(t *testing.T) {
	runPrizes(t, 1, 2, func(t *testing.T, r *prizeRun) {
		r.slowDown(time.Millisecond)
		if err := r.giveaway.Play(r.ctx, 16*time.Second); err != nil {
			t.Error(err)
		}
	})
}

// TestPrizesAcrossPowerCuts cuts the power of all nodes during the solves of each prize, each time at a later step.
// No client retries.
func TestPrizesAcrossPowerCuts(t *testing.T) {
	const write = 10 * time.Millisecond
	runPrizes(t, 3, 2, func(t *testing.T, r *prizeRun) {
		for i, prize := range clustertest.PrizeIDs() {
			r.slowDown(write)
			r.solveDuring(prize, func() {
				time.Sleep(write * time.Duration(3*i+3) / 2)
				r.die(r.rng, r.running(), true)
			})
			r.heal()
			r.giveaway.Solve(0, clustertest.Entrant(prizeEntrants-1), prize, prize)
		}
		ops, _ := r.log.Ops()
		solves := clustertest.Tallies(ops)[clustertest.SolvePrize]
		if solves.Unknown == 0 || solves.Acked <= len(clustertest.PrizeIDs()) {
			t.Errorf("precondition failed: the power cuts did not span the solves: %+v", solves)
		}
	})
}

// TestPrizesAcrossSplits moves the owner of each prize to a new partition, after one win and during the others.
func TestPrizesAcrossSplits(t *testing.T) {
	const write = 10 * time.Millisecond
	runPrizes(t, 3, 1, func(t *testing.T, r *prizeRun) {
		for i, prize := range clustertest.PrizeIDs()[:4] {
			owner := rules.LedgerID(prize)
			r.giveaway.Solve(0, clustertest.Entrant(prizeEntrants-1), prize, prize)
			r.slowDown(write)
			r.solveDuring(prize, func() {
				time.Sleep(write * time.Duration(i))
				at := fsm.SlotOf(clustertest.GiveawayID, owner)
				if err := r.requestSplit(0, r.partitionOf(owner), at); err != nil {
					t.Errorf("precondition failed: split: %v", err)
				}
			})
			r.heal()
		}
	})
}

// TestPrizeOwnerWithoutQuorum checks that solves stay pending while their prize's owner is unavailable, and are
// then settled without another request.
func TestPrizeOwnerWithoutQuorum(t *testing.T) {
	runPrizes(t, 5, 5, func(t *testing.T, r *prizeRun) {
		prize := clustertest.PrizeIDs()[0]
		victims, teams := r.chooseOutage(r.partitionOf(rules.LedgerID(prize)))
		r.die(r.rng, victims, true)
		for _, team := range teams {
			r.until("the solve is acknowledged", func() bool {
				return r.giveaway.Solve(r.running()[0], team, prize, prize).Outcome == clustertest.OK
			})
		}
	})
}

// chooseOutage returns two nodes without which a partition has no quorum, and some teams whose partitions have one.
func (r *prizeRun) chooseOutage(row controller.Partition) (victims []int, teams []fsm.TeamID) {
	outside := func(row controller.Partition) func(int) bool {
		return func(i int) bool { return !row.HasTarget(r.nodeAt(i).ID()) }
	}
	voters := slices.DeleteFunc(r.running(), outside(row))
	for spared := range voters {
		victims = slices.Delete(slices.Clone(voters), spared, spared+1)
		for n := range prizeEntrants {
			team := clustertest.Entrant(n)
			if len(teams) <= clustertest.PrizeCount && slices.ContainsFunc(victims, outside(r.partitionOf(team))) {
				teams = append(teams, team)
			}
		}
		if len(teams) > 0 {
			return victims, teams
		}
	}
	r.t.Fatal("precondition failed: all teams are on the nodes of the prize's owner")
	return nil, nil
}

// TestPrizesRestoredMidRace restores a backup during which every prize was won. Some of its owners lack a win that
// the team has recorded, and the others have a winner whose solve is lost.
func TestPrizesRestoredMidRace(t *testing.T) {
	runPrizes(t, 1, 2, func(t *testing.T, r *prizeRun) {
		prizes := clustertest.PrizeIDs()
		for _, prize := range prizes[:len(prizes)/2] { // the other owners have no ledger yet
			r.giveaway.Solve(0, clustertest.Entrant(0), prize, prize)
		}
		op := clustertest.Op{Kind: clustertest.Restore, Outcome: clustertest.OK, Backup: "mid-race", Call: r.log.Now()}
		before := r.takeBackup()
		owners := map[fsm.PartitionID]bool{}
		for _, prize := range prizes {
			owner := r.partitionOf(rules.LedgerID(prize)).ID
			owners[owner] = true
			n := 1
			for r.partitionOf(clustertest.Entrant(n)).ID == owner {
				n++
			}
			r.giveaway.Solve(0, clustertest.Entrant(n), prize, prize)
		}
		if len(owners) < 2 {
			t.Fatal("precondition failed: all owners are in one partition")
		}
		archive, err := spliceBackups(before, r.takeBackup())
		if err != nil {
			t.Fatal(err)
		}
		op.Return = r.log.Now()
		r.log.Add(op)
		time.Sleep(time.Second)
		r.withRestored(takenBackup{op, archive}, func(ctx context.Context, restored *faultWorld) {
			r.giveaway.AuditRestored(ctx, restored, op.Backup)
			for _, prize := range prizes {
				if winners, err := restored.Winners(ctx, 0, prize); len(winners) != clustertest.PrizeCount {
					t.Errorf("%s has the winners %v after it was resumed (error: %v)", prize, winners, err)
				}
			}
		})
	})
}

func (r *prizeRun) takeBackup() *format.Reader {
	var archive bytes.Buffer
	if _, err := r.live(0).Backups().Create(r.ctx, backup.Request{}, &archive); err != nil {
		r.t.Fatal(err)
	}
	reader, err := format.NewReader(&archive, math.MaxUint32)
	if err != nil {
		r.t.Fatal(err)
	}
	return reader
}

// spliceBackups returns the archive of a backup that stalls after its first partition: that comes from early, and
// all other sections from late.
func spliceBackups(early, late *format.Reader) ([]byte, error) {
	var out bytes.Buffer
	w, err := format.NewWriter(&out, late.Manifest)
	if err != nil {
		return nil, err
	}
	if _, err := early.Next(); err != nil {
		return nil, err
	}
	for from := early; ; from = late {
		section, err := late.Next()
		if err == io.EOF {
			err = w.Close()
			return out.Bytes(), err
		}
		if err == nil {
			err = w.Add(section, func(to io.Writer) error { return onlyErr(io.Copy(to, from)) })
		}
		if err != nil {
			return nil, err
		}
	}
}
