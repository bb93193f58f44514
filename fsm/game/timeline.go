package game

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
)

func (r Reader) ListTimeline(q view.ListTimeline) ([]view.Entry, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	var out []view.Entry
	l := newLedger(h, t, r.valuer())
	l.seek(q.After)
	for i := q.After; i < uint32(t.Journal.Len()) && len(out) < q.Limit; i++ {
		rec := mustDecode(t.Journal.At(int(i)))
		entry := view.Entry{Seq: i + 1, At: rec.at}
		for _, e := range rec.events {
			e.describe(h, t, &entry)
		}
		l.post(rec, &entry)
		out = append(out, entry)
	}
	return out, nil
}

// abbreviate shortens a player's text, so that players cannot make a page of the
// timeline large. Submissions returns the full text.
func abbreviate(s string) string { return abbreviateTo(s, 64) }

// abbreviateTo keeps at most limit bytes of s.
func abbreviateTo(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	end := limit
	for end > 0 && s[end]&0xc0 == 0x80 { // a UTF-8 continuation byte
		end--
	}
	return s[:end] + "…"
}

func (r Reader) ListTails(q view.ListTails) (tails []view.Tail, _ error) {
	for _, entries := range q.Ranges {
		tail, err := r.tail(entries)
		if err != nil {
			return nil, err
		}
		tails = append(tails, tail)
	}
	return tails, nil
}

func (r Reader) tail(q view.ListTimeline) (view.Tail, error) {
	_, t, err := r.lookup(q.Team, 0)
	if fsm.KindOf(err) == fsm.NotFound {
		if h := r.hunt; h != nil {
			if gone, ok := h.deleted.Get(q.Team); ok {
				return view.Tail{Generation: gone.generation + 1, Epoch: gone.Epoch}, nil
			}
		}
		return view.Tail{}, nil
	}
	if err != nil {
		return view.Tail{}, err
	}
	entries, err := r.ListTimeline(q)
	return view.Tail{Generation: t.Generation, Epoch: t.Epoch, Len: uint32(t.Journal.Len()), Entries: entries}, err
}
