//go:build full

package game

import (
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// withoutSchedule removes the dates from an operation, so that its effect depends only on intervals.
func withoutSchedule(op operation) operation {
	switch c := op.(type) {
	case *Submit:
		c.At = 0
		if c.Contact.Phone == 0 {
			c.ClaimedAt = 0
		}
	case *Adjust:
		c.At = 0
	case *CreateTeam:
		c.StartsAt = 0
	case *PatchTeam:
		c.StartsAt = nil
	case *partition.Command:
		if c.Kind != partition.KindInstallHunt {
			break
		}
		compiled, err := rules.Decode(installedRules(c))
		if err != nil {
			break
		}
		compiled.StartsAt = 0
		compiled.EndsAt = 0
		compiled.Opened = 0
		compiled.Pauses = nil
		for i := range compiled.Clues {
			compiled.Clues[i].ClosesAt = 0
			for j := range compiled.Clues[i].Hints {
				compiled.Clues[i].Hints[j].At = 0
			}
			compiled.Clues[i].Unlock.Visit(func(c *rules.Cond) { c.At = min(c.At, 1) })
		}
		c.Body = wire.Marshal(partition.Installation{Rules: compiled.Encode()})
	}
	return op
}

// TestModelRewind plays a history under a clock that is a year ahead, and under the right one. After
// a rewind the machines must have the same bytes, so no stored time can be left out, and the rest of
// the history must agree with a model that never saw the wrong clock.
func TestModelRewind(t *testing.T) {
	year := state.Micros(365 * 24 * time.Hour)
	for seed := range uint64(20) {
		right := newHistory(seed)
		right.offline = false
		wrong := newMachine()
		naive := &model{}
		ahead := year
		for n := 1; n <= 900; n++ {
			now, op := right.next()
			switch op.(type) {
			case interface{ rewrites() }, *HidePhoto: // the model has neither
				continue
			}
			applyAt(t, right.machine, now, withoutSchedule(op))
			want := naive.apply(now, op)
			if c, ok := op.(*Rejudge); ok {
				c.Mark.At += ahead
			}
			if got := applyAt(t, wrong, now+ahead, op); ahead == 0 && !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			if n < 700 || ahead == 0 {
				continue
			}
			ahead = 0
			now = right.LogTime()
			install := halves{wrong}.rewind(t, right.ref, now)
			right.gen.states[right.ref.ID].version++
			applyAt(t, right.machine, now+1, install) // in a hunt that is ahead, a command takes a microsecond
			naive.apply(now+1, install)
			if wrong.Hash() != right.Hash() {
				t.Fatalf("seed %d: the rewound state differs from that under the right clock", seed)
			}
		}
		compareQueries(t, wrong, naive)
	}
}

// eventOrder returns the rank in time of each record and solve, and each team's points.
func (hs halves) eventOrder(ref fsm.HuntRef) (ranks []int, points []int64) {
	var times []fsm.Time
	for _, m := range hs {
		for team := range m.hunt(ref.ID, ref.Incarnation).AllTeams() {
			for i := range team.Journal.Len() {
				times = append(times, team.RecordTime(uint32(i+1)))
			}
			for p := range team.Clues.All() {
				times = append(times, p.SolvedAt)
			}
			points = append(points, team.Score)
		}
	}
	sorted := slices.Sorted(slices.Values(times))
	for _, at := range times {
		rank, _ := slices.BinarySearch(sorted, at)
		ranks = append(ranks, rank)
	}
	return ranks, points
}

// TestRewindKeepsResults gives some commands of a random history a wrong timestamp, and splits the
// partition before it is repaired.
func TestRewindKeepsResults(t *testing.T) {
	for seed := range uint64(20) {
		h := newHistory(seed)
		for n := range 700 {
			now, op := h.next()
			if n > 400 && h.gen.one(30) {
				now += state.Micros(time.Duration(1+h.gen.pick(9000)) * time.Hour)
			}
			applyAt(t, h.machine, now, withoutSchedule(op))
		}
		parts := halves{h.machine, h.split(t, generatedRange.Last/2, h.gen.one(2))}
		wantOrder, wantPoints := parts.eventOrder(h.ref)
		install := parts.rewind(t, h.ref, h.gen.now)
		order, points := parts.eventOrder(h.ref)

		// The repair shortens the time to a solve, and so gives back points that have fallen with time.
		decays := h.hunt(h.ref.ID, h.ref.Incarnation).HasTimeDecay
		kept := func(after, before int64) bool { return after == before || (decays && after > before) }
		if !slices.Equal(order, wantOrder) || !slices.EqualFunc(points, wantPoints, kept) {
			t.Fatalf("seed %d: order %v and points %v, want %v and %v", seed, order, points, wantOrder, wantPoints)
		}
		for _, m := range parts {
			hash := m.Hash()
			applyAt(t, m, h.gen.now, install)
			if lead := m.LogTime() - h.gen.now; lead > state.Micros(time.Second) || m.Hash() != hash {
				t.Fatalf("seed %d: the hunt is %v ahead, or a repetition changed it", seed, state.Duration(lead))
			}
		}
	}
}
