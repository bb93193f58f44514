package httpapi

import (
	"strconv"

	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/show"
	"cairn/httpapi/rest"
)

var noticeRoutes = []route{
	bind(rest.SendNotice, sendNotice),
	bind(rest.ListNotices, listNotices),
}

func sendNotice(c *call, _ rest.HuntPath, in rest.NewNotice) (*rest.Notice, error) {
	n, created, err := c.game.Notices.Send(c.Ctx, c.session, c.key, notices.Notice{
		Text: in.Text, Clue: in.Clue, Teams: in.Teams,
	})
	if err != nil {
		return nil, err
	}
	c.existed = !created
	return new(restNotice(n)), nil
}

func listNotices(c *call, _ rest.HuntPath, _ rest.None) (*rest.Notices, error) {
	list, err := c.game.Notices.List(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return &rest.Notices{Notices: show.List(list, restNotice)}, nil
}

func restNotice(n *notices.Notice) rest.Notice {
	return rest.Notice{ID: strconv.Itoa(n.ID), At: n.At, Text: n.Text, Clue: n.Clue, Teams: n.Teams}
}
