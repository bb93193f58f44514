package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/membership"
)

// TestRejectionLogIsLimited checks that rejected connections cannot flood the log.
func TestRejectionLogIsLimited(t *testing.T) {
	var out bytes.Buffer
	events := transportEvents(slog.New(slog.NewTextHandler(&out, nil)))
	for range 10_000 {
		events.Rejected("192.0.2.1:4711", errors.New("handshake: no TLS"))
	}
	if lines := bytes.Count(out.Bytes(), []byte("\n")); lines > 10 {
		t.Errorf("%d lines, %d bytes", lines, out.Len())
	}
}

// TestNewPeerCausesNoWarning checks that a peer outside the member list is reported only if it stays there.
func TestNewPeerCausesNoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		events := transportEvents(slog.New(slog.NewTextHandler(&out, nil)))
		unlisted := &membership.UnlistedError{Peer: "n3", Reason: errors.New("not in the member list")}

		events.Rejected("192.0.2.3:4711", unlisted)
		if out.Len() > 0 {
			t.Errorf("the first rejection logged %s", &out)
		}

		time.Sleep(unlistedGrace)
		events.Rejected("192.0.2.3:4712", unlisted)
		if !bytes.Contains(out.Bytes(), []byte("level=WARN")) {
			t.Errorf("a lasting rejection logged %q", &out)
		}
	})
}
