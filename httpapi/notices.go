package httpapi

import (
	"net/http"
	"strconv"

	"cairn/cluster/hunt/notices"
	"cairn/httpapi/rest"
)

func postNotice(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewNotice
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	n, created, err := c.game.Notices.Send(c.ctx, c.session, key, notices.Notice{
		Text: in.Text, Clue: in.Clue, Teams: in.Teams,
	})
	if err != nil {
		return err
	}
	if created {
		return c.write(http.StatusCreated, restNotice(n))
	}
	return c.write(http.StatusOK, restNotice(n))
}

func getNotices(c *call) error {
	list, err := c.game.Notices.List(c.ctx, c.session)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Notices{Notices: convert(list, restNotice)})
}

func restNotice(n *notices.Notice) rest.Notice {
	return rest.Notice{ID: strconv.Itoa(n.ID), At: n.At, Text: n.Text, Clue: n.Clue, Teams: n.Teams}
}
