package repository

import (
	"fmt"
	"testing"
)

// leave moves a leader to a new branch, and stores its fork.
func (l *leader) leave(parent, rival Result) {
	conf := l.repo.conf
	conf.Branch = NewBranch("C", "new")
	conf.Fork = Fork{Parent: parent.Name.String(), Rival: rival.Name.String()}
	l.repo, _ = New(conf)
	w, err := l.repo.Begin(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	w.Close()
}

// requireHistories compares the states in the backups of each history.
func (b *bucket) requireHistories(want string) {
	b.t.Helper()
	histories, err := List(b.t.Context(), &link{bucket: b})
	got := make([][]string, len(histories))
	for i, h := range histories {
		for _, name := range h.Backups {
			d, _ := b.read(name)
			got[i] = append(got[i], d.state)
		}
	}
	if err != nil || fmt.Sprint(got) != want {
		b.t.Errorf("the histories are %v (%v), want %s", got, err, want)
	}
}

func TestForkKeepsBothHistories(t *testing.T) {
	b := newBucket(t)
	common := b.elect().mustBackUp(with("common"))
	rival := b.elect().mustBackUp(with("clone"))

	original := b.elect()
	original.leave(common, rival)
	b.requireHistories("[[common clone] [common]]")
	original.mustBackUp(with("original"))
	_ = original.pruneAll()

	clone := b.elect()
	clone.mustBackUp(with("clone2"))
	_ = clone.pruneAll()
	b.requireHistories("[[common clone2] [common original]]")
}

// TestSimultaneousBackupsAreAFork lets each of two servers write before it has seen the other's manifest.
func TestSimultaneousBackupsAreAFork(t *testing.T) {
	for _, sameTerm := range []bool{false, true} {
		b := newBucket(t)
		b.elect().mustBackUp(with("common"))
		announced := b.announced
		rival := b.elect().mustBackUp(with("original"))
		hidden := b.objects[rival.Name.String()]
		delete(b.objects, rival.Name.String())

		if sameTerm {
			b.term.Store(1)
			b.announced = announced
		}
		clone := b.elect()
		own := clone.mustBackUp(with("clone"))
		b.objects[rival.Name.String()] = hidden

		// With a lower term, the original's manifest looks like that of a deposed leader until either server notices.
		if sameTerm {
			b.requireHistories("[[common original] [common clone]]")
		}
		clone.leave(own, rival)
		b.requireHistories("[[common original] [common clone]]")
	}
}

func TestFullStoreRecovers(t *testing.T) {
	var photos []string
	for i := range 30 {
		photos = append(photos, randomText(byte(i), 10_000))
	}

	for _, newLeader := range []bool{false, true} {
		b := newBucket(t)
		b.capacity = 100_000
		l := b.elect()
		l.mustBackUp(with("before", "kept"))

		// While the photos are wanted, those that fit stay, so that they are not sent with every attempt.
		for range 2 * fullAfter {
			if _, err := l.backUp(with("with photos", photos...)); err == nil || b.used() < 80_000 {
				t.Fatalf("the store has %d bytes: %v", b.used(), err)
			}
			b.restoreAll("while the store is full")
		}

		if newLeader {
			l = b.elect()
		}
		fits := with(randomText(99, 50_000), "kept")
		for range fullAfter {
			_, _ = l.backUp(fits)
		}
		l.mustBackUp(fits)
		b.restoreAll("after the deletion of the photos")
	}
}

func TestGraduallyFilledStoreRecovers(t *testing.T) {
	b := newBucket(t)
	l := b.elect()
	before := l.mustBackUp(with(randomText(0, 5000)))
	var photos []string
	for i := range byte(4) {
		photos = append(photos, randomText(100+i, 20_000))
		l.mustBackUp(with(randomText(1+i, 5000), photos...))
	}
	b.capacity = b.used()
	attempt := func(d data) (err error) {
		for range fullAfter + 1 {
			if _, err = l.backUp(d); err == nil {
				break
			}
		}
		return err
	}

	if attempt(with(randomText(10, 5000), photos...)) == nil || len(b.restoreAll("with the photos")) != 5 {
		t.Fatal("backups were given up, although the data has not shrunk")
	}
	for i := range byte(8) {
		if err := attempt(with(randomText(20+i, 5000))); err != nil || b.restoreAll("without them")[0] != before.Name {
			t.Fatalf("backup %d has failed, or the backup from before the photos is gone: %v", i, err)
		}
	}
}
