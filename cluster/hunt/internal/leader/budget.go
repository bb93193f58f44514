package leader

import (
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// maxLowBudgets is how many warnings a node remembers. One that it has forgotten is logged again.
const maxLowBudgets = 10_000

// logLowBudget warns once for each tenth of its budget that a hunt uses, from game.WarnPercent on.
func (in *Installer) logLowBudget(r engine.Replica, entry *catalog.Hunt) {
	ref := fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
	var percent int
	var visitors bool
	r.View(func(m *partition.Machine) {
		percent = min(m.Usage(ref).Percent(), 100)
		visitors = game.NewReader(m, ref).AdmitsVisitors()
	})
	if !game.IsLow(percent, visitors) {
		return
	}
	if logged, _ := in.lowBudgets.ContainsOrAdd(lowBudget{ref, entry.Budget, percent / 10}, struct{}{}); !logged {
		in.log.Warn(`a hunt is running out of storage; raise its budget with "cairn hunt budget"`,
			"hunt", entry.ID, "percent", percent)
	}
}

// lowBudget identifies a warning of logLowBudget.
type lowBudget struct {
	hunt   fsm.HuntRef
	budget int64
	tenths int
}
