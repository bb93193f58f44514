package restore

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"filippo.io/age"

	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/backup"
	"cairn/store/blob"
	"cairn/store/storetest/crashfs"
)

var (
	photo          = bytes.Repeat([]byte("photo"), 1000)
	sealedDocument = []byte("opaque")
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type section struct {
	backup.Section
	content   []byte
	abandoned bool
}

// The positions of the sections in a sample.
const (
	firstPartition = iota
	secondPartition
	controllerState
	secrets
	documentFile
	photoFile
)

func snapshot(t testing.TB, state io.WriterTo) []byte {
	var b bytes.Buffer
	_, err := state.WriteTo(&b)
	must(t, err)
	return b.Bytes()
}

// sampleController returns the state of a cluster with two partitions, the hunt h and a webhook.
func sampleController(t testing.TB) *controller.State {
	m := controller.New()
	for _, c := range []controller.Command{
		&controller.Bootstrap{
			Cluster: "old", Now: 1, Partitions: 2, Member: table.Member{ID: "n1", Name: "n1", Address: "old:7400"},
			Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
			Tokens: []catalog.Token{
				{ID: "admin", Role: "admin", Hash: [32]byte{1}}, {ID: "join", Role: "join", Hash: [32]byte{2}},
			},
		},
		&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0, 1}},
		&catalog.CreateHunt{
			Now: 1, Hunt: "h", State: "open",
			Hash: sha256.Sum256(sealedDocument), File: catalog.FileSize{Stored: uint32(len(sealedDocument))},
		},
		&catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w", Hunt: 1}},
	} {
		if res, err := m.Apply(controller.Encode(c)); err != nil || res.Err != nil {
			t.Fatal(c, err, res.Err)
		}
	}
	return m.State()
}

// sample returns the sections of a cluster whose hunt has one team, with a photo in an object store.
// play may apply further entries to each partition.
func sample(t testing.TB, play ...func(*partition.Machine)) (sections []section) {
	doc, err := document.Parse([]byte(`{"id":"h","clues":[{"id":"a","answers":["yes"]}]}`))
	must(t, err)
	rules, err := doc.Rules(rules.Open)
	must(t, err)
	st := sampleController(t)
	file := partition.Blob{Hash: sha256.Sum256(photo), Team: "red", Size: int64(len(photo)), Location: "s3://old/key"}
	for _, row := range st.Partitions() {
		var b partition.Batch
		b.Add(1, partition.Init(row.ID, row.Range, row.Epoch))
		b.Add(1, partition.InstallHunt("h", 1, 1, fsm.Layout{}, rules.Encode()))
		b.Add(1, game.Encode(&game.CreateTeam{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Team: "red", Key: "k"}, Name: "Red",
		}))
		b.Add(1, partition.AddBlob(fsm.HuntRef{ID: "h", Incarnation: 1}, file,
			partition.BlobUsage{Files: 1, Bytes: 1 << 20}))
		m := partition.New(game.NewHunt)
		_, err := m.Apply(b.Bytes()) // the partition that does not own the team rejects its commands
		must(t, err)
		for _, f := range play {
			f(m)
		}
		sections = append(sections, section{
			Section: backup.Section{
				Kind: backup.Partition, Partition: uint16(row.ID), FirstSlot: uint16(row.Range.First),
				LastSlot: uint16(row.Range.Last),
			},
			content: snapshot(t, m.Freeze()),
		})
	}
	documentSection := backup.Section{Kind: backup.File, Hash: sha256.Sum256(sealedDocument)}
	documentSection.Size = int64(len(sealedDocument))
	return append(sections,
		section{Section: backup.Section{Kind: backup.Controller}, content: snapshot(t, st)},
		section{Section: backup.Section{Kind: backup.Secrets}, content: identity.NewAppSecrets().Backup()},
		section{Section: documentSection, content: sealedDocument},
		section{Section: backup.Section{Kind: backup.File, Hash: file.Hash, Size: file.Size}, content: photo},
	)
}

func encode(t testing.TB, sections []section, to ...backup.Recipient) []byte {
	var b bytes.Buffer
	w, err := backup.NewWriter(&b, backup.Manifest{ID: "b1", Cluster: "old", Started: time.Unix(1, 0)}, to...)
	must(t, err)
	for _, s := range sections {
		err := w.Add(s.Section, func(w io.Writer) error {
			if _, err := w.Write(s.content); err != nil || !s.abandoned {
				return err
			}
			return io.ErrUnexpectedEOF
		})
		if !s.abandoned {
			must(t, err)
		}
	}
	must(t, w.Close())
	return b.Bytes()
}

func source(archive []byte, with ...backup.Identity) Source {
	return Source{Archive: bytes.NewReader(archive), Identities: with, Game: game.NewHunt}
}

func target(path string) Target {
	return Target{
		Path: path, Now: time.Now(), Store: store.Options{Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf},
	}
}

// requireRestored checks that a directory holds all of the sample, and returns the controller's state.
func requireRestored(t *testing.T, path string) *controller.State {
	t.Helper()
	dir, err := store.Open(path, store.Options{Level: uint32(feature.Latest), Existing: true, Segment: 64 << 10})
	must(t, err)
	defer dir.Close()
	id, err := identity.Load(dir)
	must(t, err)
	reapply := func(name string, as fsm.Replica, m raftgroup.Machine) {
		snaps, err := dir.Snapshots(name)
		must(t, err)
		if have, err := raftgroup.Reapply(raftgroup.Config{Machine: m, Snapshots: snaps}); err != nil ||
			!have.HasOnly(as) {
			t.Fatalf("%s: %+v, %v", name, have, err)
		}
	}
	metadata := meta.NewMachine()
	reapply(meta.Name, id.Replica(), metadata)
	var blobs []partition.Blob
	for _, row := range metadata.State().Partitions() {
		m := replica.NewMachine(partition.Config{Game: game.NewHunt})
		reapply(replica.Name(row.ID), row.Target[0].Replica, m)
		blobs = slices.AppendSeq(blobs, m.Blobs())
	}
	registered, err := dir.Replicas()
	if err != nil || len(registered) != 2 || len(blobs) != 1 || blobs[0].Location != "" {
		t.Fatalf("replicas %v (%v), references %v", registered, err, blobs)
	}
	files, _, err := dir.OpenBlobs(1, func(blob.Hash, error) {})
	must(t, err)
	must(t, files.Verify(blobs[0].Hash, blobs[0].Size))
	return metadata.State()
}

func TestRestore(t *testing.T) {
	s := sample(t)
	var withRetries []section
	for _, part := range s { // every section is abandoned once, after more than a frame
		withRetries = append(withRetries, section{
			part.Section, slices.Concat(part.content, make([]byte, 300<<10)), true,
		}, part)
	}
	for _, keep := range []bool{false, true} {
		to := target(filepath.Join(t.TempDir(), "new"))
		to.KeepWebhooks = keep
		r, err := Restore(t.Context(), source(encode(t, withRetries)), to)
		must(t, err)
		want := Summary{
			Manifest: r.Backup.Manifest, Partitions: 2, Hunts: []Hunt{{"h", "open", 1, 1, 1}}, Tokens: 1, Webhooks: 1,
			Files: 1, FileBytes: 5000,
		}
		if !reflect.DeepEqual(*r.Backup, want) {
			t.Errorf("got %+v, want %+v", *r.Backup, want)
		}
		st := requireRestored(t, to.Path)
		if st.Cluster() != r.Cluster || r.Cluster == "old" || len(st.Members()) != 1 || st.Members()[0].ID == "n1" ||
			st.Backups().Origin.Backup != "b1" {
			t.Errorf("cluster %s with %v, from %+v", st.Cluster(), st.Members(), st.Backups().Origin)
		}
		acts := controller.Audit(st, &audit.Query{Limit: 10}).Records
		if len(acts) != 1 || acts[0].Action != "backup.restore" {
			t.Errorf("the audit log is %+v", acts)
		}
		if tokens := st.Tokens(); len(tokens) != 1 || tokens[0].ID != "admin" || keep != (len(st.Webhooks()) == 1) {
			t.Errorf("KeepWebhooks %v: %d webhooks and the tokens %v", keep, len(st.Webhooks()), tokens)
		}
	}
}

// unsyncedFS spares hundreds of restores most of their waiting for the disk.
type unsyncedFS struct{ store.OS }

func (unsyncedFS) SyncDir(string) error { return nil }

func (d unsyncedFS) OpenFile(name string, flag int, perm fs.FileMode) (store.File, error) {
	f, err := d.OS.OpenFile(name, flag, perm)
	return unsyncedFile{f}, err
}

type unsyncedFile struct{ store.File }

func (unsyncedFile) Sync() error { return nil }

// requireRejected checks that neither Verify nor Restore accepts an archive, and that nothing is left.
func requireRejected(t *testing.T, archive []byte, with ...backup.Identity) error {
	t.Helper()
	path := filepath.Join(t.TempDir(), "new")
	_, verified := Verify(t.Context(), source(archive, with...))
	to := target(path)
	to.Store.FS = unsyncedFS{}
	_, restored := Restore(t.Context(), source(archive, with...), to)
	if _, stat := os.Stat(path); verified == nil || restored == nil || !errors.Is(stat, fs.ErrNotExist) {
		t.Fatalf("Verify: %v; Restore: %v; the directory: %v", verified, restored, stat)
	}
	return verified
}

func TestInconsistentArchivesAreRejected(t *testing.T) {
	for want, change := range map[string]func([]section) []section{
		"lacks partition 1":  func(s []section) []section { s[secondPartition].abandoned = true; return s },
		"lacks file":         func(s []section) []section { return s[:photoFile] },
		"lacks the document": func(s []section) []section { return slices.Delete(s, documentFile, documentFile+1) },
		"the same slots":     func(s []section) []section { return slices.Insert(s, 0, s[firstPartition]) },
		"another partition": func(s []section) []section {
			s[firstPartition].content = s[secondPartition].content
			return s
		},
		"partition 0 (slot": func(s []section) []section {
			s[firstPartition].content = s[firstPartition].content[:40]
			return s
		},
		"state does not": func(s []section) []section { s[controllerState].content = []byte("other"); return s },
		"not of cluster": func(s []section) []section {
			s[controllerState].content = snapshot(t, controller.New().State())
			return s
		},
		"a key is missing": func(s []section) []section { s[secrets].content = []byte("{}"); return s },
		"slots overlap": func(s []section) []section {
			var b partition.Batch
			b.Add(1, partition.Init(2, fsm.Range{Last: 9}, 1))
			m := partition.New(game.NewHunt)
			_, err := m.Apply(b.Bytes())
			must(t, err)
			return slices.Insert(s, 0, section{
				Section: backup.Section{Kind: backup.Partition, Partition: 2, LastSlot: 9},
				content: snapshot(t, m.Freeze()),
			})
		},
	} {
		if err := requireRejected(t, encode(t, change(sample(t)))); !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestRestoreFromAStream breaks a stream off after its files, and then repeats it.
func TestRestoreFromAStream(t *testing.T) {
	erased := section{content: []byte("erased")}
	erased.Section = backup.Section{Kind: backup.File, Hash: sha256.Sum256(erased.content), Size: 6}
	archive := encode(t, slices.Insert(sample(t), 0, erased))
	to := target(t.TempDir())

	broken := io.MultiReader(bytes.NewReader(archive[:len(archive)-1]), iotest.ErrReader(os.ErrDeadlineExceeded))
	for _, stream := range []io.Reader{broken, strings.NewReader("no backup")} {
		_, restored := Restore(t.Context(), Source{Archive: stream, Game: game.NewHunt}, to)
		if _, opened := store.Open(to.Path, store.Options{}); !errors.Is(opened, store.ErrIncomplete) {
			t.Fatalf("Restore: %v; Open: %v", restored, opened)
		}
	}

	_, err := Restore(t.Context(), Source{Archive: bytes.NewBuffer(archive), Game: game.NewHunt}, to)
	must(t, err)
	requireRestored(t, to.Path)
	for _, dir := range []string{"blobs", "documents"} {
		if files, _ := os.ReadDir(filepath.Join(to.Path, dir)); len(files) != 1 {
			t.Errorf("%s has %v", dir, files)
		}
	}
}

func TestMissingFileIsReported(t *testing.T) {
	s := sample(t)
	s[photoFile].Kind, s[photoFile].content = backup.MissingFile, nil
	r, err := Restore(t.Context(), source(encode(t, s)), target(t.TempDir()))
	if err != nil || len(r.Backup.MissingFiles) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestDamagedArchivesAreRejected(t *testing.T) {
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	rng := rand.New(rand.NewPCG(1, 2))
	for _, archive := range [][]byte{encode(t, sample(t)), encode(t, sample(t), key.Recipient())} {
		_, err := Verify(t.Context(), source(archive, key))
		must(t, err)
		for range 200 {
			flipped := slices.Clone(archive)
			flipped[rng.IntN(len(flipped))] ^= 1 << rng.IntN(8)
			for _, damaged := range [][]byte{flipped, archive[:rng.IntN(len(archive))]} {
				err := requireRejected(t, damaged, key)
				if !errors.Is(err, backup.ErrCorrupt) && !errors.Is(err, backup.ErrEncrypted) {
					t.Fatalf("corruption is reported as %v", err)
				}
			}
		}
	}
}

func TestOccupiedDirectoryIsRejected(t *testing.T) {
	archive, restored, foreign := encode(t, sample(t)), t.TempDir(), t.TempDir()
	first, err := Restore(t.Context(), source(archive), target(restored))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(foreign, "notes"), nil, 0o600))
	for _, path := range []string{restored, foreign} {
		if _, err := Restore(t.Context(), source(archive), target(path)); !errors.Is(err, store.ErrForeign) {
			t.Errorf("got %v", err)
		}
	}
	if entries, _ := os.ReadDir(foreign); len(entries) != 1 || requireRestored(t, restored).Cluster() != first.Cluster {
		t.Errorf("a directory was changed; the foreign one has %v", entries)
	}
}

// cuttingFS cuts the power before a given operation on a name or directory.
type cuttingFS struct {
	*crashfs.FS
	left atomic.Int64
}

func (f *cuttingFS) step() {
	if f.left.Add(-1) == 0 {
		f.Cut()
	}
}

func (f *cuttingFS) SyncDir(name string) error    { f.step(); return f.FS.SyncDir(name) }
func (f *cuttingFS) Rename(from, to string) error { f.step(); return f.FS.Rename(from, to) }

// MkdirAll creates at most one directory here. Unlike that of crashfs, it can be undone.
func (f *cuttingFS) MkdirAll(name string, perm fs.FileMode) error {
	if _, err := os.Stat(name); err == nil {
		return nil
	}
	return f.Mkdir(name, perm)
}

func (f *cuttingFS) OpenFile(name string, flag int, perm fs.FileMode) (store.File, error) {
	f.step()
	return f.FS.OpenFile(name, flag, perm)
}

// TestPowerLossAtEveryStep requires that a directory is untouched, marked as incomplete or fully
// restored, and that a second restore then succeeds.
func TestPowerLossAtEveryStep(t *testing.T) {
	archive, incomplete := encode(t, sample(t)), 0
	for step, cut := int64(1), true; cut; step++ {
		disk, to := &cuttingFS{FS: crashfs.New(t.TempDir())}, target(t.TempDir())
		disk.left.Store(step)
		to.Store.FS = disk
		_, err := Restore(t.Context(), source(archive), to)
		must(t, err)
		cut = disk.left.Load() <= 0
		disk.Cut() // also after the restore has returned
		_, err = disk.Restore(step%2 == 0, rand.New(rand.NewPCG(uint64(step), 0)))
		must(t, err)

		finished := false
		if !store.Empty(to.Path) {
			dir, err := store.Open(to.Path, store.Options{Level: uint32(feature.Latest)})
			if finished = err == nil; finished {
				must(t, dir.Close())
			} else if errors.Is(err, store.ErrIncomplete) {
				incomplete++
			} else {
				t.Fatalf("step %d: %v", step, err)
			}
		}
		if !finished && !cut {
			t.Fatal("a completed restore is not durable")
		} else if !finished {
			_, err := Restore(t.Context(), source(archive), target(to.Path))
			must(t, err)
		}
		requireRestored(t, to.Path)
	}
	if incomplete < 20 {
		t.Errorf("only %d steps left an incomplete directory", incomplete)
	}
}
