package hunt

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
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// MaxMessage is the number of characters in a question, or in the text of a decision.
const MaxMessage = rules.MaxMessage / utf8.UTFMax

// Inbox sends, lists and decides questions and photos.
type Inbox struct{ *Session }

// Inbox returns the session's operations on questions and photos.
func (s *Session) Inbox() Inbox { return Inbox{s} }

// selectItem authorizes a judge, and makes the item's team that of the request.
func (s Inbox) selectItem(id string) (ref view.ItemRef, err error) {
	if err := s.require(AccessJudge); err != nil {
		return ref, err
	}
	team := id[:max(strings.LastIndexByte(id, '.'), 0)]
	// The epoch is optional, and the id is compared below.
	_, _ = fmt.Sscanf(id[len(team):], ".%d-%d", &ref.Seq, &ref.Epoch)
	s.req.Team = fsm.TeamID(team)
	if !fsm.ValidID(team) || ref.ID(s.req.Team) != id {
		return ref, fsm.Errorf(fsm.NotFound, "there is no inbox item %.80q", id)
	}
	return ref, nil
}

// cleanMessage validates a plain text of several lines, and replaces it with its stored form.
func cleanMessage(path string, text *string, required bool) error {
	*text = strings.TrimSpace(strings.ReplaceAll(*text, "\r\n", "\n"))
	switch {
	case *text == "" && required:
		return invalid(path, "must not be empty")
	case utf8.RuneCountInString(*text) > MaxMessage:
		return invalid(path, fmt.Sprintf("has more than %d characters", MaxMessage))
	case !utf8.ValidString(*text) || strings.ContainsFunc(*text, func(r rune) bool {
		return unicode.IsControl(r) && r != '\n' && r != '\t'
	}):
		return invalid(path, "must be UTF-8 without control characters")
	}
	return nil
}

// Ask sends a question of the request's team, once per idempotency key. The clue and the player's
// name are optional. It needs AccessTeam.
func (s Inbox) Ask(
	ctx context.Context, key string, clue fsm.ClueID, text, player string,
) (item *view.Item, replayed bool, err error) {
	err = cmp.Or(s.requireTeam(AccessTeam), cleanMessage("text", &text, true), s.resolvePlayer(&player))
	if err == nil && clue != "" { // the response must not reveal the clues of a hunt that has not begun
		err = cmp.Or(checkClue(clue), s.requireBegun(ctx))
	}
	if err != nil {
		return nil, false, err
	}
	return propose[view.Item](ctx, s.store.engine, admission.Player, &game.Ask{
		Envelope: s.envelope(key), Clue: clue, Text: text, Player: player,
	})
}

// Questions returns the questions of the request's team, oldest first. It needs AccessTeam. The
// caller must not show their Judge to the team.
func (s Inbox) Questions(ctx context.Context, c engine.Consistency) ([]view.Item, error) {
	if err := s.requireTeam(AccessTeam); err != nil {
		return nil, err
	}
	items, age, err := query.Team(ctx, s.store.engine, view.Scope{Hunt: s.ref}, s.req.Team, c,
		view.ListQuestions{Team: s.req.Team})
	s.observe(age)
	return items, err
}

// Item is an inbox item as a judge sees it.
type Item struct {
	view.Item
	Mine       bool           // the caller holds the claim, or made the decision
	Definition *document.Clue // nil if the item has no clue, or the clue has been removed
}

func (s Inbox) view(item *view.Item) *Item {
	return &Item{Item: *item, Mine: item.Judge.Token == s.req.Who.Token, Definition: s.hunt.Document.Clue(item.Clue)}
}

// List returns a page of all teams' items, and the number of open ones. It needs AccessJudge.
func (s Inbox) List(
	ctx context.Context, q view.ListInbox, c engine.Consistency,
) (items []Item, open int, err error) {
	if err := s.require(AccessJudge); err != nil {
		return nil, 0, err
	}
	merged, age, err := paginate(q.Limit,
		func(last *view.Item, limit int) ([]view.Item, engine.Staleness, error) {
			q.Limit = limit
			if last != nil {
				q.After = &last.Key
			}
			pages, age, err := query.All(ctx, s.store.engine, view.Scope{Hunt: s.ref, Now: s.service.meta.Now()}, c, q)
			var all []view.Item
			open = 0
			for _, p := range pages {
				all = append(all, p.Items...)
				open = open + p.Open
			}
			slices.SortFunc(all, func(a, b view.Item) int { return a.Key.Compare(b.Key) })
			return all[:min(len(all), limit)], age, err
		})
	s.observe(age)
	for i := range merged {
		items = append(items, *s.view(&merged[i]))
	}
	return items, open, err
}

// ItemDetail is an item with the part of its team's history that helps to decide it.
type ItemDetail struct {
	*Item
	Guesses []view.Entry // see game.ItemDetail
	Hints   []string     // the texts of the clue's hints that the team has taken
}

// Item returns one item. It needs AccessJudge.
func (s Inbox) Item(ctx context.Context, id string) (*ItemDetail, error) {
	ref, err := s.selectItem(id)
	if err != nil {
		return nil, err
	}
	v, _, err := query.Team(ctx, s.store.engine, view.Scope{Hunt: s.ref, Now: s.service.meta.Now()}, s.req.Team,
		engine.Default, view.GetItem{Team: s.req.Team, Item: ref})
	if fsm.KindOf(err) == fsm.NotFound {
		return nil, fsm.Errorf(fsm.NotFound, "there is no inbox item %s", id)
	} else if err != nil {
		return nil, err
	}
	detail := &ItemDetail{Item: s.view(&v.Item), Guesses: v.Guesses}
	for _, hint := range v.Hints {
		detail.Hints = append(detail.Hints, hintText(detail.Definition, hint))
	}
	return detail, nil
}

// File returns an item's photo, or a file that its prompt, solution or taken hints link to. Any
// other media id is NotFound. It needs AccessJudge.
func (s Inbox) File(ctx context.Context, id, media string) (*File, error) {
	item, err := s.Item(ctx, id)
	if err != nil {
		return nil, err
	}
	texts := item.Hints
	if clue := item.Definition; clue != nil {
		texts = append(texts, clue.Prompt, clue.Solution)
	}
	hash, ok := parseMediaID(media)
	var owner fsm.TeamID
	switch {
	case ok && media == item.Media:
		owner = s.req.Team
	case !ok || !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, "media:"+media) }):
		return nil, errNoFile
	}
	found, err := s.store.blobs(ctx, s.ref, owner, hash)
	if err != nil || len(found) == 0 {
		return nil, cmp.Or(err, error(errNoFile))
	}
	return &File{Blob: found[0]}, nil
}

// judge identifies the caller in claims and decisions.
func (s Inbox) judge() view.Judge {
	who := s.req.Who
	role := strings.ToUpper(who.Role[:1]) + who.Role[1:]
	return view.Judge{Token: who.Token, Name: cmp.Or(who.Name, role), Organizer: s.organizes()}
}

// Claim claims or releases an item; see game.Claim. The session supplies the envelope, the item
// and the judge. It needs AccessJudge.
func (s Inbox) Claim(ctx context.Context, id string, cmd game.Claim) (item *Item, err error) {
	if cmd.Item, err = s.selectItem(id); err != nil {
		return nil, err
	}
	// A claim is not recorded, so its key is never replayed. It only lets the router retry.
	cmd.Envelope = s.envelope("claim")
	cmd.Judge = s.judge()
	cmd.Act = nil // a lease that consoles renew is not an act
	return s.execute(ctx, &cmd)
}

// Decide decides or reopens an item, once per idempotency key; see game.Decide. The session
// supplies the envelope, the item and the judge. It needs AccessJudge.
func (s Inbox) Decide(ctx context.Context, key, id string, cmd game.Decide) (item *Item, err error) {
	if cmd.Item, err = s.selectItem(id); err != nil {
		return nil, err
	}
	path := "text"
	if cmd.Action == game.ActionReject {
		path = "reason"
	}
	if err := cleanMessage(path, &cmd.Text, cmd.Action == game.ActionAnswer); err != nil {
		return nil, err
	}
	if cmd.Bonus < 0 || cmd.Bonus > rules.MaxPoints {
		return nil, invalid("bonus", fmt.Sprintf("must be from 0 to %d", rules.MaxPoints))
	}
	cmd.Envelope = s.envelope(key)
	cmd.Judge = s.judge()
	return s.execute(ctx, &cmd)
}

func (s Inbox) execute(ctx context.Context, cmd game.Command) (*Item, error) {
	item, _, err := propose[view.Item](ctx, s.store.engine, admission.Operator, cmd)
	if err != nil {
		return nil, err
	}
	return s.view(item), nil
}
