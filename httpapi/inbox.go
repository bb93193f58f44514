package httpapi

import (
	"fmt"
	"net/http"

	"cairn/cluster/hunt/inbox"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

func requestRoutes() []route {
	return []route{
		{Operation: rest.AskQuestion.Operation, handle: postRequest},
		{Operation: rest.ListQuestions.Operation, handle: getRequests},
	}
}

func inboxRoutes() []route {
	return []route{
		{Operation: rest.ListInbox.Operation, handle: getInbox},
		{Operation: rest.GetInboxItem.Operation, handle: getInboxItem},
		{Operation: rest.DownloadInboxMedia.Operation, handle: getInboxMedia},
		{Operation: rest.ClaimInboxItem.Operation, handle: postClaim(false)},
		{Operation: rest.ReleaseInboxItem.Operation, handle: postClaim(true)},
		{Operation: rest.AnswerQuestion.Operation, handle: postAnswer},
		{Operation: rest.AcceptPhoto.Operation, handle: postAccept},
		{Operation: rest.RejectInboxItem.Operation, handle: postReject},
		{Operation: rest.ReopenInboxItem.Operation, handle: postReopen},
	}
}

func postRequest(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewRequest
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	item, replayed, err := c.game.Inbox.Ask(c.ctx, c.session, key, in.Clue, in.Text, in.Player)
	if err != nil {
		return err
	}
	if replayed {
		return c.write(http.StatusOK, restRequest(item))
	}
	return c.write(http.StatusCreated, restRequest(item))
}

func getRequests(c *call) error {
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	items, err := c.game.Inbox.Questions(c.ctx, c.session, cons)
	if err != nil {
		return err
	}
	return c.writeRead(cons, rest.Requests{Requests: convert(items, restRequest)})
}

func restRequest(v *view.Item) rest.Request {
	return rest.Request{
		ID: v.ID(), State: v.State.String(), Clue: v.Clue, Text: v.Text, Player: v.Player, At: v.At,
		Reply: v.Reply, RepliedAt: optionalTime(v.DecidedAt),
	}
}

func getInbox(c *call) error {
	params := c.r.URL.Query()
	p, cons, err := pagedReadOf(params)
	if err != nil {
		return err
	}
	q, err := inboxQueryOf(params.Get("state"), params.Get("kind"))
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref(), filter: fmt.Sprint(q.Closed, params.Get("kind"))}
	if r, err := l.position(p.token); err != nil {
		return err
	} else if r != nil {
		if wire.UnmarshalStrict(r.B, &q.After) != nil {
			return errCursor
		}
	}
	q.Limit = p.size + 1
	items, open, err := c.game.Inbox.List(c.ctx, c.session, q, cons)
	if err != nil {
		return err
	}
	out := rest.Inbox{Inbox: convert(items[:min(len(items), p.size)], restItem), Open: open}
	if len(items) > p.size {
		out.NextPageToken = l.token(wire.Marshal(&items[p.size-1].Key))
	}
	return c.writeRead(cons, out)
}

func inboxQueryOf(state, kind string) (q view.ListInbox, err error) {
	q.Closed = state == "closed"
	if !q.Closed && state != "" && state != "open" {
		return q, invalid("state", "must be open or closed")
	}
	for _, k := range []view.ItemKind{view.KindQuestion, view.KindPhoto} {
		if kind == k.String() {
			q.Kind = &k
		}
	}
	if kind != "" && q.Kind == nil {
		return q, invalid("kind", "must be question or photo")
	}
	return q, nil
}

func restItem(v *inbox.Item) rest.InboxItem {
	out := rest.InboxItem{
		ID: v.ID(), Kind: v.Key.Kind.String(), State: v.State.String(), Team: v.Key.Team, TeamName: v.TeamName,
		Clue: v.Clue, At: v.At, Player: v.Player, Text: v.Text, Media: v.Media,
	}
	if v.Definition != nil {
		out.ClueTitle = v.Definition.Title
	}
	if v.Counted {
		out.Review = "after"
	} else if v.Key.Kind == view.KindPhoto {
		out.Review = "before"
	}
	if v.ClaimedUntil != 0 {
		out.Claim = &rest.InboxClaim{Judge: v.Judge.Name, Mine: v.Mine, ExpiresAt: v.ClaimedUntil}
	}
	if v.DecidedAt != 0 {
		out.Decision = &rest.InboxDecision{
			Judge: v.Judge.Name, Mine: v.Mine, At: v.DecidedAt, Text: v.Reply, Bonus: v.Bonus,
		}
	}
	return out
}

func getInboxItem(c *call) error {
	v, err := c.game.Inbox.Get(c.ctx, c.session, c.param("item"))
	if err != nil {
		return err
	}
	out := rest.InboxDetail{InboxItem: restItem(v.Item), Guesses: convert(v.Guesses, restEvent)}
	if clue := v.Definition; clue != nil {
		out.Reference = &rest.InboxReference{
			Prompt: clue.Prompt, Solution: clue.Solution, Points: clue.Points, Hints: append([]string{}, v.Hints...),
		}
	}
	return c.write(http.StatusOK, out)
}

func getInboxMedia(c *call) error {
	f, err := c.game.Inbox.File(c.ctx, c.session, c.param("item"), c.param("media"))
	if err != nil {
		return err
	}
	return c.serveFile(c.param("media"), f)
}

func postClaim(release bool) func(*call) error {
	return func(c *call) error {
		var in rest.NewClaim
		if err := c.decodeOptionalBody(&in); err != nil {
			return err
		}
		item, err := c.game.Inbox.Claim(c.ctx, c.session, c.param("item"), game.Claim{
			Release: release, TakeOver: in.TakeOver,
		})
		if err != nil {
			return err
		}
		return c.write(http.StatusOK, restItem(item))
	}
}

func postAnswer(c *call) error {
	var in rest.NewReply
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	return decide(c, game.Decide{Action: game.ActionAnswer, Text: in.Text})
}

func postAccept(c *call) error {
	var in rest.NewAcceptance
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	return decide(c, game.Decide{Action: game.ActionAccept, Text: in.Text, Bonus: in.Bonus})
}

func postReject(c *call) error {
	var in rest.NewRejection
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	return decide(c, game.Decide{Action: game.ActionReject, Text: in.Reason})
}

func postReopen(c *call) error { return decide(c, game.Decide{Action: game.ActionReopen}) }

func decide(c *call, cmd game.Decide) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	item, err := c.game.Inbox.Decide(c.ctx, c.session, key, c.param("item"), cmd)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restItem(item))
}
