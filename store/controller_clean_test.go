package store

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestCleanIsBatched checks that recovery from a crash during truncation of the controller's log
// does not use one transaction, and two syncs, per entry.
func TestCleanIsBatched(t *testing.T) {
	path := t.TempDir() // a real disk
	d := open(t, path, Options{})
	c, err := d.OpenController("node.1")
	must(t, err)
	const last, keep = 8192, 2048 // Raft's snapshot interval and trailing entries
	var logs []*raft.Log
	for i := range uint64(last) {
		logs = append(logs, &raft.Log{Index: i + 1, Term: 1, Data: []byte("x")})
	}
	must(t, c.StoreLogs(logs))
	s := c.state.Load().clone()
	s.first = last - keep + 1
	must(t, c.store(s, nil)) // simulate a crash after deleteRange wrote the record
	must(t, d.Close())

	began := time.Now()
	c, err = open(t, path, Options{}).OpenController("node.1")
	must(t, err)
	if first, _ := c.bolt.FirstIndex(); first != s.first {
		t.Fatalf("the log begins at %d", first)
	}
	took, removed := time.Since(began), uint64(last-keep)
	stats := c.bolt.Stats().TxStats
	// A transaction writes at least a leaf, a branch, the free list and the meta page.
	if n := stats.GetWrite(); n > int64(removed) {
		t.Errorf("opening took %v: %d writes to remove %d entries, in as many transactions", took, n, removed)
	}
}
