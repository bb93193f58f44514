//go:build full

package simulation

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const rejudgedTeams = 300

// guessesStart precedes the imported guesses, and the beginning of virtual time.
var guessesStart = fsm.TimeOf(time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC))

// importGuesses gives each team three guesses at fixed times, many of them equal. Most teams
// send "maybe", and half of them solve the clue afterwards.
func (s *sim) importGuesses(h HuntRef) {
	var all sync.WaitGroup
	for i := range rejudgedTeams {
		all.Go(func() {
			for n, answer := range []string{
				"no", []string{"maybe", "Maybe!", "never"}[i%3], []string{"yes", "maybe"}[i%2],
			} {
				in := Submission{
					Hunt: h, Team: team(i), Clue: "free", Answer: answer, Key: fmt.Sprint(n),
					At: guessesStart + fsm.Time(1+10*n+i%25),
				}
				if _, err := s.live(i).Submit(s.t.Context(), in); err != nil {
					s.t.Error(err)
				}
			}
		})
	}
	all.Wait()
}

func organizerOf(ctx context.Context, n *Node) (*gameSession, error) {
	session, err := n.authorize(ctx, access.Request{
		Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Organize, Hunt: "h", Fresh: true,
	})
	return session, err
}

// acceptMaybe runs a rejudge through a node, and returns its changes.
func acceptMaybe(ctx context.Context, n *Node) (changes []view.ClueChange, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for r := (organize.Rejudge{RejudgeOptions: organize.RejudgeOptions{Clue: "free"}, Accept: "maybe"}); ; {
		organizer, err := organizerOf(ctx, n)
		if err != nil {
			return changes, err
		}
		step, err := organizer.game.Guesses.Rejudge(ctx, organizer.Session, r)
		if err != nil {
			return changes, err
		}
		changes = append(changes, step.Changes...)
		if step.Done {
			return changes, nil
		}
		r.From, r.Version = step.Next, organizer.Version()
	}
}

// rejudgeOutcome is what a rejudge must produce on every node, whatever fails on the way.
type rejudgeOutcome struct {
	rows    any
	records []int // of each team's journal
	stats   []view.ClueStats
}

func (s *sim) rejudgeOutcome(node int, h HuntRef) (o rejudgeOutcome) {
	n := s.nodes[node].node
	s.do("read the outcome", func(ctx context.Context) error {
		board, _, err := n.Board(ctx, h, BoardQuery{Limit: rejudgedTeams, Consistency: Stale})
		if err != nil {
			return err
		}
		stats, _, err := n.Stats(ctx, h, Stale)
		if err != nil {
			return err
		}
		o.rows, o.stats = board.Rows, stats.Clues
		for i := range rejudgedTeams {
			entries, _, err := n.Timeline(ctx, h, team(i), 0, 10, Stale)
			o.records = append(o.records, len(entries))
			if err != nil {
				return err
			}
		}
		return nil
	})
	return o
}

// TestRejudgeSurvivesFailover crashes a leader while a rejudge commits its changes. If that node
// also runs the rejudge, another one starts it again.
func TestRejudgeSurvivesFailover(t *testing.T) {
	var want rejudgeOutcome
	var wantChanges []view.ClueChange
	// Without a start, ranks count from the hunt's creation, whose time differs between the runs.
	document := strings.Replace(simHunt, "{", fmt.Sprintf(`{"starts_at":%q,`, guessesStart), 1)
	for _, fault := range []string{"none", "leader", "leader that runs it"} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			defer s.close()
			h := s.createFrom(document, rejudgedTeams)
			s.importGuesses(h)
			victim, _ := s.leading(0)
			through, survivor := (victim+1)%3, s.nodes[(victim+2)%3].node
			if fault == "leader that runs it" {
				through = victim
			}
			for _, sn := range s.nodes {
				s.net.slow(sn.name, 5*time.Millisecond)
			}
			var changes []view.ClueChange
			var err error
			var running sync.WaitGroup
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			n := s.nodes[through].node
			running.Go(func() { changes, err = acceptMaybe(ctx, n) })
			if fault != "none" {
				s.awaitPartialRejudge(survivor, h)
				s.crash(victim)
				if through == victim {
					cancel()
				}
			}
			running.Wait()
			if through == victim {
				changes, err = acceptMaybe(t.Context(), survivor)
				if len(changes) == 0 || len(changes) >= len(wantChanges) {
					t.Errorf("the second run made %d of %d changes", len(changes), len(wantChanges))
				}
			} else if fault == "none" {
				wantChanges = changes
			} else if !slices.Equal(changes, wantChanges) {
				t.Errorf("%d changes were reported, and %d without a fault", len(changes), len(wantChanges))
			}
			if err != nil {
				t.Fatalf("%s: %v", fault, err)
			}
			if fault != "none" {
				s.start(victim)
			}
			s.settle()
			s.agreed(0)
			if fault == "none" {
				want = s.rejudgeOutcome(0, h)
			}
			for i := range s.nodes {
				if got := s.rejudgeOutcome(i, h); !reflect.DeepEqual(got, want) {
					t.Errorf("%s: node %d has\n%+v, want\n%+v", fault, i, got, want)
				}
			}
		})
	}
	if len(wantChanges) != rejudgedTeams*5/6 {
		t.Errorf("%d changes, want %d", len(wantChanges), rejudgedTeams*5/6)
	}
}

// awaitPartialRejudge returns as soon as a node has applied a rejudge's first new solve.
func (s *sim) awaitPartialRejudge(n *Node, h HuntRef) {
	for range 10_000 {
		if stats, _, err := n.Stats(s.t.Context(), h, Stale); err == nil && stats.Clues[2].Solved > rejudgedTeams/2 {
			return
		}
		time.Sleep(time.Millisecond)
	}
	s.t.Fatal("the rejudge changed nothing")
}

// TestFeedAcrossPartitions reads the feed through changing nodes while teams play. Every earlier
// submission must appear once, in order.
func TestFeedAcrossPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(rejudgedTeams)
		s.importGuesses(h)
		for answer, want := range map[string]int{"": 3 * rejudgedTeams, "NEVER": rejudgedTeams / 3} {
			var got []view.FeedPosition
			f := organize.FeedFilter{FeedFilter: view.FeedFilter{Clue: "free"}, Answer: answer}
			for i := 0; i == 0 || f.Before != nil; i++ {
				s.do("read a page", func(ctx context.Context) error {
					organizer, err := organizerOf(ctx, s.live(i))
					if err != nil {
						return err
					}
					page, err := organizer.game.Guesses.Feed(ctx, organizer.Session, f, 37, Default)
					for _, row := range page.Rows {
						got = append(got, row.Position)
					}
					f.Before = page.Next
					return err
				})
				if _, err := s.submit(i, h, team(i), "a", "yes", "later"); err != nil {
					t.Fatal(err)
				}
			}
			newestFirst := slices.IsSortedFunc(got, func(a, b view.FeedPosition) int { return b.Compare(a) })
			if n := len(got); n != want || !newestFirst || len(slices.Compact(got)) != want {
				t.Errorf("answer %q: %d submissions, want %d different ones; in order: %v",
					answer, n, want, newestFirst)
			}
		}
	})
}
