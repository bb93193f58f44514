package wal

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// ramDir returns a temporary directory, in memory if possible.
func ramDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "cairn-wal-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return dir
}

// disk is a log directory with its saved segment list.
type disk struct {
	dir     string
	size    int64
	list    []Segment
	noSync  bool
	saveErr error
}

func newDisk(t testing.TB, size int64) *disk { return &disk{dir: ramDir(t), size: size} }

// visited is a batch reported by Open.
type visited struct {
	segment, addr uint32
	first, whole  bool
	data          string
}

// open opens the log that is on the disk.
func (d *disk) open(t testing.TB) (*Log, []visited) {
	t.Helper()
	var all []visited
	l, err := Open(d.dir, d.list, Options{Size: d.size, NoSync: d.noSync, Save: func(list []Segment) error {
		if d.saveErr == nil {
			d.list = slices.Clone(list)
		}
		return d.saveErr
	}}, func(b *Batch) {
		all = append(all, visited{b.Segment, b.Addr, b.First, b.Data != nil && len(b.Holes) == 0, string(b.Data)})
	})
	must(t, err)
	return l, all
}

func (d *disk) path(segment uint32) string {
	return filepath.Join(d.dir, fmt.Sprintf("%08d.log", segment))
}

func (d *disk) names(t testing.TB) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(d.dir)
	must(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// model is the expected content of a log.
type model struct {
	segments []uint32
	batches  map[uint32][]visited
	next     int // content of the next batch
}

func (m *model) data(n int) []byte {
	m.next++
	return content(n, m.next)
}

func (m *model) add(segment, addr uint32, data []byte) {
	first := len(m.batches[segment]) == 0
	m.batches[segment] = append(m.batches[segment], visited{segment, addr, first, true, string(data)})
}

func (m *model) all() (all []visited) {
	for _, s := range m.segments {
		all = append(all, m.batches[s]...)
	}
	return all
}

func (m *model) roll(t testing.TB, l *Log, first []byte, room int, drop []uint32) {
	t.Helper()
	must(t, l.Roll(first, room, drop))
	if !l.Fits(room) {
		t.Fatalf("%d bytes do not fit into a segment with room for them", room)
	}
	m.segments = slices.DeleteFunc(m.segments, func(s uint32) bool { return slices.Contains(drop, s) })
	m.segments = append(m.segments, l.Newest().Number)
	m.add(l.Newest().Number, address(0), first)
}

// TestLog checks that after random appends, rolls, drops and reopens, exactly the batches of
// the retained segments are visited and readable.
func TestLog(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		d := newDisk(t, 16*SectorSize)
		l, _ := d.open(t)
		defer func() { must(t, l.Close()) }()
		m := &model{batches: map[uint32][]visited{}}
		size := rapid.OneOf(rapid.IntRange(0, 1500), rapid.IntRange(0, 12000))
		roll := func(rt *rapid.T) {
			var drop []uint32
			for _, s := range m.segments {
				if rapid.IntRange(0, 2).Draw(rt, "drop") == 0 {
					drop = append(drop, s)
				}
			}
			m.roll(t, l, m.data(size.Draw(rt, "first")), size.Draw(rt, "room"), drop)
		}
		roll(rt)
		rt.Repeat(map[string]func(*rapid.T){
			"append": func(rt *rapid.T) {
				data := m.data(size.Draw(rt, "bytes"))
				if !l.Fits(len(data)) {
					m.roll(t, l, m.data(10), len(data), nil)
				}
				addr, err := l.Append(data)
				must(t, err)
				m.add(l.Newest().Number, addr, data)
			},
			"roll":    roll,
			"prepare": func(*rapid.T) { must(t, l.Prepare()) },
			"open again": func(rt *rapid.T) {
				must(t, l.Close())
				var got []visited
				l, got = d.open(t)
				if !slices.Equal(got, m.all()) {
					rt.Fatalf("an opening visits %d batches, want %d", len(got), len(m.all()))
				}
				roll(rt)
			},
			"": func(rt *rapid.T) { compare(rt, d, l, m) },
		})
	})
}

// compare reads all batches, and some dropped ones.
func compare(t *rapid.T, d *disk, l *Log, m *model) {
	var numbers []uint32
	for _, s := range l.Segments() {
		numbers = append(numbers, s.Number)
	}
	if !slices.Equal(numbers, m.segments) || !slices.Equal(l.Segments(), d.list) {
		t.Fatalf("segments %v, saved %v, want %v", numbers, d.list, m.segments)
	}
	for _, b := range m.all() {
		if len(b.data) == 0 {
			continue
		}
		from := rapid.IntRange(0, len(b.data)-1).Draw(t, "from")
		to := rapid.IntRange(from+1, len(b.data)).Draw(t, "to")
		got, err := l.Read(b.segment, b.addr+uint32(from), to-from)
		if err != nil || string(got) != b.data[from:to] {
			t.Fatalf("bytes %d..%d at %d of segment %d: %v", from, to, b.addr, b.segment, err)
		}
	}
	for s := range m.batches {
		if !slices.Contains(m.segments, s) {
			if _, err := l.Read(s, address(0), 1); !errors.Is(err, ErrGone) {
				t.Fatalf("a dropped segment: %v, want ErrGone", err)
			}
		}
	}
	files, err := os.ReadDir(d.dir)
	if err != nil || len(files) > len(m.segments)+1 { // and a spare one
		t.Fatalf("%d files for %d segments, %v", len(files), len(m.segments), err)
	}
}

// TestRecycle checks that a dropped segment's file is reused unless it has another size.
func TestRecycle(t *testing.T) {
	d := newDisk(t, 8*SectorSize)
	l, _ := d.open(t)
	must(t, l.Roll([]byte("1"), 0, nil))
	must(t, l.Roll([]byte("2"), 20*SectorSize, nil))
	if s := l.Newest(); s.Number != 2 || s.Size <= d.size || !l.Fits(20*SectorSize) || l.Fits(int(s.Size)) {
		t.Fatalf("a large segment is %+v", s)
	}
	must(t, l.Roll([]byte("3"), 0, []uint32{2}))
	if got := d.names(t); !slices.Equal(got, []string{"00000001.log", "00000003.log"}) {
		t.Fatalf("a large segment became a spare file: %v", got)
	}
	before, err := os.Stat(d.path(1))
	must(t, err)
	must(t, l.Roll([]byte("4"), 0, []uint32{1}))
	if got := d.names(t); !slices.Equal(got, []string{"00000003.log", "00000004.log", "spare"}) {
		t.Fatalf("files %v", got)
	}
	must(t, l.Prepare()) // a spare file already exists
	must(t, l.Roll([]byte("5"), 0, nil))
	after, err := os.Stat(d.path(5))
	must(t, err)
	if !os.SameFile(before, after) {
		t.Fatal("segment 5 is not the file of segment 1")
	}
	must(t, l.Roll([]byte("6"), 0, []uint32{3}))
	must(t, l.Roll([]byte("7"), 0, []uint32{4, 5})) // one spare file is enough
	if got := d.names(t); !slices.Equal(got, []string{"00000006.log", "00000007.log", "spare"}) {
		t.Fatalf("files %v", got)
	}
	must(t, l.Close())
	l, got := d.open(t) // with the spare file
	if len(got) != 2 || got[0].data != "6" || got[1].data != "7" {
		t.Fatalf("visited %+v", got)
	}
	must(t, l.Roll([]byte("8"), 0, nil))
	if got := d.names(t); !slices.Equal(got, []string{"00000006.log", "00000007.log", "00000008.log"}) {
		t.Fatalf("files %v", got)
	}
	must(t, l.Close())
}

// TestPrepareBesideRolls creates, consumes and recycles spare files concurrently.
func TestPrepareBesideRolls(t *testing.T) {
	d := newDisk(t, 4*SectorSize)
	l, _ := d.open(t)
	must(t, l.Roll([]byte("first"), 0, nil))
	done := make(chan bool)
	var preparing sync.WaitGroup
	for range 2 {
		preparing.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				if err := l.Prepare(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	var want []visited
	for i := range 3000 {
		var drop []uint32
		if i%3 > 0 { // occasionally retain a segment
			drop = []uint32{l.Newest().Number}
			want = nil
		}
		data := fmt.Sprint("batch ", i)
		if err := l.Roll([]byte(data), 0, drop); err != nil {
			t.Errorf("roll %d: %v", i, err)
			break
		}
		want = append(want, visited{l.Newest().Number, address(0), true, true, data})
	}
	close(done)
	preparing.Wait()
	must(t, l.Close())
	l, got := d.open(t)
	if len(want) > len(got) || !slices.Equal(got[len(got)-len(want):], want) {
		t.Fatalf("visited %d batches, want %v at the end", len(got), want)
	}
	must(t, l.Close())
}

// TestReadCorruption checks that data modified while the log is open is never returned.
func TestReadCorruption(t *testing.T) {
	d := newDisk(t, 8*SectorSize)
	l, _ := d.open(t)
	must(t, l.Roll(content(3*Content, 0), 0, nil))
	f, err := os.OpenFile(d.path(1), os.O_RDWR, 0)
	must(t, err)
	_, err = f.WriteAt([]byte{0}, SectorSize+200)
	must(t, errors.Join(err, f.Close()))
	for _, test := range []struct {
		addr, n int
		want    error
	}{
		{4, Content - 4, nil},
		{4, Content - 3, ErrCorrupt},
		{Content + 5, 1, ErrCorrupt},
		{2 * Content, Content, nil},
		{2*Content - 1, 10, ErrCorrupt},
		{5 * Content, 10, ErrCorrupt}, // nothing was written there
		{7 * Content, 2 * Content, ErrCorrupt},
		{100 * Content, 10, ErrCorrupt},
	} {
		if _, err := l.Read(1, uint32(test.addr), test.n); !errors.Is(err, test.want) {
			t.Errorf("%d bytes at %d: %v, want %v", test.n, test.addr, err, test.want)
		}
	}
	if _, err := l.Read(2, 4, 1); !errors.Is(err, ErrGone) {
		t.Errorf("a segment that is not there: %v", err)
	}
	must(t, l.Close())
	if _, err := l.Read(1, 4, 1); !errors.Is(err, ErrGone) {
		t.Errorf("a closed log: %v", err)
	}
}

// TestLimits checks that an oversized batch is rejected before anything is written.
func TestLimits(t *testing.T) {
	d := newDisk(t, 1<<40)
	d.noSync = true // use sparse files
	l, _ := d.open(t)
	must(t, l.Roll(nil, MaxBatch, nil))
	if s := l.Newest(); s.Size != MaxSegment {
		t.Fatalf("a segment has %d bytes, want %d", s.Size, MaxSegment)
	}
	if _, err := l.Append(make([]byte, MaxBatch+1)); err == nil {
		t.Fatal("a batch beyond the limit was written")
	}
	data := content(MaxBatch, 3)
	addr, err := l.Append(data)
	must(t, err)
	if got, err := l.Read(1, addr, MaxBatch); err != nil || !bytes.Equal(got, data) {
		t.Fatalf("the largest batch: %v", err)
	}
	must(t, l.Close())
	l, got := d.open(t)
	if len(got) != 2 || !got[1].whole || got[1].data != string(data) {
		t.Fatalf("%d batches", len(got))
	}
	must(t, l.Close())
}
