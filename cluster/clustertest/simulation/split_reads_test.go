//go:build full

package simulation

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// splittingHooks places a split between two queries of partition 0.
type splittingHooks struct {
	engine.Hooks
	countdown *atomic.Int64 // of queries; the one that reaches 0 causes the split
	split     func()
	rejecting *atomic.Pointer[fsm.Range] // the slots with which the partition serves no more queries
}

func (h splittingHooks) Query(ctx context.Context, view engine.ViewFunc, query []byte) ([]byte, error) {
	var info partition.Info
	err := view(func(m *partition.Machine) error {
		info = m.Info()
		return nil
	})
	if err == nil && info.Partition == 0 {
		if h.countdown.Add(-1) == 0 {
			h.rejecting.Store(&info.Range)
			go h.split()
		}
		if slots := h.rejecting.Load(); slots != nil && *slots == info.Range {
			return nil, fsm.Errorf(fsm.Unavailable, "waiting for the split")
		}
	}
	return h.Hooks.Query(ctx, view, query)
}

// populate creates a hunt with dynamic values, whose teams have wrong guesses, solves and questions.
func (s *sim) populate(teams int) {
	s.do("create the hunt", func(ctx context.Context) error {
		_, _, err := s.live(0).CreateHunt(ctx, []byte(`{"id":"h","attempts":{"cooldown":"none"},"finish_clue":"z","clues":[{"id":"z","answers":["end"]},
			{"id":"a","scoring":{"values":[500,400,300]},"first_solves":[30,20],"answers":["yes"]}]}`))
		return err
	})
	h, _ := s.live(0).Hunt(s.t.Context(), "h")
	const workers = 32
	var all sync.WaitGroup
	for first := range workers {
		all.Go(func() {
			for i := first; i < teams; i += workers {
				envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create"}
				code := joincode.New(h.ID, team(i), rand.Uint64())
				sealed := s.live(0).Auth().Cipher().Seal("join code", binary.BigEndian.AppendUint64(nil, uint64(code)))
				_, _, err := s.live(0).CreateTeam(s.t.Context(), &game.CreateTeam{
					Envelope: envelope, Name: "T", JoinCode: joincode.Sealed(sealed),
				})
				if err == nil {
					_, err = s.submit(0, h.Ref(), team(i), "a", []string{"yes", "maybe", "no"}[i%3], "k")
				}
				session, _ := s.live(0).teams(s.t.Context(), team(i))
				if err == nil && i%10 == 0 {
					_, _, err = session.game.Inbox.Ask(s.t.Context(), session.Session, "ask", "", "Where?", "")
				}
				if err != nil {
					s.t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
}

// readsOfAllPartitions are the operations that merge the results of all partitions.
var readsOfAllPartitions = map[string]func(context.Context, *gameSession) (any, error){
	"whole leaderboard": func(ctx context.Context, s *gameSession) (any, error) {
		return leaderboardRows(
			s.game.Standings.Leaderboard(ctx, s.Session, BoardQuery{Unlisted: true, Consistency: Strong}),
		)
	},
	"leaderboard page": func(ctx context.Context, s *gameSession) (any, error) {
		return leaderboardRows(
			s.game.Standings.Leaderboard(ctx, s.Session, BoardQuery{Limit: 800, Consistency: Strong}),
		)
	},
	"progress": func(ctx context.Context, s *gameSession) (any, error) {
		p, err := s.game.Standings.Progress(ctx, s.Session, view.ProgressFilter{NotBack: true},
			standings.MaxProgressTeams, Strong)
		if err != nil {
			return nil, err
		}
		out := []any{p.Totals}
		for _, row := range p.Teams {
			out = append(out, row.Team.ID)
		}
		return out, nil
	},
	"feed": func(ctx context.Context, s *gameSession) (any, error) {
		return s.game.Guesses.Feed(ctx, s.Session, organize.FeedFilter{Answer: "maybe"}, 1000, Strong)
	},
	"wrong answers": func(ctx context.Context, s *gameSession) (any, error) {
		return s.game.Guesses.WrongAnswers(ctx, s.Session, "", true)
	},
	"rejudge": func(ctx context.Context, s *gameSession) (any, error) {
		var changes []view.ClueChange
		options := organize.RejudgeOptions{Clue: "a", DryRun: true}
		for r := (organize.Rejudge{RejudgeOptions: options, Accept: "maybe"}); ; {
			step, err := s.game.Guesses.Rejudge(ctx, s.Session, r)
			if err != nil {
				return nil, err
			}
			changes = append(changes, step.Changes...)
			if step.Done {
				return []any{changes, step.Next.Teams, step.Total}, nil
			}
			r.From, r.Version = step.Next, s.Version()
		}
	},
	"inbox": func(ctx context.Context, s *gameSession) (any, error) {
		items, open, err := s.game.Inbox.List(ctx, s.Session, view.ListInbox{Limit: 1000}, Strong)
		return []any{items, open}, err
	},
	"export": func(ctx context.Context, s *gameSession) (any, error) {
		var out bytes.Buffer
		if err := s.game.Archives.Export(ctx, s.Session, &out, archive.WithResults); err != nil {
			return nil, err
		}
		files, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
		if err != nil {
			return nil, err
		}
		return fs.ReadFile(files, "events.ndjson")
	},
	"audit log": func(ctx context.Context, s *gameSession) (any, error) {
		return s.game.Access.AuditLog(ctx, s.Session, audit.Query{Action: "team", Limit: 1000}, Strong)
	},
}

func leaderboardRows(page *standings.LeaderboardPage, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return page.Rows, nil
}

// TestReadsDuringSplit splits the partition before each of the first queries of every operation, and
// requires the result that the operation had before any split.
func TestReadsDuringSplit(t *testing.T) {
	const teams = 2600 // partition 0 keeps enough of them for two steps of every scan
	synctest.Test(t, func(t *testing.T) {
		var s *sim
		hooks := splittingHooks{countdown: new(atomic.Int64), rejecting: new(atomic.Pointer[fsm.Range]), split: func() {
			row, _ := s.live(0).Meta.State().Partition(0)
			if err := s.live(0).Client.Split(t.Context(), row, row.Range.Last-400); err != nil {
				t.Error(err)
			}
		}}
		s = newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) {
			c.Attach = func(e engine.Engine) engine.Hooks {
				attached := attachGame(e).(gameHooks)
				hooks.Hooks = attached.Hooks
				return gameHooks{hooks, e, attached.service}
			}
		})
		defer s.close()
		s.populate(teams)
		run := func(name string) (result any) {
			s.do(name, func(ctx context.Context) error {
				organizer, err := organizerOf(ctx, s.live(0))
				if err == nil {
					result, err = readsOfAllPartitions[name](ctx, organizer)
				}
				return err
			})
			return result
		}
		want := map[string]any{}
		for name := range readsOfAllPartitions {
			if want[name] = run(name); len(fmt.Sprint(want[name])) < 30 {
				t.Fatalf("%s is empty: %v", name, want[name])
			}
		}
		for name := range readsOfAllPartitions {
			for query := range 4 {
				hooks.countdown.Store(int64(query + 1))
				if got := run(name); !reflect.DeepEqual(got, want[name]) {
					t.Errorf("%s with a split before query %d:\n%.300s\nwant\n%.300s",
						name, query, fmt.Sprint(got), fmt.Sprint(want[name]))
				}
				if hooks.countdown.Swap(0) > 0 { // the operation has no more queries
					break
				}
				s.splitsFinished()
			}
		}
		if n := len(s.live(0).Meta.State().Partitions()); n < 20 {
			t.Errorf("only %d splits occurred", n-1)
		}
		s.do("find all teams by their join codes", func(ctx context.Context) error {
			h, _ := s.live(0).Hunt(ctx, "h")
			all, _, err := s.live(0).Teams(ctx, h.Ref(), "", teams+1, Default)
			for i := 0; err == nil && i < teams; i++ {
				var id fsm.TeamID
				if id, err = s.live(0).TeamByJoinCode(ctx, h.Ref(), all[i].JoinCode); id != all[i].ID {
					t.Errorf("the code of %s finds %q", all[i].ID, id)
				}
			}
			return err
		})
	})
}

// TestScanNeedsOneBarrier counts the round trips of a scan in three steps, on the partition's leader.
func TestScanNeedsOneBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 2*maxPage + 1
		const latency = 10 * time.Millisecond
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.populate(teams)
		time.Sleep(20 * time.Second)
		leader := s.live(s.leads(rpc.GroupOf(0)))
		for _, n := range s.nodes {
			s.net.slow(n.name, latency)
		}

		s.do("scan", func(ctx context.Context) error {
			h, _ := leader.Hunt(ctx, "h")
			began := time.Now() // virtual
			if err := leader.Replicas.Get(0).Queue().Read(ctx); err != nil {
				return err
			}
			barrier := time.Since(began)

			began = time.Now()
			page, _, err := leader.Board(ctx, h.Ref(), BoardQuery{Unlisted: true, Consistency: Strong})
			took := time.Since(began)
			if err == nil && (took < barrier/2 || took > barrier*3/2 || len(page.Rows) != teams) {
				t.Errorf("%d rows took %v, want %d and %v", len(page.Rows), took, teams, barrier)
			}
			return err
		})
	})
}
