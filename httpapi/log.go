package httpapi

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"
)

// log returns a logger with the request's id, route and trace id.
func (c *call) log() *slog.Logger {
	l := c.logger.With("request", c.id, "method", c.r.Method, "route", c.route.Path)
	if id := cmp.Or(c.trace, traceID(c.r)); id != "" {
		l = l.With("trace", id)
	}
	return l
}

// logAccess logs the request at debug level. It omits the query, headers and body, which
// may contain tokens, keys and answers.
func (c *call) logAccess(took time.Duration) {
	if !c.logger.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	role := ""
	if c.principal != nil {
		role = c.principal.Role
	}
	c.log().Debug("request", "path", c.r.URL.Path,
		"status", c.w.status, "bytes", c.w.bytes, "took", took, "role", role, "remote", c.r.RemoteAddr)
}

const (
	// slowRequest is the duration from which a request other than a stream is logged.
	slowRequest = 2 * time.Second
	// slowEvery is the minimum interval between two such log lines.
	slowEvery = time.Second
)

// slowLog logs slow requests at a limited rate. Each line counts those that were skipped.
type slowLog struct {
	last    atomic.Int64 // time of the last line, in Unix nanoseconds
	skipped atomic.Int64
}

func (s *slowLog) observe(c *call, took time.Duration) {
	if took < slowRequest || c.route.Batch {
		return
	}
	last := s.last.Load()
	now := time.Now().UnixNano()
	if now-last < int64(slowEvery) || !s.last.CompareAndSwap(last, now) {
		s.skipped.Add(1)
		return
	}
	c.log().Warn("slow request", "took", took, "status", c.w.status, "skipped", s.skipped.Swap(0))
}
