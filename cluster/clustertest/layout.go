package clustertest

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
	Spread    Layout = iota // from its first team, for which the suite configures the nodes
	Small                   // throughout, so the workload must have fewer than fsm.HomeTeams teams
	Spreading               // small until the round Workload.SpreadRound
)

var layoutNames = []string{"spread", "small", "spreading"}

func (l Layout) String() string { return layoutNames[l] }

// ChooseLayout returns the named layout, or that of a seed if name is empty. Every even seed has Spreading.
func ChooseLayout(name string, seed uint64) (Layout, error) {
	if name == "" {
		return []Layout{Spreading, Spread, Spreading, Small}[seed%4], nil
	}
	if i := slices.Index(layoutNames, name); i >= 0 {
		return Layout(i), nil
	}
	return 0, fmt.Errorf("unknown layout %q, want one of %q", name, layoutNames)
}

// Registrar creates teams during a run. Like Cluster, it calls one node, once.
type Registrar interface {
	// Nodes returns the maximum number of nodes. Stopped nodes are called too.
	Nodes() int
	// Register creates a team of the quiz, always with the same key, and returns the time of its creation.
	// A late team is used only through a value that has registered it.
	Register(ctx context.Context, node int, team fsm.TeamID) (fsm.Time, error)
}

// pinnedRounds bounds the rounds after the spread that have a team in the home slot.
const pinnedRounds = fsm.HomeTeams / 4

// Late reports whether the nth team is registered by its clients, when its round begins. One team of
// each round after the spread is not, so that pinned teams and others play at the same time.
func (w Workload) Late(n int) bool {
	roundsSinceSpread := n/w.activeTeams() - w.SpreadRound
	firstOfRound := n%w.activeTeams() == 0
	pinned := roundsSinceSpread > 0 && roundsSinceSpread <= pinnedRounds && firstOfRound
	return w.Layout == Spreading && roundsSinceSpread >= 0 && !pinned
}

// InitialTeams returns the teams that a suite must create before the run. For Spreading, they include
// as many idle ones as make the first late team spread the hunt.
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
func (w Workload) AwaitTeam(ctx context.Context, r Registrar, log *Log, n int) bool {
	if !w.Late(n) {
		return true
	}
	c := newClient(w, nil, nil, log, mediaClient(w)+3+n)
	for delay.Sleep(ctx, w.begins(n)); c.wait(ctx, w.Pause); {
		if c.join(r, n) {
			return true
		}
	}
	return false
}

// join reports whether the client can use the nth team. It makes one attempt to register a late one.
func (c *client) join(r Registrar, n int) bool {
	if !c.Late(n) || c.joined[n] {
		return true
	}
	c.joined[n] = c.call(Op{Kind: Register, Node: c.rng.IntN(r.Nodes()), Team: TeamID(n)}, registerTeam(r)) == OK
	return c.joined[n]
}

// joinAll registers every late team through a node, for an audit. op is the template of its operations.
func (c *client) joinAll(ctx context.Context, r Registrar, op Op) {
	for n := range c.Teams() {
		if c.Late(n) {
			op.Team = TeamID(n)
			c.callUntilOK(ctx, op, registerTeam(r))
		}
	}
}

func registerTeam(r Registrar) func(context.Context, *Op) error {
	return func(ctx context.Context, op *Op) (err error) {
		op.Created, err = r.Register(ctx, op.Node, op.Team)
		return err
	}
}

// checkRegistered verifies that all acknowledged registrations of a team report one time of creation. They
// differ if the team was lost, or exists in two partitions.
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
