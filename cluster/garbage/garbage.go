// Package garbage decides how much garbage may lie about in a node before it is collected.
//
// Go collects whenever the heap has doubled, and for a node under load that is nearly a pause: each
// goroutine that allocates meanwhile has to help for a while first, and there are thousands. How long
// it lasts goes with the open connections, whose stacks and buffers are looked through. And a crowd
// that connects fills the heap with what is no garbage at all: so it would bring a pause about on all
// nodes together, in the very moment when they have most to do.
package garbage

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"cairn/cluster/cgroup"
	"cairn/cluster/cores"
)

// Bytes of garbage that may lie about, beyond as many as are in use.
const (
	// slack is for any node: its heap is a few MiB at first, and under load it would spend a
	// tenth of its CPU on collecting.
	slack = 48 << 20
	// perConnection is what a client's connection takes, and its first requests. All of them
	// together get maxCrowd at most.
	perConnection = 32 << 10
	maxCrowd      = 96 << 20
)

const (
	// usual is Go's own GOGC: by how many percent the heap grows between two collections.
	usual = 100
	// step is by how many percent that changes at least, for each change stops the process for a moment.
	step = 10
	// lookEvery is short beside the time that a crowd takes to connect.
	lookEvery = 125 * time.Millisecond
)

// chosen reports whether the operator has said how garbage is collected: then nothing is done here.
func chosen() bool { return os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" }

// Allow gives this process its slack. What it returns has to stay alive: it counts as heap, and is
// no memory, since nobody writes to it. Where memory is limited, garbage is collected before it takes
// the last tenth, whatever else is allowed here: the kernel ends who goes beyond.
func Allow() (ballast []byte) {
	if chosen() {
		return nil
	}
	if most, ok := cgroup.Memory(); ok {
		debug.SetMemoryLimit(most/10*9 + slack)
	}
	return make([]byte, slack)
}

// Follow allows this process more garbage while many connections are open, until stop is called.
func Follow(connections func() int) (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	if !chosen() {
		go follow(ctx, connections)
	}
	return stop
}

func follow(ctx context.Context, connections func() int) {
	defer debug.SetGCPercent(usual)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for set := usual; ; {
		select {
		case <-time.After(cores.Next(lookEvery, 0)):
		case <-ctx.Done():
			return
		}
		metrics.Read(live)
		if p := percent(connections(), live[0].Value.Uint64()); p != set {
			debug.SetGCPercent(p)
			set = p
		}
	}
}

// percent is the GOGC for so many connections, where the last collection left so many bytes.
func percent(connections int, live uint64) int {
	more := min(uint64(connections)*perConnection, maxCrowd)
	return usual + int(100*more/max(live, slack))/step*step
}
