package debug

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
)

// Limits of a Log.
const (
	// Recent is the number of lines kept, and maxRecentLine the maximum bytes kept per line.
	Recent        = 2048
	maxRecentLine = 4 << 10
	// subscriberBuffer is the number of lines buffered per subscriber. Further lines are dropped, and
	// the subscriber receives their count.
	subscriberBuffer = 1024
	// maxSubscribers is the maximum number of concurrent subscribers.
	maxSubscribers = 8
)

// Log keeps a node's most recent log lines and streams new ones to subscribers. A subscriber can
// request a lower level than the node logs at; such records are generated only while it is
// connected.
type Log struct {
	minLevel atomic.Int64 // lowest level requested by any subscriber

	mu          sync.Mutex
	lines       [Recent]string // ring buffer; the next index is written % Recent
	written     int
	level       slog.Level // level of the line being written
	subscribers map[*subscriber]struct{}
}

// subscriber is a client that follows the log.
type subscriber struct {
	level   slog.Level
	lines   chan string
	dropped int
}

// levelOff is above all levels and means that there are no subscribers.
const levelOff = 1 << 10

// NewLog returns an empty log.
func NewLog() *Log {
	l := &Log{subscribers: map[*subscriber]struct{}{}}
	l.minLevel.Store(levelOff)
	return l
}

// Handler returns a handler that sends records to both next and l.
func (l *Log) Handler(next slog.Handler) slog.Handler {
	return &tee{next: next, tap: slog.NewTextHandler((*tap)(l), &slog.HandlerOptions{Level: slog.LevelDebug}), log: l}
}

// tee sends records to next and to the Log.
type tee struct {
	next, tap slog.Handler
	log       *Log
}

func (t *tee) Enabled(ctx context.Context, level slog.Level) bool {
	return t.next.Enabled(ctx, level) || int64(level) >= t.log.minLevel.Load()
}

func (t *tee) Handle(ctx context.Context, r slog.Record) error {
	// The text handler passes only bytes to tap.Write, so the record's level reaches it through the Log.
	t.log.mu.Lock()
	t.log.level = r.Level
	_ = t.tap.Handle(ctx, r) // tap.Write never fails
	t.log.mu.Unlock()

	// The record may exist only because a subscriber asked for its level.
	if !t.next.Enabled(ctx, r.Level) {
		return nil
	}
	return t.next.Handle(ctx, r)
}

func (t *tee) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &tee{t.next.WithAttrs(attrs), t.tap.WithAttrs(attrs), t.log}
}

func (t *tee) WithGroup(name string) slog.Handler {
	return &tee{t.next.WithGroup(name), t.tap.WithGroup(name), t.log}
}

// tap is the io.Writer side of a Log. The caller holds mu.
type tap Log

// Write receives one line.
func (t *tap) Write(b []byte) (int, error) {
	line := string(b[:min(len(b), maxRecentLine)])
	if len(line) < len(b) {
		line += "...\n"
	}

	if t.level >= slog.LevelInfo { // debug lines would evict the more important ones
		t.lines[t.written%Recent] = line
		t.written++
	}

	// Logging must never wait for a slow client.
	for sub := range t.subscribers {
		if t.level < sub.level {
			continue
		}
		select {
		case sub.lines <- line:
		default:
			sub.dropped++
		}
	}
	return len(b), nil
}

// subscribe returns the last n lines and, if follow is set, a subscriber for those that follow. Both
// are taken under one lock, so no line is missed between them. ok is false if there are too many subscribers.
func (l *Log) subscribe(n int, level slog.Level, follow bool) (recent []string, sub *subscriber, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for i := max(0, l.written-min(n, Recent)); i < l.written; i++ {
		recent = append(recent, l.lines[i%Recent])
	}
	if !follow {
		return recent, nil, true
	}

	if len(l.subscribers) >= maxSubscribers {
		return nil, nil, false
	}
	sub = &subscriber{level: level, lines: make(chan string, subscriberBuffer)}
	l.subscribers[sub] = struct{}{}
	l.updateLevel()
	return recent, sub, true
}

func (l *Log) unsubscribe(sub *subscriber) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.subscribers, sub)
	l.updateLevel()
}

// updateLevel recomputes the lowest requested level. The caller holds mu.
func (l *Log) updateLevel() {
	minLevel := int64(levelOff)
	for sub := range l.subscribers {
		minLevel = min(minLevel, int64(sub.level))
	}
	l.minLevel.Store(minLevel)
}

// takeDropped returns and resets the number of lines dropped for sub.
func (l *Log) takeDropped(sub *subscriber) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := sub.dropped
	sub.dropped = 0
	return n
}

// ServeHTTP returns the last ?lines=N lines (default 200, at most Recent) of level info and above.
// With ?follow=true it then streams new lines of ?level=L (debug, info, warn or error) and above
// until the client disconnects.
func (l *Log) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n := 200
	level := slog.LevelInfo
	follow := r.FormValue("follow") == "true"
	if s := r.FormValue("lines"); s != "" {
		var err error
		if n, err = strconv.Atoi(s); err != nil || n < 0 {
			http.Error(w, "lines must be a number", http.StatusBadRequest)
			return
		}
	}
	if s := r.FormValue("level"); s != "" {
		if err := level.UnmarshalText([]byte(s)); err != nil {
			http.Error(w, "level must be debug, info, warn or error", http.StatusBadRequest)
			return
		}
	}

	recent, sub, ok := l.subscribe(n, level, follow)
	if !ok {
		http.Error(w, fmt.Sprintf("at most %d clients can follow the log at once", maxSubscribers),
			http.StatusTooManyRequests)
		return
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	for _, line := range recent {
		fmt.Fprint(w, line) // a disconnect is detected in stream
	}
	if sub != nil {
		defer l.unsubscribe(sub)
		l.stream(w, r, sub)
	}
}

// stream writes lines until the client disconnects.
func (l *Log) stream(w http.ResponseWriter, r *http.Request, sub *subscriber) {
	out := http.NewResponseController(w)
	for {
		if err := out.Flush(); err != nil {
			return
		}
		select {
		case line := <-sub.lines:
			if n := l.takeDropped(sub); n > 0 {
				fmt.Fprintf(w, "(%d lines were dropped because the client was too slow)\n", n)
			}
			if _, err := fmt.Fprint(w, line); err != nil {
				return
			}
		case <-r.Context().Done():
			return
		}
	}
}
