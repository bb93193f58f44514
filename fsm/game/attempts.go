package game

import (
	"math"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// nextAttempt returns when the cooldown of a clue ends, or 0 if it has none. It
// uses the installed rules, so an edit also affects running cooldowns.
func nextAttempt(r *rules.Clue, t *team, p progress, pauses fsm.Pauses) fsm.Time {
	if wait := r.Cooldown.Wait(p.strikes); wait > 0 && !p.solved {
		return pauses.Add(t.recordTime(p.lastStrike), duration(wait))
	}
	return 0
}

// attemptLimit returns the number of incorrect answers allowed, including those that
// organizers granted, or 0 if it is unlimited.
func attemptLimit(r *rules.Clue, p progress) uint32 {
	if r.Limit == 0 {
		return 0
	}
	return uint32(min(int64(r.Limit)+p.granted, math.MaxUint32))
}

// checkAttempt returns AttemptsExhausted or Cooldown if the clue may not be answered.
func checkAttempt(r *rules.Clue, t *team, p progress, pauses fsm.Pauses, imported bool, now fsm.Time) *fsm.Error {
	if limit := attemptLimit(r, p); !p.solved && limit > 0 && p.attempts >= limit {
		return fsm.Errorf(fsm.AttemptsExhausted, "all %d attempts on clue %s are spent", limit, r.ID)
	}
	if next := nextAttempt(r, t, p, pauses); !imported && now < next {
		return waitUntil(fsm.Cooldown, "too many wrong answers; this clue accepts no answer", next, now)
	}
	return nil
}
