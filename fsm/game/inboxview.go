package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

func (h *hunt) viewItem(t *team, it *item, now fsm.Time) *view.Item {
	v := &view.Item{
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
	if it.outcome != view.ItemOpen {
		e := find[*decided](t.record(it.decision))
		v.Judge = e.judge
		v.DecidedAt = it.decidedAt
		v.Reply = e.text
		v.Bonus = e.bonus
	} else if c := h.claimOn(t, it, now); c != nil {
		v.Judge = c.Judge
		v.ClaimedUntil = c.Expires
	}
	return v
}

func (r Reader) ListInbox(q view.ListInbox) (page view.InboxPage, _ error) {
	h := r.hunt
	if h == nil {
		return page, nil
	}
	var keys []view.ItemKey
	for kind := range view.ItemKinds {
		if q.Kind == nil || *q.Kind == kind {
			page.Open += h.inbox.open[kind]
			keys = append(keys, h.inbox.scan(kind, q)...)
		}
	}
	slices.SortFunc(keys, view.ItemKey.Compare)
	for _, key := range keys[:min(len(keys), q.Limit)] {
		t, _ := h.teams.Get(key.Team)
		page.Items = append(page.Items, *h.viewItem(t, t.item(key.Seq), r.now()))
	}
	return page, nil
}

// scan returns the keys of one kind that the query selects.
func (x *inbox) scan(kind view.ItemKind, query view.ListInbox) (keys []view.ItemKey) {
	from := view.ItemKey{Time: -never}
	if query.After != nil {
		from = *query.After
	}
	from.Closed = query.Closed
	from.Kind = kind
	x.keys.Ascend(from, func(key view.ItemKey) bool {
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

func (r Reader) ListQuestions(q view.ListQuestions) (questions []view.Item, err error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	for i := range t.items {
		if it := &t.items[i]; it.kind == view.KindQuestion {
			questions = append(questions, *h.viewItem(t, it, r.now()))
		}
	}
	return questions, nil
}

// Limits of ItemDetail.Guesses.
const (
	maxRecentGuesses = 10
	maxGuessesRead   = 1_000 // journal positions that are searched
)

func (r Reader) GetItem(q view.GetItem) (*view.ItemDetail, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	it, missing := t.findItem(q.Item)
	if missing != nil {
		return nil, missing
	}
	v := &view.ItemDetail{Item: *h.viewItem(t, it, r.now()), Guesses: h.recentGuesses(t, it)}
	if i, ok := h.index[v.Clue]; ok {
		for _, hint := range h.rules.Clues[i].Hints {
			if t.hasHint(it.clue, hint.ID) {
				v.Hints = append(v.Hints, hint.ID)
			}
		}
	}
	return v, nil
}

func (h *hunt) recentGuesses(t *team, it *item) (guesses []view.Entry) {
	last := t.lastSubmission(uint32(t.journal.Len()))
	for seq := last; seq > 0 && last-seq < maxGuessesRead && len(guesses) < maxRecentGuesses; seq-- {
		if !t.isSubmission(seq) || seq == it.seq {
			continue
		}
		rec := t.record(seq)
		e := find[*submitted](rec)
		// An unknown code may be the answer of a locked clue.
		if e.clue != noClue && (e.clue == it.clue || it.clue == noClue && e.verdict == view.VerdictIncorrect) {
			entry := view.Entry{Seq: seq, At: rec.at}
			e.describe(h, t, &entry)
			guesses = append(guesses, entry)
		}
	}
	return guesses
}
