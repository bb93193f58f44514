//go:build full

package simulation

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// filesWith returns the files of all nodes that contain the bytes, and whose paths contain dir.
func (s *sim) filesWith(dir string, content []byte) (paths []string) {
	for _, sn := range s.nodes {
		_ = filepath.WalkDir(sn.data, func(path string, _ fs.DirEntry, _ error) error {
			if strings.Contains(strings.TrimPrefix(path, sn.data), dir) {
				if data, _ := os.ReadFile(path); bytes.Contains(data, content) {
					paths = append(paths, path)
				}
			}
			return nil
		})
	}
	return paths
}

func (s *sim) snapshotAll() {
	for _, sn := range s.nodes {
		for _, r := range sn.node.Replicas.All() {
			s.until("a snapshot is taken", func() bool { return r.Raft().Snapshot() == nil })
		}
	}
}

func (s *sim) eraseAll() {
	s.do("erase", func(ctx context.Context) error {
		m, err := s.live(1).media(ctx, "h")
		e := organize.Erasure{Photos: true, Positions: true}
		if err == nil {
			err = m.game.Privacy.Erase(ctx, m.Session, &e)
		}
		if err == nil && (!e.Done || e.Delayed) {
			s.t.Errorf("the erasure is %+v", e)
		}
		return err
	})
}

// TestErasureReachesTheDisks has a fourth node, which holds the photo only in its cache.
func TestErasureReachesTheDisks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 4, 1)
		defer s.close()
		h := s.create(1)
		photos := s.photos(40, 0, 3)
		s.readable(photos)
		s.usePositions()
		position := view.Position{Valid: true, Lat: 47_123_456_789, Lon: 8_987_654_321}
		s.do("submit", func(ctx context.Context) error {
			_, err := s.live(0).Submit(ctx, Submission{
				Hunt: h, Team: team(0), Clue: "a", Answer: "no", Key: "k", Position: position,
			})
			return err
		})
		// Another hunt shares the second photo.
		s.do("share", func(ctx context.Context) error {
			other, _, err := s.live(0).CreateHunt(ctx, []byte(`{"id":"other","clues":[{"id":"a","answers":["yes"]}]}`))
			if err != nil {
				return err
			}
			envelope := partition.Envelope{Hunt: other.ID, Incarnation: other.Incarnation, Team: team(0), Key: "create"}
			if _, _, err := s.live(0).CreateTeam(ctx, &game.CreateTeam{Envelope: envelope, Name: "T"}); err != nil {
				return err
			}
			return s.live(0).uploadPhoto(ctx, "other", team(0), photos[1])
		})
		latitude, pixels := binary.AppendVarint(nil, position.Lat), photos[0][1000:1100]
		s.snapshotAll()
		if len(s.filesWith("snapshots", latitude)) == 0 || len(s.filesWith("", pixels)) < 4 {
			t.Fatal("the data is not found even before the erasure")
		}
		s.eraseAll()
		if paths := s.filesWith("", pixels); len(paths) > 0 {
			t.Errorf("the photo is still in %v", paths)
		}
		s.do("download the shared photo", func(ctx context.Context) error {
			_, err := s.live(2).download(ctx, "other", clustertest.MediaID(photos[1]))
			return err
		})
		for range 2 { // the previous snapshot is kept for salvage
			s.do("commit an entry", func(context.Context) error {
				_, err := s.submit(0, h, team(0), "free", "no", "later")
				return err
			})
			time.Sleep(5 * time.Second) // virtual time, in which the followers apply it
			s.snapshotAll()
		}
		if paths := s.filesWith("snapshots", latitude); len(paths) > 0 {
			t.Errorf("the position is still in %v", paths)
		}
	})
}

func TestErasureReachesTheObjectStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &bucket{}
		s := newSimTuned(t, 2, 2, func(_ *simNode, c *cluster.Config) { c.Objects = objects })
		defer s.close()
		s.create(1)
		photos := s.photos(40, 0)
		s.readable(photos)
		s.eraseAll()
		if keys, paths := objects.keys(), s.filesWith("", photos[0][1000:1100]); len(keys)+len(paths) > 0 {
			t.Errorf("the photo is still in the bucket as %v, and in the caches as %v", keys, paths)
		}
	})
}

func TestErasureIsNotDoneWhileTheStoreKeepsVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &bucket{}
		objects.locked.Store(true)
		s := newSimTuned(t, 2, 2, func(_ *simNode, c *cluster.Config) {
			c.Objects = objects
			c.Stores = []cluster.ExternalStore{{
				Use: cluster.StoreMedia, URL: objects.URL(), Retention: objects.Retention,
				Check: func(context.Context) error { return nil },
			}}
		})
		defer s.close()
		s.createFrom(`{"id":"h","clues":[{"id":"pose","answers":[{"kind":"photo"}]}]}`, 1)
		s.readable(s.photos(40, 0))

		m, err := s.live(1).media(t.Context(), "h")
		if err != nil {
			t.Fatal(err)
		}
		e := organize.Erasure{Photos: true}
		if err := m.game.Privacy.Erase(t.Context(), m.Session, &e); !isKind(err, fsm.Conflict) || e.Done {
			t.Errorf("the erasure is %+v: %v", e, err)
		}
		s.until("the status names the store", func() bool { return s.warns(0, "store_keeps_versions") })

		objects.locked.Store(false)
		time.Sleep(15 * time.Minute)
		if keys := objects.keys(); len(keys) > 0 || s.warns(0, "store_keeps_versions") {
			t.Errorf("once the store allows it, the bucket has %v, or the warning stays", keys)
		}
		s.eraseAll()

		// A repetition finds no files, and must still not say that all are gone while the store cannot confirm it.
		objects.down.Store(true)
		e = organize.Erasure{Photos: true}
		if err := m.game.Privacy.Erase(t.Context(), m.Session, &e); err != nil || !e.Delayed {
			t.Errorf("while the store is down, the erasure is %+v: %v", e, err)
		}
	})
}

// readHook is an empty reader that calls a function.
type readHook func()

func (f readHook) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestTeamIsDeletedDuringItsUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		s.create(1)
		organizer, err := s.live(0).authorize(t.Context(), asOrganizer("h", team(0)))
		if err != nil {
			t.Fatal(err)
		}
		deletion := readHook(func() {
			s.do("delete the team", func(ctx context.Context) error {
				return organizer.game.Teams.Delete(ctx, organizer.Session, "k")
			})
		})
		photo := clustertest.Photo(rand.New(rand.NewPCG(1, 1)), 2)
		upload := media.Upload{Team: team(0), Size: -1, Body: io.MultiReader(deletion, bytes.NewReader(photo))}
		if _, err := organizer.game.Media.Upload(t.Context(), organizer.Session, upload); !isKind(err, fsm.NotFound) {
			t.Errorf("the upload returned %v", err)
		}
		s.eraseAll()
		if _, err := s.live(0).download(t.Context(), "h", clustertest.MediaID(photo)); !isKind(err, fsm.NotFound) {
			t.Errorf("the download after an erasure returned %v", err)
		}
	})
}

// An erasure that finds nothing is recorded too, because a backup from before a reset may still have the data.
func TestEmptyErasureIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h := s.create(2)
		for _, only := range [][]fsm.TeamID{nil, {team(0), team(1)}} {
			s.staff(0, h.ID, "", func(ctx context.Context, session *gameSession) error {
				return session.game.Privacy.Erase(ctx, session.Session, &organize.Erasure{Nicknames: true, Only: only})
			})
		}

		var got []string
		for _, r := range s.auditLog(0, engine.Default) {
			if r.Action == "hunt.erase" {
				got = append(got, r.Detail+" "+r.Target)
			}
		}
		slices.Sort(got)
		if want := []string{"nicknames ", "nicknames team/t0", "nicknames team/t1"}; !slices.Equal(got, want) {
			t.Errorf("the recorded erasures are %q, want %q", got, want)
		}
	})
}
