package compiled

import (
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// partitionsBudget returns the part of a hunt's budget that its partitions may fill with teams. The rest is for the
// notices, and for the reserved bytes of the document and the winners.
func partitionsBudget(entry *catalog.Hunt, reserved int) int64 {
	return max(entry.Budget-entry.NoticeBudget()-int64(reserved), 1)
}

// checkDocumentBudget rejects an organizer's document if the document and its rules take more than half of the hunt's
// budget. The rules count once for each partition, because a spread hunt has a copy in each. A partition cannot make
// this check itself, because every partition must install every version.
func (c *Catalog) checkDocumentBudget(id fsm.HuntID, owner string, document int, rules int64) error {
	st := c.meta.State()
	entry, exists := st.Hunt(id)
	if !exists && owner != "" {
		entry.Budget = st.BudgetFor(&catalog.Hunt{Owner: owner})
	} else if !exists {
		entry.Budget = catalog.DefaultBudget
	}
	if need := int64(document) + rules*int64(len(st.Partitions())); need > entry.Budget/2 {
		return fsm.Errorf(fsm.BudgetExceeded,
			"the hunt file and its rules need %d KiB, over half of the storage budget; "+
				"make it smaller, or ask an admin to store it and to raise the budget", need>>10)
	}
	return nil
}

// checkDocumentSize enforces catalog.Quota.DocumentBytes. previous is the size of the version that an edit replaces.
func checkDocumentSize(st *controller.State, owner string, size, previous int) error {
	if owner == "" {
		return nil
	}

	// A hunt may have been larger before the limit was set, and an organizer must still be able to correct a clue
	// during play. A document of 2.3 MiB may therefore grow to 3 MiB, the next whole MiB.
	const mib = 1 << 20
	limit := st.Quota(owner).DocumentBytes
	if int64(size) <= limit || size <= (previous+mib-1)/mib*mib {
		return nil
	}
	return fsm.Errorf(fsm.BudgetExceeded,
		"your quota allows %d MiB for the texts of one hunt; shorten them, or ask an admin to raise it", limit/mib)
}

// logLowBudget warns once for each tenth of its budget that a hunt uses, from game.WarnPercent on.
func (c *Catalog) logLowBudget(r engine.Replica, entry *catalog.Hunt) {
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
