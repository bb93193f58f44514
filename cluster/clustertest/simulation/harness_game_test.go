package simulation

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"testing"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// The tests of this package use the game as their workload. This file pairs
// each node with a game service and lets tests call it through the node.

type (
	Consistency   = engine.Consistency
	Staleness     = engine.Staleness
	HuntRef       = fsm.HuntRef
	HuntInfo      = hunt.Hunt
	TeamPrincipal = hunt.Principal
	Submission    = hunt.Submission
	BoardQuery    = hunt.BoardQuery
	BoardPage     = hunt.BoardPage
)

const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
	maxPage = view.MaxPage
)

// gameHooks keeps the service reachable from its node.
type gameHooks struct {
	engine.Hooks
	service *hunt.Service
}

// attachGame is a Config.Attach.
func attachGame(e engine.Engine) engine.Hooks {
	s := hunt.New(e, hunt.Config{})
	return gameHooks{s.Hooks(), s}
}

func (n *Node) game() *hunt.Service { return n.Hooks.(gameHooks).service }

// upload stores a small document in the catalog, deflated at the given level, and returns its hash.
func upload(t *testing.T, n *Node, document []byte, level int) [32]byte {
	t.Helper()
	var deflated bytes.Buffer
	w, _ := flate.NewWriter(&deflated, level)
	w.Write(document)
	w.Close()
	sealed := n.Auth().Cipher().Seal("hunt document", deflated.Bytes())
	hash := sha256.Sum256(sealed)
	chunk := &controller.PutChunk{Hash: hash, Total: len(sealed), Data: sealed}
	if _, err := n.Meta.Propose(t.Context(), chunk); err != nil {
		t.Fatal(err)
	}
	return hash
}

func (n *Node) CheckTeam(ctx context.Context, p *TeamPrincipal, c Consistency) error {
	return n.game().Store.CheckGeneration(ctx, p.Hunt, p.Team, p.Generation, c)
}

func (n *Node) Submit(ctx context.Context, in Submission) (*view.Submission, error) {
	return n.game().Store.Submit(ctx, in)
}

func (n *Node) CreateTeam(ctx context.Context, cmd *game.CreateTeam) (team *view.Team, created bool, err error) {
	return n.game().Store.CreateTeam(ctx, admission.Player, cmd)
}

func (n *Node) PatchTeam(ctx context.Context, cmd *game.PatchTeam) (*view.Team, error) {
	return n.game().Store.PatchTeam(ctx, cmd)
}

func (n *Node) RotateToken(ctx context.Context, cmd *game.RotateToken) (*view.Team, error) {
	return n.game().Store.RotateToken(ctx, cmd)
}

func (n *Node) Team(ctx context.Context, h HuntRef, team fsm.TeamID, c Consistency) (*view.Team, Staleness, error) {
	return n.game().Store.Team(ctx, h, team, c)
}

func (n *Node) Submissions(
	ctx context.Context, h HuntRef, team fsm.TeamID, below uint32, limit int, c Consistency,
) ([]view.Submission, Staleness, error) {
	return n.game().Store.Submissions(ctx, h, team, below, limit, c)
}

func (n *Node) Rank(ctx context.Context, h HuntRef, place view.Place, c Consistency) (int, Staleness, error) {
	return n.game().Store.Rank(ctx, h, place, c)
}

func (n *Node) Teams(
	ctx context.Context, h HuntRef, after fsm.TeamID, limit int, c Consistency,
) ([]view.Team, Staleness, error) {
	return n.game().Store.Teams(ctx, h, after, limit, c)
}

func (n *Node) Board(ctx context.Context, h HuntRef, q BoardQuery) (*BoardPage, Staleness, error) {
	return n.game().Store.Board(ctx, h, q)
}

func (n *Node) Stats(ctx context.Context, ref HuntRef, c Consistency) (*view.Stats, Staleness, error) {
	return n.game().Store.Stats(ctx, ref, c)
}

func (n *Node) Hunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	return n.game().Store.Hunt(ctx, id)
}

func (n *Node) FreshHunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	return n.game().Store.FreshHunt(ctx, id)
}

func (n *Node) CreateHunt(ctx context.Context, document []byte) (info *HuntInfo, created bool, err error) {
	return n.game().Store.CreateHunt(ctx, document)
}

func (n *Node) PutHunt(ctx context.Context, id fsm.HuntID, ifVersion uint64, document []byte) (*HuntInfo, error) {
	return n.game().Store.PutHunt(ctx, id, ifVersion, document)
}

func (n *Node) SetHuntState(ctx context.Context, id fsm.HuntID, state, reason string) (*HuntInfo, error) {
	return n.game().Store.SetHuntState(ctx, id, state, reason)
}

func (n *Node) DeleteHunt(ctx context.Context, id fsm.HuntID) error {
	return n.game().Store.DeleteHunt(ctx, id)
}
