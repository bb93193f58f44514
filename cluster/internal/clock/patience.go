package clock

import (
	"runtime"
	"sync"
	"time"
)

// A node without spare CPU reads its peers' messages late, and its peers are usually as busy. With fixed timeouts it
// would take them for dead, and the elections and reconnections that follow would add to the load until the cluster
// collapses. So a node that is late itself waits longer for others; see "Lifeguard: Local Health Awareness for More
// Accurate Failure Detection" (Dadgar, Phillips and Currey, 2018).

const (
	// queuesPerCall is how often a call and its response wait for a CPU, on both nodes together.
	queuesPerCall = 6
	// minPatience is the least patience that counts, so that a node with CPU time to spare has exactly its timeouts.
	minPatience = 100 * time.Millisecond
	// MaxPatience is about the time after which Raft replaces a silent leader without any help.
	MaxPatience = 4 * time.Second
	// patienceHalfLife is how quickly patience is forgotten.
	patienceHalfLife = 10 * time.Second
)

// OverloadedSpacing is explained at Patience.Overloaded.
const OverloadedSpacing = 3

// Patience is the time by which a node extends the timeouts after which it takes another node for dead. It is safe for
// concurrent use, and the zero value is ready.
type Patience struct {
	mu   sync.Mutex
	peak time.Duration
	at   time.Time // of the peak
}

// Measure waits behind the goroutines that are ready to run, as one that reads a message must, and records that wait.
func (p *Patience) Measure() {
	began := time.Now()
	runtime.Gosched()
	p.Record(time.Since(began))
}

// Record adds one wait for a CPU.
func (p *Patience) Record(wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if needed := min(queuesPerCall*wait, MaxPatience); needed > p.current() {
		p.peak, p.at = needed, time.Now()
	}
}

// Extra returns the time to add to a timeout.
func (p *Patience) Extra() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if extra := p.current(); extra >= minPatience {
		return extra
	}
	return 0
}

// Overloaded reports whether the node should spare itself the periodic messages that its patience makes unnecessary:
// those may then be OverloadedSpacing times as far apart.
func (p *Patience) Overloaded() bool { return p.Extra() >= MaxPatience/2 }

func (p *Patience) current() time.Duration { return p.peak >> (time.Since(p.at) / patienceHalfLife) }
