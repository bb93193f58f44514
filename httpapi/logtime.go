package httpapi

import (
	"net/http"
	"time"

	"cairn/cluster/hunt/hunts"
	"cairn/httpapi/rest"
)

func logTimeRoutes() []route {
	return []route{
		{Operation: rest.GetHuntTime.Operation, handle: getHuntTime},
		{Operation: rest.RepairHuntTime.Operation, handle: postTimeRepair},
	}
}

func getHuntTime(c *call) error {
	t, err := c.game.Hunts.Time(c.ctx, c.session)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, presentHuntTime(t))
}

func postTimeRepair(c *call) error {
	t, err := c.game.Hunts.RepairTime(c.ctx, c.session)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, presentHuntTime(t))
}

func presentHuntTime(t hunts.Time) rest.HuntTime {
	return rest.HuntTime{
		Now: t.Now, LogTime: t.Log, Ahead: t.Ahead(), MovedBackSeconds: int64(t.MovedBack / time.Second),
	}
}
