//go:build full

package game

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"testing"
	"time"

	"cairn/fsm/game/view"
)

var (
	long     = flag.Bool("long", os.Getenv("CAIRN_LONG") != "", "run TestSameBytes with a million commands")
	onlySeed = flag.Uint64("seed", 0, "run TestSameBytes with the seed that it printed")
)

// TestModelLongHistories complements TestModel, whose histories are too short for
// adjustments, undos and cooldowns to interact often.
func TestModelLongHistories(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range uint64(100) {
		gen, m, naive := newGenerator(seeded(seed), 1, 3, 400, 30), newMachine(), &model{}
		for n := 1; n <= 1_000; n++ {
			now, op := gen.next()
			got, want := applyAt(t, m, now, op), naive.apply(now, op)
			if !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			countOutcomes(outcomes, []outcome{got})
			if n%50 == 0 {
				compareQueries(t, m, naive)
			}
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	want := []string{"hint", "hint_not_available", "cooldown", "conflict"}
	want = append(want, "in grace", "late points", "clock ready", "clock paused", "clock late", "clock finished")
	want = append(want, "status over_time", "status not_finished", "status guest",
		"poor_fix", "not_there", "arrived", "not_arrived", "priced answer", "solve at", "unlock at")
	for kind := range modeledAdjustments {
		want = append(want, kind.String()+" undone=false", kind.String()+" undone=true")
	}
	for _, name := range want {
		if outcomes[name] < 10 {
			t.Errorf("the histories have only %d outcomes %q", outcomes[name], name)
		}
	}
}

// TestSameBytes applies the same random commands to two machines, and restores one of them from
// its snapshot halfway. Their results, hashes and final snapshots must be identical.
func TestSameBytes(t *testing.T) {
	commands := 100_000
	if *long {
		commands = 1_000_000
	}
	seed := *onlySeed
	if seed == 0 {
		seed = uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	gen := newGenerator(rng.IntN, 3, 200, 2_000, 30)
	a, b := newMachine(), newMachine()
	outcomes := map[string]int{}
	hashed := 0 // hashing is slow, so it is done only 20 times
	for n := 0; n < commands; {
		var entry batch
		for size := rng.IntN(200); entry.Len() < size && entry.Add(gen.next()); {
			continue
		}
		if n < commands/2 && n+entry.Len() >= commands/2 {
			b = restored(t, b)
		}
		n += entry.Len()
		ra, err := a.run(entry.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		rb, err := b.run(entry.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(ra, rb) {
			t.Fatalf("seed %d: the results differ after %d commands", seed, n)
		}
		countOutcomes(outcomes, ra)
		if outcomes["consistency"] > 0 && n >= hashed*commands/20 {
			hashed++
			if a.Freeze().Hash() != b.Freeze().Hash() {
				t.Fatalf("seed %d: the hashes differ after %d commands", seed, n)
			}
		}
	}
	t.Logf("%d commands: %v", commands, outcomes)
	for v := range view.Verdict(view.Verdicts) {
		if outcomes[v.String()] < commands/400 {
			t.Errorf("the history has only %d verdicts %v", outcomes[v.String()], v)
		}
	}
	if !bytes.Equal(snapshot(t, a.Freeze()), snapshot(t, b.Freeze())) {
		t.Fatalf("seed %d: the snapshots differ", seed)
	}
	if err := b.Check(); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
}

func countOutcomes(outcomes map[string]int, results []outcome) {
	for _, r := range results {
		countClockOutcomes(outcomes, &r)
		if r.Submission != nil && r.Submission.Points < 0 {
			outcomes["priced answer"]++
		}
		if r.Adjustment != nil && r.Adjustment.PlayedAt != 0 {
			outcomes[r.Adjustment.Kind.String()+" at"]++
		}
		switch {
		case r.Err != nil:
			outcomes[r.Err.Kind.String()]++
		case r.Submission != nil && r.Submission.Replayed:
			outcomes["replayed"]++
		case r.Submission != nil:
			outcomes[r.Submission.Verdict.String()]++
		case r.Hint != nil:
			outcomes["hint"]++
		case r.Skip != nil && len(r.Skip.Unlocked) > 0:
			outcomes["unlocking skip"]++
		case r.Adjustment != nil:
			outcomes[fmt.Sprintf("%v undone=%v", r.Adjustment.Kind, r.Adjustment.Undone)]++
		case r.ConsistencyCheck:
			outcomes["consistency"]++
		default:
			outcomes["other"]++
		}
	}
}
