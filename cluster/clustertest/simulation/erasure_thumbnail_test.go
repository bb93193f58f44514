//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"image"
	"image/jpeg"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// thumbnailSim has four nodes, of which three are replicas. Each node has drawn the thumbnail of a submitted photo.
type thumbnailSim struct {
	*scheduledSim
	photo     []byte
	thumbnail []byte
	// cached reports whether a node has the thumbnail in its memory, whether or not a request could still get it.
	cached []func() bool
}

const thumbnailHunt = `{"id":"h","occasion":"photos","clues":[{"id":"cake","answers":[{"kind":"photo"}]}]}`

func withThumbnail(t *testing.T, tune func(*simNode, *cluster.Config), test func(*thumbnailSim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &thumbnailSim{scheduledSim: &scheduledSim{sim: newSimTuned(t, 4, 1, tune)}}
		defer s.close()
		s.hunt = s.createFrom(thumbnailHunt, 1)

		var photo bytes.Buffer
		if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 400, 40)), nil); err != nil {
			t.Fatal(err)
		}
		s.photo = photo.Bytes()
		s.do("upload", func(ctx context.Context) error { return s.live(0).uploadPhoto(ctx, "h", team(0), s.photo) })
		s.asGuest("submit", func(ctx context.Context, guest *gameSession) error {
			guess := input.Guess{Clue: "cake", Media: clustertest.MediaID(s.photo)}
			return onlyErr(guest.game.Play.Submit(ctx, guest.Session, "k", guess))
		})

		// A follower drops the thumbnail of a photo that it has yet to apply, and would draw it again on request.
		time.Sleep(3 * time.Second)
		for i := range s.nodes {
			s.cached = append(s.cached, s.draw(i))
		}
		time.Sleep(2 * cluster.MaintainInterval)
		s.wantCached("before the erasure", true, 0, 1, 2, 3)
		test(s)
	})
}

// draw requests the thumbnail from a node, and returns an element of thumbnailSim.cached.
func (s *thumbnailSim) draw(node int) (cached func() bool) {
	s.staff(node, "h", "", func(ctx context.Context, staff *gameSession) (err error) {
		var f *media.File
		if f, err = staff.game.Media.Find(ctx, staff.Session, clustertest.MediaID(s.photo)); err != nil {
			return err
		}

		// The file is not authorized again, and nothing is drawn for a context that has ended.
		cached = func() bool {
			ended, cancel := context.WithCancel(s.t.Context())
			cancel()
			thumbnail, _ := staff.game.Media.Thumbnail(ended, staff.Session, f)
			return thumbnail != nil
		}
		s.thumbnail, err = staff.game.Media.Thumbnail(ctx, staff.Session, f)
		return err
	})
	return cached
}

func (s *thumbnailSim) wantCached(when string, want bool, nodes ...int) {
	s.t.Helper()
	for _, i := range nodes {
		if s.cached[i]() != want {
			s.t.Errorf("%s, node %d has the thumbnail: %t", when, i, !want)
		}
	}
}

// asStaff runs an operation on the first team.
func (s *thumbnailSim) asStaff(op func(context.Context, *gameSession) error) {
	s.staff(0, "h", team(0), op)
}

func (s *thumbnailSim) enterState(state string) {
	s.do("change the state", func(ctx context.Context) error {
		return onlyErr(s.live(0).SetHuntState(ctx, "h", state, ""))
	})
}

func (s *thumbnailSim) erase() {
	s.asStaff(func(ctx context.Context, staff *gameSession) error {
		return staff.game.Privacy.Erase(ctx, staff.Session, &organize.Erasure{Photos: true})
	})
}

func TestThumbnailIsErasedWithItsPhoto(t *testing.T) {
	for way, remove := range map[string]func(*thumbnailSim){
		"erasure":    (*thumbnailSim).erase,
		"withdrawal": func(s *thumbnailSim) { s.withdraw(s.photo) },
		"deletion of the team": func(s *thumbnailSim) {
			s.asStaff(func(ctx context.Context, staff *gameSession) error {
				return staff.game.Teams.Delete(ctx, staff.Session, "delete")
			})
		},
		"reset of the team": func(s *thumbnailSim) {
			s.asStaff(func(ctx context.Context, staff *gameSession) error {
				return onlyErr(staff.game.Teams.Reset(ctx, staff.Session, "reset"))
			})
		},
		"reset of the hunt": func(s *thumbnailSim) {
			s.enterState("draft")
			s.asStaff(func(ctx context.Context, staff *gameSession) error {
				return staff.game.Privacy.Reset(ctx, staff.Session, "reset", new(organize.Reset))
			})
		},
		"deletion of the file": func(s *thumbnailSim) {
			s.asStaff(func(ctx context.Context, staff *gameSession) error {
				return staff.game.Media.Delete(ctx, staff.Session, clustertest.MediaID(s.photo))
			})
			time.Sleep(10 * time.Minute) // the file's copies are left to the collection
		},
		"deletion of the hunt": func(s *thumbnailSim) {
			s.asStaff(func(ctx context.Context, staff *gameSession) error {
				return staff.game.Hunts.Delete(ctx, staff.Session)
			})
		},
		"retention": func(s *thumbnailSim) {
			s.do("set a period", func(ctx context.Context) error {
				doc := strings.Replace(thumbnailHunt, "{", `{"privacy":{"retain":"1m"},`, 1)
				return onlyErr(s.live(0).PutHunt(ctx, "h", 1, []byte(doc)))
			})
			s.enterState("closed")
			time.Sleep(time.Minute)
			s.until("the team has expired", func() bool { return s.expiries().Expired == 1 })
		},
	} {
		t.Run(way, func(t *testing.T) {
			withThumbnail(t, nil, func(s *thumbnailSim) {
				if paths := s.filesWith("", s.thumbnail); len(paths) > 0 {
					s.t.Errorf("the thumbnail is stored in %v", paths)
				}
				remove(s)
				time.Sleep(2 * cluster.MaintainInterval)
				s.wantCached("afterwards", false, 0, 1, 2, 3)
			})
		})
	}
}

func TestThumbnailLastsAsLongAsItsPhotoInABucket(t *testing.T) {
	objects := &bucket{}
	withThumbnail(t, func(_ *simNode, c *cluster.Config) { c.Objects = objects }, func(s *thumbnailSim) {
		// The node without a replica keeps the thumbnail while it is requested.
		for range 4 {
			time.Sleep(5 * time.Minute)
			s.wantCached("during the hunt", true, 0, 1, 2, 3)
		}
		if keys := objects.keys(); len(keys) != 1 {
			s.t.Errorf("the bucket has %v, want only the photo", keys)
		}

		s.erase()
		time.Sleep(2 * cluster.MaintainInterval)
		s.wantCached("after the erasure", false, 0, 1, 2, 3)
	})
}

// A node that has crashed has lost its thumbnails with its memory. The harder case is a node that keeps running.
func TestThumbnailIsErasedOnANodeThatMissedTheErasure(t *testing.T) {
	for _, absent := range []int{1, 3} { // with and without a replica
		withThumbnail(t, nil, func(s *thumbnailSim) {
			s.net.isolate(s.nodes[absent].name, true)
			s.erase()
			s.wantCached("while it is cut off", true, absent)

			s.net.isolate(s.nodes[absent].name, false)
			time.Sleep(10 * time.Minute)
			s.wantCached("after its return", false, 0, 1, 2, 3)
		})
	}
}

// fetchWarnings is a log that counts the warnings about failed downloads.
type fetchWarnings struct{ atomic.Int32 }

func (w *fetchWarnings) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("cannot fetch a file for a download")) {
		w.Add(1)
	}
	return len(line), nil
}

func TestOnlyAReferencedFileIsReportedAsLost(t *testing.T) {
	for _, objects := range []*bucket{nil, {}} {
		var warnings fetchWarnings
		tune := func(_ *simNode, c *cluster.Config) {
			log := slog.New(slog.NewTextHandler(&warnings, nil))
			c.Logger = log
			c.Attach = func(e engine.Engine) engine.Hooks {
				game := hunt.New(e, hunt.Config{SpreadHunts: true, Logger: log})
				return gameHooks{game.Hooks(), e, game}
			}
			if objects != nil {
				c.Objects = objects
			}
		}
		withThumbnail(t, tune, func(s *thumbnailSim) {
			var f *media.File
			s.asStaff(func(ctx context.Context, staff *gameSession) (err error) {
				f, err = staff.game.Media.Find(ctx, staff.Session, clustertest.MediaID(s.photo))
				return err
			})
			open := func(node int) (err error) {
				s.staff(node, "h", "", func(ctx context.Context, staff *gameSession) error {
					_, err = staff.game.Media.Open(ctx, staff.Session, f)
					return nil
				})
				return err
			}

			// A purge that leaves the reference is a loss.
			s.do("lose the photo", func(ctx context.Context) error {
				return s.live(0).Blobs.Purge(ctx, s.hunt, []partition.Blob{f.Blob})
			})
			if err := open(0); fsm.KindOf(err) != fsm.Unavailable || warnings.Swap(0) != 1 {
				s.t.Errorf("a lost photo: got %v, want Unavailable and one warning", err)
			}

			s.withdraw(s.photo)
			for node := range s.nodes {
				if err := open(node); !errors.Is(err, media.ErrNoFile) || warnings.Load() != 0 {
					s.t.Errorf("a withdrawn photo on node %d: got %v and %d warnings", node, err, warnings.Load())
				}
			}
		})
	}
}
