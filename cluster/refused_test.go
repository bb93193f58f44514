package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"testing"
)

// TestRefusedAreCounted: whoever knocks at the node port all the time does not fill the log.
func TestRefusedAreCounted(t *testing.T) {
	var out bytes.Buffer
	n := &Node{log: slog.New(slog.NewTextHandler(&out, nil)), ctx: t.Context()}
	events := n.linkEvents()
	for range 10_000 {
		events.Rejected("192.0.2.1:4711", errors.New("handshake: no TLS"))
	}
	if lines := bytes.Count(out.Bytes(), []byte("\n")); lines > 10 {
		t.Errorf("%d lines, %d bytes", lines, out.Len())
	}
}
