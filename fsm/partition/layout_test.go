package partition

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

var layoutHunt = fsm.HuntRef{ID: "h", Incarnation: 1}

// counted is echo with a budget, of which each record uses a byte.
type counted struct {
	echo
	records map[fsm.TeamID]int64
}

const countedBudget = 1 << 30

func newCounted([]byte) (Hunt, error) { return &counted{records: map[fsm.TeamID]int64{}}, nil }

func (c *counted) Fold(_ fsm.Time, team fsm.TeamID, _ *Journal) error {
	c.records[team]++
	return nil
}

func (c *counted) Memory() (used, budget int64) {
	for _, n := range c.records {
		used += n << 16
	}
	return used, countedBudget
}

func (c *counted) Split(moves func(fsm.TeamID) bool) Hunt {
	child := &counted{echo: c.echo, records: map[fsm.TeamID]int64{}}
	for team, n := range c.records {
		if moves(team) {
			child.records[team] = n
			delete(c.records, team)
		}
	}
	return child
}

// layoutWorld is a set of partitions and a catalog, which learns of the spread only when record is called.
type layoutWorld struct {
	t       testing.TB
	parts   []*Machine
	catalog fsm.Layout
	slots   map[fsm.TeamID]fsm.Slot // where each team was created
}

func (w *layoutWorld) partitionOf(slot fsm.Slot) *Machine {
	return w.parts[slices.IndexFunc(w.parts, func(m *Machine) bool { return m.Info().Range.Contains(slot) })]
}

// send routes a command by the catalog, as a leader would, and reports whether it was applied.
func (w *layoutWorld) send(team fsm.TeamID) bool {
	m := w.partitionOf(w.catalog.Slot(fsm.SlotOf("h", team)))
	do(w.t, m, InstallHunt("h", 1, 1, w.catalog, []byte("rules")))
	before, _ := m.Layout(layoutHunt)
	res := do(w.t, m, say(team, "", "hello"))
	if res.Err != nil && (res.Err.Kind != fsm.Moved || !w.catalog.Small) {
		w.t.Fatalf("team %s: %v", team, res.Err)
	}
	if _, known := w.slots[team]; !known && res.Err == nil {
		w.slots[team] = before.Slot(fsm.SlotOf("h", team))
	}
	return res.Err == nil
}

func (w *layoutWorld) record() {
	if layout, ok := w.partitionOf(w.catalog.Home).Layout(layoutHunt); ok && !layout.Final().Small {
		w.catalog = layout.Final()
	}
}

func (w *layoutWorld) split(at fsm.Slot) {
	m := w.partitionOf(at)
	if at == m.Info().Range.First {
		return
	}
	do(w.t, m, Split(1, m.Info().Range, at))
	_, child := m.Child(1, fsm.PartitionID(len(w.parts)))
	do(w.t, m, FinishSplit(1))
	w.parts = append(w.parts, child)
}

func (w *layoutWorld) check() {
	found := 0
	holders := 0
	for _, m := range w.parts {
		if err := m.Check(); err != nil {
			w.t.Fatal(err)
		}
		if _, ok := m.Layout(layoutHunt); ok {
			holders++
		}
		found += m.Size().Teams
	}
	if found != len(w.slots) || (w.catalog.Small && holders > 1) {
		w.t.Fatalf("%d partitions hold %d of %d teams", holders, found, len(w.slots))
	}
	for team, slot := range w.slots {
		if w.partitionOf(slot).hunt("h").teams[team] == nil {
			w.t.Fatalf("team %s has left slot %d", team, slot)
		}
	}
}

func newLayoutWorld(t testing.TB, home fsm.Slot) *layoutWorld {
	m := New(newCounted)
	do(t, m, Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	return &layoutWorld{
		t: t, parts: []*Machine{m}, catalog: fsm.Layout{Home: home, Small: true}, slots: map[fsm.TeamID]fsm.Slot{},
	}
}

// TestTeamsKeepTheirSlots interleaves new teams, play, splits and the catalog's record of the spread.
func TestTeamsKeepTheirSlots(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		w := newLayoutWorld(t, fsm.Slot(rapid.Uint16().Draw(r, "home")))
		for range 12 {
			switch rapid.IntRange(0, 3).Draw(r, "step") {
			case 0:
				w.split(fsm.Slot(rapid.Uint16().Draw(r, "at")))
			case 1:
				w.record()
			default:
				first := rapid.IntRange(0, 150).Draw(r, "first")
				for i := range 25 {
					team := fsm.TeamID(fmt.Sprint("t", first+i))
					_, exists := w.slots[team]
					if applied := w.send(team); exists && !applied {
						t.Fatalf("team %s cannot play", team)
					}
				}
			}
			w.check()
		}
	})
}

// TestSharesAcrossSpread checks that the home partition keeps room for its teams, and that the shares add up.
func TestSharesAcrossSpread(t *testing.T) {
	w := newLayoutWorld(t, 7)
	for at := fsm.Slot(1000); at < 50_000; at += 1000 {
		w.split(at)
	}
	home := w.partitionOf(7)
	for i := range 20 * fsm.HomeTeams {
		w.send(fsm.TeamID(fmt.Sprint("t", i/20)))
		if u := home.Usage(layoutHunt); u.Share < u.Used+countedBudget/10 {
			t.Fatalf("after %d records the home partition has %+v", i+1, u)
		}
	}
	w.record()
	for _, m := range w.parts {
		do(t, m, InstallHunt("h", 1, 1, w.catalog, []byte("rules")))
	}
	w.split(500)
	w.split(60_000)
	var sum int64
	for _, m := range w.parts {
		sum += m.Usage(layoutHunt).Share
	}
	if sum > countedBudget || sum < countedBudget-int64(len(w.parts)) {
		t.Errorf("the shares add up to %d of %d", sum, countedBudget)
	}
	if u := home.Usage(layoutHunt); u.Share < u.Used+countedBudget/10 {
		t.Errorf("after a split the home partition has %+v", u)
	}
}

// TestCatalogAheadOfHome gives a home partition that has lost its spread, and has a team more, the catalog's layout.
func TestCatalogAheadOfHome(t *testing.T) {
	w := newLayoutWorld(t, 7)
	w.split(100)
	w.send("extra")
	w.catalog = fsm.Layout{Home: 7}.Pin(fsm.SlotOf("h", "lost"))
	if !w.send("lost") || !w.send("later") || w.slots["later"] == 7 {
		t.Errorf("slots: %v", w.slots)
	}
	if err := w.partitionOf(7).Check(); err != nil || w.partitionOf(7).CheckTeam(layoutHunt, "extra") != nil {
		t.Errorf("the extra team has lost its slot: %v", err)
	}
}

// TestObjectAfterSpread checks that an object whose key has the home slot is not given to a team that lives elsewhere.
func TestObjectAfterSpread(t *testing.T) {
	w := newLayoutWorld(t, 7)
	add := func(team fsm.TeamID) *fsm.Error {
		return do(t, w.parts[0], AddObject(layoutHunt, Blob{Team: team, Location: "x"}, BlobUsage{Files: 1}, 7)).Err
	}
	w.send("first")
	if err := add("uploader"); err != nil {
		t.Fatal(err)
	}
	for i := range fsm.HomeTeams {
		w.send(fsm.TeamID(fmt.Sprint("t", i)))
	}
	w.record()
	w.send("late")
	if w.catalog.Slot(fsm.SlotOf("h", "uploader")) != 7 {
		t.Error("the team that uploaded a file was not pinned")
	}
	if err := add("late"); err == nil || err.Kind != fsm.Moved {
		t.Errorf("got %v, want Moved", err)
	}
}
