package jepsen

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// settleWithin is how long an award may stay pending in a healthy cluster.
const settleWithin = 30 * time.Second

// Audit reads every team and the winners of every prize, through the given nodes in turn. The cluster must be
// healthy.
func (pc *PrizeClaims) Audit(ctx context.Context, nodes []int) { pc.audit(ctx, nodes, claimTeams, "") }

func (pc *PrizeClaims) audit(ctx context.Context, nodes []int, teams int, backup string) {
	settling, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	for n := range teams {
		op := Op{Kind: FinalPrizes, Node: nodes[n%len(nodes)], Entrant: Entrant(n), Backup: backup}
		pc.awaitSettled(settling, op)
		pc.worker.callUntilOK(ctx, op, pc.read)
	}
	for i, p := range prizeSpecs {
		op := Op{Kind: FinalWinners, Node: nodes[i%len(nodes)], Prize: p.id, Backup: backup}
		pc.worker.callUntilOK(ctx, op, pc.winners)
	}
}

// awaitSettled repeats the read of a team until nothing is pending, or ctx ends.
func (pc *PrizeClaims) awaitSettled(ctx context.Context, op Op) {
	pending := func(a Award) bool { return a.State == Pending }
	for pc.read(ctx, &op) != nil || slices.ContainsFunc(op.Awards, pending) {
		if !delay.Sleep(ctx, 250*time.Millisecond) {
			return
		}
	}
}

// AuditRestored continues the workload through node 0 of a cluster that was restored from a backup. The backup's
// Restore operation must be in the history. One new team solves each clue while the prizes are suspended. After the
// prizes are resumed, enough further teams follow to exhaust them. c must be a new Client, which registers every team
// again, because the backup may lack a registration.
func (pc *PrizeClaims) AuditRestored(ctx context.Context, c *Client, backup string) {
	const teams = claimTeams + PrizeCount + 2
	restored := NewPrizeClaims(pc.worker.Workload, c, pc.worker.log)
	solve := func(n int) {
		for _, p := range prizeSpecs {
			op := Op{Kind: SolvePrize, Entrant: Entrant(n), Prize: p.id, Key: p.id, Backup: backup}
			restored.worker.callUntilOK(ctx, op, restored.solve)
		}
	}

	// A backup can lack the latest wins, so a restore suspends all prizes. This solve must not win yet.
	solve(claimTeams)
	for n := range claimTeams + 1 {
		restored.worker.callUntilOK(ctx, Op{Kind: ReadPrizes, Entrant: Entrant(n), Backup: backup}, restored.read)
	}

	for _, p := range prizeSpecs {
		// In virtual time, the reads would otherwise be concurrent with the resumption.
		delay.Sleep(ctx, time.Millisecond)
		resume := func(ctx context.Context, _ *Op) error {
			prize := rest.PrizePath{Hunt: PrizeClaimsID, Prize: p.id}
			return onlyErr(client.Call(ctx, c.asAdmin(0), rest.ResumePrize, prize, rest.Resumption{Skip: new(0)}))
		}
		restored.worker.callUntilOK(ctx, Op{Kind: ResumePrize, Prize: p.id, Backup: backup}, resume)
	}

	for n := claimTeams + 1; n < teams; n++ {
		solve(n)
	}
	restored.audit(ctx, []int{0}, teams, backup)
}
