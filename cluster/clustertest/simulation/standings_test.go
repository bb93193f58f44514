//go:build full

package simulation

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// screen is a live.Sink that keeps what a big screen or a console shows.
type screen struct {
	recorder
	shown screenState
}

type screenState struct {
	solves      int // on the last leaderboard
	submissions int
	outdated    fsm.Time
}

func (s *screen) Leaderboard(page *standings.LeaderboardPage) {
	s.update(func() {
		s.shown.solves = countSolves(page.Rows)
		s.shown.outdated = 0
	})
}

func (s *screen) Outdated(since fsm.Time)            { s.update(func() { s.shown.outdated = since }) }
func (s *screen) Submission(fsm.TeamID, *view.Entry) { s.update(func() { s.shown.submissions++ }) }

func (s *screen) state() (shown screenState) {
	s.update(func() { shown = s.shown })
	return shown
}

func countSolves(rows []standings.RankedRow) (n int) {
	for _, row := range rows {
		n += int(row.Solves)
	}
	return n
}

// watch follows a hunt's stream on one node until ctx ends. who may be nil.
func watch(ctx context.Context, t *testing.T, n *Node, h HuntRef, who *access.Principal) *screen {
	t.Helper()
	session, err := n.authorize(ctx, access.Request{Who: who, Level: permission.Read, Hunt: h.ID})
	if err != nil {
		t.Fatal(err)
	}
	stream, err := session.game.Live.Open(ctx, session.Session, "")
	if err != nil {
		t.Fatal(err)
	}
	s := new(screen)
	go func() {
		defer stream.Close()
		for err := error(nil); err == nil; {
			select {
			case <-ctx.Done():
				return
			case <-stream.Ready():
				err = stream.Poll(ctx, s)
			}
		}
	}()
	return s
}

// TestBoardsSurviveTheirAggregator reads leaderboards through every node, the aggregator included, while that is
// cut off, silent or crashed. Each must have every solve that was acknowledged over a second before.
func TestBoardsSurviveTheirAggregator(t *testing.T) {
	for name, fault := range map[string]func(s *sim, victim int){
		"cut off": func(s *sim, victim int) { s.net.isolate(s.nodes[victim].name, true) },
		"silent":  func(s *sim, victim int) { s.net.silence(s.nodes[victim].name, true) },
		"crashed": (*sim).crash,
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testAggregatorFault(t, fault) }) })
	}
}

func testAggregatorFault(t *testing.T, fault func(s *sim, victim int)) {
	const teams = 60
	s := newSimOf(t, 5, 5)
	defer s.close()
	h := s.create(teams)
	time.Sleep(time.Minute)
	victim := s.leads(rpc.GroupOf(s.homeOf(h)))
	var due atomic.Int64 // solves that every leaderboard must have
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer stop()
	for i, sn := range s.nodes {
		n := sn.node
		readers.Go(func() {
			time.Sleep(time.Duration(i) * 170 * time.Millisecond)
			for ; ctx.Err() == nil; time.Sleep(90 * time.Millisecond) {
				want := int(due.Load())
				rows, err := n.board(t.Context(), h)
				if (err == nil && countSolves(rows) < want) || (err != nil && i != victim) {
					t.Errorf("node %d has %d of %d solves: %v", i, countSolves(rows), want, err)
				}
			}
		})
	}
	for i := range teams {
		if i == 10 {
			fault(s, victim)
		}
		if _, err := s.submit(victim+1, h, team(i), "a", "yes", "k"); err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second+time.Microsecond, func() { due.Add(1) })
		time.Sleep(250 * time.Millisecond)
	}
}

// TestScreensReportOutage takes the quorum of a partition of a quiet hunt, and gives it back.
func TestScreensReportOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 5)
		defer s.close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		h := s.create(8)
		time.Sleep(time.Minute)
		lost := (s.homeOf(h) + 1) % 5
		row, _ := s.live(0).Meta.State().Partition(lost)
		via := s.number(row.Target[2].Replica.Node)
		screen := watch(ctx, t, s.live(via), h, nil)
		time.Sleep(10 * time.Second)
		s.played(h, 8)
		time.Sleep(1100 * time.Millisecond)
		if got := screen.state(); got.solves != 8 {
			t.Fatalf("a second after the solves: %+v", got)
		}
		time.Sleep(5 * time.Second)
		computations := func() (sum uint64) {
			for _, sn := range s.nodes {
				sum += sn.node.game().Standings.BoardComputations()
			}
			return sum
		}
		before := computations()
		time.Sleep(2 * time.Minute)
		if n := computations() - before; n > 0 {
			t.Errorf("a quiet hunt was computed %d times", n)
		}
		crashed := s.stopPartition(lost)
		time.Sleep(20 * time.Second)
		if got := screen.state(); got.solves != 8 || got.outdated == 0 {
			t.Errorf("during the outage: %+v", got)
		}
		if _, err := s.live(via).board(ctx, h); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("a default read during the outage: %v", err)
		}
		for _, i := range crashed {
			s.start(i)
		}
		s.until("the screen is current", func() bool { return screen.state() == screenState{solves: 8} })
	})
}

// TestFetchEndsWithItsNode stops the nodes while a leaderboard is still being read for a request that has
// given up. The bubble panics if that read is left waiting to retry.
func TestFetchEndsWithItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		s.crash(1)
		s.crash(2)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.live(0).board(ctx, h); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("a read without a quorum: %v", err)
		}
	})
}
