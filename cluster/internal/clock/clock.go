// Package clock provides the time that a node stamps into commands.
//
// Log time never moves backward, so a leader whose wall clock is an hour ahead for one second
// would put its hunts an hour ahead until a repair. Clock therefore ignores a jump of the wall
// clock until it has persisted for 15 seconds. Within that time the controller's leader compares
// the members' clocks and reports this node's offset, which Clock then subtracts: a node with a
// wrong clock should lead nothing, but may have to when others fail.
//
// Two kinds of jump apply at once: the time for which the machine was suspended, and any jump on a
// cluster's only member, for which no comparison will come.
//
// A process that has just started has no history to detect a jump against. Its clock must not be
// used for commands until it is settled.
package clock

import (
	"context"
	"sync"
	"time"

	"cairn/fsm"
)

const (
	// MaxSkew is the largest tolerated difference between two clocks of the cluster.
	MaxSkew = 250 * time.Millisecond
	// SettleTimeout bounds the wait for the first comparison with the members' clocks. Fewer members
	// may be running than the controller's state lists.
	SettleTimeout = 5 * time.Second
	// jumpDelay is how long a jump is ignored: enough to detect a wrong clock (one heartbeat),
	// confirm it (three) and transfer leadership.
	jumpDelay = 15 * time.Second
	// confirmations is how many consecutive comparisons must repeat a nonzero offset before it is believed. Members
	// measure against the leader's clock at different times, so when the leader's clock is set, a correct clock can
	// appear wrong for two heartbeats.
	confirmations = 3
)

// Clock is a wall clock that filters jumps and corrects a known offset. It is safe for
// concurrent use.
type Clock struct {
	Patience Patience

	wall      func() time.Time
	suspended func() time.Duration // suspendedTime, except in tests
	phase     time.Duration
	created   time.Time

	mu       sync.Mutex
	lastAt   time.Time     // monotonic time of the last accepted reading
	last     time.Time     // that reading
	jump     time.Duration // wall clock minus this clock while a jump is ignored, else 0
	jumpedAt time.Time     // monotonic time at which that jump was first seen
	offset   time.Duration // wall clock minus the members' clocks; 0 within MaxSkew
	drift    time.Duration // wall clock minus monotonic time at the last reading
	slept    time.Duration // the result of suspended at the last jump
	alone    bool          // see SetAlone

	reported time.Duration // the last argument of Correct
	repeated int           // consecutive comparisons that have confirmed it

	// Settling; see Settled.
	compared bool      // a comparison has completed, or is known to be impossible
	disputed bool      // before that, a comparison has disagreed with Now
	settling time.Time // when StartSettling was called
}

// New returns a clock that reads wall. The phase shifts Tick; it is zero except in tests that
// run several nodes in one process.
func New(wall func() time.Time, phase time.Duration) *Clock {
	now := time.Now()
	reading := wall().Round(0)
	return &Clock{
		wall:      wall,
		suspended: suspendedTime,
		phase:     phase,
		created:   now,
		lastAt:    now,
		last:      reading,
		drift:     reading.Sub(now.Round(0)),
		slept:     suspendedTime(),
	}
}

// Now returns the wall clock minus its known offset. During the first jumpDelay after a jump, it instead continues from
// the last reading before the jump.
//
// Now must be called often enough that normal drift between two calls stays below MaxSkew, or the drift would look like
// a jump. Heartbeats ensure that.
func (c *Clock) Now() time.Time {
	now := time.Now()
	wall := c.wall().Round(0) // Round(0) strips the monotonic reading
	c.mu.Lock()
	defer c.mu.Unlock()

	// The monotonic clock never jumps, so a jump of the wall clock shows as a change in their difference.
	drift := wall.Sub(c.created.Round(0)) - now.Sub(c.created)
	c.trackSuspend(drift)
	c.trackOffset(drift)
	wall = wall.Add(-c.offset)

	// While a jump is ignored, the time continues from the last accepted reading. A further jump starts
	// jumpDelay again.
	expected := c.last.Add(now.Sub(c.lastAt))
	ahead := wall.Sub(expected)
	if ahead.Abs() > MaxSkew && !c.alone {
		if (ahead - c.jump).Abs() > MaxSkew {
			c.jump = ahead
			c.jumpedAt = now
		}
		if now.Sub(c.jumpedAt) < jumpDelay {
			return expected
		}
	}

	c.lastAt = now
	c.last = wall
	c.jump = 0
	return wall
}

// trackSuspend accepts at once the part of a forward jump for which the machine was suspended. drift is the wall clock
// minus the monotonic time. The caller holds mu.
func (c *Clock) trackSuspend(drift time.Duration) {
	step := drift - c.drift
	if step <= MaxSkew {
		return
	}
	total := c.suspended()
	slept := min(total-c.slept, step)
	c.slept = total
	if slept > MaxSkew {
		c.last = c.last.Add(slept)
		c.drift += slept
	}
}

// SetAlone records whether this node is the only member of its cluster. If so, Now follows a jump of the wall clock at
// once.
func (c *Clock) SetAlone(alone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alone = alone
}

// Alone returns the last argument of SetAlone.
func (c *Clock) Alone() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.alone
}

// trackOffset adjusts a known offset when the wall clock is set, because too few members may be left to measure the
// offset again. For example, if the wall clock was an hour ahead and is set back by an hour, the offset becomes 0. The
// caller holds mu.
func (c *Clock) trackOffset(drift time.Duration) {
	step := drift - c.drift
	c.drift = drift
	if c.offset == 0 || step.Abs() <= MaxSkew {
		return
	}
	c.offset += step
	if c.offset.Abs() <= MaxSkew {
		c.offset = 0
	}
}

// Time returns Now as a log time.
func (c *Clock) Time() fsm.Time { return fsm.TimeOf(c.Now()) }

// Wall returns the unfiltered wall clock, which nodes compare with each other.
func (c *Clock) Wall() time.Time { return c.wall() }

// Tick fires at the next multiple of d since the process started. Periodic tasks that use it
// share their wakeups.
func (c *Clock) Tick(d time.Duration) <-chan time.Time { return time.After(Next(d, c.phase)) }

// AwaitTick waits for Tick. It returns false if ctx ends first.
func (c *Clock) AwaitTick(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-c.Tick(d):
		return true
	}
}

// Correct takes the result of a comparison with the members' clocks: the offset by which this node's wall clock is
// ahead. A comparison that agrees with Now settles the clock at once. Any other result leaves the clock unsettled until
// further comparisons have confirmed or refuted it; see confirmations. Once the clock is settled in this way, a new
// nonzero offset is adopted only if it is confirmed too, or cancels a jump that this clock has seen.
func (c *Clock) Correct(offset time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.repeated++
	if (offset - c.reported).Abs() > MaxSkew {
		c.repeated = 0
	}
	c.reported = offset
	now, corrected := time.Now(), c.wall().Round(0).Add(-offset)
	agreesWithNow := corrected.Sub(c.last.Add(now.Sub(c.lastAt))).Abs() <= MaxSkew
	proved := agreesWithNow || c.repeated >= confirmations

	switch {
	// A false offset would stand if the controller were lost before the next comparison, and would apply after
	// jumpDelay. An offset therefore needs confirmation, unless it only cancels a jump that this clock has seen too.
	case c.compared:
		if proved || offset == 0 {
			c.offset = offset
		}

	// The first proved comparison applies at once, because there is no trusted earlier time to continue from.
	case proved:
		c.offset, c.compared = offset, true
		c.lastAt, c.last, c.jump = now, corrected, 0

	// Either this clock or the comparison is wrong. With the wrong choice, a single command could end a hunt.
	default:
		c.disputed = true
	}
}

// Settle accepts the wall clock as it is, when there are too few members for a comparison.
func (c *Clock) Settle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.compared = true
}

// StartSettling starts SettleTimeout. It is called once the node has reached the controller.
func (c *Clock) StartSettling() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settling = time.Now()
}

// Settled reports whether the clock may be used for commands. That is so once Correct or Settle has accepted the clock,
// or SettleTimeout after StartSettling if no comparison has disputed it. A node that loses the controller during a
// dispute stamps nothing until the controller returns, like a node that starts without a controller.
func (c *Clock) Settled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	timedOut := !c.settling.IsZero() && time.Since(c.settling) >= SettleTimeout
	return c.compared || (timedOut && !c.disputed)
}
