package httpapi

import (
	"net/http"

	"cairn/httpapi/rest"
)

func freezeRoutes(a *api) []route {
	return []route{
		{
			id: "freezeHunt", method: "POST", path: "/v1/hunts/{hunt}/freeze", access: organize,
			summary: "Freeze the leaderboard",
			doc: "Everyone but organizers then gets leaderboards, counts and values computed from the events before that time. " +
				"It overrides the document's freeze_at until that is edited. Without a time, it has no effect on a hunt that is frozen.",
			in: rest.Freeze{}, out: rest.Hunt{}, status: ok200, handle: a.postFreeze,
		},
		{
			id: "revealHunt", method: "POST", path: "/v1/hunts/{hunt}/reveal", access: organize,
			summary: "End the freeze",
			doc:     "It also cancels a freeze that has not begun. Repeating it has no effect.",
			out:     rest.Hunt{}, status: ok200, handle: a.postReveal,
		},
	}
}

func (a *api) postFreeze(c *call) error {
	var in rest.Freeze
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	v, err := c.session.Hunts().Freeze(c.ctx, in.At)
	if err != nil {
		return err
	}
	return a.writeHunt(c, http.StatusOK, v)
}

func (a *api) postReveal(c *call) error {
	v, err := c.session.Hunts().Reveal(c.ctx)
	if err != nil {
		return err
	}
	return a.writeHunt(c, http.StatusOK, v)
}

// withView applies ?view= before it calls a handler.
func withView(handle func(*call) error) func(*call) error {
	return func(c *call) error {
		switch c.r.URL.Query().Get("view") {
		case "":
		case "public":
			c.session.ViewAsPublic()
		default:
			return invalid("view", "must be public, or left out")
		}
		return handle(c)
	}
}
