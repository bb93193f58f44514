package hunt

import (
	"context"
	"fmt"
	"math/bits"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// budgetPerTeam keeps a hunt whose teams send 200 answers each below game.WarnPercent.
	budgetPerTeam = 64 << 10
	// An admin's import compares the budget with the number of teams after each budgetCheckTeams.
	budgetCheckTeams = 500
)

// Budget is a hunt's storage budget and its use.
type Budget struct {
	Bytes, Used int64
	Percent     int // of its share that the fullest partition uses
}

// Low reports whether an admin should raise the budget.
func (b *Budget) Low() bool { return b.Percent >= game.WarnPercent }

// partitionsBudget returns what the document and the notices leave of a hunt's budget.
func partitionsBudget(entry *controller.Hunt, document []byte) int64 {
	return max(entry.Budget-entry.NoticeBudget()-int64(len(document)), 1)
}

// Budget reads the usage from all partitions. It needs AccessOrganize.
func (s Hunts) Budget(ctx context.Context, c engine.Consistency) (*Budget, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	parts, age, err := query.All(ctx, s.store.engine, view.Scope{Hunt: s.ref}, c, view.GetUsage{})
	if err != nil {
		return nil, err
	}
	s.observe(age)
	b := &Budget{Bytes: s.hunt.Budget, Used: int64(len(s.hunt.JSON))}
	for _, n := range s.service.meta.State().Notices(s.ref.Incarnation) {
		b.Used += int64(len(n.Body))
	}
	for _, u := range parts {
		b.Used += u.Used
		b.Percent = max(b.Percent, min(u.Percent(), 100))
	}
	return b, nil
}

// SetBudget sets the hunt's budget, and returns once every partition enforces it. It needs AccessAdmin.
func (s Hunts) SetBudget(ctx context.Context, bytes int64) (*Budget, error) {
	if err := s.require(AccessAdmin); err != nil {
		return nil, err
	}
	h, err := s.store.as(s.Act()).change(ctx, s.ref.ID, &controller.SetBudget{Hunt: s.ref, Bytes: bytes})
	if err != nil {
		return nil, err
	}
	s.hunt = h
	return s.Budget(ctx, engine.Default)
}

// fitBudget raises the budget to a power of two that suits the number of teams, if the caller is an
// admin and the default is too small for them.
func (s Hunts) fitBudget(ctx context.Context) error {
	if !s.req.Who.can(AccessAdmin, s.ref.ID, "") {
		return nil
	}
	stats, _, err := s.store.Stats(ctx, s.ref, engine.Stale)
	if err != nil {
		return err
	}
	entry, _ := s.service.meta.State().Hunt(s.ref.ID)
	need := int64(stats.Registered) * budgetPerTeam
	if need <= max(entry.Budget, controller.DefaultBudget) {
		return nil
	}
	cmd := &controller.SetBudget{Hunt: s.ref, Bytes: 1 << bits.Len64(uint64(need)), AtLeast: true}
	_, err = s.store.as(s.Act()).change(ctx, s.ref.ID, cmd)
	return err
}

// warnBudget returns a warning if more teams can register than the budget is likely to hold.
func warnBudget(h *Hunt) document.Problems {
	teams := h.Budget / budgetPerTeam
	if !h.Document.OpenRegistration || int64(h.Document.TeamLimit()) <= teams {
		return nil
	}
	const format = "the hunt's storage budget of %d MiB suits about %d teams; ask an admin to raise it"
	return document.Problems{{Path: "max_teams", Detail: fmt.Sprintf(format, h.Budget>>20, teams)}}
}

// checkDocumentBudget rejects an organizer's document if it takes more than half of the budget, with the
// partitions' copies of its rules. The partitions cannot do that, because all must install each version.
func (c *Catalog) checkDocumentBudget(doc *document.Document, stored []byte) error {
	if c.creator() == "" {
		return nil
	}
	rules, err := doc.Rules(rules.Open)
	if err != nil {
		return err
	}
	st := c.meta.State()
	entry, exists := st.Hunt(doc.ID)
	if !exists {
		entry.Budget = controller.DefaultBudget
	}
	ref := fsm.HuntRef{ID: doc.ID, Incarnation: entry.Incarnation}
	each := game.RulesMemory(rules)
	if replicas := c.engine.Replicas(); len(replicas) > 0 {
		replicas[0].View(func(m *partition.Machine) { each = game.RulesMemoryIn(rules, m, ref) })
	}
	if need := int64(len(stored)) + each*int64(len(st.Partitions())); need > entry.Budget/2 {
		return fsm.Errorf(fsm.BudgetExceeded,
			"the hunt file and its rules need %d KiB, over half of the storage budget; "+
				"make it smaller, or ask an admin to store it and to raise the budget", need>>10)
	}
	return nil
}

// logLowBudget warns once for each tenth of its budget that a hunt uses, from game.WarnPercent on.
func (k *hooks) logLowBudget(r engine.Replica, entry *controller.Hunt) {
	ref := fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
	var percent int
	r.View(func(m *partition.Machine) { percent = min(m.Usage(ref).Percent(), 100) })
	if percent < game.WarnPercent {
		return
	}
	if logged, _ := k.lowBudgets.ContainsOrAdd(lowBudget{ref, entry.Budget, percent / 10}, struct{}{}); !logged {
		k.log.Warn(`a hunt is running out of storage; raise its budget with "cairn hunt budget"`,
			"hunt", entry.ID, "percent", percent)
	}
}

// lowBudget identifies a warning of logLowBudget.
type lowBudget struct {
	hunt   fsm.HuntRef
	budget int64
	tenths int
}
