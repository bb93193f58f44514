package game

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Timeline returns the entries that follow position after, in the order in which
// they were recorded. It returns fewer than limit only at the end.
func (q Reader) Timeline(
	hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, after uint32, limit int,
) ([]view.Entry, error) {
	h, t, err := q.lookup(hunt, inc, id, 0)
	if err != nil {
		return nil, err
	}
	var out []view.Entry
	l := newLedger(h, t, q.valuer(h))
	l.seek(after)
	for i := after; i < uint32(t.journal.Len()) && len(out) < limit; i++ {
		rec := mustDecode(t.journal.At(int(i)))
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
