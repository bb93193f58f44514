package catalog

import (
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// partitionsBudget returns what the notices, and the bytes reserved for the document and winners, leave of a
// hunt's budget.
func partitionsBudget(entry *controller.Hunt, reserved int) int64 {
	return max(entry.Budget-entry.NoticeBudget()-int64(reserved), 1)
}

// checkDocumentBudget rejects an organizer's document if it takes more than half of the budget, with each
// partition's copy of its rules once the hunt has spread. The partitions cannot do that, because all must
// install each version.
func (c *Catalog) checkDocumentBudget(id fsm.HuntID, owner string, document int, rules int64) error {
	st := c.meta.State()
	entry, exists := st.Hunt(id)
	if !exists && owner != "" {
		entry.Budget = st.BudgetFor(&controller.Hunt{Owner: owner})
	} else if !exists {
		entry.Budget = controller.DefaultBudget
	}
	if need := int64(document) + rules*int64(len(st.Partitions())); need > entry.Budget/2 {
		return fsm.Errorf(fsm.BudgetExceeded,
			"the hunt file and its rules need %d KiB, over half of the storage budget; "+
				"make it smaller, or ask an admin to store it and to raise the budget", need>>10)
	}
	return nil
}

// checkDocumentSize enforces controller.Quota.DocumentBytes. previous is the size of the version that an edit replaces.
func checkDocumentSize(st *controller.State, owner string, size, previous int) error {
	if owner == "" || st.Level() < controller.AccountLevel {
		return nil
	}

	// A hunt may be older than its limit, and must still take a correction during play. Its document may therefore
	// grow to the next whole MiB.
	const mib = 1 << 20
	limit := st.Quota(owner).DocumentBytes
	if int64(size) <= limit || size <= (previous+mib-1)/mib*mib {
		return nil
	}
	return fsm.Errorf(fsm.BudgetExceeded,
		"your quota allows %d MiB for the texts of one hunt; shorten them, or ask an admin to raise it", limit/mib)
}

// logLowBudget warns once for each tenth of its budget that a hunt uses, from game.WarnPercent on.
func (c *Catalog) logLowBudget(r engine.Replica, entry *controller.Hunt) {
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
	if logged, _ := c.lowBudgets.ContainsOrAdd(lowBudget{ref, entry.Budget, percent / 10}, struct{}{}); !logged {
		c.log.Warn(`a hunt is running out of storage; raise its budget with "cairn hunt budget"`,
			"hunt", entry.ID, "percent", percent)
	}
}

// lowBudget identifies a warning of logLowBudget.
type lowBudget struct {
	hunt   fsm.HuntRef
	budget int64
	tenths int
}
