//go:build full

package store

import (
	"os"
	"path/filepath"
	"testing"
)

func dirSize(t testing.TB, path string) (size int64) {
	t.Helper()
	files, err := os.ReadDir(path)
	must(t, err)
	for _, f := range files {
		info, err := f.Info()
		must(t, err)
		size += info.Size()
	}
	return size
}

// TestFileStopsGrowing checks that disk usage stays bounded when logs are truncated, even beside
// idle groups whose entries would each pin a segment.
func TestFileStopsGrowing(t *testing.T) {
	for _, test := range []struct {
		name         string
		quiet        uint32
		every, keeps uint64 // a quiet group's append interval in rounds, and its retained entries
	}{
		{"one quiet group", 1, 1, 300},
		{"many quiet groups", 300, 20, 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			const busy, rounds, size = 4, 1200, 256 << 10
			path := ramDir(t)
			d := open(t, path, Options{Segment: size})
			l, err := d.Logs()
			must(t, err)
			next := make([]uint64, busy+test.quiet)
			groups := make([]*GroupLog, busy+test.quiet)
			for i := range groups {
				groups[i], err = l.Create(uint32(i), "node.1")
				must(t, err)
			}
			turn := func(i int, n, keep uint64) {
				must(t, groups[i].StoreLogs(logEntries(next[i]+1, next[i]+n, 1)))
				next[i] += n
				compact(t, groups[i], keep)
			}
			var segments []int
			for r := range uint64(rounds) {
				for i := range busy {
					turn(i, 8, 300)
				}
				for k := range test.every {
					turn(busy+int((r*test.every+k)%uint64(test.quiet)), 1, test.keeps)
				}
				awaitCompaction(t, l) // on one CPU, writes can outrun compaction
				if r%50 != 49 {
					continue
				}
				var live int64
				for _, g := range groups {
					for _, p := range g.index.locations {
						live += int64(p.size)
					}
				}
				// Allow for the newest segment, the victims not yet dropped, and one filled during
				// compaction.
				most := spareSegments + 2*live/size + 1 + compactVictims + 1
				n := int64(len(l.wal.Segments()))
				segments = append(segments, int(n))
				if bytes := dirSize(t, filepath.Join(path, logsDir)); n > most || bytes > (n+1)*size+1000 {
					t.Fatalf("after %d rounds: %d segments and %d bytes, at most %d expected", r, n, bytes, most)
				}
			}
			first := l.wal.Segments()[0].Number
			t.Logf("segments %v of %d", segments, l.wal.Newest().Number)
			if turned := l.wal.Newest().Number; int(first) < int(turned)/2 || turned < 30 {
				t.Fatalf("segment %d is still there, and the newest is %d", first, turned)
			}
			for _, g := range groups {
				first, err := g.FirstIndex()
				must(t, err)
				wantLog(t, g, first, next[g.group])
			}
		})
	}
}
