package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/guesses"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/privacy"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	repairTeams = 4
	repairSteps = 150
)

// TestRepairsUnderFaults sends a random sequence of guesses and of the staff's corrections during
// crashes, power cuts, partitions and snapshots, and compares the hunt with a repairModel. Each
// request is retried until it has a definite result, and some are sent again much later.
func TestRepairsUnderFaults(t *testing.T) {
	seed, err := strconv.ParseUint(os.Getenv("CAIRN_SEED"), 10, 64)
	if err != nil {
		seed = rand.Uint64() >> 32
	}
	t.Logf("CAIRN_SEED=%d", seed)
	synctest.Test(t, func(t *testing.T) {
		w := newFaultWorld(t, 3, 2, 0, cluster.DefaultReassignAfter, rand.New(rand.NewPCG(seed, 0)))
		defer w.close()
		w.log = clustertest.NewLog(time.Now(), io.Discard)
		r := &repairRun{w: w, rng: rand.New(rand.NewPCG(seed, 1)), model: newRepairModel()}
		if _, _, err := w.live(0).CreateHunt(t.Context(), r.model.document()); err != nil {
			t.Fatal(err)
		}
		var faults sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		defer faults.Wait()
		defer stop()
		outages := slices.Concat(nemeses["crash"], nemeses["power"], nemeses["partition"], nemeses["silence"])
		faults.Go(func() { w.injectFaults(ctx, rand.New(rand.NewPCG(seed, 2)), outages, 10*time.Second) })
		faults.Go(func() { w.injectFaults(ctx, rand.New(rand.NewPCG(seed, 3)), nemeses["leaders"], 2*time.Second) })
		for r.step = 1; r.step <= repairSteps && !t.Failed(); r.step++ {
			r.randomStep()
		}
		r.erase(privacy.Erasure{Photos: true, Positions: true})
		r.resend()
		r.copyHunt()
		stop()
		faults.Wait()
		w.heal()
		r.compare("h")
		r.compare("copy")
		if hashes, _ := w.Hashes(t.Context(), 0); !same(hashes) {
			t.Errorf("the replicas differ: %v", hashes)
		}
		if r.retries == 0 && !t.Failed() {
			t.Error("precondition failed: no request had to be retried")
		}
		t.Logf("%d retries, %d snapshots, %d elections", r.retries, w.snaps.Load(), w.elect.Load())
	})
}

// repairRun is the only client of its hunt, so the order of the requests is known.
type repairRun struct {
	w       *faultWorld
	rng     *rand.Rand
	model   *repairModel
	step    int
	retries int
	sent    []repairRequest // those with an idempotency key
}

type repairRequest struct {
	what string
	as   access.Request
	call func(context.Context, *gameSession) error
}

func asOrganizer(huntID fsm.HuntID, team fsm.TeamID) access.Request {
	who := &access.Principal{Role: access.RoleOrganizer, Token: "boss"}
	return access.Request{Who: who, Level: access.Organize, Hunt: huntID, Team: team, Fresh: true}
}

// send retries a request on random nodes until its result is definite. Half of the attempts time out early.
func (r *repairRun) send(q repairRequest) (err error) {
	for begin := time.Now(); time.Since(begin) < 10*time.Minute; r.retries++ {
		time.Sleep(span(r.rng, time.Millisecond, 300*time.Millisecond))
		timeout := []time.Duration{span(r.rng, time.Millisecond, 100*time.Millisecond), 8 * time.Second}[r.rng.IntN(2)]
		ctx, cancel := context.WithTimeout(r.w.t.Context(), timeout)
		end := r.w.inFlight()
		err = r.w.ask(ctx, r.rng.IntN(r.w.Nodes()), func(ctx context.Context, n *Node) error {
			s, err := n.authorize(ctx, q.as)
			if err != nil {
				return err
			}
			return q.call(ctx, s)
		})
		end()
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) &&
			!isKind(err, fsm.Unavailable, fsm.OutcomeUnknown, fsm.Overloaded) {
			break
		}
	}
	return err
}

func isKind(err error, kinds ...fsm.Kind) bool {
	return err != nil && slices.Contains(kinds, fsm.KindOf(err))
}

func (r *repairRun) must(what string, as access.Request, call func(context.Context, *gameSession) error) {
	r.w.t.Helper()
	if err := r.send(repairRequest{what, as, call}); err != nil {
		r.w.t.Fatalf("step %d: %s %s: %v (%v)", r.step, what, as.Team, err, fsm.KindOf(err))
	}
}

// keyed is must for a request that resend may repeat.
func (r *repairRun) keyed(
	what string, as access.Request, call func(ctx context.Context, s *gameSession, key string) error,
) {
	r.w.t.Helper()
	key := fmt.Sprint(what, r.step)
	q := repairRequest{key, as, func(ctx context.Context, s *gameSession) error { return call(ctx, s, key) }}
	r.must(q.what, q.as, q.call)
	r.sent = append(r.sent, q)
}

// resend repeats some earlier requests, which must have no effect even if their team was reset or deleted since.
func (r *repairRun) resend() {
	for range min(len(r.sent), 3) {
		q := r.sent[r.rng.IntN(len(r.sent))]
		if err := r.send(q); err != nil && !isKind(err, fsm.Conflict, fsm.NotFound, fsm.Unauthenticated) {
			r.w.t.Errorf("step %d: repeating %s: %v", r.step, q.what, err)
		}
	}
}

func (r *repairRun) randomStep() {
	id, m := team(r.rng.IntN(repairTeams)), r.model
	clue, word := repairClues[r.rng.IntN(len(repairClues))], repairWords[r.rng.IntN(len(repairWords))]
	switch t, n := m.teams[id], r.rng.IntN(40); {
	case r.step == repairSteps*3/4:
		m.frozenAt = r.step
		r.must("freeze", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
			return onlyErr(s.game.Hunts.Freeze(ctx, s.Session, nil))
		})
	case t == nil:
		r.register(id)
	case n < 2:
		m.teams[id] = &repairTeam{as: t.as}
		r.keyed("reset", asOrganizer("h", id), func(ctx context.Context, s *gameSession, key string) error {
			return onlyErr(s.game.Teams.Reset(ctx, s.Session, key))
		})
	case n < 4:
		delete(m.teams, id)
		r.keyed("delete", asOrganizer("h", id), func(ctx context.Context, s *gameSession, key string) error {
			return s.game.Teams.Delete(ctx, s.Session, key)
		})
	case n < 6:
		r.erase(privacy.Erasure{Positions: true, Nicknames: true})
	case n < 7:
		m.points += 10
		r.edit("edit", func(ctx context.Context, s *gameSession) error {
			return onlyErr(s.game.Hunts.Put(ctx, s.Session, s.Version(), m.document()))
		})
	case n < 9:
		r.accept(clue, word)
	case n < 12:
		r.question(t)
	case n < 15 && m.solvedAt(t, "photo") == 0:
		r.photo(t)
	case n < 32 && m.solvedAt(t, clue) == 0:
		r.submit(t, play.Guess{Clue: clue, Answer: word, Player: "Ann"})
	default:
		r.resend()
	}
	if r.step%10 == 0 {
		r.compare("h")
	}
}

func onlyErr[T any](_ T, err error) error { return err }

func (r *repairRun) register(id fsm.TeamID) {
	var who access.Principal
	r.keyed("register", asOrganizer("h", ""), func(ctx context.Context, s *gameSession, key string) error {
		t, err := s.game.Teams.Register(ctx, s.Session, teams.Registration{
			NewTeam: teams.NewTeam{ID: id, Name: string(id)}, Key: key,
		})
		if err == nil && who.Role == "" {
			who = access.Principal{Role: access.RoleTeam, Hunt: s.Ref(), Team: id, Generation: t.Generation}
		}
		return err
	})
	r.model.teams[id] = &repairTeam{as: access.Request{Who: &who, Level: access.Team, Hunt: "h", Team: id}}
}

func (r *repairRun) submit(t *repairTeam, g play.Guess) {
	t.guesses = append(t.guesses, repairGuess{g.Clue, g.Answer, r.step})
	as := t.as
	as.Level = access.Play
	r.keyed("submit", as, func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Play.Submit(ctx, s.Session, key, g))
	})
}

// photo submits a photo, which a judge accepts.
func (r *repairRun) photo(t *repairTeam) {
	content, item := clustertest.Photo(r.rng, 2), ""
	r.must("upload", t.as, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Media.Upload(ctx, s.Session, media.Upload{
			Team: t.as.Team, Size: -1, Body: bytes.NewReader(content),
		}))
	})
	r.submit(t, play.Guess{Clue: "photo", Media: clustertest.MediaID(content)})
	r.must("list the inbox", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		items, _, err := s.game.Inbox.List(ctx, s.Session, view.ListInbox{Limit: repairSteps}, Default)
		if len(items) > 0 {
			item = items[len(items)-1].ID()
		}
		return err
	})
	r.claim(item)
	r.decide(item, game.Decide{Action: game.ActionAccept, Bonus: photoBonus})
}

// question asks a question, which a judge claims and may answer.
func (r *repairRun) question(t *repairTeam) {
	var item string
	r.keyed("ask", t.as, func(ctx context.Context, s *gameSession, key string) error {
		asked, _, err := s.game.Inbox.Ask(ctx, s.Session, key, "", "Where?", "")
		if err == nil {
			item = asked.ID()
		}
		return err
	})
	r.claim(item)
	if r.rng.IntN(2) == 0 {
		t.open++
	} else {
		r.decide(item, game.Decide{Action: game.ActionAnswer, Text: "North."})
	}
}

func (r *repairRun) claim(item string) {
	r.must("claim", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Inbox.Claim(ctx, s.Session, item, game.Claim{}))
	})
}

func (r *repairRun) decide(item string, d game.Decide) {
	r.keyed("decide", asOrganizer("h", ""), func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Inbox.Decide(ctx, s.Session, key, item, d))
	})
}

// edit is must for a request that changes the document, and can conflict with its own earlier attempt.
func (r *repairRun) edit(what string, call func(context.Context, *gameSession) error) {
	r.must(what, asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		err := call(ctx, s)
		if isKind(err, fsm.Conflict, fsm.PreconditionFailed) {
			return fsm.Errorf(fsm.Unavailable, "%v", err)
		}
		return err
	})
}

func (r *repairRun) accept(clue fsm.ClueID, word string) {
	if !slices.Contains(r.model.answers[clue], word) {
		r.model.answers[clue] = append(r.model.answers[clue], word)
	}
	r.edit("rejudge", func(ctx context.Context, s *gameSession) error {
		for q := (guesses.Rejudge{Options: guesses.Options{Clue: clue}, Accept: word}); ; {
			step, err := s.game.Guesses.Rejudge(ctx, s.Session, q)
			if err != nil || step.Done {
				return err
			}
			q.From, q.Version = step.Next, s.Version()
		}
	})
}

func (r *repairRun) erase(e privacy.Erasure) {
	r.must("erase", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		return s.game.Privacy.Erase(ctx, s.Session, &e)
	})
}

// copyHunt exports the hunt with its results, and imports it as "copy".
func (r *repairRun) copyHunt() {
	var zip bytes.Buffer
	r.must("export", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		zip.Reset()
		return s.game.Archives.Export(ctx, s.Session, &zip, true)
	})
	a, err := archive.Open(context.Background(), bytes.NewReader(zip.Bytes()), int64(zip.Len()))
	if err != nil {
		r.w.t.Fatal(err)
	}
	if len(a.Photos) > 0 {
		r.w.t.Errorf("the archive has erased photos: %v", a.Photos)
	}
	creator := asOrganizer("", "")
	creator.Level = access.Create
	r.must("import", creator, func(ctx context.Context, s *gameSession) error {
		if _, err := s.game.Archives.CreateHunt(ctx, s.Session, a, "copy"); err != nil {
			return err
		}
		return onlyErr(s.game.Archives.ImportResults(ctx, s.Session, a))
	})
}

// compare checks a hunt against the model, and the running replicas against their invariants.
func (r *repairRun) compare(huntID fsm.HuntID) {
	var got repairState
	r.must("read", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession) (err error) {
		got, err = readRepairState(ctx, s)
		return err
	})
	if want := r.model.state(); fmt.Sprint(got) != fmt.Sprint(want) {
		r.w.t.Errorf("step %d: hunt %s is %+v, want %+v", r.step, huntID, got, want)
	}
	for i := range r.w.Nodes() {
		if l := r.w.alive(i); l != nil {
			for _, replica := range l.node.Replicas.All() {
				replica.View(func(m *partition.Machine) {
					if err := m.Check(); err != nil {
						r.w.t.Errorf("step %d: node %d: %v", r.step, i, err)
					}
				})
			}
		}
	}
}

func readRepairState(ctx context.Context, s *gameSession) (state repairState, err error) {
	state = newRepairState()
	if _, state.open, err = s.game.Inbox.List(ctx, s.Session, view.ListInbox{Limit: 1}, Default); err != nil {
		return state, err
	}
	teams, err := s.game.Teams.List(ctx, s.Session, "", "", repairTeams, Default)
	if err != nil {
		return state, err
	}
	for i := range teams {
		f := guesses.Filter{FeedFilter: view.FeedFilter{Team: teams[i].ID}}
		page, err := s.game.Guesses.Feed(ctx, s.Session, f, repairSteps, Default)
		state.guesses[teams[i].ID] = len(page.Rows)
		if err != nil {
			return state, err
		}
	}
	for _, scores := range []map[fsm.TeamID]int64{state.scores, state.public} {
		page, err := s.game.Standings.Leaderboard(ctx, s.Session, BoardQuery{Limit: repairTeams, Consistency: Strong})
		if err != nil {
			return state, err
		}
		for _, row := range page.Rows {
			scores[row.Team] = row.Score
		}
		s.ViewAsPublic()
	}
	return state, nil
}
