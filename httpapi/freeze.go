package httpapi

import (
	"net/http"

	"cairn/httpapi/rest"
)

func freezeRoutes(a *api) []route {
	return []route{
		{Operation: rest.FreezeHunt.Operation, handle: a.postFreeze},
		{Operation: rest.RevealHunt.Operation, handle: a.postReveal},
	}
}

func (a *api) postFreeze(c *call) error {
	var in rest.Freeze
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	v, err := c.game.Hunts.Freeze(c.ctx, c.session, in.At)
	if err != nil {
		return err
	}
	return a.writeHunt(c, http.StatusOK, v)
}

func (a *api) postReveal(c *call) error {
	v, err := c.game.Hunts.Reveal(c.ctx, c.session)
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
