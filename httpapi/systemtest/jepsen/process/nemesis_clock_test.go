//go:build full && linux

package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster/delay"
)

var clockNemeses = []nemesis{
	{name: "clock-jump", needs: clocks, counter: "clocks moved", inject: clockJump},
	{name: "clock-skew", needs: clocks, counter: "clocks moved", inject: clockSkew},
	{name: "clock-strobe", needs: clocks, counter: "clocks moved", inject: clockStrobe},
}

// clockJump steps clocks forward or back by an hour.
func clockJump(r *rig, rng *rand.Rand) (string, func(), error) {
	list, by := oneOf(anyNode, leading, controlling, minority, allNodes)(r, rng), time.Hour
	if rng.IntN(2) == 0 {
		by = -by
	}
	return fmt.Sprintf("clocks of %s jump by %v",
		r.name(list), by), r.moveClocks(list, func() time.Duration { return by }), nil
}

// clockSkew offsets every clock by up to two seconds.
func clockSkew(r *rig, rng *rand.Rand) (string, func(), error) {
	list := r.wanted()
	return "clocks are off by up to 2s", r.moveClocks(list, func() time.Duration {
		return time.Duration(rng.Int64N(int64(4*time.Second))) - 2*time.Second
	}), nil
}

// moveClocks offsets clocks and returns a function that resets them.
func (r *rig) moveClocks(list []int, by func() time.Duration) (reset func()) {
	for _, i := range list {
		r.setClock(i, by())
	}
	r.count.add("clocks moved", len(list))
	return func() {
		for _, i := range list {
			r.setClock(i, 0)
		}
	}
}

// clockStrobe repeatedly steps clocks forward and back.
func clockStrobe(r *rig, rng *rand.Rand) (string, func(), error) {
	list := oneOf(anyNode, leading, controlling, minority)(r, rng)
	by := time.Duration(100+rng.IntN(10_000)) * time.Millisecond
	own := rand.New(rand.NewPCG(rng.Uint64(), 0))
	heal := r.during(func(ctx context.Context) {
		for ctx.Err() == nil {
			reset := r.moveClocks(list, func() time.Duration { return by })
			delay.Sleep(ctx, time.Duration(50+own.IntN(400))*time.Millisecond)
			reset()
			delay.Sleep(ctx, time.Duration(50+own.IntN(400))*time.Millisecond)
		}
	})
	return fmt.Sprintf("clocks of %s go forward and back by %v", r.name(list), by), heal, nil
}
