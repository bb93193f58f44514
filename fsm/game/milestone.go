package game

import (
	"cmp"
	"slices"
	"sort"

	"cairn/fsm"
)

// Cursor is a position in the order of a partition's milestones: by time, team and position in
// the team's journal.
type Cursor struct {
	At   fsm.Time
	Team fsm.TeamID
	Seq  uint32
}

// Compare returns -1, 0 or 1.
func (k Cursor) Compare(other Cursor) int {
	return cmp.Or(cmp.Compare(k.At, other.At), cmp.Compare(k.Team, other.Team), cmp.Compare(k.Seq, other.Seq))
}

func (k *Cursor) code(c *codec) {
	signed(c, &k.At)
	text(c, &k.Team)
	unsigned(c, &k.Seq)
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

// Milestones is a page of a partition's milestones.
type Milestones struct {
	Slots fsm.Range
	List  []Milestone // in order
	Next  Cursor      // where to continue once List has been handled
	// Waiting names a team with a milestone at the log time, which is withheld because a later
	// command may still add one before it. A Tick releases it.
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

// Milestones returns at most limit milestones after a cursor. Following Next yields each milestone
// once, on any replica, except that imported ones may be dated before the cursor.
func (q Reader) Milestones(id fsm.HuntID, inc fsm.Incarnation, after Cursor, limit int) Milestones {
	page, now := Milestones{Slots: q.m.Info().Range, Next: after}, q.m.LogTime()
	h := q.hunt(id, inc)
	if h == nil || now < after.At || limit <= 0 {
		return page
	}
	var found []Cursor
	var seqs []uint32
	worst := Cursor{At: never} // a milestone that follows it cannot be among the first limit
	trim := func() {
		slices.SortFunc(found, Cursor.Compare)
		if len(found) >= limit {
			found, worst = found[:limit], found[limit-1]
		}
	}
	h.teams.Scan(func(id fsm.TeamID, t *team) bool {
		if t.lastMilestone < after.At {
			return true
		}
		seqs = t.marked(markMilestone, seqs[:0])
		cursor := func(i int) Cursor { return Cursor{t.recordTime(seqs[i]), id, seqs[i]} }
		first := sort.Search(len(seqs), func(i int) bool { return cursor(i).Compare(after) > 0 })
		end := min(len(seqs), first+limit)
		if first < end && t.lastMilestone >= now && cursor(end-1).At >= now {
			page.Waiting = id
		}
		for i := first; i < end; i++ {
			k := cursor(i)
			if k.At >= now || k.Compare(worst) > 0 {
				break
			}
			found = append(found, k)
		}
		if len(found) > 4*limit {
			trim()
		}
		return true
	})
	trim()
	for _, k := range found {
		page.List = append(page.List, h.describeMilestone(k))
	}
	if len(found) == limit {
		page.Next = found[limit-1]
	} else if now > after.At {
		page.Next = Cursor{At: now}
	}
	return page
}

func (h *hunt) describeMilestone(k Cursor) Milestone {
	t, _ := h.teams.Get(k.Team)
	rec := mustDecode(t.journal.At(int(k.Seq - 1)))
	m := Milestone{Cursor: k, Name: t.name, Test: t.kind == Test}
	if it := t.item(k.Seq); it != nil {
		m.Clue, m.Item, m.ItemID = h.clueID(it.clue), it.kind.String(), t.itemID(it.seq)
	}
	if e := find[*solved](rec); e != nil {
		m.Clue, m.SolvedAt = h.clueID(e.clue), rec.at-e.age
		m.Finish = m.Clue == h.rules.Finish
	}
	return m
}
