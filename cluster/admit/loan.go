package admit

import (
	"context"
	"time"
)

// loanFor is how long after its last line an import counts as over.
const loanFor = 250 * time.Millisecond

// loan is what a limit has grown by for an import. Its lines cost a fraction of a player's request, and
// hundreds of them at once are quick. Nothing would lower the limit in the calm that follows, and the
// crowd that the teams were imported for would be let in all at once.
type loan struct {
	limit float64   // from before; 0: there is no loan
	found bool      // from before, see limiter
	lines int       // that wait or are under way
	last  time.Time // when one ended last
}

// isLine reports whether a request is a line of an import. Pages of boards are patient too, but no team's.
func isLine(ctx context.Context, f Flow) bool { return f.Team != "" && IsPatient(ctx) }

// note takes a request that comes while so many are under way or wait. These keep their room: players
// may have become more meanwhile. The end of a line has to be told.
func (o *loan) note(l *limiter, now time.Time, line bool, present int) {
	switch {
	case line:
		if o.lines++; o.limit == 0 && present >= l.max() {
			o.limit, o.found = l.limit, l.found
		}
	case o.limit > 0 && o.lines == 0 && now.Sub(o.last) >= loanFor:
		if back := max(o.limit, minLimit, float64(present+1)); back < l.limit {
			l.limit, l.found = back, o.found
		}
		*o = loan{}
	}
}

// ended takes a line that is done, or was given up.
func (o *loan) ended(now time.Time) { o.lines, o.last = o.lines-1, now }
