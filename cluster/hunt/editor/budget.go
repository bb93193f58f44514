package editor

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

// checkDocumentBudget rejects an organizer's document if the document and its rules take more than half of the hunt's
// budget. The rules count once for each partition, because a spread hunt has a copy in each. A partition cannot make
// this check itself, because every partition must install every version.
func (e *Editor) checkDocumentBudget(id fsm.HuntID, owner string, document int, rules int64) error {
	st := e.meta.State()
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
	return fsm.OverLimit(fsm.ReasonQuota,
		"your quota allows %d MiB for the texts of one hunt; shorten them, or ask an admin to raise it", limit/mib)
}

// historyTimeout bounds the wait of ruleHistory.
const historyTimeout = time.Second

// ruleHistory returns the input of game.CheckRules, which rejects a document that the partitions could not
// install. That would block all submissions until it was replaced. The home partition has seen the most
// versions. If none of its replicas responds, the edit is not checked, so that it can still be committed.
func (e *Editor) ruleHistory(ctx context.Context, id fsm.HuntID) []byte {
	entry, exists := e.meta.State().Hunt(id)
	if !exists {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	ref := fsm.HuntRef{ID: id, Incarnation: entry.Incarnation}
	home := call.PartitionOf(ctx, e.engine, engine.Key{Hunt: ref, Hash: &entry.Layout.Home}, engine.Stale)
	history, _, _ := call.Read(home, view.Scope{Hunt: ref}, view.GetRuleHistory{})
	return history
}
