package httpapi

import (
	"net/http"

	"cairn/cluster/hunt"
	"cairn/httpapi/rest"
)

// budgeted lists the operations that can fail with BudgetExceeded.
var budgeted = []string{
	"createHunt", "replaceHunt", "importArchive", "importResults", "sendNotice", "uploadMedia", "rejudgeHunt",
	"createTeam", "updateTeam", "rotateTeamToken", "replaceJoinCode", "adjustTeam", "undoAdjustment",
	"startClock", "submitGuess", "takeHint", "skipClue", "askQuestion",
	"answerQuestion", "acceptPhoto", "rejectInboxItem", "reopenInboxItem",
}

func budgetRoutes() []route {
	const path = "/v1/hunts/{hunt}/budget"
	return []route{
		{
			id: "getBudget", method: "GET", path: path, access: organize, summary: "Get the storage budget and its use",
			doc:   "A new hunt has 64 MiB. Deleting, resetting and erasing work even if the budget is used up.",
			query: read, out: rest.Budget{}, status: ok200, fresh: true, handle: getBudget,
		},
		{
			id: "setBudget", method: "PUT", path: path, access: admin, summary: "Set the storage budget",
			doc: "A change increments the hunt's version. A budget below the present use stops play, and deletes nothing.",
			in:  rest.NewBudget{}, out: rest.Budget{}, status: ok200, handle: putBudget,
		},
	}
}

func getBudget(c *call) error {
	consistency, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	b, err := c.session.Hunts().Budget(c.ctx, consistency)
	if err != nil {
		return err
	}
	return c.writeRead(consistency, restBudget(b))
}

func putBudget(c *call) error {
	var in rest.NewBudget
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	b, err := c.session.Hunts().SetBudget(c.ctx, in.Bytes)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restBudget(b))
}

func restBudget(b *hunt.Budget) rest.Budget {
	return rest.Budget{Bytes: b.Bytes, UsedBytes: b.Used, Percent: b.Percent, Low: b.Low()}
}
