package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// rejectionLogInterval limits the logging of rejected connections, which any host can cause.
const rejectionLogInterval = time.Second

// unlistedGrace is how long a peer may be missing from the member list before that is worth a warning.
const unlistedGrace = 10 * time.Second

// transportEvents logs the transport's events.
func transportEvents(log *slog.Logger) transport.EventListener {
	// A node that has just joined often connects before this one has learned of it, and retries.
	var unlistedSince sync.Map // from fsm.NodeID to time.Time; only the cluster's CA can add to these ids
	justJoined := func(err error) bool {
		var unlisted *membership.UnlistedError
		if !errors.As(err, &unlisted) {
			return false
		}
		since, _ := unlistedSince.LoadOrStore(unlisted.Peer, time.Now())
		return time.Since(since.(time.Time)) < unlistedGrace
	}

	// At most one rejection is logged per rejectionLogInterval, with the number of those that were not.
	var loggedAt, suppressed atomic.Int64 // loggedAt is in Unix nanoseconds
	rejected := func(remote string, err error) {
		level := slog.LevelWarn
		if errors.Is(err, io.EOF) || justJoined(err) { // EOF is a port scan or a TCP health check
			level = slog.LevelDebug
		}
		if !log.Enabled(context.Background(), level) {
			return
		}

		last := loggedAt.Load()
		now := time.Now().UnixNano()
		tooSoon := now-last < int64(rejectionLogInterval)
		if tooSoon || !loggedAt.CompareAndSwap(last, now) {
			suppressed.Add(1)
			return
		}
		log.Log(context.Background(), level, "connection rejected", "remote", remote, "err", err,
			"suppressed", suppressed.Swap(0))
	}

	return transport.EventListener{
		DialFailed: func(node fsm.NodeID, err error) {
			log.Debug("member is unreachable", "member", node, "err", err)
			// Unlike an outage, an incompatible release does not heal by itself, so it is logged as a warning.
			if errors.Is(err, transport.ErrWireVersion) {
				rejected(string(node), err)
			}
		},
		Disconnected: func(node fsm.NodeID, err error) {
			log.Info("connection to a member closed", "member", node, "err", err)
		},
		Rejected:     rejected,
		AcceptFailed: func(err error) { log.Error("cannot accept connections on the node port", "err", err) },
	}
}
