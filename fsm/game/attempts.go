package game

import (
	"errors"
	"math"
	"time"

	"cairn/fsm"
)

// Limits of a Cooldown.
const (
	MaxCooldownAfter  = 1_000
	MaxCooldownFactor = 100 * 100 // in percent
)

// Cooldown makes a team wait after wrong answers to a clue. After strike n, for
// n >= After, the wait is Base * factor^(n-After), at most Max. The zero Cooldown
// imposes no wait.
//
// A strike is an incorrect answer, or a duplicate whose raw text is new: a stricter
// answer of the clue could tell it from the original, so it is another guess.
// Imports, and answers to a clue without a cooldown, are not strikes.
type Cooldown struct {
	After         uint32
	Base, Max     time.Duration
	FactorPercent uint32 // 200 doubles the wait
}

func (d *Cooldown) code(c *codec) {
	unsigned(c, &d.After)
	signed(c, &d.Base)
	signed(c, &d.Max)
	unsigned(c, &d.FactorPercent)
}

func (d *Cooldown) enabled() bool { return d.After > 0 }

func (d *Cooldown) validate() error {
	if *d != (Cooldown{}) && (d.After < 1 || d.After > MaxCooldownAfter || min(d.Base, d.Max) < time.Millisecond ||
		max(d.Base, d.Max) > MaxDuration || d.FactorPercent < 100 || d.FactorPercent > MaxCooldownFactor) {
		return errors.New("the cooldown is out of range")
	}
	return nil
}

// wait returns the microseconds to wait after the given number of strikes.
func (d *Cooldown) wait(strikes uint32) fsm.Time {
	if !d.enabled() || strikes < d.After {
		return 0
	}
	wait := micros(d.Base)
	limit := micros(d.Max)
	for n := d.After; n < strikes && wait < limit && d.FactorPercent > 100; n++ {
		wait = wait * fsm.Time(d.FactorPercent) / 100
	}
	return min(wait, limit)
}

// nextAttempt returns when the cooldown of a clue ends, or 0 if it has none. It
// uses the installed rules, so an edit also affects running cooldowns.
func (r *ClueRule) nextAttempt(t *team, p progress, pauses fsm.Pauses) fsm.Time {
	if wait := r.Cooldown.wait(p.strikes); wait > 0 && !p.solved {
		return pauses.Add(t.recordTime(p.lastStrike), duration(wait))
	}
	return 0
}

// limit returns the number of incorrect answers allowed, including those that
// organizers granted, or 0 if it is unlimited.
func (r *ClueRule) limit(p progress) uint32 {
	if r.Limit == 0 {
		return 0
	}
	return uint32(min(int64(r.Limit)+p.granted, math.MaxUint32))
}

// checkAttempt returns AttemptsExhausted or Cooldown if the clue may not be answered.
func (r *ClueRule) checkAttempt(t *team, p progress, pauses fsm.Pauses, imported bool, now fsm.Time) *fsm.Error {
	if limit := r.limit(p); !p.solved && limit > 0 && p.attempts >= limit {
		return fsm.Errorf(fsm.AttemptsExhausted, "all %d attempts on clue %s are spent", limit, r.ID)
	}
	if next := r.nextAttempt(t, p, pauses); !imported && now < next {
		return waitUntil(fsm.Cooldown, "too many wrong answers; this clue accepts no answer", next, now)
	}
	return nil
}
