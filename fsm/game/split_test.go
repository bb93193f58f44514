package game

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// split applies a split at a slot and returns the child. Unless restore is set, that is the machine
// that the split has built in memory.
func (m *machine) split(t fataler, at fsm.Slot, restore bool) *machine {
	id := uint64(at)
	var b batch
	b.Add(m.LogTime(), partition.Split(id, m.Info().Range, at))
	if results, err := m.Apply(b.Bytes()); err != nil || results[0].Err != nil {
		t.Fatalf("splitting at %d: %v, %v", at, results, err)
	}
	if err := m.Check(); err != nil { // of both halves
		t.Fatalf("after a split at %d: %v", at, err)
	}
	frozen, child := m.Child(id, m.Info().Partition)
	if restore {
		var image bytes.Buffer
		_, _ = frozen.WriteTo(&image)
		var err error
		if child, err = partition.Restore(NewHunt, &image); err != nil {
			t.Fatalf("restoring the child: %v", err)
		}
	}
	b.Reset()
	b.Add(m.LogTime(), partition.FinishSplit(id))
	if _, err := m.Apply(b.Bytes()); err != nil {
		t.Fatalf("finishing the split: %v", err)
	}
	return &machine{child, reader{m: child}}
}

type fataler interface{ Fatalf(string, ...any) }

// splitWithModel splits m, and continues with one half, to which it also restricts the model.
func splitWithModel(t fataler, m *machine, naive *model, pick func(int) int) *machine {
	slots := m.Info().Range
	if slots.First == slots.Last {
		return m
	}
	child := m.split(t, slots.First+1+fsm.Slot(pick(int(slots.Last-slots.First))), false)
	if pick(2) == 0 {
		m = child
	}
	naive.bounds = m.Info().Range
	for id, h := range naive.hunts {
		maps.DeleteFunc(h.teams, func(team fsm.TeamID, _ *modelTeam) bool {
			return !naive.bounds.Contains(fsm.SlotOf(id, team))
		})
	}
	return m
}

// TestModelSplits compares half of a partition with a model that has forgotten the other teams.
func TestModelSplits(t *testing.T) {
	for seed := range uint64(10) {
		gen, m, naive := newGenerator(seeded(seed), 2, 10, 400, 30), newMachine(), &model{}
		for n := 1; n <= 1_500; n++ {
			now, op := gen.next()
			if got, want := applyAt(t, m, now, op), naive.apply(now, op); !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			if n == 800 || n == 1_200 {
				m = splitWithModel(t, m, naive, gen.pick)
			}
			if n >= 800 && n%100 == 0 {
				compareQueries(t, m, naive)
			}
		}
	}
}

// halves are the partitions that splits have made of one.
type halves []*machine

// apply sends a team's command to its partition, and any other to all. The rest get a Tick, so
// that all have the same log time. It returns the results.
func (hs halves) apply(t *testing.T, now fsm.Time, c *partition.Command) (results []partition.Result) {
	for _, m := range hs {
		var b batch
		addressed := !c.NeedsHunt() || m.CheckTeam(c.Ref(), c.Team) == nil
		if addressed {
			b.Add(now, c)
		} else {
			b.Add(now, hs.tick(m, c))
		}
		res, err := m.Apply(b.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		res[0].Slots = (fsm.Range{})
		if addressed {
			results = append(results, res[0])
		}
	}
	return results
}

// tick returns a command that advances the log time of m as c does that of its own partition.
func (hs halves) tick(m *machine, c *partition.Command) operation {
	routed := slices.ContainsFunc(hs, func(m *machine) bool { return m.CheckTeam(c.Ref(), c.Team) == nil })
	if !routed || !c.ForTeam() {
		return partition.ConsistencyCheck()
	}
	for i := 0; ; i++ {
		if m.CheckTeam(c.Ref(), benchTeam(i)) == nil {
			return &Tick{Envelope: partition.Envelope{Hunt: c.Hunt, Incarnation: c.Incarnation, Team: benchTeam(i)}}
		}
	}
}
