//go:build full

package game

import (
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestEveryCommand applies random histories in which each command of the game and of the partition must change the
// state. A replica that is often restored from its snapshot must agree. Rejections and retries must have no effect.
func TestEveryCommand(t *testing.T) {
	seeds := uint64(12)
	if *long {
		seeds = 300
	}
	effective := map[partition.Kind]int{}
	evictions := 0
	// Few histories evict a visitor, and every change of the generator changes which do.
	for seed := uint64(0); seed < seeds || (evictions == 0 && seed < 10*seeds); seed++ {
		h := newHistory(seed)
		h.gen.keyed = seed%3 == 0
		h.gen.lifetime = 2
		replica := newMachine()
		for i := range 1_200 {
			now, op := h.nextOfAnyKind()
			deleted := h.deletedVisitors()
			if applyAndRetry(t, h.machine, replica, now, op) {
				effective[encode(op).Kind]++
			}
			if _, registers := op.(*CreateTeam); registers && h.deletedVisitors() > deleted {
				evictions++
			}
			if i%100 == 99 {
				replica = restored(t, replica)
				if err := h.Check(); err != nil || replica.Hash() != h.Hash() {
					t.Errorf("the replicas differ: %v", err)
				}
			}
			if t.Failed() {
				t.Fatalf("seed %d, command %d: %T %+[3]v", seed, i, op)
			}
		}
	}
	t.Logf("%d evictions; by kind: %v", evictions, effective)
	effective[partition.KindUnload]++ // TestUnloadingChangesNothing adds these two to the same histories
	effective[partition.KindLoad]++
	effective[partition.KindSettleAct]++ // see TestQuarantineLosesNothing
	for number := range commands {
		if kind := partition.Kind(number); isCommand(kind) && effective[kind] == 0 {
			t.Errorf("no command of kind %d had an effect; add it to history.nextOfAnyKind", kind)
		}
	}
	if evictions == 0 {
		t.Error("no visitor was evicted")
	}
}

// isCommand reports whether the game or the partition knows a kind.
func isCommand(kind partition.Kind) bool {
	var b batch
	b.Add(epoch, &partition.Command{Kind: kind})
	_, err := partition.Decode(b.Bytes())
	return err == nil && (kind < partition.FirstGameKind || commands[kind] != nil)
}

// applyAndRetry applies op to both machines, and reports whether it had its effect.
func applyAndRetry(t *testing.T, m, replica *machine, now fsm.Time, op operation) bool {
	both := func(op operation) *fsm.Error {
		var b batch
		b.Add(now, op)
		got := must(m.Apply(b.Bytes()))
		if other := must(replica.Apply(b.Bytes())); !reflect.DeepEqual(got, other) {
			t.Errorf("the result is %+v, but %+v after a restore", got, other)
		}
		return got[0].Err
	}
	c := encode(op)
	// A rejected command advances the log time too, so that is done first.
	_ = both(&Tick{Envelope: partition.Envelope{Hunt: c.Hunt, Incarnation: c.Incarnation, Team: c.Team}})
	before := m.Hash()
	err := both(c)
	after := m.Hash()
	if after == before {
		_, ticks := op.(*Tick)
		return err == nil && (ticks || c.Kind == partition.KindConsistencyCheck)
	}
	if err != nil {
		t.Errorf("the state changed despite the rejection: %v", err)
	}
	switch op.(type) {
	case *RotateToken, *PatchTeam:
		if c.Key == "" { // each attempt is a new request
			return true
		}
	}
	err = both(c)
	if m.Hash() != after {
		t.Errorf("a retry changed the state (%v)", err)
	}
	return true
}

func (h *history) deletedVisitors() int {
	return must(NewReader(h.Machine, h.ref).GetVisits(view.GetVisits{OnlyDeleted: true})).Visitors
}
