package game

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// The tags of a partition.Change.
const (
	// TagSubmission marks a submission, whatever its verdict.
	TagSubmission partition.Tags = 1 << iota
	// TagProgress marks a record that may change a leaderboard or a team's
	// clues: any but a submission without consequences.
	TagProgress
	// TagRewritten marks the replacement of a journal, after which any of its records may differ.
	TagRewritten
	// TagInbox marks a change that may affect the inbox. Alone, it reports a claim, which has no record.
	TagInbox
)

func (rec *record) tags() (tags partition.Tags) {
	if find[*submitted](rec) != nil {
		tags |= TagSubmission
	}
	if tags == 0 || len(rec.events) > 1 || rec.points() != 0 {
		tags |= TagProgress
	}
	return tags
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
				return view.Tail{Generation: gone.generation + 1, Epoch: gone.epoch}, nil
			}
		}
		return view.Tail{}, nil
	}
	if err != nil {
		return view.Tail{}, err
	}
	entries, err := r.ListTimeline(q)
	return view.Tail{Generation: t.generation, Epoch: t.epoch, Len: uint32(t.journal.Len()), Entries: entries}, err
}
