package crowd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// verifyAtOnce bounds the teams whose state is being read afresh.
const verifyAtOnce = 32

// PlayFlatOut makes each team play the script of its hunt in a closed loop, while the given number of phones show the
// leaderboard. It returns at once. Call [Crowd.Finish] for the outcome.
//
// A team makes its next move once all of its phones show the last one. If it went on after the verdict, a node could
// gain by merging a team's changes, which never happens to a team that guesses every 20 s.
func (c *Crowd) PlayFlatOut(s Script, watchers int) {
	// The watchers are of different teams, and so on different nodes. Their reads of the graph must not be in step.
	for i := range watchers {
		t := c.teams[i*len(c.teams)/watchers]
		t.phones[i%len(t.phones)].showLeaderboard(rand.N(historySpacing))
	}

	for i, t := range c.teams {
		loop := &teamLoop{crowd: c, team: t, script: s, offset: i}
		c.flatOut.Go(func() error {
			if err := loop.run(); err != nil && !errors.Is(err, errStopped) {
				return fmt.Errorf("team %s of %s, at %s: %w", t.id, t.hunt, loop.want.clue, err)
			}
			return nil
		})
	}
}

// AwaitLastClues waits until every team of PlayFlatOut has played all clues or has failed. It returns the first error.
func (c *Crowd) AwaitLastClues() error { return c.flatOut.Wait() }

// Finish ends PlayFlatOut. It returns an error if a move had another outcome than the script implies, if a phone has
// not shown a move, or if a phone's state or leaderboard now differs from what a new socket gets.
func (c *Crowd) Finish() error {
	c.stopFlatOut.Store(true)
	if err := c.flatOut.Wait(); err != nil {
		return err
	}

	verifying, ctx := errgroup.WithContext(c.ctx)
	verifying.SetLimit(verifyAtOnce)
	for _, t := range c.teams {
		verifying.Go(func() error { return t.verify(ctx, c.patience) })
	}
	return verifying.Wait()
}

var errStopped = errors.New("play was stopped")

// screen is what a phone shows after a move.
type screen struct {
	moves    int
	score    int64
	unlocked int
	clue     fsm.ClueID // of the move
	progress
}

// teamLoop plays a script, and predicts the outcome of each move.
type teamLoop struct {
	crowd  *Crowd
	team   *team
	script Script
	offset int // keeps the teams from making the same kind of move at the same time
	want   screen
}

func (l *teamLoop) run() error {
	for i := range l.script.Clues {
		if err := l.playClue(i); err != nil {
			return err
		}
	}
	if l.crowd.OnLastClue != nil {
		l.crowd.OnLastClue()
	}
	return nil
}

func (l *teamLoop) playClue(i int) error {
	s := l.script
	isTurnOf := func(every int) bool { return every > 0 && (i+l.offset)%every == 0 }
	l.want.clue = clueID(i)
	l.want.progress = progress{state: "open"}
	l.want.unlocked = s.unlocked(i)

	wrongGuesses := s.WrongGuesses
	if i == 0 {
		wrongGuesses -= l.offset % solveEvery
	}
	for range wrongGuesses {
		if err := l.play(l.guessWrong); err != nil {
			return err
		}
	}

	if isTurnOf(s.HintEvery) {
		if err := l.play(l.takeHint); err != nil {
			return err
		}
	}
	if isTurnOf(s.SkipEvery) {
		return l.play(func() error { return l.skip(i) })
	}
	return l.play(func() error { return l.solve(i) })
}

// play makes a move, and waits until all phones of the team show it.
func (l *teamLoop) play(move func() error) error {
	if l.crowd.stopFlatOut.Load() {
		return errStopped
	}
	l.want.moves++
	if err := move(); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(l.crowd.ctx, l.crowd.patience)
	defer cancel()
	for _, p := range l.team.phones {
		if err := p.awaitScreen(ctx, l.want); err != nil {
			return err
		}
	}
	return nil
}

func (l *teamLoop) guessWrong() error {
	l.want.attempts++
	return l.guess(fmt.Sprint("wrong ", l.want.moves), "incorrect")
}

func (l *teamLoop) solve(clue int) error {
	l.want.state = "solved"
	l.want.score += points(clue)
	l.want.unlocked = l.script.unlocked(clue + 1)
	return l.guess(rightAnswer(clue), "correct")
}

func (l *teamLoop) guess(answer, verdict string) error {
	got, err := l.team.anyPhone().Guess(l.want.clue, answer)
	if want := (Verdict{verdict, l.want.score}); err == nil && got != want {
		return fmt.Errorf("%q got %+v, want %+v", answer, got, want)
	}
	return err
}

func (l *teamLoop) takeHint() error {
	l.want.hinted = true
	l.want.score -= hintCost
	return l.team.anyPhone().TakeHint(l.want.clue, hintID)
}

func (l *teamLoop) skip(clue int) error {
	l.want.state = "skipped"
	l.want.score -= skipCost
	l.want.unlocked = l.script.unlocked(clue + 1)
	return l.team.anyPhone().Skip(l.want.clue)
}

// awaitScreen returns an error unless the phone shows a screen before ctx ends.
func (p *Phone) awaitScreen(ctx context.Context, want screen) error {
	for {
		p.mu.Lock()
		s := &p.state
		got := screen{s.moves, s.team.fields.Score, len(s.clues), want.clue, s.clues[want.clue].progress}
		complete := s.complete
		p.mu.Unlock()
		if complete && got == want {
			return nil
		}

		select {
		case <-p.changed:
		case <-ctx.Done():
			return fmt.Errorf("a phone shows %+v, want %+v", got, want)
		}
	}
}

// verify compares the copies of the team's phones with a fresh one. A leaderboard follows play with a delay, so they
// have some time to become equal.
func (t *team) verify(ctx context.Context, patience time.Duration) error {
	watched := slices.ContainsFunc(t.phones, func(p *Phone) bool { return p.watches.Load() })
	compare := func() (err error) {
		fresh, err := t.phones[0].readAfresh(ctx, watched)
		for _, p := range t.phones {
			err = cmp.Or(err, p.compare(&fresh))
		}
		return err
	}

	for end := time.Now().Add(patience); ; {
		err := compare()
		if err == nil {
			return nil
		}
		if time.Now().After(end) || !delay.Sleep(ctx, patience/100) {
			return fmt.Errorf("team %s of %s: %w", t.id, t.hunt, err)
		}
	}
}

func (p *Phone) compare(fresh *state) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if part := p.state.difference(fresh, p.watches.Load()); part != "" {
		return fmt.Errorf("a phone and a new socket differ in their %s", part)
	}
	return nil
}

// readAfresh returns what a second socket gets, which starts without a copy.
func (p *Phone) readAfresh(ctx context.Context, withLeaderboard bool) (state, error) {
	fresh := newState()
	s, err := p.dial("", requestTimeout)
	if err != nil {
		return fresh, err
	}
	defer s.close()

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if withLeaderboard {
		s.watch(ctx)
	}
	for lacksLeaderboard := withLeaderboard; !fresh.complete || lacksLeaderboard; {
		switch m, err := s.read(ctx); {
		case err != nil:
			return fresh, err
		case m.State != nil:
			fresh.apply(m.State, func(event) {})
		case m.Leaderboard != nil:
			fresh.applyLeaderboard(m.Leaderboard)
			lacksLeaderboard = false
		}
	}
	return fresh, nil
}
