package membership

import (
	"errors"
	"slices"
	"time"

	"cairn/cluster/transport"
)

// A node retries several times a second. It logs an unchanged reason every progressInterval, and
// a changed one at most every minProgressInterval.
const (
	progressInterval    = 10 * time.Second
	minProgressInterval = time.Second
)

// progress reports what a node that has no cluster yet is waiting for.
type progress struct {
	conf     *Config
	reason   string
	logged   string
	loggedAt time.Time
}

// report publishes and logs the reason. failures are those of individual addresses, and are only logged.
func (p *progress) report(reason string, failures ...error) {
	if slices.ContainsFunc(failures, func(err error) bool { return errors.Is(err, transport.ErrWrongSecret) }) {
		reason += "; a peer has a different secret"
	}
	if reason != p.reason {
		p.reason = reason
		p.conf.Waiting(reason)
	}
	if age := time.Since(p.loggedAt); age < minProgressInterval || reason == p.logged && age < progressInterval {
		return
	}
	p.logged, p.loggedAt = reason, time.Now()
	attrs := []any{"reason", reason}
	if len(failures) > 0 {
		attrs = append(attrs, "err", errors.Join(failures...))
	}
	p.conf.Log.Warn("this node is not a member yet", attrs...)
}
