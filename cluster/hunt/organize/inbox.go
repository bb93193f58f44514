package organize

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Inbox sends, lists and decides questions and photos. It is safe for concurrent use.
type Inbox struct {
	engine engine.Engine
	teams  *teams.Service
	prizes *prizes.Service
}

// NewInbox returns the service of a node.
func NewInbox(e engine.Engine, teams *teams.Service, prizes *prizes.Service) *Inbox {
	return &Inbox{engine: e, teams: teams, prizes: prizes}
}

// MaxMessage is the number of characters in a question, or in the text of a decision.
const MaxMessage = rules.MaxMessage / utf8.UTFMax

// cleanMessage validates a plain text of several lines, and replaces it with its stored form.
func cleanMessage(path string, text *string, required bool) error {
	*text = strings.TrimSpace(strings.ReplaceAll(*text, "\r\n", "\n"))
	isControl := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	switch {
	case *text == "" && required:
		return input.Invalid(path, "must not be empty")
	case utf8.RuneCountInString(*text) > MaxMessage:
		return input.Invalid(path, "has more than %d characters", MaxMessage)
	case !utf8.ValidString(*text) || strings.ContainsFunc(*text, isControl):
		return input.Invalid(path, "must be UTF-8 without control characters")
	}
	return nil
}

// Ask sends a question of the request's team, once per idempotency key. The clue and the player's
// name are optional. It needs permission.Team.
func (s *Inbox) Ask(
	ctx context.Context, session *access.Session, key string, clue fsm.ClueID, text, player string,
) (item *view.Item, replayed bool, err error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, false, err
	}

	if err := cleanMessage("text", &text, true); err != nil {
		return nil, false, err
	}
	if err := session.ResolvePlayer(&player); err != nil {
		return nil, false, err
	}
	if clue != "" {
		if err := input.CheckClue(clue); err != nil {
			return nil, false, err
		}
		// The response must not reveal the clues of a hunt that has not begun.
		if err := s.teams.RequireBegun(ctx, session); err != nil {
			return nil, false, err
		}
	}

	return call.Propose[view.Item](ctx, s.engine, admission.Player, &game.Ask{
		Envelope: session.Envelope(key, "team.ask", audit.Labeled("clue", clue)),
		Clue:     clue,
		Text:     text,
		Player:   player,
	})
}

// Questions returns the questions of the request's team, oldest first. It needs permission.Team. The
// caller must not show their Judge to the team.
func (s *Inbox) Questions(ctx context.Context, session *access.Session, c engine.Consistency) ([]view.Item, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, err
	}
	items, age, err := call.ReadTeam(ctx, s.engine, session.Scope(), session.Team(), c,
		view.ListQuestions{Team: session.Team()})
	session.Observe(age)
	return items, err
}

// InboxItem is an inbox item as a judge sees it.
type InboxItem struct {
	view.Item
	Mine       bool           // the caller holds the claim, or made the decision
	Definition *document.Clue // also of a deleted clue; nil if the item has no clue, or its points were removed
}

func inboxItemOf(session *access.Session, item *view.Item) *InboxItem {
	out := &InboxItem{Item: *item, Mine: item.Judge.Token == session.Who().Token}
	if doc := session.Hunt().Document; !slices.Contains(doc.RevokedClues, string(item.Clue)) {
		out.Definition = doc.ClueOrDeleted(item.Clue)
	}
	return out
}

// List returns a page of all teams' items, and the number of open ones. It needs permission.Judge.
func (s *Inbox) List(
	ctx context.Context, session *access.Session, q view.ListInbox, c engine.Consistency,
) (items []InboxItem, open int, err error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, 0, err
	}

	readPage := func(last *view.Item, limit int) ([]view.Item, engine.Staleness, error) {
		q.Limit = limit
		if last != nil {
			q.After = &last.Key
		}
		pages, age, err := call.ReadAll(ctx, s.engine, session.ScopeNow(), c, q)

		var all []view.Item
		open = 0 // every read counts all open items
		for _, p := range pages {
			all = append(all, p.Items...)
			open += p.Open
		}
		slices.SortFunc(all, func(a, b view.Item) int { return a.Key.Compare(b.Key) })
		return all[:min(len(all), limit)], age, err
	}

	merged, age, err := call.Paginate(q.Limit, readPage)
	session.Observe(age)
	for i := range merged {
		items = append(items, *inboxItemOf(session, &merged[i]))
	}
	return items, open, err
}

// InboxItemDetail is an item with the part of its team's history that helps to decide it.
type InboxItemDetail struct {
	*InboxItem
	Guesses []view.Entry // see game.ItemDetail
	Hints   []string     // the texts of the clue's hints that the team has taken
}

// Get returns one item. It needs permission.Judge.
func (s *Inbox) Get(ctx context.Context, session *access.Session, id string) (*InboxItemDetail, error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}
	team, ref, err := view.ParseItemID(id)
	if err != nil {
		return nil, err
	}

	v, _, err := call.ReadTeam(ctx, s.engine, session.ScopeNow(), team, engine.Default,
		view.GetItem{Team: team, Item: ref})
	if fsm.KindOf(err) == fsm.NotFound {
		return nil, fsm.Errorf(fsm.NotFound, "there is no inbox item %s", id)
	} else if err != nil {
		return nil, err
	}

	detail := &InboxItemDetail{InboxItem: inboxItemOf(session, &v.Item), Guesses: v.Guesses}
	for _, hint := range v.Hints {
		detail.Hints = append(detail.Hints, play.HintText(detail.Definition, hint, team))
	}
	return detail, nil
}

// File returns an item's photo, or a file that its prompt, solution or taken hints link to. Any
// other media id is NotFound. It needs permission.Judge.
func (s *Inbox) File(ctx context.Context, session *access.Session, id, mediaID string) (*media.File, error) {
	item, err := s.Get(ctx, session, id)
	if err != nil {
		return nil, err
	}

	texts := item.Hints
	if clue := item.Definition; clue != nil {
		texts = append(texts, clue.Prompt, clue.Solution)
	}
	linksToFile := func(text string) bool { return strings.Contains(text, "media:"+mediaID) }

	hash, ok := compiled.ParseMediaID(mediaID)
	var uploader fsm.TeamID // empty for a file of the hunt
	switch {
	case ok && mediaID == item.Media:
		uploader = item.Key.Team
	case !ok || !slices.ContainsFunc(texts, linksToFile):
		return nil, media.ErrNoFile
	}

	found, err := call.ReadBlob(ctx, s.engine, session.Ref(), uploader, hash)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, media.ErrNoFile
	}
	return &media.File{Blob: found[0]}, nil
}

// judgeOf identifies the caller in claims and decisions.
func judgeOf(session *access.Session) view.Judge {
	who := session.Who()
	role := strings.ToUpper(who.Role[:1]) + who.Role[1:]
	return view.Judge{Token: who.Token, Name: cmp.Or(who.Name, role), Organizer: session.Organizes()}
}

// Claim claims or releases an item; see game.Claim. The session supplies the envelope, the item
// and the judge. It needs permission.Judge.
func (s *Inbox) Claim(ctx context.Context, session *access.Session, id string, cmd game.Claim) (*InboxItem, error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}
	team, ref, err := view.ParseItemID(id)
	if err != nil {
		return nil, err
	}

	// A claim is not recorded in the journal, so its idempotency key is never replayed, and only lets the router
	// retry. Nor is it audited: it is a lease that consoles keep renewing.
	cmd.Envelope = session.ForTeam(team).Envelope("claim", "", "")
	cmd.Item = ref
	cmd.Judge = judgeOf(session)
	return s.propose(ctx, session, &cmd)
}

// Decide decides or reopens an item, once per idempotency key; see game.Decide. The session
// supplies the envelope, the item and the judge. It needs permission.Judge.
func (s *Inbox) Decide(
	ctx context.Context, session *access.Session, key, id string, cmd game.Decide,
) (*InboxItem, error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}
	if err := completeDecision(session, key, id, &cmd); err != nil {
		return nil, err
	}
	item, err := s.propose(ctx, session, &cmd)

	// The team's prize has waited for this decision, and so have those of later solvers.
	if err == nil && item.Key.Kind == view.KindPhoto {
		s.prizes.SettleClue(ctx, session.Hunt(), item.Clue)
	}
	return item, err
}

// completeDecision validates a decision, and fills in its envelope, item and judge.
func completeDecision(session *access.Session, key, id string, cmd *game.Decide) error {
	team, ref, err := view.ParseItemID(id)
	if err != nil {
		return err
	}

	path := "text"
	if cmd.Action == game.ActionReject {
		path = "reason"
	}
	if err := cleanMessage(path, &cmd.Text, cmd.Action == game.ActionAnswer); err != nil {
		return err
	}
	if cmd.Bonus < 0 || cmd.Bonus > rules.MaxPoints {
		return input.Invalid("bonus", "must be from 0 to %d", rules.MaxPoints)
	}

	points := audit.Flag(cmd.Points != 0 || cmd.NoPoints, fmt.Sprint(cmd.Points))
	detail := audit.Details("item "+id, audit.Labeled("bonus", cmd.Bonus), audit.Labeled("points", points))
	cmd.Envelope = session.ForTeam(team).Envelope(key, auditActions[cmd.Action], detail)
	cmd.Item = ref
	cmd.Judge = judgeOf(session)
	return nil
}

// Hide hides a photo, or with undo shows it again, once per idempotency key; see game.HidePhoto. It needs
// permission.Judge.
func (s *Inbox) Hide(ctx context.Context, session *access.Session, key, id string, undo bool) (*InboxItem, error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}
	team, ref, err := view.ParseItemID(id)
	if err != nil {
		return nil, err
	}

	action := "inbox.hide"
	if undo {
		action = "inbox.unhide"
	}
	envelope := session.ForTeam(team).Envelope(key, action, "item "+id)
	return s.propose(ctx, session, &game.HidePhoto{Envelope: envelope, Item: ref, Undo: undo})
}

// auditActions names the actions in the audit log.
var auditActions = map[game.Action]string{
	game.ActionAnswer: "inbox.answer",
	game.ActionAccept: "inbox.accept",
	game.ActionReject: "inbox.reject",
	game.ActionReopen: "inbox.reopen",
}

func (s *Inbox) propose(ctx context.Context, session *access.Session, cmd game.Command) (*InboxItem, error) {
	item, _, err := call.Propose[view.Item](ctx, s.engine, admission.Operator, cmd)
	if err != nil {
		return nil, err
	}
	return inboxItemOf(session, item), nil
}
