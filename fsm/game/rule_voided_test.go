package game

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// milestoneFollower reads ListMilestones as a webhook does.
type milestoneFollower struct {
	after view.Cursor
	got   []view.Milestone
}

func (f *milestoneFollower) read(m *machine, ref fsm.HuntRef, limit int) (more bool) {
	q := view.ListMilestones{Cursors: []view.RangeCursor{{Slots: m.Info().Range, After: f.after}}, Limit: limit}
	page := must(m.of(ref.ID, ref.Incarnation).ListMilestones(q))[0]
	f.after, f.got = page.Next, append(f.got, page.List...)
	return len(page.List) > 0
}

// byTeam returns the facts of each team's events that no later edit or erasure changes.
func (f *follower) byTeam() map[fsm.TeamID][]string {
	teams := map[fsm.TeamID][]string{}
	for _, e := range f.events {
		teams[e.Team] = append(teams[e.Team], fmt.Sprint(eventKey(e), e.Entry.Clue, e.Entry.Item, e.Entry.Adjustment))
	}
	return teams
}

func (f *milestoneFollower) byTeam() map[fsm.TeamID][]string {
	teams := map[fsm.TeamID][]string{}
	for _, m := range f.got {
		teams[m.Team] = append(teams[m.Team], fmt.Sprint(m.At, m.Seq, m.Clue, m.SolvedAt, m.Item, m.ItemID))
	}
	return teams
}

// hasLostTeam reports whether a team that f has read has left m without a trace, by a split or as a visitor.
func (f *follower) hasLostTeam(m *machine) bool {
	h := cmp.Or(m.hunt(f.ref.ID, f.ref.Incarnation), emptyHunt())
	for id := range f.last {
		_, exists := h.Teams.Get(id)
		if _, isDeleted := h.deleted.Get(id); !exists && !isDeleted {
			return true
		}
	}
	return false
}

func requireSameEvents(t *testing.T, when string, got, want map[fsm.TeamID][]string) {
	t.Helper()
	for _, id := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
		if !slices.Equal(got[id], want[id]) {
			t.Fatalf("%s: got\n%q\nwant\n%q", when, got[id], want[id])
		}
	}
}

// TestSlowFollowerMissesNothing compares a client that reads after every command with one that falls far behind.
func TestSlowFollowerMissesNothing(t *testing.T) {
	voiding := 0
	for seed := range uint64(50) {
		h := newHistory(seed)
		var fast, slow *follower
		var fastHook, slowHook milestoneFollower
		restart := func() {
			fast, slow = newFollower(h.ref, 1), newFollower(h.ref, 1)
			fast.catchUp(t, view.MaxPage, h.machine)
			fastHook, slowHook = milestoneFollower{}, milestoneFollower{}
			fastHook.read(h.machine, h.ref, view.MaxPage)
		}
		restart()

		for n := range 600 {
			now, op := h.nextOfAnyKind()
			if _, expires := op.(*ExpireVoided); expires { // the slow client is less than a week behind
				continue
			}
			if applyAt(t, h.machine, now, op).Err == nil {
				switch op.(type) {
				case *ResetTeam, *DeleteTeam:
					voiding++
				case *AcceptClaims, *ImportTeam, *RestoreTeam, *WithdrawPhoto: // they change the past
					restart()
				}
			}
			if fast.ref != h.ref || fast.hasLostTeam(h.machine) {
				restart()
			}

			fast.catchUp(t, view.MaxPage, h.machine)
			fastHook.read(h.machine, h.ref, view.MaxPage)
			if h.gen.one(4) {
				slow.read(t, 1, h.machine)
			}
			if n%30 != 29 {
				continue
			}

			replica := restored(t, h.machine)
			for slow.read(t, 3, replica) || slowHook.read(replica, h.ref, 3) {
				continue
			}
			when := fmt.Sprintf("seed %d, command %d", seed, n)
			requireSameEvents(t, when, slow.byTeam(), fast.byTeam())
			requireSameEvents(t, when+", milestones", slowHook.byTeam(), fastHook.byTeam())
		}
	}
	if voiding < 50 {
		t.Errorf("the histories had only %d resets and deletions", voiding)
	}
}

func TestVoidedEventsExpire(t *testing.T) {
	m, ref := populated(t, 2, 8), fsm.HuntRef{ID: "h", Incarnation: 1}
	first, second := epoch+10, epoch+20
	applyAt(t, m, first, &ResetTeam{Envelope: to(benchTeam(0), "reset")})
	applyAt(t, m, first, &ResetTeam{Envelope: to(benchTeam(1), "reset")})
	applyAt(t, m, second, &DeleteTeam{Envelope: to(benchTeam(1), "delete")})

	period := state.Micros(VoidedPeriod)
	for _, step := range []struct {
		now, next fsm.Time
		events    [2]int
	}{
		{first + period - 1, first + period, [2]int{10, 11}},
		{first + period, second + period, [2]int{2, 2}}, // the registration and the reset; the reset and the deletion
		{second + period, fsm.Never, [2]int{2, 1}},
	} {
		for _, id := range m.of(ref.ID, ref.Incarnation).DueVoided(step.now, 10) {
			applyAt(t, m, step.now, &ExpireVoided{Envelope: to(id, ""), Now: step.now})
		}

		if err := m.Check(); err != nil {
			t.Fatal(err)
		}
		f := newFollower(ref, 1)
		f.catchUp(t, 1, m)
		if got := f.byTeam(); len(got[benchTeam(0)]) != step.events[0] || len(got[benchTeam(1)]) != step.events[1] {
			t.Errorf("at %v, the events are %q, want %v of them", step.now, got, step.events)
		}
		if next := m.of(ref.ID, ref.Incarnation).NextWork(step.now, 0); next != step.next {
			t.Errorf("at %v, the next work is at %v, want %v", step.now, next, step.next)
		}
	}
}

// A webhook's events are in order even if one log entry has a solve and the reset that numbers the records again.
func TestResetAtTheTimeOfASolve(t *testing.T) {
	m, ref := populated(t, 1, 8), fsm.HuntRef{ID: "h", Incarnation: 1} // records 5 and 9 are solves
	applyAt(t, m, epoch, &ResetTeam{Envelope: to(benchTeam(0), "reset")})
	tick(t, m, ref)

	q := view.ListMilestones{Cursors: []view.RangeCursor{{Slots: m.Info().Range}}, Limit: 10, Results: true}
	var got []view.EntryType
	for _, each := range must(m.of(ref.ID, ref.Incarnation).ListMilestones(q))[0].List {
		if each.Change != nil {
			got = append(got, each.Change.Type)
		}
	}

	if want := []view.EntryType{view.EntrySubmission, view.EntrySubmission, view.EntryReset}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDeletionFreesMostMemory(t *testing.T) {
	m := populated(t, 1, 2_000)
	before := m.hunt("h", 1).teamsMemory

	applyAt(t, m, epoch+10, &DeleteTeam{Envelope: to(benchTeam(0), "delete")})

	if after := m.hunt("h", 1).teamsMemory; after > before/3 {
		t.Errorf("%d of %d bytes remain", after, before)
	}
}

// TestVoidedEventKeepsAllButTexts fails for a new field of view.Entry that voidedEvents.code lacks.
func TestVoidedEventKeepsAllButTexts(t *testing.T) {
	var entry view.Entry
	for _, value := range reflect.ValueOf(&entry).Elem().Fields() {
		switch {
		case value.CanInt():
			value.SetInt(-7)
		case value.CanUint():
			value.SetUint(1)
		case value.Kind() == reflect.Bool:
			value.SetBool(true)
		default:
			value.SetString("word")
		}
	}

	var got voidedEvents
	if err := unmarshal(marshal(&voidedEvents{list: []voidedEvent{{entry: entry}}}), &got); err != nil {
		t.Fatal(err)
	}

	entry.Text, entry.Player, entry.Media = "", "", ""
	if got.list[0].entry != entry {
		t.Errorf("got %+v, want %+v", got.list[0].entry, entry)
	}
}
