package jepsen

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// Layout says where the teams of a run's hunt live; see fsm.Layout.
type Layout uint8

const (
	Spread    Layout = iota // spread from its first team; the suite must configure the nodes for that
	Small                   // small throughout, so the workload must have fewer than fsm.HomeTeams teams
	Spreading               // small until the round Workload.SpreadRound
)

var layoutNames = []string{"spread", "small", "spreading"}

func (l Layout) String() string { return layoutNames[l] }

// ChooseLayout returns the named layout, or the layout of a seed if name is empty. Every even seed has Spreading.
func ChooseLayout(name string, seed uint64) (Layout, error) {
	if name == "" {
		return []Layout{Spreading, Spread, Spreading, Small}[seed%4], nil
	}
	if i := slices.Index(layoutNames, name); i >= 0 {
		return Layout(i), nil
	}
	return 0, fmt.Errorf("unknown layout %q, want one of %q", name, layoutNames)
}

// pinnedRounds bounds the rounds after the spread that have a team in the home slot.
const pinnedRounds = fsm.HomeTeams / 4

// Late reports whether the nth team is a late team, which its clients register when its round begins. Only the layout
// Spreading has late teams, from SpreadRound on. In each of the next rounds, the first team is not late: it was created
// in the home slot and stays pinned there. Pinned teams and spread teams therefore play at the same time.
func (w Workload) Late(n int) bool {
	roundsSinceSpread := n/w.activeTeams() - w.SpreadRound
	firstOfRound := n%w.activeTeams() == 0
	pinned := roundsSinceSpread > 0 && roundsSinceSpread <= pinnedRounds && firstOfRound
	return w.Layout == Spreading && roundsSinceSpread >= 0 && !pinned
}

// InitialTeams returns the teams that a suite must create before the run. For Spreading, it adds idle teams until the
// hunt is one team short of spreading, so that the first late team spreads it.
func (w Workload) InitialTeams() (teams []fsm.TeamID) {
	hashes := map[fsm.Slot]bool{}
	add := func(team fsm.TeamID) {
		teams = append(teams, team)
		hashes[fsm.SlotOf(HuntID, team)] = true
	}

	for n := range w.Teams() {
		if !w.Late(n) {
			add(TeamID(n))
		}
	}
	for n := w.Teams(); w.Layout == Spreading && len(hashes) < fsm.HomeTeams-1; n++ {
		add(TeamID(n))
	}
	return teams
}

// begins returns the start of the nth team's round, relative to that of the workload.
func (w Workload) begins(n int) time.Duration { return time.Duration(n/w.activeTeams()) * w.Round }

// AwaitTeam blocks until the nth team exists, and reports whether that was before ctx ended. It must be
// called when the workload starts.
func (w Workload) AwaitTeam(ctx context.Context, r Cluster, log *Log, n int) bool {
	if !w.Late(n) {
		return true
	}
	c := newWorker(w, nil, nil, log, mediaClient(w)+3+n)
	for delay.Sleep(ctx, w.begins(n)); c.wait(ctx, w.Pause); {
		if c.join(r, n) {
			return true
		}
	}
	return false
}

// join reports whether the worker can use the nth team. If the team is late, join makes one attempt to register it.
func (c *worker) join(r Cluster, n int) bool {
	if !c.Late(n) || c.joined[n] {
		return true
	}
	c.joined[n] = c.call(Op{Kind: Register, Node: c.rng.IntN(r.Nodes()), Team: TeamID(n)}, registerTeam(r)) == OK
	return c.joined[n]
}

// joinAll registers every late team through a node, for an audit. op is the template of its operations.
func (c *worker) joinAll(ctx context.Context, r Cluster, op Op) {
	for n := range c.Teams() {
		if c.Late(n) {
			op.Team = TeamID(n)
			c.callUntilOK(ctx, op, registerTeam(r))
		}
	}
}

func registerTeam(r Cluster) func(context.Context, *Op) error {
	return func(ctx context.Context, op *Op) (err error) {
		op.Created, err = r.Register(ctx, op.Node, op.Team)
		return err
	}
}

// checkRegistered verifies that all acknowledged registrations of a team report one time of creation. The times differ
// if the team was lost and created again, or if it exists in two partitions.
func checkRegistered(h *history) (findings []string) {
	for i := range h.ops {
		op := &h.ops[i]
		if first := h.registered[op.Team]; op.Kind == Register && op.Outcome == OK && op.Created != first.Created {
			findings = append(findings, fmt.Sprintf("node %d reports that %s was created at %v, and node %d at %v",
				first.Node, op.Team, first.Created, op.Node, op.Created))
		}
	}
	return findings
}
