package game

import (
	"cmp"
	"slices"
	"sort"

	"cairn/fsm"
)

// Cursor is a position in the order of milestones: by time, team and position in
// the team's journal.
type Cursor struct {
	At   fsm.Time
	Team fsm.TeamID
	Seq  uint32
	// Rewind is the number of the hunt's last fsm.Rewind that At reflects.
	Rewind uint64
}

// rewound returns the same position after r.
func (k Cursor) rewound(r fsm.Rewind) Cursor {
	if k.Rewind >= r.Number {
		return k
	}
	if r.Affects(k.At) {
		k.At = r.Apply(k.At)
	}
	// A cursor that has missed a rewind repeats milestones rather than skipping them.
	if end := r.Moves[len(r.Moves)-1].To; k.At > end && k.Rewind+1 < r.Number {
		k = Cursor{At: end}
	}
	k.Rewind = r.Number
	return k
}

// Compare returns -1, 0 or 1.
func (k Cursor) Compare(other Cursor) int {
	return cmp.Or(cmp.Compare(k.At, other.At), cmp.Compare(k.Team, other.Team), cmp.Compare(k.Seq, other.Seq))
}

func (k *Cursor) code(c *codec) {
	signed(c, &k.At)
	text(c, &k.Team)
	unsigned(c, &k.Seq)
	unsigned(c, &k.Rewind)
}

// RangeCursor is a position in the milestones of a range of slots.
type RangeCursor struct {
	Slots fsm.Range
	After Cursor
}

// Milestone is a record that other systems are notified of: a solve, a new inbox item, or both.
type Milestone struct {
	Cursor
	Name     string // of the team
	Test     bool   // it is a test team
	Clue     fsm.ClueID
	SolvedAt fsm.Time // zero unless it is a solve; earlier than At after a review or a rejudge
	Finish   bool     // the solve is of the finish clue
	Item     string   // the kind of the inbox item that it created, or ""
	ItemID   string   // of that item
}

func (m *Milestone) code(c *codec) {
	m.Cursor.code(c)
	text(c, &m.Name)
	boolean(c, &m.Test)
	text(c, &m.Clue)
	signed(c, &m.SolvedAt)
	boolean(c, &m.Finish)
	text(c, &m.Item)
	text(c, &m.ItemID)
}

// Milestones is a page of the milestones of a range of slots.
type Milestones struct {
	Slots fsm.Range
	List  []Milestone // in order
	Next  Cursor      // where to continue once List has been handled
	// Waiting names a team with a milestone at the log time, which is withheld because a later
	// command may still add one before it. A Tick releases those of the whole partition, so only
	// the partition's first page names a team.
	Waiting fsm.TeamID
}

func (p *Milestones) code(c *codec) {
	unsigned(c, &p.Slots.First)
	unsigned(c, &p.Slots.Last)
	values(c, &p.List, anyLength)
	p.Next.code(c)
	text(c, &p.Waiting)
}

// indexMilestone is called once the team's last record is folded. A record that only moves a solve
// in time is no milestone. The times of a team's milestones never decrease.
func (t *team) indexMilestone(rec *record) {
	seq := uint32(t.journal.Len())
	if find[*solved](rec) != nil && find[*unsolved](rec) == nil || t.item(seq) != nil {
		t.markLast(markMilestone)
		t.lastMilestone = rec.at
	}
}

// Milestones returns a page of at most limit milestones for each cursor's slots in this partition.
// The cursors' ranges must be disjoint. Following Next yields each milestone once, on any replica
// and across splits, except that imported ones may be dated before the cursor.
func (q Reader) Milestones(id fsm.HuntID, inc fsm.Incarnation, cursors []RangeCursor, limit int) (pages []Milestones) {
	owned := q.m.Info().Range
	now := q.m.HuntTime(id)
	for _, c := range cursors {
		first := max(c.Slots.First, owned.First)
		last := min(c.Slots.Last, owned.Last)
		if first <= last {
			pages = append(pages, Milestones{Slots: fsm.Range{First: first, Last: last}, Next: c.After})
		}
	}
	h := q.hunt(id, inc)
	if h == nil || len(pages) == 0 || limit <= 0 {
		return pages
	}
	rewind := h.rules.Rewind
	for i := range pages {
		if pages[i].Next.Rewind > rewind.Number { // this replica has yet to apply it
			return pages
		}
		pages[i].Next = pages[i].Next.rewound(rewind)
	}
	for i, found := range h.findMilestones(id, pages, now, limit) {
		page := &pages[i]
		for _, k := range firstCursors(found, limit) {
			page.List = append(page.List, h.describeMilestone(k))
		}
		if len(page.List) == limit {
			page.Next = page.List[limit-1].Cursor
		} else if now > page.Next.At {
			page.Next = Cursor{At: now, Rewind: rewind.Number}
		}
	}
	return pages
}

// findMilestones returns for each page a superset of the first limit milestones between its Next
// and now, and sets Waiting. It visits every team once.
func (h *hunt) findMilestones(hunt fsm.HuntID, pages []Milestones, now fsm.Time, limit int) [][]Cursor {
	found := make([][]Cursor, len(pages))
	// A milestone that follows it cannot be among the first limit.
	worst := slices.Repeat([]Cursor{{At: never}}, len(pages))
	oldest := slices.MinFunc(pages, func(a, b Milestones) int { return a.Next.Compare(b.Next) }).Next
	var seqs []uint32
	h.teams.Scan(func(id fsm.TeamID, t *team) bool {
		if t.lastMilestone < oldest.At {
			return true
		}
		slot := fsm.SlotOf(hunt, id)
		p := slices.IndexFunc(pages, func(p Milestones) bool { return p.Slots.Contains(slot) })
		if p < 0 || t.lastMilestone < pages[p].Next.At {
			return true
		}
		seqs = t.marked(markMilestone, seqs[:0])
		cursor := func(i int) Cursor { return Cursor{t.recordTime(seqs[i]), id, seqs[i], h.rules.Rewind.Number} }
		first := sort.Search(len(seqs), func(i int) bool { return cursor(i).Compare(pages[p].Next) > 0 })
		end := min(len(seqs), first+limit)
		if first < end && t.lastMilestone >= now && cursor(end-1).At >= now {
			pages[0].Waiting = id
		}
		for i := first; i < end; i++ {
			k := cursor(i)
			if k.At >= now || k.Compare(worst[p]) > 0 {
				break
			}
			found[p] = append(found[p], k)
		}
		if len(found[p]) > 4*limit {
			found[p] = firstCursors(found[p], limit)
			worst[p] = found[p][limit-1]
		}
		return true
	})
	return found
}

func firstCursors(list []Cursor, limit int) []Cursor {
	slices.SortFunc(list, Cursor.Compare)
	return list[:min(len(list), limit)]
}

func (h *hunt) describeMilestone(k Cursor) Milestone {
	t, _ := h.teams.Get(k.Team)
	rec := mustDecode(t.journal.At(int(k.Seq - 1)))
	m := Milestone{Cursor: k, Name: t.name, Test: t.kind == Test}
	if it := t.item(k.Seq); it != nil {
		m.Clue = h.clueID(it.clue)
		m.Item = it.kind.String()
		m.ItemID = t.itemID(it.seq)
	}
	if e := find[*solved](rec); e != nil {
		m.Clue = h.clueID(e.clue)
		m.SolvedAt = rec.at - e.age
		m.Finish = m.Clue == h.rules.Finish
	}
	return m
}
