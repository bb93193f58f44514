package wal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Tests of crash leftovers and lost files.

// TestStrays checks that crash leftovers are removed and unrelated files are kept.
func TestStrays(t *testing.T) {
	d := newDisk(t, 8*SectorSize)
	l, _ := d.open(t)
	must(t, l.Roll([]byte("first"), 0, nil))
	must(t, l.Close())
	for _, name := range []string{
		"00000002.log", "00000099.log", "spare", "spare.tmp", "segments.tmp", "segments", "notes",
	} {
		must(t, os.WriteFile(filepath.Join(d.dir, name), content(100, 1), 0o600))
	}
	l, got := d.open(t)
	if len(got) != 1 || got[0].data != "first" {
		t.Fatalf("visited %+v", got)
	}
	if got := d.names(t); !slices.Equal(got, []string{"00000001.log", "notes", "segments"}) {
		t.Fatalf("files %v", got)
	}
	must(t, l.Close())
}

// TestCrashWithinRoll checks that a crash before Roll saves its list leaves the old segments
// intact, and that the segment number is reused without stale content.
func TestCrashWithinRoll(t *testing.T) {
	large := content(5*Content, 7) // written by the interrupted Roll
	for name, left := range map[string]func(t *testing.T, d *disk){
		"nothing": func(*testing.T, *disk) {},
		"a file half made": func(t *testing.T, d *disk) {
			must(t, os.WriteFile(d.path(3), make([]byte, 3*SectorSize), 0o600))
		},
		"a file of zeros": func(t *testing.T, d *disk) {
			must(t, os.WriteFile(d.path(3), make([]byte, d.size), 0o600))
		},
		"a half of the first batch": func(t *testing.T, d *disk) {
			b := make([]byte, d.size)
			copy(b, appendBatch(nil, 3, 1, 0, large)[:2*SectorSize])
			must(t, os.WriteFile(d.path(3), b, 0o600))
		},
		"the whole first batch": func(t *testing.T, d *disk) {
			b := make([]byte, d.size)
			copy(b, appendBatch(nil, 3, 1, 0, large))
			must(t, os.WriteFile(d.path(3), b, 0o600))
		},
		"all but the list": func(t *testing.T, d *disk) {
			l, _ := d.open(t)
			d.saveErr = errors.New("power cut")
			if err := l.Roll(large, 0, []uint32{1}); !errors.Is(err, d.saveErr) {
				t.Fatalf("Roll: %v, want the error of Save", err)
			}
			d.saveErr = nil
			must(t, l.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t, 8*SectorSize)
			l, _ := d.open(t)
			must(t, l.Roll([]byte("one"), 0, nil))
			must(t, l.Roll([]byte("two"), 0, nil))
			_, err := l.Append([]byte("more"))
			must(t, err)
			must(t, l.Close())
			left(t, d)

			l, got := d.open(t)
			want := []visited{
				{1, address(0), true, true, "one"},
				{2, address(0), true, true, "two"},
				{2, address(1), false, true, "more"},
			}
			if !slices.Equal(got, want) {
				t.Fatalf("visited %+v", got)
			}
			must(t, l.Roll([]byte("three"), 0, []uint32{1}))
			if l.Newest().Number != 3 {
				t.Fatalf("the next segment is %d", l.Newest().Number)
			}
			must(t, l.Close())
			l, got = d.open(t)
			if want := append(want[1:], visited{3, address(0), true, true, "three"}); !slices.Equal(got, want) {
				t.Fatalf("visited %+v", got)
			}
			must(t, l.Close())
		})
	}
}

// TestLostSegments checks that a missing, short or unwritten segment is reported as lost, and that
// the others are read.
func TestLostSegments(t *testing.T) {
	for name, corruption := range map[string]func(t *testing.T, d *disk, s uint32){
		"missing":        func(t *testing.T, d *disk, s uint32) { must(t, os.Remove(d.path(s))) },
		"empty":          func(t *testing.T, d *disk, s uint32) { must(t, os.Truncate(d.path(s), 0)) },
		"short":          func(t *testing.T, d *disk, s uint32) { must(t, os.Truncate(d.path(s), SectorSize)) },
		"short of a bit": func(t *testing.T, d *disk, s uint32) { must(t, os.Truncate(d.path(s), d.size-1)) },
		"cut in a sector": func(t *testing.T, d *disk, s uint32) {
			must(t, os.Truncate(d.path(s), SectorSize+100))
		},
		"zeros": func(t *testing.T, d *disk, s uint32) {
			must(t, os.Truncate(d.path(s), 0))
			must(t, os.Truncate(d.path(s), d.size))
		},
		"an older one in its place": func(t *testing.T, d *disk, s uint32) {
			b := make([]byte, d.size)
			copy(b, appendBatch(nil, s-1, 1, 0, []byte("older")))
			must(t, os.WriteFile(d.path(s), b, 0o600))
		},
		"a newer one in its place": func(t *testing.T, d *disk, s uint32) {
			b := make([]byte, d.size)
			copy(b, appendBatch(nil, s+1, 1, 0, []byte("newer")))
			must(t, os.WriteFile(d.path(s), b, 0o600))
		},
	} {
		for lost := uint32(1); lost <= 3; lost++ {
			t.Run(fmt.Sprintf("%s %d", name, lost), func(t *testing.T) {
				d := newDisk(t, 8*SectorSize)
				l, _ := d.open(t)
				for s := range 3 {
					must(t, l.Roll(fmt.Appendf(nil, "first %d", s+1), 0, nil))
					_, err := l.Append(fmt.Appendf(nil, "second %d", s+1))
					must(t, err)
				}
				must(t, l.Close())
				corruption(t, d, lost)
				l, got := d.open(t)
				reported := false
				read := map[string]bool{}
				for _, b := range got {
					reported = reported || (b.segment == lost && !b.whole)
					if b.whole {
						read[b.data] = true
					} else if b.segment != lost {
						t.Errorf("segment %d is reported as corrupt, want %d", b.segment, lost)
					}
				}
				if !reported {
					t.Error("no corruption was reported")
				}
				for s := uint32(1); s <= 3; s++ {
					if s != lost && (!read[fmt.Sprint("first ", s)] || !read[fmt.Sprint("second ", s)]) {
						t.Errorf("segment %d is not read", s)
					}
				}
				must(t, l.Roll([]byte("goes on"), 0, []uint32{lost}))
				must(t, l.Close())
			})
		}
	}
}
