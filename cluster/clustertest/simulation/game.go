package simulation

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/partition/planted"
)

// The engine needs a state machine to replicate, and the tests use the game. This file gives each node a game service,
// and has short forms of the calls that tests make on it.

type (
	Consistency   = engine.Consistency
	Staleness     = engine.Staleness
	HuntRef       = fsm.HuntRef
	HuntInfo      = compiled.Hunt
	TeamPrincipal = access.Principal
	BoardQuery    = standings.BoardQuery
	BoardPage     = standings.BoardPage
)

const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
	maxPage = view.MaxPage
)

// gameHooks keeps the game service and the engine reachable from their node.
type gameHooks struct {
	engine.Hooks
	engine  engine.Engine
	service *hunt.Service
}

// attachGame is a Config.Attach. Its hunts are spread from their first team, so that tests with a few
// teams cross partitions.
func attachGame(e engine.Engine) engine.Hooks { return attachWith(e, hunt.Config{SpreadHunts: true}) }

// attachDefault is a Config.Attach whose hunts begin small.
func attachDefault(e engine.Engine) engine.Hooks { return attachWith(e, hunt.Config{}) }

func attachWith(e engine.Engine, conf hunt.Config) engine.Hooks {
	conf.Logger = slog.New(realPanics{})
	s := hunt.New(e, conf)
	return gameHooks{s.Hooks(), e, s}
}

// realPanics is a log handler that ends the test when a node logs a panic, unless the test has planted that panic. A
// node contains a panic of the rules and carries on, so the test might otherwise pass.
type realPanics struct{}

func (realPanics) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelError }
func (h realPanics) WithAttrs([]slog.Attr) slog.Handler             { return h }
func (h realPanics) WithGroup(string) slog.Handler                  { return h }

func (realPanics) Handle(_ context.Context, r slog.Record) error {
	text := fmt.Sprint(slices.Collect(r.Attrs))
	if strings.HasPrefix(r.Message, "panic in ") && !strings.Contains(text, planted.Message) {
		panic(text)
	}
	return nil
}

func (n *Node) game() *hunt.Service { return n.Hooks.(gameHooks).service }

func (n *Node) engine() engine.Engine { return n.Hooks.(gameHooks).engine }

// gameSession is a session with the services of the node that opened it.
type gameSession struct {
	*access.Session
	game *hunt.Service
	node *Node
}

func (n *Node) authorize(ctx context.Context, req access.Request) (*gameSession, error) {
	session, err := n.game().Access.Authorize(ctx, req)
	return &gameSession{session, n.game(), n}, err
}

// seal returns a document as it is stored, deflated at the given level.
func seal(n *Node, document []byte, level int) []byte {
	var deflated bytes.Buffer
	w, _ := flate.NewWriter(&deflated, level)
	w.Write(document)
	w.Close()
	return n.Auth().Cipher().Seal("hunt document", deflated.Bytes())
}

// upload stores the file of a document on a node, and returns what a command needs to refer to it.
func upload(t *testing.T, n *Node, document []byte, level int) ([32]byte, catalog.FileSize) {
	t.Helper()
	return stage(t, n, seal(n, document, level))
}

// stage is upload for the bytes as they are stored.
func stage(t *testing.T, n *Node, content []byte) ([32]byte, catalog.FileSize) {
	t.Helper()
	cmd := &catalog.CreateHunt{Hash: sha256.Sum256(content), File: catalog.FileSize{Stored: uint32(len(content))}}
	if err := n.Engine.Documents().Stage(t.Context(), cmd, content); err != nil {
		t.Fatal(err)
	}
	return cmd.Hash, cmd.File
}

func (n *Node) CheckTeam(ctx context.Context, p *TeamPrincipal, c Consistency) error {
	return access.CheckGeneration(ctx, n.engine(), p.Hunt, p.Team, p.Generation, c)
}

// Submission is the short form of a game.Submit.
type Submission struct {
	Hunt       HuntRef
	Team       fsm.TeamID
	Generation uint32
	Key        string
	Class      admission.Class
	Clue       fsm.ClueID
	Answer     string
	Player     string
	Position   view.Position
	At         fsm.Time
}

func (n *Node) Submit(ctx context.Context, in Submission) (*view.Submission, error) {
	return play.Propose(ctx, n.engine(), n.game().Cache, in.Class, &game.Submit{
		Envelope: partition.Envelope{
			Hunt: in.Hunt.ID, Incarnation: in.Hunt.Incarnation, Team: in.Team, Generation: in.Generation, Key: in.Key,
		},
		Clue: in.Clue, Answer: in.Answer, Player: in.Player, Position: in.Position, At: in.At,
	})
}

func (n *Node) CreateTeam(ctx context.Context, cmd *game.CreateTeam) (team *view.Team, created bool, err error) {
	team, replayed, err := teams.Propose(ctx, n.engine(), admission.Player, cmd)
	return team, err == nil && !replayed, err
}

func (n *Node) PatchTeam(ctx context.Context, cmd *game.PatchTeam) (*view.Team, error) {
	team, _, err := teams.Propose(ctx, n.engine(), admission.Operator, cmd)
	return team, err
}

func (n *Node) RotateToken(ctx context.Context, cmd *game.RotateToken) (*view.Team, error) {
	team, _, err := teams.Propose(ctx, n.engine(), admission.Operator, cmd)
	return team, err
}

func (n *Node) Team(ctx context.Context, h HuntRef, team fsm.TeamID, c Consistency) (*view.Team, Staleness, error) {
	return teams.Read(ctx, n.engine(), view.Scope{Hunt: h}, team, c)
}

func (n *Node) Submissions(
	ctx context.Context, h HuntRef, team fsm.TeamID, below uint32, limit int, c Consistency,
) ([]view.Submission, Staleness, error) {
	query := view.ListSubmissions{Team: team, Below: below, Limit: limit}
	return play.ReadSubmissions(ctx, n.engine(), view.Scope{Hunt: h}, query, c)
}

func (n *Node) Timeline(
	ctx context.Context, h HuntRef, team fsm.TeamID, after uint32, limit int, c Consistency,
) ([]view.Entry, Staleness, error) {
	query := view.ListTimeline{Team: team, After: after, Limit: limit}
	return teams.ReadTimeline(ctx, n.engine(), view.Scope{Hunt: h}, query, c)
}

func (n *Node) TeamByJoinCode(ctx context.Context, h HuntRef, code joincode.Code) (fsm.TeamID, error) {
	return teams.ByJoinCode(ctx, n.engine(), h, code)
}

func (n *Node) Rank(ctx context.Context, h HuntRef, place view.Place, c Consistency) (int, Staleness, error) {
	return standings.ReadRank(ctx, n.engine(), view.Scope{Hunt: h}, place, c)
}

func (n *Node) Teams(
	ctx context.Context, h HuntRef, after fsm.TeamID, limit int, c Consistency,
) ([]view.Team, Staleness, error) {
	return teams.ReadAll(ctx, n.engine(), view.Scope{Hunt: h}, "", after, limit, c)
}

func (n *Node) Board(ctx context.Context, h HuntRef, q BoardQuery) (*BoardPage, Staleness, error) {
	return standings.ReadBoard(ctx, n.engine(), view.Scope{Hunt: h}, q)
}

func (n *Node) Stats(ctx context.Context, ref HuntRef, c Consistency) (*view.Stats, Staleness, error) {
	return standings.ReadStats(ctx, n.engine(), n.game().Cache, ref, c)
}

func (n *Node) Hunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	return n.game().Cache.Get(ctx, id)
}

func (n *Node) FreshHunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error) {
	return n.game().Cache.Fresh(ctx, id)
}

func (n *Node) CreateHunt(ctx context.Context, document []byte) (info *HuntInfo, created bool, err error) {
	result, created, err := n.game().Editor.Create(ctx, audit.Act{}, document)
	if err != nil {
		return nil, created, err
	}
	return result.Hunt, created, nil
}

func (n *Node) PutHunt(ctx context.Context, id fsm.HuntID, ifVersion uint64, document []byte) (*HuntInfo, error) {
	result, err := n.game().Editor.Put(ctx, audit.Act{Confirmed: true}, id, ifVersion, document)
	if err != nil {
		return nil, err
	}
	return result.Hunt, nil
}

func (n *Node) SetHuntState(ctx context.Context, id fsm.HuntID, state, reason string) (*HuntInfo, error) {
	return n.game().Editor.SetState(ctx, audit.Act{Confirmed: true}, id, state, reason)
}

func (n *Node) DeleteHunt(ctx context.Context, id fsm.HuntID) error {
	return n.game().Editor.Delete(ctx, audit.Act{}, id)
}

// noAct is for changes whose audit records a test does not need.
var noAct audit.Act

// visit registers a visitor, who solves clue a. Repeating it has no effect.
func (n *Node) visit(ctx context.Context, h HuntRef, number int) error {
	session, err := n.authorize(ctx, access.Request{Level: permission.Register, Hunt: h.ID})
	if err != nil {
		return err
	}
	v, err := session.game.Teams.Register(ctx, session.Session, teams.Registration{
		Key: fmt.Sprintf("%032d", number), Charge: func() (func(), error) { return func() {}, nil },
	})
	if err != nil {
		return err
	}
	guess := Submission{Hunt: h, Team: v.ID, Generation: v.Generation, Key: "k", Clue: "a", Answer: "yes"}
	return onlyErr(n.Submit(ctx, guess))
}
