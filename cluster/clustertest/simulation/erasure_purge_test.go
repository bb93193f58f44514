//go:build full

package simulation

import (
	"context"
	"encoding/binary"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/notices"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// erasureTime is the promised time in which erased data leaves the data directories.
const erasureTime = 10 * time.Minute

// storePersonalData stores every kind of personal data for the first team of hunt h, in logs and in
// snapshots. It returns the bytes to search for, by kind.
func (s *sim) storePersonalData(h HuntRef) map[string][]byte {
	photos := s.photos(40, 0)
	s.readable(photos)
	s.usePositions()
	position := view.Position{Valid: true, Lat: 47_123_456_000, Lon: 8_987_654_000}
	for _, key := range []string{"a", "b"} { // a sector's header may interrupt one copy
		s.do("submit", func(ctx context.Context) error {
			guess := Submission{Hunt: h, Team: team(0), Clue: "a", Answer: "no", Key: key, Position: position}
			return onlyErr(s.live(0).Submit(ctx, guess))
		})
		s.staff(0, h.ID, team(0), func(ctx context.Context, session *gameSession) error {
			_, _, err := session.game.Inbox.Ask(ctx, session.Session, key, "", "Question-Okapi", "Nickname-Tapir")
			return err
		})
		s.snapshotAll()
	}
	data := map[string][]byte{
		"photo":    photos[0][1000:1100],
		"position": binary.AppendVarint(nil, position.Lat),
		"question": []byte("Question-Okapi"),
		"nickname": []byte("Nickname-Tapir"),
	}
	for kind, content := range data {
		if len(s.filesWith("", content)) == 0 {
			s.t.Fatalf("the %s is not found even before its removal", kind)
		}
	}
	return data
}

// requireGone waits for erasureTime, and searches the data directories of the running nodes.
func (s *sim) requireGone(data map[string][]byte) {
	s.t.Helper()
	time.Sleep(erasureTime)
	s.requireGoneNow(data)
}

func (s *sim) requireGoneNow(data map[string][]byte) {
	s.t.Helper()
	for kind, content := range data {
		for _, path := range s.filesWith("", content) {
			for _, sn := range s.nodes {
				if sn.node != nil && strings.HasPrefix(path, sn.data+string(filepath.Separator)) {
					s.t.Errorf("the %s is still in %s", kind, path)
				}
			}
		}
	}
}

func (s *sim) deleteFirstTeam(h HuntRef) {
	s.staff(0, h.ID, team(0), func(ctx context.Context, session *gameSession) error {
		return session.game.Teams.Delete(ctx, session.Session, "delete")
	})
}

// TestErasedDataLeavesIdleDisks removes personal data in each way, while one node of three is down.
func TestErasedDataLeavesIdleDisks(t *testing.T) {
	for name, remove := range map[string]func(*sim, HuntRef, map[string][]byte){
		"erasure by a node that crashes before it deletes the photos": func(s *sim, h HuntRef, _ map[string][]byte) {
			s.do("erase", func(ctx context.Context) error {
				envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0)}
				erase := &game.Erase{
					Envelope: envelope, Photos: true, Positions: true, Nicknames: true, Questions: true,
				}
				return onlyErr(s.live(0).Engine.Propose(ctx, game.Encode(erase)))
			})
		},
		"deletion of the team": func(s *sim, h HuntRef, _ map[string][]byte) { s.deleteFirstTeam(h) },
		"deletion of the hunt": func(s *sim, h HuntRef, data map[string][]byte) {
			data["notice"] = []byte("Notice-Dugong")
			s.staff(0, h.ID, "", func(ctx context.Context, session *gameSession) error {
				_, _, err := session.game.Notices.Send(ctx, session.Session, "k", notices.Notice{Text: "Notice-Dugong"})
				return err
			})
			if len(s.filesWith("", data["notice"])) == 0 {
				s.t.Fatal("the notice is not found even before its removal")
			}
			s.do("delete the hunt", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, h.ID) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 3, 1)
				defer s.close()
				time.Sleep(erasureTime) // for the purges that follow a start
				h := s.create(2)
				data := s.storePersonalData(h)
				s.crash(2)
				time.Sleep(30 * time.Second) // for elections
				remove(s, h, data)
				s.requireGone(data)
				s.start(2)
				s.requireGone(data)
			})
		})
	}
}

// TestPurgeResumesAfterCrash stops a node once a snapshot covers the deletion, so that it is not
// applied again. The other team must survive a restart with a log that the purge has emptied.
func TestPurgeResumesAfterCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h := s.create(2)
		data := s.storePersonalData(h)
		s.deleteFirstTeam(h)
		s.snapshotAll()
		s.crash(0)
		s.start(0)
		s.requireGone(data)
		if files, _ := filepath.Glob(filepath.Join(s.nodes[0].data, "snapshots", "p*", "*.snap")); len(files) != 2 {
			t.Errorf("the snapshots are %v, want two for salvage", files)
		}
		s.crash(0)
		s.start(0)
		s.do("submit", func(context.Context) error { return onlyErr(s.submit(0, h, team(1), "a", "no", "k")) })
	})
}

// TestErasedDataLeavesParentOfSplit deletes a team whose play is in the log of another partition.
func TestErasedDataLeavesParentOfSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h := s.create(1)
		data := s.storePersonalData(h)
		for parent := s.of(h, 0); s.of(h, 0) == parent; {
			s.split(parent)
			s.splitsFinished()
		}
		s.deleteFirstTeam(h)
		s.requireGone(data)
	})
}

// TestShortRunPurgesSingleNode restarts a node for two minutes, before and after the deletion of a hunt.
func TestShortRunPurgesSingleNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h := s.create(2)
		data := s.storePersonalData(h)
		shortRun := func(wantFiles int) {
			s.crash(0)
			s.start(0)
			time.Sleep(2 * time.Minute)
			for _, dir := range []string{"documents", "blobs"} {
				if files, _ := filepath.Glob(filepath.Join(s.nodes[0].data, dir, "*")); len(files) != wantFiles {
					t.Errorf("%s has %v, want %d files", dir, files, wantFiles)
				}
			}
		}
		shortRun(1)

		s.do("delete the hunt", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, h.ID) })
		shortRun(0)
		s.requireGoneNow(data)
	})
}
