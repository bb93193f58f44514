package phone

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"

	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// evaluation applies actions as if each had reached the server at its time.
type evaluation struct {
	hunt    *hunt
	fork    *game.Fork
	matcher *match.Matcher
	waiting bool // an earlier action waits
}

// These errors stand for the states of the same names.
var (
	errWaits     = errors.New(Waits)
	errContained = errors.New(Contained)
)

// apply advances the fork to the time of an action, and applies the action if the phone can judge it.
func (ev *evaluation) apply(a *Action) Outcome {
	ev.fork.Advance(timeOf(a.At))
	out := Outcome{Key: a.Key, State: Judged}

	envelope := partition.Envelope{Key: a.Key}
	err := errWaits
	switch {
	case a.Guess != nil:
		out.Submission, err = ev.submit(envelope, *a.Guess, a.Upload)
	case a.Hint != nil:
		out.Hint, err = ev.takeHint(envelope, *a.Hint)
	case a.Skip != nil:
		out.Skip, err = ev.skip(envelope, *a.Skip)
	}

	switch {
	case errors.Is(err, errWaits):
		out.State = Waits
		ev.waiting = true
	case errors.Is(err, errContained):
		out.State = Contained
	case err != nil:
		out.State = Rejected
		out.Problem = show.ProblemOf(err)
	}
	return out
}

// execute applies a command if the phone has what it needs for that. player points into cmd.
func execute[T any](ev *evaluation, cmd game.Command, player *string, known bool) (*T, error) {
	if ev.fork.Contains(cmd) {
		return nil, errContained
	}
	if err := input.CleanPlayer(player); err != nil {
		return nil, err
	}
	if !known {
		return nil, errWaits
	}
	body, err := ev.fork.Apply(cmd)
	if err != nil {
		return nil, err
	}
	return game.DecodeResult[T](body)
}

func (ev *evaluation) submit(e partition.Envelope, g input.Guess, upload string) (*show.Submission, error) {
	if upload != "" && g.Media == "" { // the rules only need an id that differs from that of other uploads
		sum := sha256.Sum256([]byte(e.Key))
		g.Media = hex.EncodeToString(sum[:])
	}
	g.ClaimedAt = nil // the fork applies the guess at that time
	if err := g.Check(); err != nil {
		return nil, err
	}

	e.Generation = 1 // matching treats the guess as a team's own; the fork sets the real generation
	cmd := new(g.Command(e))
	if upload == view.FormVideo.String() {
		cmd.Form = view.FormVideo
	}
	ev.matcher.Match(cmd)
	if ev.matcher.IgnoresPosition(cmd) {
		cmd.Position = view.Position{}
	}

	result, err := execute[view.Submission](ev, cmd, &cmd.Player, ev.canJudge(cmd))
	if err != nil {
		return nil, err
	}
	if err := input.MissedPlace(result); err != nil {
		return nil, err
	}
	return new(show.SubmissionOf(result)), nil
}

func (ev *evaluation) takeHint(e partition.Envelope, cmd game.TakeHint) (*view.HintResult, error) {
	cmd.Envelope = e
	c := ev.hunt.byID[cmd.Clue]
	known := ev.hunt.public.All && c != nil && c.task != nil

	taken, err := execute[view.HintResult](ev, &cmd, &cmd.Player, known)
	if err != nil {
		return nil, err
	}
	taken.Text = c.task.Content.HintText(cmd.Hint)
	return taken, nil
}

func (ev *evaluation) skip(e partition.Envelope, cmd game.SkipClue) (*view.SkipResult, error) {
	cmd.Envelope = e
	return execute[view.SkipResult](ev, &cmd, &cmd.Player, ev.hunt.public.All && ev.hunt.byID[cmd.Clue] != nil)
}
