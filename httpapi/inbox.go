package httpapi

import (
	"fmt"

	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var inboxRoutes = []route{
	bind(rest.AskQuestion, askQuestion),
	bind(rest.ListQuestions, listQuestions),
	bind(rest.ListInbox, listInbox),
	bind(rest.GetInboxItem, getInboxItem),
	bindWriter(rest.DownloadInboxMedia, downloadInboxMedia),
	bind(rest.AnswerQuestion, answerQuestion),
	bind(rest.AcceptPhoto, acceptPhoto),
	bind(rest.RejectInboxItem, rejectInboxItem),
	bind(rest.ReopenInboxItem, reopenInboxItem),
	bind(rest.ClaimInboxItem, claimInboxItem),
	bind(rest.ReleaseInboxItem, releaseInboxItem),
}

func askQuestion(c *call, _ rest.TeamPath, in rest.NewRequest) (*rest.Request, error) {
	item, replayed, err := c.game.Inbox.Ask(c.Ctx, c.session, c.key, in.Clue, in.Text, in.Player)
	if err != nil {
		return nil, err
	}
	c.existed = replayed
	return new(restRequest(item)), nil
}

func listQuestions(c *call, _ rest.TeamRead, _ rest.None) (*rest.Requests, error) {
	items, err := c.game.Inbox.Questions(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	return &rest.Requests{Requests: show.List(items, restRequest)}, nil
}

// restRequest returns a question as its team sees it, which is without the judge.
func restRequest(v *view.Item) rest.Request {
	return rest.Request{
		ID:        v.ID(),
		State:     v.State.String(),
		Clue:      v.Clue,
		Text:      v.Text,
		Player:    v.Player,
		At:        v.At,
		Reply:     v.Reply,
		RepliedAt: show.Time(v.DecidedAt),
	}
}

func listInbox(c *call, p rest.InboxParams, _ rest.None) (*rest.Inbox, error) {
	q, err := inboxQueryOf(p.State, p.Kind)
	if err != nil {
		return nil, err
	}
	l := c.listing(fmt.Sprint(q.Closed, p.Kind))
	if err := l.decode(p.PageToken, &q.After); err != nil {
		return nil, err
	}

	q.Limit = p.PageSize + 1 // a further item shows that there is a next page
	items, open, err := c.game.Inbox.List(c.Ctx, c.session, q, c.consistency)
	if err != nil {
		return nil, err
	}

	out := rest.Inbox{Inbox: show.List(items[:min(len(items), p.PageSize)], c.restItem), Open: open}
	if len(items) > p.PageSize {
		out.NextPageToken = l.token(wire.Marshal(&items[p.PageSize-1].Key))
	}
	return &out, nil
}

func inboxQueryOf(state, kind string) (q view.ListInbox, err error) {
	q.Closed = state == "closed"
	if !q.Closed && state != "" && state != "open" {
		return q, problem.Invalid("state", "must be open or closed")
	}

	for _, k := range []view.ItemKind{view.KindQuestion, view.KindPhoto} {
		if kind == k.String() {
			q.Kind = &k
		}
	}
	if kind != "" && q.Kind == nil {
		return q, problem.Invalid("kind", "must be question or photo")
	}
	return q, nil
}

func (c *call) restItem(v *organize.InboxItem) rest.InboxItem {
	out := rest.InboxItem{
		ID:       v.ID(),
		Kind:     v.Key.Kind.String(),
		State:    v.State.String(),
		Team:     v.Key.Team,
		TeamName: v.TeamName,
		Clue:     v.Clue,
		At:       v.At,
		Player:   v.Player,
		Text:     v.Text,
		Media:    v.Media,
		Form:     show.Form(v.Form),
		Album:    v.Album,
		Shared:   v.Shared,
		Hidden:   v.Hidden,
	}
	if v.Definition != nil {
		out.ClueTitle = c.clueTitle(string(v.Clue))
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
			Judge:  v.Judge.Name,
			Mine:   v.Mine,
			At:     v.DecidedAt,
			Text:   v.Reply,
			Bonus:  v.Bonus,
			Points: v.Credit.Points,
			OutOf:  v.Credit.OutOf,
		}
	}
	return out
}

func getInboxItem(c *call, p rest.ItemPath, _ rest.None) (*rest.InboxDetail, error) {
	v, err := c.game.Inbox.Get(c.Ctx, c.session, p.Item)
	if err != nil {
		return nil, err
	}

	out := rest.InboxDetail{InboxItem: c.restItem(v.InboxItem), Guesses: show.List(v.Guesses, c.restEvent)}
	if clue := v.Definition; clue != nil {
		out.Reference = &rest.InboxReference{
			Prompt:   clue.Prompt,
			Solution: clue.Solution,
			Points:   clue.Points,
			Hints:    append([]string{}, v.Hints...),
		}
	}
	return &out, nil
}

func downloadInboxMedia(c *call, p rest.ItemMediaPath, _ rest.None) error {
	f, err := c.game.Inbox.File(c.Ctx, c.session, p.Item, p.Media)
	if err != nil {
		return err
	}
	if p.Thumbnail {
		return c.serveThumbnail(p.Media, f)
	}
	return c.serveFile(p.Media, f)
}

func claim(c *call, p rest.ItemPath, cmd game.Claim) (*rest.InboxItem, error) {
	item, err := c.game.Inbox.Claim(c.Ctx, c.session, p.Item, cmd)
	if err != nil {
		return nil, err
	}
	return new(c.restItem(item)), nil
}

func answerQuestion(c *call, p rest.ItemPath, in rest.NewReply) (*rest.InboxItem, error) {
	return decide(c, p, game.Decide{Action: game.ActionAnswer, Text: in.Text})
}

func acceptPhoto(c *call, p rest.ItemPath, in rest.NewAcceptance) (*rest.InboxItem, error) {
	cmd, err := acceptance(&in)
	if err != nil {
		return nil, err
	}
	return decide(c, p, cmd)
}

func acceptance(in *rest.NewAcceptance) (game.Decide, error) {
	cmd := game.Decide{Action: game.ActionAccept, Text: in.Text, Bonus: in.Bonus, Replaces: decisionTime(in.Replaces)}
	if in.Points != nil {
		if *in.Points < 0 {
			return cmd, problem.Invalid("points", "must be at least 0")
		}
		cmd.Points, cmd.NoPoints = *in.Points, *in.Points == 0
	}
	return cmd, nil
}

func rejectInboxItem(c *call, p rest.ItemPath, in rest.NewRejection) (*rest.InboxItem, error) {
	return decide(c, p, rejection(&in))
}

func rejection(in *rest.NewRejection) game.Decide {
	return game.Decide{Action: game.ActionReject, Text: in.Reason, Replaces: decisionTime(in.Replaces)}
}

// decisionTime returns the time that a request's `replaces` names, or 0.
func decisionTime(replaces *fsm.Time) fsm.Time {
	if replaces == nil {
		return 0
	}
	return *replaces
}

func reopenInboxItem(c *call, p rest.ItemPath, _ rest.None) (*rest.InboxItem, error) {
	return decide(c, p, game.Decide{Action: game.ActionReopen})
}

func decide(c *call, p rest.ItemPath, cmd game.Decide) (*rest.InboxItem, error) {
	item, err := c.game.Inbox.Decide(c.Ctx, c.session, c.key, p.Item, cmd)
	if err != nil {
		return nil, err
	}
	return new(c.restItem(item)), nil
}

func claimInboxItem(c *call, p rest.ItemPath, in rest.NewClaim) (*rest.InboxItem, error) {
	return claim(c, p, game.Claim{TakeOver: in.TakeOver})
}

func releaseInboxItem(c *call, p rest.ItemPath, in rest.NewClaim) (*rest.InboxItem, error) {
	return claim(c, p, game.Claim{Release: true, TakeOver: in.TakeOver})
}
