package server

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"os"

	"cairn/cluster"
	"cairn/httpapi/internal/debug"
	"cairn/store"
)

// Exit codes of a node.
const (
	exitFatal = 70 // a node had an unrecoverable error, such as a failed fsync (EX_SOFTWARE)
	// exitPermanent: a node must not be restarted: a copy of it is running, its directory is another
	// cluster's or partly restored, or the cluster rejects it (EX_CONFIG)
	exitPermanent = 78
)

// ExitCode returns the exit code for an error of Run, or 0 if the error has none of its own.
func ExitCode(err error) int {
	if cluster.IsPermanent(err) || errors.Is(err, store.ErrIncomplete) || errors.Is(err, store.ErrIncompatible) {
		return exitPermanent
	}
	return 0
}

// Formats of the log.
const (
	LogText = "text" // key=value pairs
	LogJSON = "json" // one object per line
)

// LogHandler returns a handler that writes records of at least the given level to w, in c.LogFormat.
func (c Config) LogHandler(w io.Writer, level slog.Leveler) slog.Handler {
	options := &slog.HandlerOptions{Level: level}
	if c.LogFormat == LogJSON {
		return slog.NewJSONHandler(w, options)
	}
	return slog.NewTextHandler(w, options)
}

// logger is the log of a process.
type logger struct {
	*slog.Logger
	level  slog.LevelVar
	recent *debug.Log       // for the debug port
	sink   *cluster.LogSink // Raft must never block on a slow terminal

	desktop Desktop // may be nil
}

// newLogger returns a logger that writes to conf.Stderr. It also becomes the default logger, which
// net/http uses. The caller must close its sink.
func newLogger(conf Config) *logger {
	l := &logger{recent: debug.NewLog(), desktop: conf.Desktop}
	l.level.Set(conf.LogLevel)
	direct := slog.New(conf.LogHandler(conf.Stderr, nil))
	l.sink = cluster.NewLogSink(conf.Stderr, func(lines int) {
		direct.Warn("log lines were dropped because the log's reader is too slow", "lines", lines)
	})
	l.Logger = slog.New(l.recent.Handler(conf.LogHandler(l.sink, &l.level)))
	slog.SetDefault(l.Logger)
	return l
}

// fatal handles an unrecoverable error: it flushes the log and exits.
func (l *logger) fatal(err error) {
	l.Error("fatal error, exiting", "err", err)
	l.sink.Close()

	code := cmp.Or(ExitCode(err), exitFatal)
	if l.desktop != nil {
		l.desktop.BeforeFatalExit(err, code)
	}
	os.Exit(code)
}
