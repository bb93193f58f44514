package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"testing"
)

// TestRejectionLogIsLimited checks that rejected connections cannot flood the log.
func TestRejectionLogIsLimited(t *testing.T) {
	var out bytes.Buffer
	events := transportEvents(slog.New(slog.NewTextHandler(&out, nil)), nil)
	for range 10_000 {
		events.Rejected("192.0.2.1:4711", errors.New("handshake: no TLS"))
	}
	if lines := bytes.Count(out.Bytes(), []byte("\n")); lines > 10 {
		t.Errorf("%d lines, %d bytes", lines, out.Len())
	}
}
