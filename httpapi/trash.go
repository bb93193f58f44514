package httpapi

import (
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// admittedInTrash has the operations that a hunt in the trash admits, by their ids. A request to erase personal data
// must not require that the hunt is made playable again.
var admittedInTrash = map[string]bool{
	rest.TrashHunt.ID:    true,
	rest.UntrashHunt.ID:  true,
	rest.DeleteHunt.ID:   true,
	rest.EraseHunt.ID:    true,
	rest.GetRetention.ID: true,
}

func trashHunt(c *call, _ rest.HuntPath, _ rest.None) (*rest.TrashedHunt, error) {
	h, err := c.game.Hunts.Trash(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return new(restTrashed(&h)), nil
}

func untrashHunt(c *call, _ rest.HuntPath, _ rest.None) (*rest.Hunt, error) {
	return c.changedHunt(c.game.Hunts.Untrash(c.Ctx, c.session))
}

func listTrash(c *call, p rest.Page, _ rest.None) (*rest.Trash, error) {
	l := listing{route: c.Route.Path}
	from, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	page, more, err := c.game.Hunts.ListTrash(c.Ctx, c.session, fsm.HuntID(from), p.PageSize)
	if err != nil {
		return nil, err
	}

	out := rest.Trash{Hunts: show.List(page, restTrashed)}
	if more {
		out.NextPageToken = l.idToken(string(page[len(page)-1].ID))
	}
	return &out, nil
}

func restTrashed(h *hunts.Trashed) rest.TrashedHunt { return rest.TrashedHunt(*h) }
