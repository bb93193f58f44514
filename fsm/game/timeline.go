package game

import "cairn/fsm/game/view"

func (r Reader) ListTimeline(q view.ListTimeline) ([]view.Entry, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	var out []view.Entry
	l := newLedger(h, t, r.valuer())
	l.seek(q.After)
	for i := q.After; i < uint32(t.journal.Len()) && len(out) < q.Limit; i++ {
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
