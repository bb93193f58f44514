package clustertest

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/delay"
)

// settleWithin is how long an award may stay pending in a healthy cluster.
const settleWithin = 30 * time.Second

// Audit reads every team and the winners of every prize, through the given nodes in turn. The cluster must be
// healthy.
func (g *Giveaway) Audit(ctx context.Context, nodes []int) { g.audit(ctx, nodes, giveawayTeams, "") }

func (g *Giveaway) audit(ctx context.Context, nodes []int, teams int, backup string) {
	settling, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	for n := range teams {
		op := Op{Kind: FinalPrizes, Node: nodes[n%len(nodes)], Entrant: Entrant(n), Backup: backup}
		g.awaitSettled(settling, op)
		g.client.callUntilOK(ctx, op, g.read)
	}
	for i, p := range prizeSpecs {
		op := Op{Kind: FinalWinners, Node: nodes[i%len(nodes)], Prize: p.id, Backup: backup}
		g.client.callUntilOK(ctx, op, g.winners)
	}
}

// awaitSettled repeats the read of a team until nothing is pending, or ctx ends.
func (g *Giveaway) awaitSettled(ctx context.Context, op Op) {
	pending := func(a Award) bool { return a.State == Pending }
	for g.read(ctx, &op) != nil || slices.ContainsFunc(op.Awards, pending) {
		if !delay.Sleep(ctx, 250*time.Millisecond) {
			return
		}
	}
}

// AuditRestored continues the giveaway through node 0 of a cluster that was restored from a backup, whose Restore
// operation must be in the history. One new team solves each clue while its prize is suspended. After the prize is
// resumed, enough others follow to exhaust it.
func (g *Giveaway) AuditRestored(ctx context.Context, c PrizeCluster, backup string) {
	const teams = giveawayTeams + PrizeCount + 2
	restored := NewGiveaway(g.client.Workload, c, g.client.log)
	solve := func(n int) {
		for _, p := range prizeSpecs {
			op := Op{Kind: SolvePrize, Entrant: Entrant(n), Prize: p.id, Key: p.id, Backup: backup}
			restored.client.callUntilOK(ctx, op, restored.solve)
		}
	}

	// A backup can lack the latest wins, so a restore suspends all prizes. This solve must not win yet.
	solve(giveawayTeams)
	for n := range giveawayTeams + 1 {
		restored.client.callUntilOK(ctx, Op{Kind: ReadPrizes, Entrant: Entrant(n), Backup: backup}, restored.read)
	}

	for _, p := range prizeSpecs {
		delay.Sleep(ctx, time.Millisecond) // in virtual time, the reads would otherwise be concurrent with it
		resume := func(ctx context.Context, _ *Op) error { return c.ResumePrize(ctx, 0, p.id) }
		restored.client.callUntilOK(ctx, Op{Kind: ResumePrize, Prize: p.id, Backup: backup}, resume)
	}

	for n := giveawayTeams + 1; n < teams; n++ {
		solve(n)
	}
	restored.audit(ctx, []int{0}, teams, backup)
}
