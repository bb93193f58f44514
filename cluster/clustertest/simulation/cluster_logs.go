package simulation

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"sync"
)

// SaveLogs writes the logs of all nodes to a file.
func (c *Cluster) SaveLogs(path string) error {
	c.logs.mu.Lock()
	defer c.logs.mu.Unlock()
	return os.WriteFile(path, c.logs.text, 0o600)
}

// WatchLogs calls watch with each message that a node logs, at any level, until stop is called or another watch
// replaces it. watch runs on the goroutine that logs, so it can inject a fault at exactly that step of the node.
func (c *Cluster) WatchLogs(watch func(node int, message string)) (stop func()) {
	c.onLog.Store(&watch)
	return func() { c.onLog.CompareAndSwap(&watch, nil) }
}

// logOutput returns where the nodes of a verbose test log. Unless a single seed is being repeated, the logs are printed
// only if the test fails, and after its error, which would otherwise follow thousands of lines.
func (s *sim) logOutput() io.Writer {
	if os.Getenv("CAIRN_SEED") != "" {
		return s.t.Output()
	}

	s.holdLogs.Do(func() {
		s.t.Cleanup(func() {
			s.heldLogs.mu.Lock()
			defer s.heldLogs.mu.Unlock()
			if s.t.Failed() {
				_, _ = s.t.Output().Write(s.heldLogs.text)
			}
		})
	})
	return &s.heldLogs
}

// nodeLogs collects the logs of all nodes in memory.
type nodeLogs struct {
	mu   sync.Mutex
	text []byte
}

func (l *nodeLogs) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, line...)
	return len(line), nil
}

func (l *nodeLogs) contains(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Contains(l.text, []byte(text))
}

// watchedLog is the log handler of one node. It passes each message to the function of WatchLogs first.
type watchedLog struct {
	slog.Handler
	cluster *Cluster
	node    int
}

func (h watchedLog) Enabled(ctx context.Context, level slog.Level) bool {
	return h.cluster.onLog.Load() != nil || h.Handler.Enabled(ctx, level)
}

func (h watchedLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return watchedLog{h.Handler.WithAttrs(attrs), h.cluster, h.node}
}

func (h watchedLog) Handle(ctx context.Context, r slog.Record) error {
	if watch := h.cluster.onLog.Load(); watch != nil {
		(*watch)(h.node, r.Message)
	}
	return h.Handler.Handle(ctx, r)
}
