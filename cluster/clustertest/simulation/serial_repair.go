package simulation

import (
	"context"
	"slices"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

const (
	repairTeams = 4
	repairSteps = 150
)

// repairRun sends a random sequence of guesses and of corrections by staff, such as resets and rejudges. It compares
// the hunt with a repairModel.
type repairRun struct {
	*serialClient
	model *repairModel
	step  int
}

func playRepairs(c *serialClient) {
	r := &repairRun{serialClient: c, model: newRepairModel()}
	r.create(r.model.document())
	for r.step = 1; r.step <= repairSteps; r.step++ {
		r.randomStep()
	}

	// An erasure must outlast the retries of old requests, and be missing from an export.
	r.erase(organize.Erasure{Photos: true, Positions: true})
	r.resend(3)
	if a := r.copyHunt("h", "copy"); len(a.Photos) > 0 {
		r.fatalf("the archive has erased photos: %v", a.Photos)
	}
	r.compare("h")
	r.compare("copy")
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
		m.teams[id] = &repairTeam{as: r.register("h", id)}
		r.join(id)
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
		r.erase(organize.Erasure{Positions: true, Nicknames: true})
	case n < 7:
		m.points += 10
		r.put("h", m.document())
	case n < 9:
		r.accept(clue, word)
	case n < 12 && t.open < game.MaxOpenQuestions:
		r.question(t)
	case n < 15 && m.solvedAt(t, "photo") == 0:
		r.photo(t)
	case n < 32 && m.solvedAt(t, clue) == 0:
		r.submit(t, input.Guess{Clue: clue, Answer: word, Player: "Ann"})
	default:
		r.resend(3)
	}

	if r.step%10 == 0 {
		r.compare("h")
	}
}

// join enters the team's code as a phone does, until that is recorded.
func (r *repairRun) join(id fsm.TeamID) {
	r.must("join", asOrganizer("h", id), func(ctx context.Context, s *gameSession) error {
		t, _, err := s.game.Teams.Get(ctx, s.Session, Default)
		if err != nil {
			return err
		}
		if s.game.Teams.RecordJoin(ctx, s.Session, t); t.JoinedAt == 0 {
			return errNotYet
		}
		return nil
	})
}

func (r *repairRun) submit(t *repairTeam, g input.Guess) {
	t.guesses = append(t.guesses, repairGuess{g.Clue, g.Answer, r.step})
	r.guess(t.as, g)
}

// photo submits a photo, which a judge accepts.
func (r *repairRun) photo(t *repairTeam) {
	content := clustertest.Photo(r.rng, 2)
	r.upload(t.as, content)
	r.submit(t, input.Guess{Clue: "photo", Media: clustertest.MediaID(content)})
	r.judge("h", game.Decide{Action: game.ActionAccept, Bonus: photoBonus})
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
	r.claim("h", item)
	if r.rng.IntN(2) == 0 {
		t.open++
	} else {
		r.decide("h", item, game.Decide{Action: game.ActionAnswer, Text: "North."})
	}
}

func (r *repairRun) accept(clue fsm.ClueID, word string) {
	if !slices.Contains(r.model.answers[clue], word) {
		r.model.answers[clue] = append(r.model.answers[clue], word)
	}
	r.edit("h", func(ctx context.Context, s *gameSession) error {
		for q := (organize.Rejudge{RejudgeOptions: organize.RejudgeOptions{Clue: clue}, Accept: word}); ; {
			step, err := s.game.Guesses.Rejudge(ctx, s.Session, q)
			if err != nil || step.Done {
				return err
			}
			q.From, q.Version = step.Next, s.Version()
		}
	})
}

func (r *repairRun) erase(e organize.Erasure) {
	r.must("erase", asOrganizer("h", ""), func(ctx context.Context, s *gameSession) error {
		return s.game.Privacy.Erase(ctx, s.Session, &e)
	})
}

// compare checks a hunt against the model, and the running replicas against their invariants.
func (r *repairRun) compare(huntID fsm.HuntID) {
	r.expect("the state", asOrganizer(huntID, ""), r.model.state(),
		func(ctx context.Context, s *gameSession) (any, error) { return readRepairState(ctx, s) })
	r.cluster.checkSnapshots()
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
		f := organize.FeedFilter{FeedFilter: view.FeedFilter{Team: teams[i].ID}}
		page, err := s.game.Guesses.Feed(ctx, s.Session, f, repairSteps, Default)
		state.guesses[teams[i].ID] = len(page.Rows)
		if err != nil {
			return state, err
		}
	}

	// The first leaderboard is the organizer's. The second is the public's, which ends at the freeze.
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
