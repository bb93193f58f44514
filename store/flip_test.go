package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// Bit flip tests. After any byte of any file changes while the node is down, each part of the
// directory must read exactly as before or be rejected as corrupt. The parts are each small file,
// the registry, each log with its stable store, and each group's snapshots.

// logEntry returns an entry of 1 to 700 bytes derived from its index and term.
func logEntry(index, term uint64) *raft.Log {
	data := fmt.Sprintf("entry %d of term %d ", index, term)
	return &raft.Log{
		Index: index, Term: term, Type: raft.LogType(index % 3),
		Data:       []byte(strings.Repeat(data, int(1+index*7%30))),
		Extensions: []byte(data)[:index%5],
		AppendedAt: time.Unix(int64(index), 5),
	}
}

func logEntries(first, last, term uint64) (logs []*raft.Log) {
	for i := first; i <= last; i++ {
		logs = append(logs, logEntry(i, term))
	}
	return logs
}

type logStore interface {
	raft.LogStore
	raft.StableStore
}

func writeSnapshot(t testing.TB, s *Snapshots, index uint64, content string) {
	t.Helper()
	sink, err := s.Create(1, index, 3, raft.Configuration{Servers: []raft.Server{
		{ID: "node.1", Address: "node.1"}, {Suffrage: raft.Nonvoter, ID: "node2.1", Address: "node2.1"},
	}}, index/2, nil)
	must(t, err)
	_, err = io.WriteString(sink, content)
	must(t, err)
	must(t, sink.Close())
}

// replaceGroup replaces a corrupt replica with a new one.
func replaceGroup(l *Logs, group uint32) error {
	if err := l.Quarantine(group); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	g, err := l.Create(group, "fresh.1")
	if err != nil {
		return err
	}
	return g.StoreLogs(logEntries(1, 10, 1))
}

const pageSize = 4096
