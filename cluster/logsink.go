package cluster

import (
	"io"
	"sync"
	"time"
)

// LogSink is a writer that never blocks. Raft's main loop logs synchronously, so a leader blocked on
// a full pipe would appear to have failed. Lines that do not fit into the queue are dropped and counted.
type LogSink struct {
	lines chan []byte
	done  chan struct{}

	mu      sync.Mutex
	dropped int
	closed  bool
}

const (
	sinkLines        = 4096 // capacity of the queue
	sinkFlushTimeout = time.Second
)

// NewLogSink returns a sink that passes each line to w in one Write. Between two writes it calls
// report with the number of dropped lines, if there are any. The caller must close it.
func NewLogSink(w io.Writer, report func(dropped int)) *LogSink {
	s := &LogSink{lines: make(chan []byte, sinkLines), done: make(chan struct{})}
	go s.run(w, report)
	return s
}

func (s *LogSink) run(w io.Writer, report func(dropped int)) {
	defer close(s.done)
	for line := range s.lines {
		w.Write(line)

		s.mu.Lock()
		dropped := s.dropped
		s.dropped = 0
		s.mu.Unlock()
		if dropped > 0 {
			report(dropped)
		}
	}
}

// Write queues a copy of one line. It never fails.
func (s *LogSink) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return len(line), nil
	}

	select {
	case s.lines <- append([]byte(nil), line...):
	default:
		s.dropped++
	}
	return len(line), nil
}

// Close flushes the queue, waiting at most one second so that a blocked reader cannot keep the
// process from exiting. It is idempotent.
func (s *LogSink) Close() {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		close(s.lines)
	}
	s.mu.Unlock()

	select {
	case <-s.done:
	case <-time.After(sinkFlushTimeout):
	}
}
