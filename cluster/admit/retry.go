package admit

import "time"

// What whoever is refused is told: to come back after minRetry, or later while too
// many are refused.
const (
	minRetry = time.Second
	maxRetry = 32 * time.Second
	// judgeRetry is how often it is decided anew.
	judgeRetry = time.Second
	// tolerable is how many requests are taken for each that is refused. With more, who is refused
	// stays away for longer, but it happens less often: on average nobody waits for longer. (At three
	// times its capacity, a cluster with 10 did 0.94 to 1.04 of what it did when offered just that, with 20
	// 0.99 to 1.04, and its p99 was 154 ms instead of 176: three runs of each, in turns.)
	tolerable = 20
	// lower is by how much the time shrinks at once, at most.
	lower = 0.7
)

// retry decides when those that are refused may come back. To refuse costs a node
// half of what it costs to do and more, so who comes back too early, to be refused
// again, takes capacity away from all. How many come back in a second is how many are away,
// over the time that they are told; so the time should be those away over the refusals that
// are tolerable. They are known: whoever was told a time is away until then. But a burst is
// over before it helps to spread it, so the time at most doubles in a second; and it shrinks
// slowly. A rule that goes by refusals alone sees what it did only when those are back, and
// takes half a minute for a large crowd, or makes tides (TestTides). A known client that does not
// wait and is refused again is away once: else a few impatient ones would keep everybody out for
// long. It is pure: times are arguments.
type retry struct {
	after          time.Duration // zero means minRetry
	from           time.Time     // the second that is looked at
	taken, refused int           // in it
	full           int           // taken in the last second in which too many were refused
	told           uint64        // so far
	away           int           // told to come back later than now
	back           [64]int       // of them, in which second; more than latest times maxRetry
	last           [8192]absence // of those that were refused lately and are known
}

// absence is of a client that was told to come back.
type absence struct {
	client uint64
	until  int64 // Unix time in seconds; 0: nobody's
}

// note counts a request that was taken, or refused.
func (r *retry) note(now time.Time, refused bool) {
	if age := now.Sub(r.from); age >= judgeRetry {
		r.welcome(now)
		r.judge(age)
		r.from, r.taken, r.refused = now, 0, 0
	}
	if refused {
		r.refused++
	} else {
		r.taken++
	}
}

// judge decides the time anew, after so long.
func (r *retry) judge(age time.Duration) {
	after := max(r.after, minRetry)
	if age >= 2*judgeRetry { // there was a rest
		r.after = minRetry
		return
	}
	right := time.Duration(float64(r.away*tolerable) / float64(max(r.taken, 1)) * float64(age))
	switch {
	case r.refused*tolerable > r.taken:
		r.full = r.taken
	case r.taken < r.full/2: // the crowd has gone, whoever is still away
		right = 0
	default:
		right = min(right, after)
	}
	r.after = min(max(right, time.Duration(lower*float64(after)), minRetry), 2*after, maxRetry)
}

// welcome counts who is back between the second that was looked at and now.
func (r *retry) welcome(now time.Time) {
	from, to := r.from.Unix(), now.Unix()
	for s := max(from, to-int64(len(r.back)), 0); s < to; s++ {
		at := s % int64(len(r.back))
		r.away -= r.back[at]
		r.back[at] = 0
	}
}

// Those that are refused are told from soonest to latest times the time.
const (
	soonest = 0.1
	latest  = 1.9
)

// busyAt is the fullness from which on a node has all it can do. Below it the time that is told shrinks
// with the square: that client was refused in a pause, or in a crowd's first moment, when more are sent
// away than have to be. Half a minute for each of them would leave the node idle beside players who wait.
const busyAt = 0.6

// tell is what the next one that is refused is told, a client, or 0 if that is not known: evenly
// spread, so that those that were refused together do not come back together. It is less where
// the gate is not full (see busyAt).
func (r *retry) tell(now time.Time, client uint64, fullness float64) time.Duration {
	const golden = 0x9e3779b97f4a7c15 // 2^64 over the golden ratio: its multiples are spread evenly
	r.told++
	spread := float64(r.told*golden>>11) / (1 << 53)
	part := min(fullness/busyAt, 1)
	mean := max(part*part*float64(r.after), float64(minRetry))
	after := time.Duration((soonest + (latest-soonest)*spread) * mean)
	until := now.Add(after).Unix()
	if client != 0 {
		last := &r.last[client%uint64(len(r.last))]
		if last.client == client && last.until >= r.from.Unix() { // not welcomed yet
			r.back[last.until%int64(len(r.back))]--
			r.away--
		}
		*last = absence{client, until}
	}
	r.back[until%int64(len(r.back))]++
	r.away++
	return after
}
