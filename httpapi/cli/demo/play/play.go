// Package play simulates teams that play a hunt: they pause to think, guess wrong, submit near
// misses, take hints, ask questions, send photos, and retry. A retry uses the original idempotency
// key and must return the original result.
//
// A team's choices are determined by the seed and its index; their timing depends on the cluster.
package play

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Team is a registered team.
type Team struct {
	ID    fsm.TeamID
	Token string
}

// Config configures a simulation.
type Config struct {
	Hunt  *document.Document // including its answers
	Teams []Team
	Addrs []string      // base URLs; each team prefers a different one
	HTTP  *http.Client  // shared by all teams
	For   time.Duration // how long an average team takes to solve everything
	Seed  uint64
	// Submitted is called concurrently with every definite result, including that of a retry.
	Submitted func(team fsm.TeamID, s *rest.Submission)
	// Violation is called concurrently for every violation: a rejection that the rules do not explain,
	// or a retry with a different result.
	Violation func(team fsm.TeamID, err error)
}

// Probabilities and timings of the players' behavior.
const (
	chanceWrong  = 0.32
	chanceNudge  = 0.10
	chanceRepeat = 0.05 // repeat a wrong answer
	chanceRetry  = 0.08 // retry with the same key
	chanceHint   = 0.15
	chanceAsk    = 0.02
	chanceFinish = 0.25 // go to the finish although other clues are open
	// guesses is the mean number of submissions per clue, used for pacing.
	guesses = 1.8
	// quickest and slowest bound a team's speed relative to the average.
	quickest = 0.5
	slowest  = 1.8
	// minThink keeps a very short game from becoming a load test.
	minThink = 20 * time.Millisecond
	// firstThink fills the leaderboard of a long game early.
	firstThink = 8 * time.Second
)

// Run plays until every team has solved all it can, or ctx is done. It returns the number of
// distinct submissions attempted, with or without a result.
func Run(ctx context.Context, cfg Config) (tried int) {
	var wg sync.WaitGroup
	players := make([]*player, len(cfg.Teams))
	for i := range players {
		players[i] = newPlayer(cfg, i)
		wg.Go(func() { players[i].play(ctx) })
	}
	wg.Wait()
	for _, p := range players {
		tried += p.number
	}
	return tried
}

// player is one team.
type player struct {
	cfg    Config
	team   Team
	client *client.Client
	rng    *rand.Rand
	think  time.Duration // mean pause before a guess
	number int           // guesses so far, used in keys
	wrong  map[fsm.ClueID]string
	stuck  map[fsm.ClueID]bool // out of attempts
}

func newPlayer(cfg Config, i int) *player {
	rng := rand.New(rand.NewPCG(cfg.Seed, uint64(i)))
	speed := quickest + (slowest-quickest)*rng.Float64()
	perGuess := float64(cfg.For) / (float64(len(cfg.Hunt.Clues)) * guesses)
	addrs := make([]string, len(cfg.Addrs))
	for k := range addrs {
		addrs[k] = cfg.Addrs[(i+k)%len(addrs)]
	}
	return &player{
		cfg: cfg, team: cfg.Teams[i], rng: rng,
		client: &client.Client{Addrs: addrs, Token: cfg.Teams[i].Token, HTTP: cfg.HTTP},
		think:  max(time.Duration(perGuess*speed), minThink),
		wrong:  map[fsm.ClueID]string{},
		stuck:  map[fsm.ClueID]bool{},
	}
}

// play guesses until nothing is left to solve, or ctx ends.
func (p *player) play(ctx context.Context) {
	p.start(ctx)
	for think := min(p.think, firstThink); ; think = p.think {
		// Pauses are exponentially distributed.
		if !delay.Sleep(ctx, time.Duration(p.rng.ExpFloat64()*float64(think))) {
			return
		}

		open, err := p.openClues(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			p.fail(err)
			continue
		case len(open) == 0:
			return
		}

		clue := pick(p.rng, open)
		p.seekHelp(ctx, clue)
		p.guess(ctx, clue)
	}
}

var questions = []string{
	"We are stuck. Could you point us in the right direction?",
	"Does the spelling matter here?",
	"A gull has taken our sandwich. Is that part of the story?",
	"May we split up for this one?",
	"One of our phones is nearly empty. Can we go on with another?",
}

// seekHelp sometimes takes a hint or asks a question. The team plays on if that fails.
func (p *player) seekHelp(ctx context.Context, clue rest.Clue) {
	team := rest.TeamPath{Hunt: p.cfg.Hunt.ID, Team: p.team.ID}
	switch roll := p.rng.Float64(); {
	case roll < chanceAsk:
		client.Call(ctx, p.client, rest.AskQuestion, team, rest.NewRequest{Clue: clue.ID, Text: pick(p.rng, questions)})
	case roll < chanceAsk+chanceHint && len(clue.Hints) > 0:
		client.Call(ctx, p.client, rest.TakeHint, team, rest.NewHint{Clue: clue.ID, Hint: clue.Hints[0].ID})
	}
}

// compose returns a guess. For a photo clue, it uploads one.
func (p *player) compose(ctx context.Context, clue rest.Clue) (rest.NewSubmission, error) {
	if !takesPhoto(clue) {
		return rest.NewSubmission{Clue: clue.ID, Answer: p.answer(clue)}, nil
	}
	file := bytes.NewReader(photo(p.rng))
	media, err := client.Call(ctx, p.client, rest.UploadMedia,
		rest.UploadMediaParams{Hunt: p.cfg.Hunt.ID}, io.NewSectionReader(file, 0, file.Size()))
	if err != nil {
		return rest.NewSubmission{}, err
	}
	return rest.NewSubmission{Clue: clue.ID, Media: media.ID}, nil
}

func takesPhoto(clue rest.Clue) bool {
	return clue.State == "open" && slices.Contains(clue.Kinds, "photo")
}

// start starts the team's clock, if it has its own.
func (p *player) start(ctx context.Context) {
	for p.cfg.Hunt.Clock.TeamStart {
		_, err := client.Call(ctx, p.client, rest.StartClock,
			rest.TeamPath{Hunt: p.cfg.Hunt.ID, Team: p.team.ID}, rest.NewStart{}, client.WithKey("start"))
		if err != nil {
			p.fail(err)
		}
		if !undecided(err) || !delay.Sleep(ctx, minThink) {
			return
		}
	}
}

// openClues lists the unlocked clues that the team can still solve. The finish usually comes last.
func (p *player) openClues(ctx context.Context) ([]rest.Clue, error) {
	list, err := client.Call(ctx, p.client, rest.ListClues,
		rest.CluesParams{Hunt: p.cfg.Hunt.ID, Team: p.team.ID}, nil)
	if err != nil {
		return nil, err
	}

	var open, finish []rest.Clue
	for _, c := range list.Clues {
		switch {
		case c.Finish && c.SolvedAt != nil:
			return nil, nil
		case c.SolvedAt != nil || p.stuck[c.ID] || (len(p.answers(c.ID)) == 0 && !takesPhoto(c)):
			// The team cannot work on this clue.
		case c.Finish:
			finish = append(finish, c)
		default:
			open = append(open, c)
		}
	}

	if len(open) == 0 || (len(finish) > 0 && p.rng.Float64() < chanceFinish) {
		return finish, nil
	}
	return open, nil
}

// guess makes one submission, and sometimes the same one again.
func (p *player) guess(ctx context.Context, clue rest.Clue) {
	guess, err := p.compose(ctx, clue)
	if err != nil {
		if ctx.Err() == nil {
			p.fail(err)
		}
		return
	}

	p.number++
	key := fmt.Sprintf("%s-%d", p.team.ID, p.number)
	first := p.submit(ctx, guess, key)
	if first == nil || p.rng.Float64() >= chanceRetry {
		return
	}

	// A retry with the same idempotency key must return the first result.
	second := p.submit(ctx, guess, key)
	if second != nil && (!second.Replayed || second.Submission != first.Submission || second.Verdict != first.Verdict) {
		p.fail(fmt.Errorf("key %s counted as submission %s (%s), and again as %s (%s)",
			key, first.Submission, first.Verdict, second.Submission, second.Verdict))
	}
}

// submit tries until there is a definite result, with the same key, as long as
// ctx allows. It returns nil if there is none.
func (p *player) submit(ctx context.Context, guess rest.NewSubmission, key string) *rest.Submission {
	for {
		s, err := client.Call(ctx, p.client, rest.SubmitGuess,
			rest.TeamPath{Hunt: p.cfg.Hunt.ID, Team: p.team.ID}, guess, client.WithKey(key))
		if err == nil {
			p.cfg.Submitted(p.team.ID, s)
			return s
		}

		switch {
		case ctx.Err() != nil:
			return nil
		case undecided(err):
			if !delay.Sleep(ctx, p.think) {
				return nil
			}
		case fsm.KindOf(err) == fsm.Cooldown: // try again in a later turn
			return nil
		case fsm.KindOf(err) == fsm.AttemptsExhausted, fsm.KindOf(err) == fsm.HuntOver:
			p.stuck[guess.Clue] = true
			return nil
		default:
			p.fail(err)
			return nil
		}
	}
}

// undecided reports whether err is transient or has an unknown outcome, so that the request can be
// retried.
func undecided(err error) bool {
	switch fsm.KindOf(err) {
	case fsm.Unavailable, fsm.Overloaded, fsm.OutcomeUnknown, fsm.RateLimited:
		return true
	}
	return false
}

// answers returns the answers of a clue that a simulated team can type.
func (p *player) answers(clue fsm.ClueID) (typed []answer.Answer) {
	for _, a := range p.cfg.Hunt.Clue(clue).Answers {
		if slices.Contains([]answer.Kind{answer.Text, answer.Number, answer.Choice, answer.Code}, a.Kind) {
			typed = append(typed, a)
		}
	}
	return typed
}

// answer chooses an answer, which is usually correct. Only texts are ever wrong, and the last
// attempt never is.
func (p *player) answer(clue rest.Clue) string {
	def := p.cfg.Hunt.Clue(clue.ID)
	typed := p.answers(clue.ID)
	chosen := typed[p.rng.IntN(len(typed))]
	if chosen.Kind == answer.Choice {
		return def.TeamGuess(&chosen)
	}

	example, _ := chosen.Example()
	right := example.Text
	if chosen.Kind != answer.Text || (clue.AttemptsLeft != nil && *clue.AttemptsLeft <= 1) {
		return right
	}
	switch roll := p.rng.Float64(); {
	case roll < chanceWrong:
		p.wrong[clue.ID] = fmt.Sprintf("%s or maybe %s", words[p.rng.IntN(len(words))], words[p.rng.IntN(len(words))])
		return p.wrong[clue.ID]
	case roll < chanceWrong+chanceNudge && len(def.Nudges) > 0:
		return def.Nudges[p.rng.IntN(len(def.Nudges))].Value
	case roll < chanceWrong+chanceNudge+chanceRepeat && p.wrong[clue.ID] != "":
		return p.wrong[clue.ID]
	}
	return right
}

// causedByStaff are the rejections that a person at the console can cause at any time, for example by pausing the hunt
// or by deleting a team.
var causedByStaff = []fsm.Kind{
	fsm.HuntPaused, fsm.HuntNotOpen, fsm.HuntOver, fsm.Forbidden, fsm.Unauthenticated, fsm.NotFound,
}

// fail reports an error as a violation, unless it has an ordinary cause.
func (p *player) fail(err error) {
	if !undecided(err) && !errors.Is(err, context.Canceled) && !slices.Contains(causedByStaff, fsm.KindOf(err)) {
		p.cfg.Violation(p.team.ID, err)
	}
}
