package game

import (
	"iter"
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (r Reader) ListTimeline(q view.ListTimeline) ([]view.Entry, error) {
	_, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	return r.timeline(t, q.AsTeam).entries(q.After, q.Limit), nil
}

// shownTimeline is a team's timeline as one reader sees it.
type shownTimeline struct {
	length        uint32
	after         func(position uint32) iter.Seq[*view.Entry] // as timelineOf
	withheldUntil fsm.Time                                    // see view.Tail
}

// timeline returns t's timeline for staff or, with asTeam, for the team itself; see view.TailRange.
func (r Reader) timeline(t *state.Team, asTeam bool) shownTimeline {
	until := r.hunt.WithheldUntil(t, r.now())
	if !asTeam || until == 0 {
		return shownTimeline{
			length: uint32(t.Journal.Len()),
			after:  func(position uint32) iter.Seq[*view.Entry] { return timelineOf(r.hunt, t, r.valuer(), position) },
		}
	}

	// A gap in the numbers would reveal an entry that is left out.
	var shown []*view.Entry
	for i := range t.Journal.Len() {
		entry := entryOf(r.hunt, t, mustDecode(t.Journal.At(i)), uint32(i+1))
		if entry, visible := entry.WithoutVerdict(); visible {
			entry.Seq = uint32(len(shown) + 1)
			shown = append(shown, &entry)
		}
	}
	length := uint32(len(shown))
	after := func(position uint32) iter.Seq[*view.Entry] { return slices.Values(shown[min(position, length):]) }
	return shownTimeline{length: length, after: after, withheldUntil: until}
}

// entries returns up to limit entries, beginning after a position.
func (l shownTimeline) entries(after uint32, limit int) (out []view.Entry) {
	if limit <= 0 {
		return nil
	}
	for entry := range l.after(after) {
		if out = append(out, *entry); len(out) == limit {
			break
		}
	}
	return out
}

// digest returns the digest of the first n entries. It takes time linear in n. An edit or an erasure can change past
// entries, and a subscriber detects that by this hash.
func (l shownTimeline) digest(n uint32) (d view.Digest) {
	for entry := range l.after(0) {
		if entry.Seq > n {
			break
		}
		d = d.Append([]view.Entry{*entry})
	}
	return d
}

// timelineOf yields t's timeline entries, with their scores, beginning after the journal position after. It reuses one
// Entry, so each is valid only until the next is yielded. v adds dynamic values and bonuses to the scores, and may be
// nil.
func timelineOf(h *hunt, t *state.Team, v *index.Valuer, after uint32) iter.Seq[*view.Entry] {
	return func(yield func(*view.Entry) bool) {
		scoredRecords(h, t, v, after)(func(_ *record, entry *view.Entry) bool { return yield(entry) })
	}
}

// scoredRecords is timelineOf for a caller that also needs the records.
func scoredRecords(h *hunt, t *state.Team, v *index.Valuer, after uint32) iter.Seq2[*record, *view.Entry] {
	return func(yield func(*record, *view.Entry) bool) {
		l := newScoreLedger(h, t, v)
		l.seek(t, after)

		var entry view.Entry
		for i := after; i < uint32(t.Journal.Len()); i++ {
			rec := mustDecode(t.Journal.At(int(i)))
			entry = entryOf(h, t, rec, i+1)
			l.applyToEntry(rec, &entry)
			if !yield(rec, &entry) {
				return
			}
		}
	}
}

// entryOf returns the entry of t's record at a journal position, without its effect on the score.
func entryOf(h *hunt, t *state.Team, rec *record, seq uint32) view.Entry {
	entry := view.Entry{Seq: seq, At: rec.at}
	for _, e := range rec.events {
		e.describe(h, t, &entry)
	}
	return entry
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

// tail returns one range of ListTails: the entries that a subscriber lacks. With q.Verify, the range starts again at
// the first entry if the entries that the subscriber has are outdated. A team that does not exist is no error, but has
// a Tail without entries.
func (r Reader) tail(q view.TailRange) (view.Tail, error) {
	_, t, err := r.lookup(q.Team, 0)
	if fsm.KindOf(err) == fsm.NotFound {
		// A deleted team reports a generation above that of its tokens, which are thereby revoked.
		if h := r.hunt; h != nil {
			if gone, ok := h.deleted.Get(q.Team); ok {
				return view.Tail{Generation: gone.generation + 1, Epoch: gone.Epoch}, nil
			}
			if h.wasVisitor(q.Team) {
				return view.Tail{Generation: math.MaxUint32}, nil
			}
		}
		return view.Tail{}, nil
	}
	if err != nil {
		return view.Tail{}, err
	}

	timeline := r.timeline(t, q.AsTeam)
	tail := view.Tail{
		Generation:    t.Generation,
		Epoch:         t.Epoch,
		Len:           timeline.length,
		WithheldUntil: timeline.withheldUntil,
	}

	// Only the last page is verified, because its digest covers the earlier pages. Verifying every page would take
	// quadratic time.
	isLast := int64(q.After)+int64(q.Limit) >= int64(tail.Len)
	if q.Verify && isLast && (q.After > tail.Len || timeline.digest(q.After) != q.Digest) {
		q.After = 0
		q.Digest = 0
	}

	tail.Entries = timeline.entries(q.After, q.Limit)
	if q.Verify {
		tail.Digest = q.Digest.Append(tail.Entries)
	}
	if q.WithTeam {
		tail.Team, err = r.GetTeam(view.GetTeam{Team: q.Team})
	}
	return tail, err
}
