package httpapi

import (
	"net/http"
	"time"

	"cairn/cluster/hunt"
	"cairn/httpapi/rest"
)

func logTimeRoutes() []route {
	return []route{
		{
			id: "getHuntTime", method: "GET", path: "/v1/hunts/{hunt}/time", access: organize,
			summary: "Compare a hunt's time with the clock",
			doc:     "A hunt's time does not follow the server's clock backward, so it stays ahead after a wrong clock.",
			out:     rest.HuntTime{}, status: ok200, handle: getHuntTime,
		},
		{
			id: "repairHuntTime", method: "POST", path: "/v1/hunts/{hunt}/time/repair", access: organize,
			summary: "Repair a hunt's time",
			doc: "Moves a hunt that is ahead back to the present, with all events that are dated in the future. " +
				"They keep their order. Check the server's clock first: this cannot be undone. Repeating it has no effect.",
			out: rest.HuntTime{}, status: ok200, handle: postTimeRepair,
		},
	}
}

func getHuntTime(c *call) error {
	t, err := c.session.Hunts().Time(c.ctx)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, presentHuntTime(t))
}

func postTimeRepair(c *call) error {
	t, err := c.session.Hunts().RepairTime(c.ctx)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, presentHuntTime(t))
}

func presentHuntTime(t hunt.HuntTime) rest.HuntTime {
	return rest.HuntTime{
		Now: t.Now, LogTime: t.Log, Ahead: t.Ahead(), MovedBackSeconds: int64(t.MovedBack / time.Second),
	}
}
