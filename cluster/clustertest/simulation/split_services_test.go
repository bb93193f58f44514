//go:build full

package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/webhook"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/store"
)

// splitGate is a log handler that can hold a split between its first two steps, when no partition
// owns the upper slots.
type splitGate struct {
	slog.Handler
	held *atomic.Pointer[chan struct{}] // receives when the split has begun, and sends when it may continue
}

func newSplitGate() splitGate {
	return splitGate{slog.DiscardHandler, new(atomic.Pointer[chan struct{}])}
}

func (g splitGate) tune(_ *simNode, c *cluster.Config)     { c.Logger = slog.New(g) }
func (splitGate) Enabled(context.Context, slog.Level) bool { return true }
func (g splitGate) WithAttrs([]slog.Attr) slog.Handler     { return g }

func (g splitGate) Handle(_ context.Context, r slog.Record) error {
	if r.Message != "split: the parent gave up its upper slots" {
		return nil
	}
	if held := g.held.Swap(nil); held != nil {
		*held <- struct{}{}
		<-*held
	}
	return nil
}

// begin splits partition 0 in the middle, and holds the split until resume is called.
func (g splitGate) begin(s *sim) (resume func()) {
	held := make(chan struct{})
	g.held.Store(&held)
	go s.trySplit(0, 0) //nolint:errcheck // it may time out, and the split then completes by itself
	<-held
	return sync.OnceFunc(func() { close(held) })
}

// teamIn returns the first team of the hunt h whose slot is in the upper or the lower half.
func teamIn(upper bool) fsm.TeamID {
	for i := 0; ; i++ {
		if fsm.SlotOf("h", team(i)) >= fsm.Slots/2 == upper {
			return team(i)
		}
	}
}

// TestStreamsFollowSplits requires every entry exactly once and without a reset, on a node with
// replicas and on one without.
func TestStreamsFollowSplits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := newSplitGate()
		s := newSimTuned(t, 4, 1, gate.tune)
		defer s.close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		const teams = 16
		h, guesses := s.create(teams), 0
		streams := map[fsm.TeamID][]*recorder{}
		var all []fsm.TeamID
		for i := range teams {
			all = append(all, team(i))
			for _, sn := range s.nodes {
				streams[team(i)] = append(streams[team(i)], record(ctx, t, sn.node, h, team(i)))
			}
		}
		play := func(when string, teams ...fsm.TeamID) {
			for _, id := range teams {
				guesses++
				_, err := s.submit(guesses, h, id, "free", fmt.Sprint("guess ", guesses), fmt.Sprint(guesses))
				if err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(500 * time.Millisecond)
			for _, id := range teams {
				want, _, err := s.live(0).Timeline(ctx, h, id, 0, 1000, Default)
				for _, r := range streams[id] {
					r.update(func() {
						if err != nil || r.err != nil || r.resets > 0 || !slices.Equal(r.entries, want) {
							t.Fatalf("%s, team %s has %d of %d entries and %d resets: %v, %v",
								when, id, len(r.entries), len(want), r.resets, r.err, err)
						}
					})
				}
			}
		}
		play("before a split", all...)
		resume := gate.begin(s)
		defer resume()
		play("before the split is published", teamIn(false))
		resume()
		play("during a split", all...)
		for _, p := range []fsm.PartitionID{1, 0, 2} {
			s.split(p)
			play("after a split", all...)
		}
	})
}

// eventReceiver counts the webhook events that it confirms, by team.
type eventReceiver struct {
	mu        sync.Mutex
	rejected  fsm.TeamID
	confirmed map[fsm.TeamID][]string // clues
}

func (r *eventReceiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var event struct{ Data struct{ Team, Clue string } }
	err := json.NewDecoder(req.Body).Decode(&event)
	r.mu.Lock()
	defer r.mu.Unlock()
	w.Header().Set("Connection", "close") // an idle connection would stop the virtual clock
	if id := fsm.TeamID(event.Data.Team); err != nil || id == r.rejected {
		w.WriteHeader(http.StatusServiceUnavailable)
	} else {
		r.confirmed[id] = append(r.confirmed[id], event.Data.Clue)
	}
}

// teamsWith counts the teams whose confirmed events are exactly those of the clues.
func (r *eventReceiver) teamsWith(clues ...string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, got := range r.confirmed {
		if slices.Equal(got, clues) {
			n++
		}
	}
	return n
}

// TestWebhookFollowsSplits splits while the cursors differ, because one team's event is rejected.
func TestWebhookFollowsSplits(t *testing.T) {
	receiver := &eventReceiver{rejected: team(0), confirmed: map[fsm.TeamID][]string{}}
	server := httptest.NewServer(receiver)
	defer server.Close()
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
			c.Attach = func(e engine.Engine) engine.Hooks {
				service := hunt.New(e, hunt.Config{
					SpreadHunts:     true,
					WebhookNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
				})
				return gameHooks{service.Hooks(), e, service}
			}
		})
		defer s.close()
		const teams = 40
		h := s.create(teams)
		s.do("add a webhook", func(ctx context.Context) error {
			organizer, err := organizerOf(ctx, s.live(0))
			if err == nil {
				sub := webhook.Subscription{URL: server.URL}
				_, _, err = organizer.game.Webhooks.Add(ctx, organizer.Session, "k", sub)
			}
			return err
		})
		time.Sleep(time.Second)
		s.played(h, teams)
		s.until("a rejected event delays only a part of its partition", func() bool {
			return receiver.teamsWith("a") > teams/2
		})
		for _, at := range []fsm.Slot{fsm.SlotOf(h.ID, team(0)), 12_345, 54_321} { // within the ranges of cursors
			s.splitsFinished()
			s.do("split", func(ctx context.Context) error {
				return s.live(0).Client.Split(ctx, s.live(0).Client.Locate(at), at)
			})
		}
		for i := range teams {
			if _, err := s.submit(i, h, team(i), "b", "yes", "b"); err != nil {
				t.Fatal(err)
			}
		}
		receiver.mu.Lock()
		receiver.rejected = ""
		receiver.mu.Unlock()
		s.until("all events have arrived once and in order", func() bool {
			return receiver.teamsWith("a", "b") == teams
		})
	})
}

func randomPhoto() []byte { return clustertest.Photo(rand.New(rand.NewPCG(rand.Uint64(), 0)), 40) }

// TestUploadDuringSplit uploads while no partition owns the team.
func TestUploadDuringSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := newSplitGate()
		s := newSimTuned(t, 3, 1, gate.tune)
		defer s.close()
		s.create(8)
		photo, session := randomPhoto(), new(gameSession)
		s.do("authorize", func(ctx context.Context) (err error) {
			session, err = s.live(1).media(ctx, "h")
			return err
		})
		content := &interruptedReader{bytes.NewReader(photo), func() { time.AfterFunc(time.Second, gate.begin(s)) }}
		s.do("upload", func(ctx context.Context) error {
			_, err := session.game.Media.Upload(ctx, session.Session, media.Upload{
				Team: teamIn(true), Size: -1, Body: content,
			})
			return err
		})
		s.readable([][]byte{photo})
	})
}

// interruptedReader calls a function once, at the end of its content.
type interruptedReader struct {
	io.Reader
	call func()
}

func (r *interruptedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && r.call != nil {
		r.call()
		r.call = nil
	}
	return n, err
}

// splittingBucket calls a function once, while it stores an object.
type splittingBucket struct {
	bucket
	call atomic.Pointer[func()]
	puts atomic.Int32
}

func (b *splittingBucket) Put(ctx context.Context, key string, content io.ReadSeeker, size int64) error {
	b.puts.Add(1)
	if call := b.call.Swap(nil); call != nil {
		(*call)()
	}
	return b.bucket.Put(ctx, key, content, size)
}

// TestObjectsFollowSplit splits between the storing of an object and the commit of its reference.
func TestObjectsFollowSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &splittingBucket{}
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) { c.Objects = objects })
		defer s.close()
		s.create(8)
		photos := [][]byte{randomPhoto(), randomPhoto(), randomPhoto()}
		for i, team := range []fsm.TeamID{teamIn(false), teamIn(true), teamIn(true)} {
			if i == 2 {
				objects.call.Store(new(func() { _ = s.trySplit(0, 0) })) // the number of puts shows a failure
			}
			s.do("upload", func(ctx context.Context) error { return s.live(0).uploadPhoto(ctx, "h", team, photos[i]) })
		}
		before := len(objects.keys())
		time.Sleep(collectionTime + time.Minute)
		if puts, after := objects.puts.Load(), len(objects.keys()); puts != 4 || before != 3 || after != 3 {
			t.Errorf("%d puts, %d objects before the collection and %d after it, want 4, 3 and 3", puts, before, after)
		}
		s.readable(photos)
	})
}

// withoutChildDirectory is a file system on which partition 1 cannot be created.
type withoutChildDirectory struct{ store.OS }

func (f withoutChildDirectory) Mkdir(name string, perm os.FileMode) error {
	if filepath.Base(name) == replica.Name(1) {
		return os.ErrPermission
	}
	return f.OS.Mkdir(name, perm)
}

// TestPurgeKeepsFilesOfMovedTeams deletes one of two teams that have the same photo, while a node
// has no replica with the other team's reference.
func TestPurgeKeepsFilesOfMovedTeams(t *testing.T) {
	for name, split := range map[string]func(*sim, splitGate) (resume func()){
		"unpublished split": func(s *sim, gate splitGate) func() { return gate.begin(s) },
		"unseeded replica": func(s *sim, _ splitGate) func() {
			s.crash(2)
			s.stored = func(*simNode) store.Options {
				return store.Options{
					FS: withoutChildDirectory{}, NoSync: true, Segment: 1 << 20, SnapshotsOf: replica.SnapshotsOf,
				}
			}
			s.start(2)
			s.settle()
			s.split(0)
			return func() {}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				gate := newSplitGate()
				s := newSimTuned(t, 3, 1, gate.tune)
				defer s.close()
				s.create(8)
				photo := randomPhoto()
				for _, upper := range []bool{false, true} {
					s.do("upload", func(ctx context.Context) error {
						return s.live(0).uploadPhoto(ctx, "h", teamIn(upper), photo)
					})
				}
				s.until("all nodes have the photo", func() bool {
					return s.holds(0, photo) && s.holds(1, photo) && s.holds(2, photo)
				})
				s.stopNodes() // until a restart, a recent upload protects its file
				for i := range s.nodes {
					s.start(i)
				}
				s.settle()
				defer split(s, gate)()
				time.Sleep(2 * time.Second)
				s.do("delete a team", func(ctx context.Context) error {
					admin, err := s.live(0).teams(ctx, teamIn(false))
					if err != nil {
						return err
					}
					return admin.game.Teams.Delete(ctx, admin.Session, "delete")
				})
				if s.live(2).Replicas.Get(1) != nil {
					t.Fatal("the node has a replica of the child")
				}
				for i := range s.nodes {
					if !s.holds(i, photo) {
						t.Errorf("node %d has deleted the photo", i)
					}
				}
			})
		})
	}
}

// TestBackupDuringSplits restores archives whose partitions differ from their table.
func TestBackupDuringSplits(t *testing.T) {
	const teams = 16
	for name, test := range map[string]struct {
		before, during func(*sim, splitGate)
		partitions     int
	}{
		// The archive has the partitions 0, 1 and 3 of four.
		"after one snapshot and before another": {
			during: func(s *sim, _ splitGate) { s.split(0); s.split(1) }, partitions: 3,
		},
		"that is not published yet": {
			before: func(s *sim, g splitGate) { time.AfterFunc(3*time.Second, g.begin(s)) }, partitions: 3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				gate := newSplitGate()
				s := newSimTuned(t, 3, 2, gate.tune)
				defer s.close()
				h := s.create(teams)
				s.played(h, teams)
				keys, photos := s.longGuesses(h, teams, 400), [][]byte{}
				for i := range teams {
					photos = append(photos, randomPhoto())
					s.do("upload", func(ctx context.Context) error {
						return s.live(i).uploadPhoto(ctx, "h", team(i), photos[i])
					})
				}
				out := &interruptedBuffer{at: 1}
				if test.before != nil {
					test.before(s, gate)
				} else {
					out.call = func() { test.during(s, gate) }
				}
				s.partitions = test.partitions
				_, archive := s.backUp(0, out)
				s.requireKeys(archive, keys)

				r := s.restored(out.content, 1)
				defer r.stopNodes()
				r.split(2)
				r.splitsFinished()
				r.remembered(h, teams)
				r.readable(photos)
			})
		})
	}
}
