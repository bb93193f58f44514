package httpapi

import (
	"fmt"
	"net/http"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

func requestRoutes() []route {
	const requests = "/v1/hunts/{hunt}/teams/{team}/requests"
	return []route{
		{
			id: "askQuestion", method: "POST", path: requests, access: ownTeam, summary: "Send a question to the staff",
			doc: fmt.Sprintf(
				"A team can ask in every state of the hunt. It can have %d unanswered questions, and %d in all. "+
					"The reply arrives as a `team` event of type `question_answered`.", rules.MaxOpenQuestions,
				rules.MaxQuestions,
			),
			errors:  []fsm.Kind{fsm.ClueLocked, fsm.HuntNotOpen, fsm.Conflict, fsm.AttemptsExhausted},
			headers: keyed, in: rest.NewRequest{}, maxBody: maxMessageBody, out: rest.Request{}, status: ok201,
			handle: postRequest,
		},
		{
			id: "listQuestions", method: "GET", path: requests, access: ownTeam,
			summary: "List a team's questions with their replies, oldest first",
			query:   read, out: rest.Requests{}, status: ok200, handle: getRequests,
		},
	}
}

// maxMessageBody fits the longest message with every character escaped.
const maxMessageBody = 16 << 10

func inboxRoutes() []route {
	const inbox, item = "/v1/hunts/{hunt}/inbox", "/v1/hunts/{hunt}/inbox/{item}"
	const once = " The item need not be claimed. If it is closed, or another judge has claimed it, the error " +
		"is `conflict`."
	conflict := []fsm.Kind{fsm.Conflict}
	return []route{
		{
			id: "listInbox", method: "GET", path: inbox, access: judge,
			summary: "List the questions and photos of all teams",
			doc:     "Open items are listed oldest first, and closed ones by their decision, latest first. The server-sent event `inbox` reports changes.",
			query:   append([]string{"state inbox", "kind inbox"}, pagedRead...), out: rest.Inbox{}, status: ok200,
			handle: getInbox,
		},
		{
			id: "getInboxItem", method: "GET", path: item, access: judge,
			summary: "Get an item with its clue's text and the team's recent guesses",
			out:     rest.InboxDetail{}, status: ok200, handle: getInboxItem,
		},
		{
			id: "downloadInboxMedia", method: "GET", path: item + "/media/{media}", access: judge,
			summary: "Download an item's photo, or a file that its reference links to",
			headers: []string{"Range", "If-None-Match"}, plain: "application/octet-stream",
			status: []int{http.StatusOK, http.StatusPartialContent, http.StatusNotModified}, handle: getInboxMedia,
			cookieOnly: true,
		},
		{
			id: "claimInboxItem", method: "POST", path: item + "/claim", access: judge,
			summary: "Reserve an open item, or renew the reservation",
			doc: fmt.Sprintf(
				"For %.0f minutes, only this token can decide the item, unless an organizer takes it over.",
				rules.ClaimTTL.Minutes(),
			),
			errors: []fsm.Kind{fsm.Conflict, fsm.TooLarge},
			in:     rest.NewClaim{}, optionalBody: true, out: rest.InboxItem{}, status: ok200, handle: postClaim(false),
		},
		{
			id: "releaseInboxItem", method: "POST", path: item + "/release", access: judge,
			summary: "End the claim on an item",
			doc:     "It has no effect on another judge's claim, unless an organizer sets `take_over`.",
			in:      rest.NewClaim{}, optionalBody: true, out: rest.InboxItem{}, status: ok200, handle: postClaim(true),
		},
		{
			id: "answerQuestion", method: "POST", path: item + "/answer", access: judge, summary: "Answer a question",
			doc: "The team sees the text, but not the judge's name." + once, errors: conflict,
			headers: keyed, in: rest.NewReply{}, maxBody: maxMessageBody, out: rest.InboxItem{}, status: ok200,
			handle: postAnswer,
		},
		{
			id: "acceptPhoto", method: "POST", path: item + "/accept", access: judge, summary: "Accept a photo",
			doc: "The clue is solved at the time at which the photo was sent, so the wait for a judge costs the " +
				"team nothing." + once, errors: conflict,
			headers: keyed, in: rest.NewAcceptance{}, optionalBody: true, maxBody: maxMessageBody,
			out: rest.InboxItem{}, status: ok200, handle: postAccept,
		},
		{
			id: "rejectInboxItem", method: "POST", path: item + "/reject", access: judge,
			summary: "Reject a photo, or close a question without an answer",
			doc: "The team sees the reason, and can send another photo. A photo that counted already loses its solve." +
				once, errors: conflict,
			headers: keyed, in: rest.NewRejection{}, optionalBody: true, maxBody: maxMessageBody, out: rest.InboxItem{},
			status: ok200, handle: postReject,
		},
		{
			id: "reopenInboxItem", method: "POST", path: item + "/reopen", access: judge,
			summary: "Reverse the decision on an item",
			doc: "The item is open again, and the decision's effects on the score are reversed. A judge can reverse its own decisions, " +
				"and an organizer all. A rejection cannot be reversed while the team has another photo waiting, or once it has solved the clue.",
			errors:  []fsm.Kind{fsm.Conflict, fsm.TooLarge},
			headers: keyed, out: rest.InboxItem{}, status: ok200, handle: postReopen,
		},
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
	item, replayed, err := c.session.Inbox().Ask(c.ctx, key, in.Clue, in.Text, in.Player)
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
	items, err := c.session.Inbox().Questions(c.ctx, cons)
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
	l := listing{route: c.route.path, hunt: c.session.Ref(), filter: fmt.Sprint(q.Closed, params.Get("kind"))}
	if r, err := l.position(p.token); err != nil {
		return err
	} else if r != nil {
		if wire.UnmarshalStrict(r.B, &q.After) != nil {
			return errCursor
		}
	}
	q.Limit = p.size + 1
	items, open, err := c.session.Inbox().List(c.ctx, q, cons)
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

func restItem(v *hunt.Item) rest.InboxItem {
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
	v, err := c.session.Inbox().Item(c.ctx, c.param("item"))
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
	f, err := c.session.Inbox().File(c.ctx, c.param("item"), c.param("media"))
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
		item, err := c.session.Inbox().Claim(c.ctx, c.param("item"), game.Claim{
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
	item, err := c.session.Inbox().Decide(c.ctx, key, c.param("item"), cmd)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restItem(item))
}
