//go:build full

package simulated

import (
	"bytes"
	"context"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/game/rules"
	"cairn/httpapi/systemtest/jepsen"
	format "cairn/store/backup"
)

// Directed scenarios of jepsen.PrizeClaims. The checker "prizes" judges each scenario.

// prizeRun is a cluster with the hunt of jepsen.PrizeClaims, which is spread.
type prizeRun struct {
	*rig
	ctx    context.Context
	claims *jepsen.PrizeClaims
}

// prizeEntrants is the number of teams that are registered for a script.
const prizeEntrants = 10

// runPrizes runs script, heals all faults, audits the prizes and checks the history.
func runPrizes(t *testing.T, nodes, partitions int, script func(t *testing.T, r *prizeRun)) {
	runDirected(t, nodes, partitions, func(t *testing.T, r *rig) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		w := jepsen.Workload{Seed: rand.Uint64(), Pause: time.Second / 2, Timeout: callTimeout}
		claims := jepsen.NewPrizeClaims(w, r.client, r.log)
		r.check(claims.Open(ctx))
		for n := range prizeEntrants {
			r.check(claims.Join(ctx, 0, jepsen.Entrant(n)))
		}

		script(t, &prizeRun{r, ctx, claims})

		r.Heal()
		claims.Audit(ctx, r.Running())
		r.checkPrizes()
	})
}

// partitionOf returns the partition of a team or of a prize's ledger.
func (r *prizeRun) partitionOf(id fsm.TeamID) table.Partition {
	st := r.NodeAt(r.Running()[0]).Meta.State()
	row, _ := st.Partition(st.PartitionOf(fsm.SlotOf(jepsen.PrizeClaimsID, id)))
	return row
}

// solveDuring lets six teams make one attempt each at a prize of three, while fault runs.
func (r *prizeRun) solveDuring(prize string, fault func()) {
	var all sync.WaitGroup
	for n := range 2 * jepsen.PrizeCount {
		all.Go(func() { r.claims.Solve(n%r.Nodes(), jepsen.Entrant(n), prize, prize) })
	}
	fault()
	all.Wait()
}

// TestPrizesRunOut plays the workload of the random runs without faults. One node receives all claims, so they
// are batched.
func TestPrizesRunOut(t *testing.T) {
	runPrizes(t, 1, 2, func(t *testing.T, r *prizeRun) {
		r.SlowDisks(time.Millisecond)
		if err := r.claims.Play(r.ctx, 16*time.Second); err != nil {
			t.Error(err)
		}
	})
}

// TestPrizesAcrossPowerCuts cuts the power of all nodes during the solves of each prize, each time at a later step.
// No client retries.
func TestPrizesAcrossPowerCuts(t *testing.T) {
	const write = 10 * time.Millisecond
	runPrizes(t, 3, 2, func(t *testing.T, r *prizeRun) {
		for i, prize := range jepsen.PrizeIDs() {
			r.SlowDisks(write)
			r.solveDuring(prize, func() {
				time.Sleep(write * time.Duration(3*i+3) / 2)
				r.Kill(r.Running(), true)
			})
			r.Heal()
			r.claims.Solve(0, jepsen.Entrant(prizeEntrants-1), prize, prize)
		}

		solves := jepsen.Tallies(r.history())[jepsen.SolvePrize]
		if solves.Unknown == 0 || solves.Acked <= len(jepsen.PrizeIDs()) {
			t.Errorf("precondition failed: the power cuts did not span the solves: %+v", solves)
		}
	})
}

// TestPrizesAcrossSplits moves the ledger of each prize to a new partition, after one win and during the others.
func TestPrizesAcrossSplits(t *testing.T) {
	const write = 10 * time.Millisecond
	runPrizes(t, 3, 1, func(t *testing.T, r *prizeRun) {
		for i, prize := range jepsen.PrizeIDs()[:4] {
			ledger := rules.LedgerID(prize)
			r.claims.Solve(0, jepsen.Entrant(prizeEntrants-1), prize, prize)
			r.SlowDisks(write)
			r.solveDuring(prize, func() {
				time.Sleep(write * time.Duration(i))
				at := fsm.SlotOf(jepsen.PrizeClaimsID, ledger)
				if err := r.RequestSplit(0, r.partitionOf(ledger), at); err != nil {
					t.Errorf("precondition failed: split: %v", err)
				}
			})
			r.Heal()
		}
	})
}

// TestPrizeLedgerWithoutQuorum checks that solves stay pending while their prize's ledger is unavailable, and are
// then settled without another request.
func TestPrizeLedgerWithoutQuorum(t *testing.T) {
	runPrizes(t, 5, 5, func(t *testing.T, r *prizeRun) {
		prize := jepsen.PrizeIDs()[0]
		victims, teams := r.chooseOutage(r.partitionOf(rules.LedgerID(prize)))
		r.Kill(victims, true)
		for _, team := range teams {
			r.Await("the solve is acknowledged", func() bool {
				return r.claims.Solve(r.Running()[0], team, prize, prize).Outcome == jepsen.OK
			})
		}
	})
}

// chooseOutage returns two nodes without which a partition has no quorum, and some teams whose partitions have one.
func (r *prizeRun) chooseOutage(row table.Partition) (victims []int, teams []fsm.TeamID) {
	outside := func(row table.Partition) func(int) bool {
		return func(i int) bool { return !row.HasTarget(r.NodeAt(i).ID()) }
	}
	voters := slices.DeleteFunc(r.Running(), outside(row))
	for spared := range voters {
		victims = slices.Delete(slices.Clone(voters), spared, spared+1)
		for n := range prizeEntrants {
			team := jepsen.Entrant(n)
			if len(teams) <= jepsen.PrizeCount && slices.ContainsFunc(victims, outside(r.partitionOf(team))) {
				teams = append(teams, team)
			}
		}
		if len(teams) > 0 {
			return victims, teams
		}
	}
	r.t.Fatal("precondition failed: all teams are on the nodes of the prize's ledger")
	return nil, nil
}

// TestPrizesRestoredMidRace restores a backup during which every prize was won. Some of its ledgers lack a win that
// the team has recorded, and the others have a winner whose solve is lost.
func TestPrizesRestoredMidRace(t *testing.T) {
	runPrizes(t, 1, 2, func(t *testing.T, r *prizeRun) {
		prizes := jepsen.PrizeIDs()
		for _, prize := range prizes[:len(prizes)/2] { // the other prizes have no ledger yet
			r.claims.Solve(0, jepsen.Entrant(0), prize, prize)
		}

		// Each prize is won between two backups, by a team of the other partition.
		op := jepsen.Op{Kind: jepsen.Restore, Outcome: jepsen.OK, Backup: "mid-race", Call: r.log.Now()}
		before := r.takeBackup()
		ledgers := map[fsm.PartitionID]bool{}
		for _, prize := range prizes {
			ledger := r.partitionOf(rules.LedgerID(prize)).ID
			ledgers[ledger] = true
			n := 1
			for r.partitionOf(jepsen.Entrant(n)).ID == ledger {
				n++
			}
			r.claims.Solve(0, jepsen.Entrant(n), prize, prize)
		}
		if len(ledgers) < 2 {
			t.Fatal("precondition failed: all ledgers are in one partition")
		}

		// The spliced archive has the first partition from before those wins, and the second from after them.
		archive, err := spliceBackups(before, r.takeBackup())
		if err != nil {
			t.Fatal(err)
		}
		op.Return = r.log.Now()
		r.log.Add(op)
		time.Sleep(time.Second)
		r.withRestored(takenBackup{op, archive}, func(ctx context.Context, restored *jepsen.Client) {
			r.claims.AuditRestored(ctx, restored, op.Backup)
			for _, prize := range prizes {
				if winners, err := restored.Winners(ctx, 0, prize); len(winners) != jepsen.PrizeCount {
					t.Errorf("%s has the winners %v after it was resumed (error: %v)", prize, winners, err)
				}
			}
		})
	})
}

func (r *prizeRun) takeBackup() *format.Reader {
	var archive bytes.Buffer
	if _, err := r.backUp(0, &archive); err != nil {
		r.t.Fatal(err)
	}
	reader, err := format.NewReader(&archive, math.MaxUint32)
	if err != nil {
		r.t.Fatal(err)
	}
	return reader
}

// spliceBackups returns the archive of a backup that has stalled after its first partition. That partition comes from
// the early backup, and all other sections come from the late backup.
func spliceBackups(early, late *format.Reader) ([]byte, error) {
	var out bytes.Buffer
	w, err := format.NewWriter(&out, late.Manifest)
	if err != nil {
		return nil, err
	}

	// The hunts' documents precede the partitions.
	var first format.Section
	for first.Kind != format.Partition {
		if first, err = early.Next(); err != nil {
			return nil, err
		}
	}

	for {
		section, err := late.Next()
		if err == io.EOF {
			err = w.Close()
			return out.Bytes(), err
		}

		from := late
		if section == first {
			from = early
		}
		if err == nil {
			err = w.Add(section, func(to io.Writer) error {
				_, err := io.Copy(to, from)
				return err
			})
		}
		if err != nil {
			return nil, err
		}
	}
}
