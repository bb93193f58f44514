package store

import (
	"bytes"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// openGroups creates a log with n groups and counts its commits.
func openGroups(b testing.TB, n int) ([]*GroupLog, *atomic.Int64) {
	b.Helper()
	commits := new(atomic.Int64)
	d := open(b, filepath.Join(b.TempDir(), "data"), Options{
		Metrics: Metrics{Commit: func(time.Duration, int, int, int) { commits.Add(1) }},
	})
	l, err := d.Logs()
	must(b, err)
	groups := make([]*GroupLog, n)
	for i := range groups {
		groups[i], err = l.Create(uint32(i), fmt.Sprintf("node.%d", i))
		must(b, err)
	}
	return groups, commits
}

// BenchmarkStoreLogs appends one 1 KiB entry per call and truncates every 4,096 entries, with 1
// and 16 concurrent groups.
func BenchmarkStoreLogs(b *testing.B) {
	for _, n := range []int{1, 4, 16} {
		b.Run(fmt.Sprintf("groups=%d", n), func(b *testing.B) {
			groups, commits := openGroups(b, n)
			commits.Store(0)
			data := bytes.Repeat([]byte("x"), 1<<10)
			b.ResetTimer()
			var wg sync.WaitGroup
			for _, g := range groups {
				wg.Go(func() {
					for i := uint64(1); i <= uint64(b.N/n+1); i++ {
						if err := g.StoreLog(&raft.Log{Index: i, Term: 1, Data: data}); err != nil {
							b.Error(err)
						}
						if i%4096 == 0 {
							if err := g.DeleteRange(1, i-1024); err != nil {
								b.Error(err)
							}
						}
					}
				})
			}
			wg.Wait()
			entries := float64(n * (b.N/n + 1))
			b.ReportMetric(entries/b.Elapsed().Seconds(), "entries/s")
			b.ReportMetric(float64(commits.Load())/entries, "commits/entry")
		})
	}
}
