package hunts

import (
	"context"
	"math/bits"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// budgetPerTeam keeps a hunt whose teams send 200 answers each below game.WarnPercent.
const budgetPerTeam = 64 << 10

// Budget is a hunt's storage budget and its use.
type Budget struct {
	Bytes, Used int64
	Percent     int // of its share that the fullest partition uses

	visitors bool
}

// Low reports whether an admin should raise the budget.
func (b *Budget) Low() bool { return game.IsLow(b.Percent, b.visitors) }

// Budget reads the usage from all partitions. It needs permission.Organize.
func (s *Service) Budget(ctx context.Context, session *access.Session, c engine.Consistency) (*Budget, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	parts, age, err := call.ReadAll(ctx, s.engine, session.Scope(), c, view.GetUsage{})
	if err != nil {
		return nil, err
	}
	session.Observe(age)

	h := session.Hunt()
	b := &Budget{Bytes: h.Budget, Used: int64(len(h.JSON)), visitors: h.Document.HasVisitors()}
	for _, u := range parts {
		b.Used += u.Used + u.Notices
		b.Percent = max(b.Percent, min(u.Percent(), 100))
	}
	return b, nil
}

// SetBudget sets the hunt's budget, and returns once every partition enforces it. It needs permission.Admin.
func (s *Service) SetBudget(ctx context.Context, session *access.Session, bytes int64) (*Budget, error) {
	if err := session.Require(permission.Admin); err != nil {
		return nil, err
	}
	h, err := s.editor.Change(ctx, session.Act(), session.Ref().ID,
		&catalog.SetBudget{Hunt: session.Ref(), Bytes: bytes})
	if err != nil {
		return nil, err
	}
	session.SetHunt(h)
	return s.Budget(ctx, session, engine.Default)
}

// FitBudget raises the budget to a power of two that suits the number of teams, if the caller is an
// admin and the default is too small for them.
func (s *Service) FitBudget(ctx context.Context, session *access.Session) error {
	if !session.Who().Can(permission.Admin, session.Ref().ID, "") {
		return nil
	}

	stats, _, err := standings.ReadStats(ctx, s.engine, s.huntCache, session.Ref(), engine.Stale)
	if err != nil {
		return err
	}
	entry, _ := s.meta.State().Hunt(session.Ref().ID)
	need := int64(stats.Registered) * budgetPerTeam
	if need <= max(entry.Budget, catalog.DefaultBudget) {
		return nil
	}

	cmd := &catalog.SetBudget{Hunt: session.Ref(), Bytes: 1 << bits.Len64(uint64(need)), AtLeast: true}
	_, err = s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
	return err
}

// warnBudget returns a warning if more teams can register than the budget is likely to hold.
func warnBudget(h *compiled.Hunt) document.Problems {
	teams := h.Budget / budgetPerTeam
	if h.Document.Registration != document.RegistrationOpen || int64(h.Document.TeamLimit()) <= teams {
		return nil
	}
	if h.Owner != "" && h.Document.MaxTeams == 0 { // the default limit of teams exceeds what a quota is meant for
		return nil
	}
	const format = "the hunt's storage budget of %d MiB suits about %d teams; ask an admin to raise it"
	return document.Problems{{Path: "max_teams", Detail: message.New(format, h.Budget>>20, teams)}}
}
