package partition

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/wire"
)

var (
	smallHunt   = fsm.HuntRef{ID: "h", Incarnation: 2}
	smallLayout = fsm.Layout{Small: true, Home: 1000}
	upload      = Blob{Hash: [32]byte{7}, Team: "a", Size: 1, Location: "s3://bucket/key"}
)

func sayToSmall(key, body string) *Command {
	c := say("a", key, body)
	c.Incarnation = smallHunt.Incarnation
	return c
}

func accept(t testing.TB, m *Machine, cmds ...*Command) {
	t.Helper()
	for _, c := range cmds {
		if res := do(t, m, c); res.Err != nil {
			t.Fatalf("a command of kind %d was rejected: %v", c.Kind, res.Err)
		}
	}
}

func reject(t testing.TB, m *Machine, c *Command, want fsm.Kind) {
	t.Helper()
	if res := do(t, m, c); res.Err == nil || res.Err.Kind != want {
		t.Fatalf("a command of kind %d has the error %v, want %v", c.Kind, res.Err, want)
	}
}

// withSmallHunt returns a machine whose smallHunt has an upload, and some records of 100 kB.
func withSmallHunt(t testing.TB, largeRecords int) *Machine {
	m := New(newEcho)
	accept(t, m,
		Init(0, fsm.Range{Last: fsm.Slots - 1}, 1),
		InstallHunt("h", smallHunt.Incarnation, 1, smallLayout, []byte("rules")),
		sayToSmall("k", "hello"),
		AddBlob(smallHunt, upload, BlobUsage{Files: 9, Bytes: 9}),
	)
	for i := range largeRecords {
		accept(t, m, sayToSmall(fmt.Sprint(i), strings.Repeat("x", 100_000)))
	}
	return m
}

func unloadSmall(t testing.TB, m *Machine) (content []byte) {
	t.Helper()
	file, content := m.StateFile(smallHunt)
	accept(t, m, Unload(smallHunt, file, 500))
	return content
}

// reopened returns the machine that m's snapshot restores to.
func reopened(t testing.TB, m *Machine) *Machine {
	t.Helper()
	restored, err := Restore(newEcho, bytes.NewReader(snapshot(t, m.Freeze())))
	if err != nil {
		t.Fatal(err)
	}
	if restored.Hash() != m.Hash() {
		t.Fatal("the snapshot restores to another state")
	}
	return restored
}

func TestUnloadRejectsChangedHunt(t *testing.T) {
	m := withSmallHunt(t, 0)
	file, _ := m.StateFile(smallHunt)
	accept(t, m, sayToSmall("late", "a guess that overtakes the unloading"))
	before := m.Hash()
	reject(t, m, Unload(smallHunt, file, fsm.Never), fsm.Conflict)
	if m.Hash() != before {
		t.Error("the rejection changed the state")
	}
}

func TestHuntsThatStayLoaded(t *testing.T) {
	temporary := Blob{Hash: [32]byte{8}, Team: "a", Size: 1, Expires: 9}
	for name, change := range map[string]*Command{
		"temporary upload": AddBlob(smallHunt, temporary, BlobUsage{Files: 9, Bytes: 9}),
		"spread":           InstallHunt("h", smallHunt.Incarnation, 1, fsm.Layout{Home: 1000}, []byte("rules")),
	} {
		m := withSmallHunt(t, 0)
		accept(t, m, change)
		if _, content := m.StateFile(smallHunt); content != nil {
			t.Errorf("%s: the hunt can be unloaded", name)
		}
		reject(t, m, Unload(smallHunt, Blob{}, fsm.Never), fsm.Conflict)
	}
}

func TestStubStandsInForHunt(t *testing.T) {
	m := withSmallHunt(t, 0)
	contents := m.Contents()[0]
	unloadSmall(t, m)
	m = reopened(t, m)
	stub := m.Stub(smallHunt)

	if got := m.Contents()[0]; got.Teams != contents.Teams || got.Records != contents.Records ||
		!slices.Equal(got.Blobs, contents.Blobs) || *got.State != stub.File {
		t.Errorf("the contents are %+v, and were %+v", got, contents)
	}
	if !slices.Equal(m.UnloadedWithKey(7), []fsm.HuntRef{smallHunt}) || len(m.UnloadedWithKey(5)) > 0 {
		t.Error("the hunt is not found by exactly its keys")
	}
	for range m.Layouts() {
		t.Error("Layouts yields an unloaded hunt")
	}
	if got := slices.Collect(m.Blobs()); !slices.Equal(got, []Blob{stub.File, upload}) {
		t.Errorf("the references are %v", got)
	}
	if _, ok := m.Blob(smallHunt, "a", upload.Hash); !ok || len(slices.Collect(m.BlobReferrers(stub.File.Hash))) != 1 {
		t.Error("a reference cannot be looked up")
	}
	first := m.UnloadedBlobs([32]byte{}, 1)
	if rest := m.UnloadedBlobs(first[0].Hash, 9); len(first) != 1 || len(rest) != 1 || rest[0] == first[0] {
		t.Errorf("the pages are %v and %v", first, rest)
	}
	if len(slices.Collect(m.DueStubs(499))) != 0 || len(slices.Collect(m.DueStubs(500))) != 1 {
		t.Error("the hunt is not due at exactly its time")
	}
	for _, b := range m.Freeze().ForNewCluster(func(fsm.HuntRef) bool { return true }).Blobs() {
		if b.Location != "" {
			t.Errorf("a restored cluster refers to %s", b.Location)
		}
	}

	before := m.Hash()
	for _, c := range []*Command{
		sayToSmall("k", "a retry"),
		RemoveBlob(smallHunt, "a", upload.Hash),
		InstallHunt("h", smallHunt.Incarnation, 2, smallLayout, []byte("edited")),
	} {
		if res := do(t, m, c); res.Err != ErrUnloaded || m.Hash() != before {
			t.Errorf("kind %d: the error is %v, or the state has changed", c.Kind, res.Err)
		}
	}
}

func TestLoadInParts(t *testing.T) {
	m := withSmallHunt(t, 3)
	loaded := m.Hash()
	content := unloadSmall(t, m)
	parts := m.Stub(smallHunt).Load(content)
	if len(parts) != 3 {
		t.Fatalf("%d parts", len(parts))
	}

	// Wrong content is noticed at its end, and then forgotten.
	wrong := slices.Clone(content)
	wrong[200]++
	accept(t, m, m.Stub(smallHunt).Load(wrong)[0], parts[1])
	reject(t, m, parts[2], fsm.Conflict)
	reject(t, m, parts[1], fsm.Conflict)

	// A load that its leader has abandoned survives a snapshot, is due at once, and continues where it stopped.
	accept(t, m, parts[0], parts[0])
	m = reopened(t, m)
	rest := slices.Collect(m.DueStubs(1))[0].Load(content)
	if len(rest) != 2 {
		t.Fatalf("%d parts remain", len(rest))
	}
	accept(t, m, rest...)
	accept(t, m, parts...)
	if m.Hash() != loaded {
		t.Error("the hunt has changed")
	}
}

func TestDelayedLoadCannotUndoChanges(t *testing.T) {
	m := withSmallHunt(t, 0)
	content := unloadSmall(t, m)
	delayed := m.Stub(smallHunt).Load(content)[0]
	accept(t, m, delayed, sayToSmall("new", "later"))
	unloadSmall(t, m)
	reject(t, m, delayed, fsm.Conflict)
}

// TestStubsAndDeletions compares a hunt that is unloaded during some commands with one that is not.
func TestStubsAndDeletions(t *testing.T) {
	all := fsm.Range{Last: fsm.Slots - 1}
	for name, cmds := range map[string][]*Command{
		"deleted":                     {DeleteHunt("h", 2)},
		"earlier incarnation deleted": {DeleteHunt("h", 1)},
		"replaced":                    {InstallHunt("h", 3, 1, smallLayout, []byte("new"))},
		"installed again":             {InstallHunt("h", 2, 1, smallLayout, []byte("rules"))},
		"stays in a split":            {DeleteHunt("h", 1), Split(1, all, 2000)},
		"moves in a split":            {DeleteHunt("h", 1), Split(1, all, 500)},
	} {
		m, plain := withSmallHunt(t, 0), withSmallHunt(t, 0)
		content := unloadSmall(t, m)
		file := m.Stub(smallHunt).File
		before := m.UnloadedFiles()
		accept(t, m, cmds...)
		kept := m.UnloadedFiles()(file.Hash)
		if released := slices.Contains(slices.Collect(m.Released()), file); released == kept || !before(file.Hash) {
			t.Errorf("%s: the file is released: %t, and still referred to: %t", name, released, kept)
		}
		accept(t, plain, cmds...)
		if m.Discarded() != plain.Discarded() {
			t.Errorf("%s: Discarded is %t", name, m.Discarded())
		}
		m = reopened(t, m)

		pairs := [][2]*Machine{{m, plain}}
		if _, splitting := m.Outgoing(); splitting {
			if len(slices.Collect(m.Blobs())) != 2 {
				t.Errorf("%s: the parent does not keep the files", name)
			}
			_, child := m.Child(1, 1)
			_, plainChild := plain.Child(1, 1)
			pairs = append(pairs, [2]*Machine{child, plainChild})
		}
		for _, pair := range pairs {
			accept(t, pair[0], FinishSplit(1))
			accept(t, pair[1], FinishSplit(1))
			if stub := pair[0].Stub(smallHunt); stub != nil {
				accept(t, pair[0], stub.Load(content)...)
			}
			if pair[0].Hash() != pair[1].Hash() || len(pair[0].UnloadedBlobs([32]byte{}, 9)) > 0 {
				t.Errorf("%s: the states differ", name)
			}
		}
	}
}

// FuzzLoad requires that no Load stops a replica, or loads anything but the hunt that was unloaded.
func FuzzLoad(f *testing.F) {
	_, content := withSmallHunt(f, 0).StateFile(smallHunt)
	f.Add(content, int64(0), uint8(20))
	f.Add(content[1:], int64(-1), uint8(0))
	f.Fuzz(func(t *testing.T, data []byte, offset int64, cut uint8) {
		_, _, _ = Config{Game: newEcho}.ReadStateFile(smallHunt, data)

		m := withSmallHunt(t, 0)
		loaded := m.Hash()
		unloadSmall(t, m)
		hash := m.Stub(smallHunt).File.Hash
		data = data[:min(len(data), loadChunk)]
		at := min(int(cut), len(data))
		for _, body := range []loadBody{{hash, offset, data[:at], 0}, {hash, offset + int64(at), data[at:], 0}} {
			do(t, m, &Command{Kind: KindLoad, Envelope: Envelope{Hunt: "h", Incarnation: 2}, Body: wire.Marshal(body)})
			m = reopened(t, m)
		}

		// The first attempt may only clear what the input has left.
		for attempt := 0; attempt < 2 && m.Stub(smallHunt) != nil; attempt++ {
			do(t, m, m.Stub(smallHunt).Load(content)[0])
		}
		if m.Hash() != loaded {
			t.Error("the hunt has changed")
		}
	})
}
