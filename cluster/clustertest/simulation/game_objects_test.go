//go:build full

package simulation

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/store/blob"
)

// bucket is an object store in memory. It lists keys in descending order, and shows an object while it is written.
type bucket struct {
	objects  sync.Map
	listings atomic.Int32
	locked   atomic.Bool // Delete leaves the object as an old version
	down     atomic.Bool // DeleteRetained gets no response
	// transfer, if set, runs during each Put, and may delay it or make it fail.
	transfer func(ctx context.Context, key string) error
}

func (*bucket) URL() string { return "s3://bucket" }

func (b *bucket) Put(ctx context.Context, key string, content io.ReadSeeker, size int64) error {
	b.objects.Store(key, []byte{})
	if b.transfer != nil {
		if err := b.transfer(ctx, key); err != nil {
			return err
		}
	}

	content.Seek(0, io.SeekStart)
	data, err := io.ReadAll(content)
	if _, exists := b.objects.Load(key); exists {
		b.objects.Store(key, data)
	}
	return err
}

func (b *bucket) Stat(_ context.Context, key string) (int64, error) {
	data, ok := b.objects.Load(key)
	if !ok {
		return 0, fs.ErrNotExist
	}
	return int64(len(data.([]byte))), nil
}

func (b *bucket) Get(_ context.Context, key string, to io.Writer) error {
	data, ok := b.objects.Load(key)
	if !ok {
		return fs.ErrNotExist
	}
	_, err := to.Write(data.([]byte))
	return err
}

func (b *bucket) Delete(_ context.Context, key string) error {
	if b.locked.Load() {
		return blob.ErrRetained
	}
	b.objects.Delete(key)
	return nil
}

func (b *bucket) DeleteRetained(context.Context) error {
	if b.down.Load() {
		return errors.New("the store is down")
	}
	if b.locked.Load() {
		return blob.ErrRetained
	}
	return nil
}

func (b *bucket) Retention() string {
	if b.locked.Load() {
		return "it is locked"
	}
	return ""
}

func (b *bucket) keys() (keys []string) {
	for key := range b.objects.Range {
		keys = append(keys, key.(string))
	}
	slices.Sort(keys)
	return keys
}

func (b *bucket) List(_ context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		b.listings.Add(1)
		for _, key := range slices.Backward(b.keys()) {
			if strings.HasPrefix(key, prefix) && !yield(key, nil) {
				return
			}
		}
	}
}

func TestObjectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &bucket{}
		stores := map[string]*bucket{"n0": objects, "n1": objects}
		s := newSimTuned(t, 2, 2, func(sn *simNode, c *cluster.Config) {
			if b := stores[sn.name]; b != nil {
				c.Objects = b
			}
		})
		defer s.close()
		const teams = 6 // in both partitions
		s.create(teams)
		photo := s.photos(300, 0)[0]
		for i := range teams {
			s.do("upload", func(ctx context.Context) error { return s.live(i).uploadPhoto(ctx, "h", team(i), photo) })
		}
		s.readable([][]byte{photo})
		referenced := objects.keys()
		if len(referenced) != teams || s.holds(0, photo) || s.holds(1, photo) {
			t.Fatalf("the bucket has %v, and the replicas should have nothing", referenced)
		}

		// Leaders that crash during uploads leave objects that only a listing finds.
		objects.objects.Store("other-cluster/0000/file", []byte{})
		for _, slot := range []string{"0000", "7fff", "8000", "ffff"} {
			objects.objects.Store(s.live(0).Cluster()+"/"+slot+"/failed-upload", []byte{})
		}
		s.stopNodes()
		s.start(0)
		s.start(1)
		time.Sleep(collectionTime + time.Minute)
		got, want := objects.keys(), slices.Sorted(slices.Values(append(referenced, "other-cluster/0000/file")))
		if !slices.Equal(got, want) {
			t.Errorf("after collection the bucket has %v, want %v", got, want)
		}

		// A node with other settings must fail the uploads that it could not read back.
		stores["n3"] = &bucket{}
		for _, i := range []int{s.another(0), s.another(0)} {
			if _, err := s.live(i).download(t.Context(),
				"h", clustertest.MediaID(photo)); fsm.KindOf(err) != fsm.Unavailable {
				t.Errorf("a download through node %d: %v", i, err)
			}
			if err := s.live(i).uploadPhoto(t.Context(), "h", team(0), photo); err == nil {
				t.Errorf("node %d acknowledged an upload", i)
			}
		}
	})
}

// newBucketSim returns one node that has listed its bucket, and unloads a hunt after ten seconds.
func newBucketSim(t *testing.T, objects *bucket) *sim {
	s := newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) {
		c.Attach = attachDefault
		c.UnloadAfter = 10 * time.Second
		c.Objects = objects
		c.Stores = []cluster.ExternalStore{
			{Use: cluster.StoreMedia, URL: objects.URL(), Check: func(context.Context) error { return nil }},
		}
	})
	s.until("the bucket is listed", func() bool { return objects.listings.Load() > 0 })
	return s
}

func TestObjectsOfAnUnloadedHuntAreCollectedWithoutListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &bucket{}
		s := newBucketSim(t, objects)
		defer s.close()
		h := s.create(1)
		s.photos(1, 0)
		s.awaitUnloaded(h)
		time.Sleep(collectionTime)
		if len(objects.keys()) != 1 {
			t.Fatal("the photo of an unloaded hunt was collected")
		}

		s.do("delete the hunt", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, h.ID) })
		time.Sleep(collectionTime)
		if keys, listings := objects.keys(), objects.listings.Load(); len(keys) > 0 || listings != 1 {
			t.Errorf("after %d listings the bucket has %v", listings, keys)
		}
	})
}

func TestSlowObjectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams, slots = 12, 8
		var puts, running atomic.Int32
		objects := &bucket{transfer: func(ctx context.Context, _ string) error {
			if running.Add(1) > slots {
				t.Error("too many files are sent at a time")
			}
			defer running.Add(-1)

			// One transfer outlasts the grace period, during which its object has no reference.
			if puts.Add(1) == teams {
				delay.Sleep(ctx, collectionTime)
			}
			delay.Sleep(ctx, time.Minute)
			return ctx.Err()
		}}
		s := newBucketSim(t, objects)
		defer s.close()
		s.create(teams)

		// The first phone has given up, and sends its photo a second time.
		photo := clustertest.Photo(rand.New(rand.NewPCG(1, 1)), 1)
		var phones sync.WaitGroup
		for i := range teams + 1 {
			phones.Go(func() {
				if err := s.live(0).uploadPhoto(t.Context(), "h", team(i%teams), photo); err != nil {
					t.Errorf("upload %d: %v", i, err)
				}
			})
			time.Sleep(time.Second)
		}
		s.until("the status reports it", func() bool { return s.warns(0, "store_slow") })
		phones.Wait()
		if puts.Load() != teams || len(objects.keys()) != teams {
			t.Errorf("%d transfers have left %d objects", puts.Load(), len(objects.keys()))
		}
	})
}

func TestFailingObjectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failures := []error{os.ErrDeadlineExceeded, errors.New("connection reset"), nil}
		var tried []string
		objects := &bucket{transfer: func(_ context.Context, key string) error {
			tried = append(tried, key)
			return failures[len(tried)-1]
		}}
		s := newBucketSim(t, objects)
		defer s.close()
		s.create(3)

		var photos [][]byte
		upload := func(wantAttempts int, onReplica bool) {
			t.Helper()
			photo := clustertest.Photo(rand.New(rand.NewPCG(1, uint64(len(photos)))), 1)
			err := s.live(0).uploadPhoto(t.Context(), "h", team(len(photos)), photo)
			if err != nil || len(tried) != wantAttempts || s.holds(0, photo) != onReplica {
				t.Fatalf("photo %d: %v after %d attempts; the replica has it: %t",
					len(photos), err, len(tried), s.holds(0, photo))
			}
			photos = append(photos, photo)
		}

		// The replica keeps the photo for which the store stalls. The next photo does not wait for the store.
		upload(1, true)
		s.until("the status reports it", func() bool { return s.warns(0, "store_failing") })
		upload(1, true)

		// The store removes what a broken request has written only after the next request has succeeded.
		time.Sleep(5 * time.Minute)
		upload(3, false)
		objects.objects.Delete(tried[1])
		s.until("the warning has gone", func() bool { return !s.warns(0, "store_failing") })
		s.crash(0) // empties the cache
		s.start(0)
		s.readable(photos)
	})
}

func TestOneHuntCannotFillTheUploadQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var flooding atomic.Bool
		objects := &bucket{transfer: func(ctx context.Context, _ string) error {
			if flooding.Load() {
				delay.Sleep(ctx, time.Minute)
			}
			return ctx.Err()
		}}
		s := newBucketSim(t, objects)
		defer s.close()
		const teams = 16
		s.create(teams)
		s.createFrom(strings.Replace(simHunt, `"id":"h"`, `"id":"other"`, 1), 1)

		flooding.Store(true)
		photo := clustertest.Photo(rand.New(rand.NewPCG(1, 1)), 1)
		var flood sync.WaitGroup
		defer flood.Wait()
		for i := range teams {
			flood.Go(func() {
				if err := s.live(0).uploadPhoto(t.Context(), "h", team(i), photo); err != nil {
					t.Errorf("upload %d: %v", i, err)
				}
			})
		}
		time.Sleep(5 * time.Second)
		flooding.Store(false)

		began := time.Now()
		err := s.live(0).uploadPhoto(t.Context(), "other", team(0), photo)
		if took := time.Since(began); err != nil || took > 5*time.Second {
			t.Errorf("the other hunt's upload took %v: %v", took, err)
		}
	})
}

// An object that appears after the new partition has listed its slots is known only to the old one.
func TestObjectsOfUploadsThatOutlastASplit(t *testing.T) {
	for _, outcome := range []string{"the response is lost", "the hunt is deleted"} {
		t.Run(outcome, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				objects := &bucket{}
				s := newBucketSim(t, objects)
				defer s.close()
				s.create(8)

				var first atomic.Pointer[string]
				resume := make(chan error)
				objects.transfer = func(_ context.Context, key string) error {
					if !first.CompareAndSwap(nil, &key) {
						return nil
					}
					objects.objects.Delete(key)
					defer objects.objects.Store(key, []byte{})
					return <-resume
				}
				var phone sync.WaitGroup
				phone.Go(func() { _ = s.live(0).uploadPhoto(t.Context(), "h", teamIn(true), randomPhoto()) })
				s.until("the transfer has begun", func() bool { return first.Load() != nil })

				s.split(0)
				failure := errors.New("connection reset")
				if outcome == "the hunt is deleted" {
					s.do("delete the hunt", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, "h") })
					failure = nil
				}
				time.Sleep(3 * time.Minute)
				resume <- failure
				phone.Wait()

				time.Sleep(collectionTime)
				if slices.Contains(objects.keys(), *first.Load()) {
					t.Error("the object remains")
				}
			})
		})
	}
}
