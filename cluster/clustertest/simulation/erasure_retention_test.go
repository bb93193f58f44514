//go:build full

package simulation

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// usePositions gives clue a of a new simHunt a check-in, so that the positions of its guesses are stored.
func (s *sim) usePositions() {
	s.do("add a check-in", func(ctx context.Context) error {
		doc := strings.Replace(simHunt, `"yes"`, `"yes",{"kind":"geo","lat":47,"lon":8}`, 1)
		return onlyErr(s.live(0).PutHunt(ctx, "h", 1, []byte(doc)))
	})
}

func (s *sim) expiries() view.Expiries { return s.expiriesUntil(0) }

func (s *sim) expiriesUntil(until fsm.Time) (x view.Expiries) {
	s.do("read the expiries", func(ctx context.Context) error {
		session, err := s.live(0).teams(ctx, "")
		if err == nil {
			x, err = session.game.Privacy.Expiries(ctx, session.Session, until)
		}
		return err
	})
	return x
}

func (s *sim) wantExpired(want int) {
	s.t.Helper()
	if x := s.expiries(); x.Expired != want {
		s.t.Errorf("the expiries are %+v, want %d expired teams", x, want)
	}
}

// TestWarningOfErasureLoadsNoIdleHunt asks what the console asks of each hunt in its list.
func TestWarningOfErasureLoadsNoIdleHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, h := newUnloadingSim(t)
		defer s.close()
		s.editHunt(1, "{", `{"privacy":{"retain":"2h"},`)
		s.do("close", func(ctx context.Context) error {
			return onlyErr(s.live(0).SetHuntState(ctx, "h", "closed", ""))
		})
		all := s.expiries()
		if x := s.expiriesUntil(all.First - 1); x.Scheduled != 0 {
			t.Errorf("before the first date, the loaded hunt has %+v", x)
		}
		s.awaitUnloaded(h)

		if x := s.expiriesUntil(all.First - 1); x.Scheduled != 0 || s.live(0).stubOf(h) == nil {
			t.Errorf("before the first date, the idle hunt has %+v, or it was loaded", x)
		}
		if x := s.expiriesUntil(all.First); x != all || x.Scheduled != unloadTeams {
			t.Errorf("the idle hunt has %+v, want %+v", x, all)
		}
	})
}

// TestRetentionSurvivesFaults sleeps in virtual time.
func TestRetentionSurvivesFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 8
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.create(teams)
		pixels := s.photos(40, 0)[0][1000:1100]
		s.do("close the hunt", func(ctx context.Context) error {
			doc := strings.Replace(simHunt, "{", `{"privacy":{"retain":"1m"},`, 1)
			if _, err := s.live(0).PutHunt(ctx, "h", 1, []byte(doc)); err != nil {
				return err
			}
			return onlyErr(s.live(0).SetHuntState(ctx, "h", "closed", ""))
		})
		archive := s.takeArchive()
		s.split(0)
		s.wantExpired(0)
		for i := range s.nodes {
			s.crash(i)
			s.start(i)
			s.settle()
		}
		time.Sleep(70 * time.Second)
		if paths := s.filesWith("", pixels); len(paths) > 0 {
			t.Errorf("the photo is still in %v", paths)
		}
		s.wantExpired(teams)

		// The date has passed, so the restored data gets seven days.
		restoredAt := time.Now()
		r := s.restored(archive, 1)
		defer r.stopNodes()
		time.Sleep(70 * time.Second)
		r.wantExpired(0)
		if x := r.expiries(); x.Overdue != teams || x.First.Std().Sub(restoredAt).Round(time.Second) != 7*24*time.Hour {
			t.Errorf("after a restore at %v, the expiries are %+v", restoredAt, x)
		}
	})
}
