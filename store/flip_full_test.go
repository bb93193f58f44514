//go:build full

package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// exerciseLog votes, appends, overwrites and truncates like Raft, which leaves stale data in the
// file.
func exerciseLog(t testing.TB, s logStore, entries uint64) {
	t.Helper()
	for i := uint64(1); i <= entries; i += 7 {
		must(t, s.StoreLogs(logEntries(i, i+6, 1)))
		must(t, s.SetUint64([]byte("CurrentTerm"), i))
	}
	last, err := s.LastIndex()
	must(t, err)
	must(t, s.DeleteRange(1, entries/3))
	must(t, s.DeleteRange(last-10, last))
	must(t, s.StoreLogs(logEntries(last-10, last+2, 2)))
	must(t, s.SetUint64([]byte("LastVoteTerm"), 77))
	must(t, s.Set([]byte("LastVoteCand"), []byte("node9.4")))
	must(t, s.SetUint64([]byte("CurrentTerm"), 78))
}

// flipSegment is small, so that there are several segments and most of their bytes are in use.
const flipSegment = 64 << 10

// populate fills a directory with every kind of file.
func populate(t testing.TB, path string) {
	t.Helper()
	d, err := Open(path, Options{Segment: flipSegment})
	must(t, err)
	must(t, d.WriteFile("identity", []byte("01JABCDEFGHJKMNPQRSTVWXYZ0")))
	must(t, d.WriteFile("addresses.json", []byte(strings.Repeat(`{"node":"10.0.0.1:7400"}`, 20))))
	l, err := d.Logs()
	must(t, err)
	for g := range uint32(4) {
		log, err := l.Create(g*100, fmt.Sprintf("node.%d", g))
		must(t, err)
		exerciseLog(t, log, 60*uint64(g))
	}
	must(t, l.Quarantine(0))
	// In the newest segment, one group ends with a multi-sector batch and another has many small
	// ones.
	large, err := l.Open(200, "node.2")
	must(t, err)
	next, err := large.LastIndex()
	must(t, err)
	must(t, large.StoreLogs(logEntries(next+1, next+40, 3)))
	small, err := l.Open(300, "node.3")
	must(t, err)
	next, err = small.LastIndex()
	must(t, err)
	for i := range uint64(60) {
		must(t, small.StoreLog(logEntry(next+1+i, 3)))
	}
	c, err := d.OpenController("node.1")
	must(t, err)
	exerciseLog(t, c, 150)
	for _, name := range []string{"controller", "p0007"} {
		s, err := d.Snapshots(name)
		must(t, err)
		for i := range uint64(3) {
			writeSnapshot(t, s, 100*i+1, strings.Repeat("state ", 300*int(i)))
		}
	}
	must(t, d.Close())
}

// observe opens a directory and returns the content of each part. A rejected part is omitted;
// errors other than ErrCorrupt and ErrForeign are included.
func observe(path string) (parts map[string]string) {
	parts = map[string]string{}
	note := func(part, what string, err error) {
		switch {
		case err == nil:
			parts[part] = what
		case !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrForeign):
			parts[part] = "unexpected error: " + err.Error()
		}
	}
	d, err := Open(path, Options{Segment: flipSegment, OnFatal: func(err error) { panic(err) }})
	if err != nil {
		note("directory", "", err)
		return parts
	}
	defer d.Close()
	for _, name := range []string{"identity", "addresses.json"} {
		data, err := d.ReadFile(name)
		note("file "+name, string(data), err)
	}
	infos, err := d.Replicas()
	note("register", fmt.Sprint(infos), err)
	l, err := d.Logs()
	note("logs", "", err)
	if err != nil {
		if err := restartLogs(d); err != nil {
			parts["logs"] = "cannot recreate the log: " + err.Error()
		}
	} else {
		for _, info := range l.Groups() {
			g, err := l.Open(info.Group, info.Replica)
			part := fmt.Sprintf("group %d", info.Group)
			if err == nil {
				note(part, info.Replica+readLog(g), nil)
				continue
			}
			note(part, "", err)
			if err := replaceGroup(l, info.Group); err != nil {
				parts[part] = "it cannot be replaced: " + err.Error()
			}
		}
	}
	c, err := d.OpenController("node.1")
	if err == nil {
		note("controller", readLog(c), nil)
	} else {
		note("controller", "", err)
		if err := restartController(d); err != nil {
			parts["controller"] = "cannot recreate the log: " + err.Error()
		}
	}
	for _, name := range []string{"controller", "p0007"} {
		what, err := readSnapshots(d, name)
		note("snapshots "+name, what, err)
	}
	return parts
}

// restartLogs replaces a corrupt partition log with an empty one, as a node does.
func restartLogs(d *Dir) error {
	if _, err := d.QuarantineLogs(); err != nil {
		return err
	}
	l, err := d.Logs()
	if err != nil {
		return err
	}
	return replaceGroup(l, 100)
}

func restartController(d *Dir) error {
	if err := d.DropController(); err != nil {
		return err
	}
	c, err := d.OpenController("node.2")
	if err != nil {
		return err
	}
	return c.StoreLogs(logEntries(1, 10, 1))
}

// readLog returns the entire content of a log as text.
func readLog(s logStore) string {
	var b strings.Builder
	first, err := s.FirstIndex()
	last, err2 := s.LastIndex()
	fmt.Fprintln(&b, first, last, err, err2)
	for i := first; i <= last && i > 0; i++ {
		var l raft.Log
		err := s.GetLog(i, &l)
		fmt.Fprintf(&b, "%d %d %v %q %q %v %v\n", l.Index, l.Term, l.Type, l.Data, l.Extensions, l.AppendedAt, err)
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} {
		v, err := s.Get([]byte(key))
		fmt.Fprintf(&b, "%s %q %v\n", key, v, err)
	}
	return b.String()
}

func readSnapshots(d *Dir, name string) (string, error) {
	s, err := d.Snapshots(name)
	if err != nil {
		return "", err
	}
	if err := s.Verify(0, 0); err != nil {
		return "", err
	}
	metas, err := s.List()
	if err != nil || len(metas) == 0 {
		return "", errors.Join(err, errors.New("no snapshots"))
	}
	meta, content, err := s.Open(metas[0].ID)
	if err != nil {
		return "", err
	}
	defer content.Close()
	data, err := io.ReadAll(content)
	return fmt.Sprintf("%+v %s", meta, data), err
}

// mutation corrupts a directory and returns a description.
type mutation func(t testing.TB, rng *rand.Rand, dir string) string

func TestBitFlips(t *testing.T) {
	root := ramDir(t)
	original := filepath.Join(root, "original")
	populate(t, original)
	if list := segmentList(t, original); len(list) < 3 {
		t.Fatalf("there are segments %v only", list)
	}
	want := observe(clone(t, original, filepath.Join(root, "untouched")))
	if len(want) != 2+2+4-1+1+2 { // files, registry and logs, live groups, controller, snapshots
		t.Fatalf("the untouched directory has parts %v", slices.Sorted(maps.Keys(want)))
	}
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	mutations := 20
	if *long {
		mutations = 5_000
	} else if os.Getenv("CAIRN_LONG") == "1" {
		mutations = 1_000
	}
	corruption := func(name string, change mutation) {
		t.Run(name, func(t *testing.T) {
			// Most bytes of some files are never read, so a small sample may need more changes to hit one that is.
			changes, rejected := 0, 0
			for ; changes < mutations || (rejected == 0 && changes < 1_000); changes++ {
				copied := clone(t, original, filepath.Join(root, "changed"))
				what := change(t, rng, copied)
				got := observe(copied)
				if !sameOrRejected(t, want, got) {
					t.Fatalf("after %s (seed %d)", what, seed)
				}
				if len(got) < len(want) {
					rejected++
				}
			}
			t.Logf("%d of %d changes were rejected, the others changed nothing that is read", rejected, changes)
			if rejected == 0 {
				t.Error("no mutation was detected: the test is vacuous")
			}
		})
	}
	classes := fileClasses(t, original)
	for _, class := range slices.Sorted(maps.Keys(classes)) {
		corruption(class, inFile(classes[class], flip))
	}
	corruption("references in "+controllerLog, inFile(classes[controllerLog], repoint))
	corruption("sectors exchanged", exchangeSectors)
	corruption("a sector of zeros", zeroSector)
}

// inFile returns a mutation that edits one of files at random.
func inFile(files []string, edit func(testing.TB, *rand.Rand, []byte) int) mutation {
	return func(t testing.TB, rng *rand.Rand, dir string) string {
		t.Helper()
		file := files[rng.IntN(len(files))]
		b, err := os.ReadFile(filepath.Join(dir, file))
		must(t, err)
		at := edit(t, rng, b)
		must(t, os.WriteFile(filepath.Join(dir, file), b, 0o600))
		return fmt.Sprintf("a change at byte %d of %s", at, file)
	}
}

// sameOrRejected reports whether every part in got equals that in want.
func sameOrRejected(t *testing.T, want, got map[string]string) bool {
	ok := true
	for part, what := range got {
		if was, known := want[part]; !known || was != what {
			t.Errorf("%s reads differently:\ngot  %.2000s\nwant %.2000s", part, what, was)
			ok = false
		}
	}
	return ok
}

// fileClasses groups a directory's files by kind.
func fileClasses(t testing.TB, dir string) map[string][]string {
	classes := map[string][]string{}
	must(t, filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if name == lockFile || name == reserveFile || e.Name() == keepFile {
			return err // holds no data
		}
		class := strings.Split(name, string(filepath.Separator))[0]
		if class == controllerDir {
			class = e.Name()
		}
		if name == filepath.Join(logsDir, "spare") {
			return err // holds no data
		}
		classes[class] = append(classes[class], name)
		return err
	}))
	return classes
}

// clone replaces the directory to with a copy of from.
func clone(t testing.TB, from, to string) string {
	t.Helper()
	must(t, os.RemoveAll(to))
	must(t, os.CopyFS(to, os.DirFS(from)))
	return to
}

// flip changes one or more bits of one byte.
func flip(t testing.TB, rng *rand.Rand, b []byte) (at int) {
	t.Helper()
	at = rng.IntN(len(b))
	if rng.IntN(2) == 0 {
		b[at] ^= 1 << rng.IntN(8)
	} else {
		b[at] ^= byte(1 + rng.IntN(255))
	}
	return at
}

// repoint redirects a likely page reference in a bbolt file to another page. This revives stale
// pages, which a random flip rarely does.
func repoint(t testing.TB, rng *rand.Rand, b []byte) (at int) {
	t.Helper()
	pages := uint64(len(b) / pageSize)
	for range 1_000_000 {
		at = 2*pageSize + rng.IntN(len(b)-2*pageSize-8)
		if ref := binary.LittleEndian.Uint64(b[at:]); 2 <= ref && ref < pages {
			binary.LittleEndian.PutUint64(b[at:], 2+rng.Uint64N(pages-2))
			return at
		}
	}
	t.Fatal("found no reference")
	return 0
}
