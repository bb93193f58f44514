package httpapi

import (
	"net/http"

	"cairn/cluster/hunt/hunts"
	"cairn/httpapi/rest"
)

func budgetRoutes() []route {
	return []route{
		{Operation: rest.GetBudget.Operation, handle: getBudget},
		{Operation: rest.SetBudget.Operation, handle: putBudget},
	}
}

func getBudget(c *call) error {
	consistency, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	b, err := c.game.Hunts.Budget(c.ctx, c.session, consistency)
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
	b, err := c.game.Hunts.SetBudget(c.ctx, c.session, in.Bytes)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restBudget(b))
}

func restBudget(b *hunts.Budget) rest.Budget {
	return rest.Budget{Bytes: b.Bytes, UsedBytes: b.Used, Percent: b.Percent, Low: b.Low()}
}
