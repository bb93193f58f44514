package game

import (
	"slices"

	"cairn/fsm"
)

// Item is a question or a photo in the inbox.
type Item struct {
	Key      ItemKey // includes the team and the item's position in its journal
	Epoch    uint32  // see ItemRef
	State    ItemState
	TeamName string
	Clue     fsm.ClueID // may be empty for a question
	At       fsm.Time
	Player   string
	Text     string // of a question
	Media    string // of a photo
	Counted  bool   // the photo counts before it is reviewed

	Judge        Judge    // the holder of the claim on an open item, or the author of the decision
	ClaimedUntil fsm.Time // zero if the item is not claimed
	DecidedAt    fsm.Time // zero if no decision is in effect
	Reply        string   // the decision's answer, reason or comment
	Bonus        int64
}

// ID returns the id of the item in the API.
func (v *Item) ID() string { return ItemRef{v.Key.Seq, v.Epoch}.ID(v.Key.Team) }

func (v *Item) code(c *codec) {
	v.Key.code(c)
	unsigned(c, &v.Epoch)
	unsigned(c, &v.State)
	c.require(v.State <= ItemObsolete, "unknown item state")
	text(c, &v.TeamName)
	text(c, &v.Clue)
	signed(c, &v.At)
	text(c, &v.Player)
	text(c, &v.Text)
	text(c, &v.Media)
	boolean(c, &v.Counted)
	v.Judge.code(c)
	signed(c, &v.ClaimedUntil)
	signed(c, &v.DecidedAt)
	text(c, &v.Reply)
	signed(c, &v.Bonus)
}

func (h *hunt) viewItem(t *team, it *item, now fsm.Time) *Item {
	v := &Item{
		Key: it.indexed, Epoch: t.epoch, State: t.itemState(it), TeamName: t.name, Clue: h.clueID(it.clue), At: it.at,
		Counted: it.counted,
	}
	switch e := t.record(it.seq).events[0].(type) {
	case *asked:
		v.Player = e.player
		v.Text = e.text
	case *submitted:
		v.Player = e.player
		v.Media = e.media
	}
	if it.outcome != ItemOpen {
		e := find[*decided](t.record(it.decision))
		v.Judge = e.judge
		v.DecidedAt = it.decidedAt
		v.Reply = e.text
		v.Bonus = e.bonus
	} else if c := h.claimOn(t, it, now); c != nil {
		v.Judge = c.judge
		v.ClaimedUntil = c.expires
	}
	return v
}

// InboxQuery selects a page of the open items, oldest first, or of the closed ones, latest first.
type InboxQuery struct {
	Closed bool
	Kind   *ItemKind // nil for all kinds
	After  *ItemKey  // nil for the first page
	Limit  int
}

func (q *InboxQuery) code(c *codec) {
	boolean(c, &q.Closed)
	optional(c, &q.Kind, unsigned)
	optional(c, &q.After, func(c *codec, k *ItemKey) { k.code(c) })
	signed(c, &q.Limit)
	c.require(q.Limit >= 0 && q.Limit <= MaxInboxPage, "invalid limit")
}

// MaxInboxPage is the largest InboxQuery.Limit.
const MaxInboxPage = 1001

// InboxPage is the response to an InboxQuery.
type InboxPage struct {
	Items []Item
	Open  int // the number of open items of the selected kinds
}

func (p *InboxPage) code(c *codec) {
	values(c, &p.Items, MaxInboxPage)
	signed(c, &p.Open)
}

// Inbox returns a page of the partition's items. It is shorter than the limit only at the end.
func (q Reader) Inbox(ref fsm.HuntRef, query InboxQuery) (page InboxPage) {
	h := q.hunt(ref.ID, ref.Incarnation)
	if h == nil {
		return page
	}
	var keys []ItemKey
	for kind := range itemKinds {
		if query.Kind == nil || *query.Kind == kind {
			page.Open += h.inbox.open[kind]
			keys = append(keys, h.inbox.scan(kind, query)...)
		}
	}
	slices.SortFunc(keys, ItemKey.Compare)
	for _, key := range keys[:min(len(keys), query.Limit)] {
		t, _ := h.teams.Get(key.Team)
		page.Items = append(page.Items, *h.viewItem(t, t.item(key.Seq), q.time(ref.ID)))
	}
	return page
}

// scan returns the keys of one kind that the query selects.
func (x *inbox) scan(kind ItemKind, query InboxQuery) (keys []ItemKey) {
	from := ItemKey{Time: -never}
	if query.After != nil {
		from = *query.After
	}
	from.Closed = query.Closed
	from.Kind = kind
	x.keys.Ascend(from, func(key ItemKey) bool {
		if key.Closed != from.Closed || key.Kind != kind || len(keys) == query.Limit {
			return false
		}
		if key != from {
			keys = append(keys, key)
		}
		return true
	})
	return keys
}

// Questions returns a team's questions, oldest first.
func (q Reader) Questions(ref fsm.HuntRef, id fsm.TeamID) (questions []Item, err error) {
	h, t, err := q.lookup(ref.ID, ref.Incarnation, id, 0)
	if err != nil {
		return nil, err
	}
	for i := range t.items {
		if it := &t.items[i]; it.kind == KindQuestion {
			questions = append(questions, *h.viewItem(t, it, q.time(ref.ID)))
		}
	}
	return questions, nil
}

// Limits of ItemDetail.Guesses.
const (
	maxRecentGuesses = 10
	maxGuessesRead   = 1_000 // journal positions that are searched
)

// ItemDetail is an item with the part of its team's history that helps to decide it.
type ItemDetail struct {
	Item
	// Guesses are the team's latest submissions to the item's clue, newest first. For a question
	// without a clue they are its wrong answers to any clue, which reveal no solution.
	Guesses []Entry
	Hints   []string // the ids of the clue's hints that the team has taken
}

func (v *ItemDetail) code(c *codec) {
	v.Item.code(c)
	values(c, &v.Guesses, maxRecentGuesses)
	list(c, &v.Hints, MaxHints, text)
}

// Item returns one of a team's items.
func (q Reader) Item(ref fsm.HuntRef, id fsm.TeamID, r ItemRef) (*ItemDetail, error) {
	h, t, err := q.lookup(ref.ID, ref.Incarnation, id, 0)
	if err != nil {
		return nil, err
	}
	it, missing := t.findItem(r)
	if missing != nil {
		return nil, missing
	}
	v := &ItemDetail{Item: *h.viewItem(t, it, q.time(ref.ID)), Guesses: h.recentGuesses(t, it)}
	if i, ok := h.index[v.Clue]; ok {
		for _, hint := range h.rules.Clues[i].Hints {
			if t.hasHint(it.clue, hint.ID) {
				v.Hints = append(v.Hints, hint.ID)
			}
		}
	}
	return v, nil
}

func (h *hunt) recentGuesses(t *team, it *item) (guesses []Entry) {
	last := t.lastSubmission(uint32(t.journal.Len()))
	for seq := last; seq > 0 && last-seq < maxGuessesRead && len(guesses) < maxRecentGuesses; seq-- {
		if !t.isSubmission(seq) || seq == it.seq {
			continue
		}
		rec := t.record(seq)
		e := find[*submitted](rec)
		// An unknown code may be the answer of a locked clue.
		if e.clue != noClue && (e.clue == it.clue || it.clue == noClue && e.verdict == VerdictIncorrect) {
			entry := Entry{Seq: seq, At: rec.at}
			e.describe(h, t, &entry)
			guesses = append(guesses, entry)
		}
	}
	return guesses
}
