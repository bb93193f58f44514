package admit

import "time"

// loanFor is how long after the last patient request an import counts as over.
const loanFor = 250 * time.Millisecond

// loan is what a limit has grown by for an import. Its lines cost a fraction of a player's request, and
// hundreds of them at once are quick. Nothing would lower the limit in the calm that follows, and the
// crowd that the teams were imported for would be let in all at once.
type loan struct {
	limit float64   // from before; 0: there is no loan
	found bool      // from before, see limiter
	last  time.Time // when a patient request came last
}

// note takes a request that comes while so many are under way or wait. These keep their room: players
// may have become more meanwhile.
func (o *loan) note(l *limiter, now time.Time, patient bool, present int) {
	switch {
	case patient && o.limit == 0 && present >= l.max():
		*o = loan{limit: l.limit, found: l.found, last: now}
	case patient:
		o.last = now
	case o.limit > 0 && now.Sub(o.last) >= loanFor:
		if back := max(o.limit, minLimit, float64(present+1)); back < l.limit {
			l.limit, l.found = back, o.found
		}
		*o = loan{}
	}
}
