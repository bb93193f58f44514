package raftgroup

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger adapts slog to the library's logger. Raft logs synchronously, so the slog handler
// must not block.
//
// Most errors that Raft logs are about an unresponsive peer, which is normal during a restart.
// They are lowered to debug level, because the node reports unresponsive members itself.
type raftLogger struct {
	hclog.Logger // discards; it supplies the methods that Raft does not call
	l            *slog.Logger
}

func newRaftLogger(l *slog.Logger) *raftLogger { return &raftLogger{hclog.NewNullLogger(), l} }

func (r *raftLogger) Log(level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	switch {
	case level >= hclog.Error && isExpected(msg):
	case slices.Contains(args, any(raft.ErrLogNotFound)): // compacted; the peer will get a snapshot
	case level >= hclog.Error:
		to = slog.LevelError
	case level == hclog.Warn && !isExpected(msg):
		to = slog.LevelInfo
	}
	if !r.l.Enabled(context.Background(), to) {
		return
	}

	for i, arg := range args {
		if f, ok := arg.(hclog.Format); ok && len(f) > 0 { // a format string and its arguments
			args[i] = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
	}
	r.l.Log(context.Background(), to, "raft: "+msg, args...)
}

// expected lists the library's messages about peers and votes that are normal during a restart.
var expected = map[string]bool{
	"failed to heartbeat to":                                 true,
	"failed to appendEntries to":                             true,
	"failed to make requestVote RPC":                         true,
	"appendEntries rejected, sending older logs":             true,
	"failed to install snapshot":                             true,
	"failed to send snapshot to":                             true,
	"failed to contact":                                      true,
	"peer has newer term, stopping replication":              true,
	"heartbeat timeout reached, starting election":           true,
	"Election timeout reached, restarting election":          true,
	"pre-vote campaign failed, waiting for election timeout": true,
	"no known peers, aborting election":                      true,
	"failed to contact quorum of nodes, stepping down":       true,
	"failed to get previous log":                             true,
	"previous log term mis-match":                            true,
	"clearing log suffix":                                    true,
	"duplicate requestVote from":                             true,
	"skipping application of old log":                        true,
}

func isExpected(msg string) bool { return expected[msg] || strings.HasPrefix(msg, "rejecting ") }

func (r *raftLogger) Debug(msg string, args ...any) { r.Log(hclog.Debug, msg, args...) }
func (r *raftLogger) Info(msg string, args ...any)  { r.Log(hclog.Info, msg, args...) }
func (r *raftLogger) Warn(msg string, args ...any)  { r.Log(hclog.Warn, msg, args...) }
func (r *raftLogger) Error(msg string, args ...any) { r.Log(hclog.Error, msg, args...) }

func (r *raftLogger) With(args ...any) hclog.Logger { return newRaftLogger(r.l.With(args...)) }
