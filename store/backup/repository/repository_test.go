package repository

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"cairn/store/backup"
)

// bucket is a store in memory, with the cluster that writes to it.
type bucket struct {
	t          *testing.T
	term       atomic.Uint64
	identities []backup.Identity
	recipients []string

	mu        sync.Mutex
	objects   map[string][]byte
	written   map[string]data // by the id of each backup that was begun
	announced uint64
	capacity  int // in bytes, or 0 for no limit
}

func newBucket(t *testing.T) *bucket {
	return &bucket{t: t, objects: map[string][]byte{}, written: map[string]data{}}
}

func (b *bucket) encrypt() {
	identity, _ := age.GenerateHybridIdentity()
	b.identities = append(b.identities, identity)
	b.recipients = []string{identity.Recipient().String()}
}

// unreadable is the content of an object whose damage the store itself has noticed.
const unreadable = "unreadable"

// fault stands between a client and the bucket. It may call do at any time, or never.
type fault func(do func()) error

// link is one client's Store.
type link struct {
	*bucket
	fault fault // may be nil
}

func (l *link) request(f func()) error {
	do := func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		f()
	}
	if l.fault != nil {
		return l.fault(do)
	}
	do()
	return nil
}

func (l *link) Put(_ context.Context, name string, content io.ReadSeeker, _ int64) error {
	stored, _ := io.ReadAll(content)
	var full error
	err := l.request(func() {
		if l.capacity > 0 && l.used()+len(stored) > l.capacity {
			full = syscall.ENOSPC
			return
		}
		l.objects[name] = stored
	})
	if err != nil {
		return err
	}
	return full
}

func (b *bucket) used() (size int) {
	for _, stored := range b.objects {
		size += len(stored)
	}
	return size
}

func (b *bucket) announce(_ context.Context, _ string, sequence uint64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if sequence < b.announced {
		return errors.New("overtaken")
	}
	b.announced = sequence
	return nil
}

func (l *link) Get(_ context.Context, name string, to io.Writer) error {
	var stored []byte
	if err := l.request(func() { stored = l.objects[name] }); err != nil {
		return err
	} else if stored == nil {
		return fs.ErrNotExist
	} else if string(stored) == unreadable {
		return errors.New("internal error")
	}
	_, err := to.Write(stored)
	return err
}

func (l *link) Delete(_ context.Context, name string) error {
	return l.request(func() { delete(l.objects, name) })
}

func (l *link) List(_ context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		var names []string
		if err := l.request(func() { names = slices.Collect(maps.Keys(l.objects)) }); err != nil {
			yield("", err)
			return
		}
		for _, name := range names {
			if strings.HasPrefix(name, prefix) && !yield(name, nil) {
				return
			}
		}
	}
}

// data is the content of a backup.
type data struct {
	state string
	files []string // sorted
}

func with(state string, files ...string) data {
	return data{state, slices.Sorted(slices.Values(files))}
}

func randomText(seed byte, size int) string {
	text := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(text)
	return string(text)
}

type leader struct {
	*link
	repo *Repository
}

// elect begins a term, which deposes all earlier leaders.
func (b *bucket) elect() *leader {
	term := b.term.Add(1)
	l := &leader{link: &link{bucket: b}}
	confirm := func(context.Context, Contents) error {
		if b.term.Load() != term {
			return errors.New("deposed")
		}
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	var err error
	l.repo, err = New(Config{
		Store: l.link, Branch: "C", Secret: []byte("secret"), Recipients: b.recipients,
		Term: term, Writer: fmt.Sprint("w", term), Confirm: confirm, Announce: b.announce, Announced: b.announced,
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return l
}

func text(s string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, s)
		return err
	}
}

func fileSection(content string) backup.Section {
	return backup.Section{Kind: backup.File, Hash: sha256.Sum256([]byte(content)), Size: int64(len(content))}
}

func (l *leader) backUp(d data) (Result, error) {
	l.mu.Lock()
	id := fmt.Sprint("b", len(l.written))
	l.written[id] = d
	l.mu.Unlock()

	w, err := l.repo.Begin(l.t.Context())
	if err != nil {
		return Result{}, err
	}
	defer w.Close()

	err = errors.Join(
		w.Add(backup.Section{Kind: backup.Controller}, text(d.state)),
		w.Add(backup.Section{Kind: backup.Secrets}, text("keys")),
	)
	for _, file := range d.files {
		if err == nil && !w.Reuse(fileSection(file)) {
			err = w.Add(fileSection(file), text(file))
		}
	}
	if err != nil {
		return Result{}, err
	}
	description := Description{Manifest: backup.Manifest{ID: id, Cluster: "C", Level: 1, Version: "1.2.0"}}
	return w.Commit(description, func([sha256.Size]byte) bool { return true })
}

func (l *leader) mustBackUp(d data) Result {
	l.t.Helper()
	result, err := l.backUp(d)
	if err != nil {
		l.t.Fatal(err)
	}
	return result
}

// pruneAll lets every backup expire.
func (l *leader) pruneAll() error {
	policy := func(all []Description) []bool { return slices.Repeat([]bool{true}, len(all)) }
	_, err := l.repo.Prune(l.t.Context(), policy)
	return err
}

func (l *leader) verify() {
	l.t.Helper()
	objects, err := l.repo.Objects(l.t.Context())
	for i := 0; i < len(objects) && err == nil; i++ {
		_, err = l.repo.Verify(l.t.Context(), objects[i])
	}
	if err != nil {
		l.t.Fatal(err)
	}
}

func (b *bucket) read(name Name) (d data, _ error) {
	stored, err := Open(b.t.Context(), &link{bucket: b}, name, anyLevel, b.identities...)
	if err != nil {
		return d, err
	}

	for r := stored.Read(b.t.Context(), func(backup.Section) bool { return true }); ; {
		section, err := r.Next()
		if err == io.EOF {
			return with(d.state, d.files...), nil
		} else if err != nil {
			return d, err
		}

		content, err := io.ReadAll(r) // Next repeats an error that ends the backup
		if section.Kind == backup.Controller {
			d.state = string(content)
		} else if section.Kind == backup.File && err == nil {
			d.files = append(d.files, string(content))
		}
	}
}

// restoreAll requires that there is a backup, and that each listed backup has what was written. It returns their names.
func (b *bucket) restoreAll(when string) []Name {
	b.t.Helper()
	all, err := List(b.t.Context(), &link{bucket: b})
	if err != nil || len(all) != 1 {
		b.t.Fatalf("%s: the backups are %v: %v", when, all, err)
	}
	for _, name := range all[0].Backups {
		if got, err := b.read(name); err != nil || !reflect.DeepEqual(got, b.written[name.ID]) {
			b.t.Fatalf("%s: %v has %.20q, want %.20q: %v", when, name, got, b.written[name.ID], err)
		}
	}
	return all[0].Backups
}

// requireNoGarbage lets a new leader take a backup without files and prune, which must leave nothing else.
func (b *bucket) requireNoGarbage(when string) {
	b.t.Helper()
	l := b.elect()
	l.mustBackUp(with("last"))
	const parts = 5 // the manifest, a list, the index, the state and the secrets
	if err := l.pruneAll(); err != nil || len(b.objects) != parts {
		b.t.Fatalf("%s: %d objects remain: %v", when, len(b.objects), err)
	}
	b.restoreAll(when)
}

func TestUnchangedContentIsStoredOnce(t *testing.T) {
	b := newBucket(t)
	b.encrypt()
	state, photo, video := randomText(1, 2<<20), randomText(2, 1000), randomText(3, 2*pieceSize+1)
	first := b.elect().mustBackUp(with(state, photo, video, ""))

	// Another leader has only the store and the public key. An insertion shifts the rest of the state.
	second := b.elect().mustBackUp(with(state[:1000]+"a guess"+state[1000:], photo, video, ""))
	if first.Sent < 6<<20 || second.Sent > maxChunk {
		t.Errorf("the backups have sent %d and %d bytes", first.Sent, second.Sent)
	}
	b.restoreAll("with the identity")

	hash := fileSection(photo).Hash
	for name, stored := range b.objects {
		if strings.Contains(name, fmt.Sprintf("%x", hash[:8])) || bytes.Contains(stored, hash[:8]) ||
			bytes.Contains(stored, []byte(photo[:16])) || bytes.Contains(stored, []byte(state[:16])) {
			t.Errorf("%s reveals content", name)
		}
	}
}

func TestAnotherRecipientGetsEverything(t *testing.T) {
	b := newBucket(t)
	b.encrypt()
	old := b.elect().mustBackUp(with("state", "photo"))

	b.identities = nil
	b.encrypt()
	current := b.elect().mustBackUp(with("state", "photo"))

	if got, err := b.read(current.Name); err != nil || len(got.files) != 1 {
		t.Errorf("with the new key: %q, %v", got, err)
	}
	if _, err := b.read(old.Name); !errors.Is(err, backup.ErrEncrypted) {
		t.Errorf("the old backup with the new key: %v", err)
	}
}

func TestFailedSourcesAreAbandoned(t *testing.T) {
	b := newBucket(t)
	l := b.elect()
	w, _ := l.repo.Begin(t.Context())
	truncated := func(w io.Writer) error { return errors.Join(text("half")(w), io.ErrUnexpectedEOF) }

	for _, err := range []error{
		w.Add(fileSection("photo"), text("other")), w.Add(backup.Section{Kind: backup.Controller}, truncated),
	} {
		if !errors.Is(err, backup.ErrAbandoned) {
			t.Errorf("got %v", err)
		}
	}
	w.Close()

	l.mustBackUp(with("state", "photo"))
	b.restoreAll("afterward")
}

// TestEveryDamagedObjectIsReplaced damages each object and manifest in turn, and lets the same or a new leader find it.
func TestEveryDamagedObjectIsReplaced(t *testing.T) {
	d := with("state", "photo", "video")
	for kind, damage := range map[string]func(map[string][]byte, string){
		"deleted":    func(objects map[string][]byte, name string) { delete(objects, name) },
		"flipped":    func(objects map[string][]byte, name string) { objects[name][0] ^= 1 },
		"unreadable": func(objects map[string][]byte, name string) { objects[name] = []byte(unreadable) },
		"truncated":  func(objects map[string][]byte, name string) { objects[name] = []byte{} },
	} {
		const stored = 8 // two manifests, which share six objects
		for i := range 2 * stored {
			b := newBucket(t)
			b.encrypt()
			l := b.elect()
			oldest := l.mustBackUp(d)
			l.mustBackUp(d)
			name := slices.Sorted(maps.Keys(b.objects))[i%stored]
			isObject := !strings.HasSuffix(name, Extension)
			isList := name == splitNames(l.repo.newest.Lists)[0].path("C")

			damage(b.objects, name)
			if got, err := b.read(oldest.Name); isObject && !isCorrupt(err) && len(got.files) != 1 {
				t.Fatalf("with %s %s, a restore gives %q, %v", name, kind, got, err)
			}

			newLeader := i >= stored
			if newLeader {
				l = b.elect()
			}
			l.verify()
			leavesTrace := isObject || kind != "deleted"
			if leavesTrace && (l.repo.Damaged() != 1 || !errors.Is(l.pruneAll(), ErrNeedsBackup)) {
				t.Fatalf("%s was %s without notice", name, kind)
			}

			// A manifest is never written twice, and only the leader that has written a list still knows its content.
			l.mustBackUp(d)
			if !isObject || (isList && newLeader) {
				_ = l.pruneAll()
			}
			b.restoreAll(name + " was " + kind)
			if l.repo.Damaged() != 0 {
				t.Errorf("%s still counts as damaged", name)
			}
		}
	}
}

var errDown = errors.New("the store is down")

// from returns a fault that begins after some requests, and a function that reports whether it has begun.
func from(step int, f fault) (_ fault, reached func() bool) {
	var requests atomic.Int64
	return func(do func()) error {
		if requests.Add(1) > int64(step) {
			return f(do)
		}
		do()
		return nil
	}, func() bool { return requests.Load() > int64(step) }
}

// TestOutageAtEachStep fails all requests from one step of a backup and a pruning on. The failed requests take effect
// never, at once, or only after the same or a new leader has gone on.
func TestOutageAtEachStep(t *testing.T) { synctest.Test(t, testOutageAtEachStep) }

func testOutageAtEachStep(t *testing.T) {
	const never = -1
	for _, newLeader := range []bool{false, true} {
		for effectAfter := never; effectAfter <= 3; effectAfter++ {
			for step, reached := 0, func() bool { return true }; reached(); step++ {
				when := fmt.Sprintf("step %d, effect after %d, new leader %v", step, effectAfter, newLeader)
				b := newBucket(t)
				l := b.elect()
				l.mustBackUp(with("1", "kept", "returns"))

				delayed := make(chan func(), 100)
				l.fault, reached = from(step, func(do func()) error {
					delayed <- do
					return errDown
				})
				_, _ = l.backUp(with("2", "kept", "new"))
				_ = l.pruneAll()
				l.fault = nil
				if newLeader {
					l = b.elect()
				}

				prune := func() { _ = l.pruneAll() }
				for i, next := range []func(){prune, func() { l.mustBackUp(with("3", "returns")) }, prune, prune} {
					for i == effectAfter && len(delayed) > 0 {
						(<-delayed)()
					}
					b.restoreAll(when)
					next()
				}
				b.requireNoGarbage(when)
			}
		}
	}
}

// TestSeveralLeadersAtOnce lets three leaders write and prune, and passes their requests one at a time, in a random
// order with long pauses. After every request, all listed backups must be intact.
func TestSeveralLeadersAtOnce(t *testing.T) {
	for seed := range uint64(150) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			b := newBucket(t)
			b.elect().mustBackUp(with("first", "a", "b"))

			var turns []chan struct{}
			run := func(turn chan struct{}, requests int) {
				for range requests {
					synctest.Wait()
					select {
					case turn <- struct{}{}:
						synctest.Wait()
						b.restoreAll(fmt.Sprint("seed ", seed))
					default: // that leader has finished
						return
					}
				}
			}

			for i := range 3 {
				l, turn := b.elect(), make(chan struct{})
				defer close(turn)
				l.fault = func(do func()) error {
					<-turn
					do()
					return nil
				}
				files := []string{"a", "b"}[random.IntN(2):][:1]
				go func() {
					if seed%2 == 0 {
						_ = l.pruneAll()
					}
					_, _ = l.backUp(with(fmt.Sprint(i), files...))
					_ = l.pruneAll()
				}()

				turns = append(turns, turn)
				run(turn, random.IntN(30))
				run(turns[random.IntN(len(turns))], random.IntN(30))
			}
			for _, i := range random.Perm(len(turns)) {
				run(turns[i], 100)
			}
			b.requireNoGarbage(fmt.Sprint("seed ", seed))
		})
	}
}

// Amazon S3 responds with 503 while it scales, and asks for a backoff ("Performance design patterns for Amazon S3").
func TestBusyStoreIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBucket(t)
		l := b.elect()
		w, _ := l.repo.Begin(t.Context())
		defer w.Close()

		busyUntil := time.Now().Add(2500 * time.Millisecond)
		l.fault = func(do func()) error {
			if time.Now().Before(busyUntil) {
				return errDown
			}
			do()
			return nil
		}
		if err := errors.Join(w.Add(fileSection("photo"), text("photo")), w.flush()); err != nil {
			t.Error(err)
		}
	})
}

func TestFirstBackupIsResumed(t *testing.T) {
	b := newBucket(t)
	video := randomText(1, 100_000)
	w, _ := b.elect().repo.Begin(t.Context())
	if err := errors.Join(w.Add(fileSection(video), text(video)), w.flush()); err != nil {
		t.Fatal(err)
	}
	w.Close()

	next := b.elect()
	if err := next.pruneAll(); err != nil {
		t.Fatal(err)
	}
	if result := next.mustBackUp(with("state", video)); result.Sent > 10_000 {
		t.Errorf("the next leader has sent %d bytes", result.Sent)
	}
	b.restoreAll("afterward")
}

func TestExpiryIsNoDamage(t *testing.T) {
	b := newBucket(t)
	l := b.elect()
	old, err := Open(t.Context(), l.link, l.mustBackUp(with("state", "idle hunt")).Name, anyLevel)
	l.mustBackUp(with("state", "the same hunt, played again"))
	if err := errors.Join(err, l.pruneAll()); err != nil {
		t.Fatal(err)
	}

	for r := old.Read(t.Context(), func(backup.Section) bool { return true }); err == nil; {
		_, err = r.Next()
	}
	if !errors.Is(err, ErrExpired) {
		t.Errorf("the backup ends with %v", err)
	}
}

func FuzzDecodeIndex(f *testing.F) {
	f.Add([]byte{1, byte(backup.Controller), 1, 1, byte(backup.Secrets), 1}, uint8(2))
	f.Fuzz(func(t *testing.T, index []byte, names uint8) {
		if _, err := decodeIndex(index, make([]ObjectName, names)); err != nil && !isCorrupt(err) {
			t.Error(err)
		}
	})
}
