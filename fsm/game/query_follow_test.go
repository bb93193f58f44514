package game

import (
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// follower reads ListEvents as a client does, and fails if it gets an event twice.
type follower struct {
	ref     fsm.HuntRef
	cursors []view.RangeCursor
	seen    map[string]bool
	last    map[fsm.TeamID]view.Entry
	events  []view.Event
}

func newFollower(ref fsm.HuntRef, ranges int) *follower {
	f := &follower{ref: ref, seen: map[string]bool{}, last: map[fsm.TeamID]view.Entry{}}
	for _, slots := range fsm.SplitSlots(ranges) {
		f.cursors = append(f.cursors, view.RangeCursor{Slots: slots})
	}
	return f
}

func eventKey(e view.Event) string {
	if e.Kept != 0 {
		e.Entry.Seq = 0
	}
	return fmt.Sprint(e.Team, e.Entry.Type, int64(e.Entry.At), int64(e.ImportedAt), e.Entry.Seq, e.Kept)
}

// read reads one page from each partition, and reports whether there may be more.
func (f *follower) read(t testing.TB, limit int, partitions ...*machine) (more bool) {
	t.Helper()
	var next []view.RangeCursor
	for _, m := range partitions {
		for _, page := range must(m.of(f.ref.ID, f.ref.Incarnation).ListEvents(
			view.ListEvents{Cursors: f.cursors, Limit: limit},
		)) {
			if page.Rewritten {
				*f = *newFollower(f.ref, 3)
				return true
			}
			for _, e := range page.List {
				if f.seen[eventKey(e)] {
					t.Fatalf("%+v is repeated", e)
				}
				f.seen[eventKey(e)] = true
				f.last[e.Team] = e.Entry
				f.events = append(f.events, e)
			}
			next = append(next, view.RangeCursor{Slots: page.Slots, After: page.Next})
			more = more || page.More
		}
	}
	f.cursors = next
	return more
}

// catchUp releases the withheld events, and reads to the end.
func (f *follower) catchUp(t testing.TB, limit int, partitions ...*machine) {
	t.Helper()
	for _, m := range partitions {
		tick(t, m, f.ref)
	}
	for f.read(t, limit, partitions...) {
		continue
	}
}

func tick(t testing.TB, m *machine, ref fsm.HuntRef) {
	if h := m.hunt(ref.ID, ref.Incarnation); h != nil {
		to := partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: h.anyTeam()}
		applyAt(t, m, m.HuntTime(ref.ID)+1, &Tick{Envelope: to})
	}
}

// requireAll fails unless f has every entry of the partition's timelines, and each team's last event came last.
func (f *follower) requireAll(t *testing.T, m *machine) {
	t.Helper()
	h := m.hunt(f.ref.ID, f.ref.Incarnation)
	if h == nil {
		return
	}
	for team := range h.AllTeams() {
		entries := must(m.Timeline(f.ref.ID, f.ref.Incarnation, team.ID, 0, partition.MaxRecords))
		for _, entry := range entries {
			e := view.Event{Team: team.ID, Entry: entry, ImportedAt: recordAt(team, entry.Seq).importedAt()}
			if team.IsKept(entry.Seq) {
				e.Kept = team.CountKept(entry.Seq)
			}
			if !f.seen[eventKey(e)] {
				t.Fatalf("%+v is missing", e)
			}
		}
		if got, want := f.last[team.ID], entries[len(entries)-1]; got.Seq != want.Seq || got.At != want.At {
			t.Fatalf("the last event of %s is %+v, want %+v", team.ID, got, want)
		}
	}
	for id := range h.deleted.Scan {
		if f.last[id].Type != view.EntryDeleted {
			t.Fatalf("the last event of the deleted team %s is %+v", id, f.last[id])
		}
	}
}

// TestEventsOfRandomHistories reads short pages between commands of every kind, whose clocks go back and forth.
func TestEventsOfRandomHistories(t *testing.T) {
	events := 0
	for seed := range uint64(20) {
		h := newHistory(seed)
		f := newFollower(h.ref, 3)
		for n := range 600 {
			now, op := h.nextOfAnyKind()
			applyAt(t, h.machine, now, op)
			if f.ref != h.ref {
				f = newFollower(h.ref, 3)
			}
			if h.gen.one(4) {
				f.read(t, 1+h.gen.pick(3), h.machine)
			}
			if n%100 == 99 {
				tick(t, h.machine, h.ref)
				replica := restored(t, h.machine)
				for f.read(t, 7, replica) {
					continue
				}
				f.requireAll(t, replica)
				events += len(f.seen)
			}
		}
	}
	if events < 1_000 {
		t.Errorf("the histories had only %d events", events)
	}
}

func TestEventsAcrossSplit(t *testing.T) {
	m := populated(t, 20, 8)
	f := newFollower(fsm.HuntRef{ID: "h", Incarnation: 1}, 1)
	tick(t, m, f.ref)
	f.read(t, 50, m) // it ends within a team

	child := m.split(t, fsm.Slots/2, true)
	f.catchUp(t, 50, m, child)
	f.requireAll(t, m)
	f.requireAll(t, child)
	if len(f.seen) != 20*9 {
		t.Errorf("got %d events, want %d", len(f.seen), 20*9)
	}
}

// TestWindowEndsWithoutTeams splits a partition while a client reads its only team. A client finishes its windows
// before it reads anything else, so one that stayed open in the empty half would stop the timeline.
func TestWindowEndsWithoutTeams(t *testing.T) {
	m := populated(t, 1, 8)
	f := newFollower(fsm.HuntRef{ID: "h", Incarnation: 1}, 1)
	tick(t, m, f.ref)
	f.read(t, 3, m)

	child := m.split(t, fsm.Slots/2, true)
	f.catchUp(t, 3, m, child)
	for _, c := range f.cursors {
		if c.After.Window != (view.Window{}) {
			t.Errorf("a window is still open: %+v", c)
		}
	}
	if len(f.seen) != 9 {
		t.Errorf("got %d events, want 9", len(f.seen))
	}
}

// TestDeletionOutlivesTombstone creates a team again before a client has read its deletion.
func TestDeletionOutlivesTombstone(t *testing.T) {
	m := populated(t, 1, 1)
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	early, late := newFollower(ref, 1), newFollower(ref, 1)
	late.catchUp(t, 1, m)
	applyAt(t, m, epoch+10, &DeleteTeam{Envelope: to(benchTeam(0), "delete")})
	early.catchUp(t, 1, m)
	applyAt(t, m, epoch+20, &CreateTeam{Envelope: to(benchTeam(0), "again"), Name: "Again"})

	deletion := eventKey(view.Event{Team: benchTeam(0), Entry: deletionEvent(1, epoch+10).entry})
	for _, f := range []*follower{early, late} {
		f.catchUp(t, 1, m)
		f.requireAll(t, m)
		if !f.seen[deletion] {
			t.Errorf("the deletion is not among %v", f.seen)
		}
	}
}

// TestStoredWebhookCursor continues from a cursor as version 2.1 stores it, between two solves of one microsecond.
func TestStoredWebhookCursor(t *testing.T) {
	type storedCursor struct {
		At   fsm.Time   `cbor:"1,keyasint,omitempty"`
		Team fsm.TeamID `cbor:"2,keyasint,omitempty"`
		Seq  uint32     `cbor:"3,keyasint,omitempty"`
	}
	stored := wire.Marshal(storedCursor{epoch, benchTeam(1), 5})
	m := populated(t, 3, 8) // each team's records 5 and 9 are solves
	tick(t, m, fsm.HuntRef{ID: "h", Incarnation: 1})
	cursor := view.RangeCursor{Slots: m.Info().Range}
	if err := wire.UnmarshalStrict(stored, &cursor.After); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, each := range m.Milestones("h", 1, []view.RangeCursor{cursor}, 10)[0].List {
		got = append(got, fmt.Sprintf("%s %d", each.Team, each.Seq))
	}

	if want := []string{"team-000001 9", "team-000002 5", "team-000002 9"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if again := wire.Marshal(cursor.After); !slices.Equal(again, stored) { // for a rollback
		t.Errorf("the cursor %x is stored again as %x", stored, again)
	}
}

// TestEveryChangeOfScoreIsMilestone covers the source of the webhook event team.changed.
func TestEveryChangeOfScoreIsMilestone(t *testing.T) {
	changes := 0
	for seed := range uint64(20) {
		h := newHistory(seed)
		for range 600 {
			now, op := h.nextOfAnyKind()
			id := op.Header().Team
			tick(t, h.machine, h.ref)
			q := view.ListMilestones{Limit: view.MaxPage, Results: true, Cursors: []view.RangeCursor{
				{Slots: h.Info().Range, After: view.Cursor{At: h.HuntTime(h.ref.ID)}},
			}}
			before, _ := h.reader.Team(h.ref.ID, h.ref.Incarnation, id)
			applyAt(t, h.machine, now, op)
			after, _ := h.reader.Team(h.ref.ID, h.ref.Incarnation, id)

			switch op.(type) {
			case *AcceptClaims, *ImportTeam, *RestoreTeam: // they add no event
				continue
			}
			if before == nil || after == nil || (before.Score == after.Score && before.Status == after.Status) {
				continue
			}
			tick(t, h.machine, h.ref)
			list := must(h.of(h.ref.ID, h.ref.Incarnation).ListMilestones(q))[0].List
			list = slices.DeleteFunc(list, func(m view.Milestone) bool { return m.Change == nil })
			if len(list) == 0 || list[len(list)-1].Change.Score != after.Score {
				t.Fatalf("seed %d: %T has changed the score from %d to %d, but the milestones are %+v",
					seed, op, before.Score, after.Score, list)
			}
			changes++
		}
	}
	if changes < 100 {
		t.Errorf("the histories had only %d changes", changes)
	}
}

func TestWorkOfFollowing(t *testing.T) {
	ref := fsm.HuntRef{ID: "h", Incarnation: 1}
	work := func(teams, guesses int) (all, poll int) {
		m := populated(t, teams, guesses)
		f := newFollower(ref, 1)
		all = countSteps(t, func() { f.catchUp(t, 100, m) })
		poll = countSteps(t, func() {
			f.read(t, 100, m)
			r := m.of(ref.ID, ref.Incarnation)
			must(r.ListMilestones(view.ListMilestones{Cursors: f.cursors, Limit: 100, Results: true}))
			if r.HasEventsAfter(f.cursors) {
				t.Error("there are events after the end")
			}
		})
		return all, poll
	}

	small, smallPoll := work(100, 4)
	for _, size := range [][2]int{{1_000, 4}, {100, 40}} {
		large, largePoll := work(size[0], size[1])
		if large > 11*small {
			t.Errorf("%v teams and guesses take %d steps to read, and a tenth of them %d", size, large, small)
		}
		if largePoll != smallPoll {
			t.Errorf("an empty poll of %v teams and guesses takes %d steps, and not %d", size, largePoll, smallPoll)
		}
	}
}
