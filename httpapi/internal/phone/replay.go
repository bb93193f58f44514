package phone

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"

	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/input"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/present"
	"cairn/httpapi/rest"
)

// replay applies actions as if each had reached the server at its time.
type replay struct {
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

func (r *replay) apply(a *Action) Outcome {
	r.fork.Advance(timeOf(a.At))
	out := Outcome{Key: a.Key, State: Judged}
	envelope := partition.Envelope{Key: a.Key}
	err := errWaits
	switch {
	case a.Guess != nil:
		out.Submission, err = r.submit(envelope, *a.Guess, a.Upload)
	case a.Hint != nil:
		out.Hint, err = r.takeHint(envelope, a.Hint)
	case a.Skip != nil:
		out.Skip, err = r.skip(envelope, a.Skip)
	}
	switch {
	case errors.Is(err, errWaits):
		out.State = Waits
		r.waiting = true
	case errors.Is(err, errContained):
		out.State = Contained
	case err != nil:
		out.State = Rejected
		out.Problem = present.Problem(err)
	}
	return out
}

// execute applies a command if the phone has what it needs for that. player points into cmd.
func execute[T any](r *replay, cmd game.Command, player *string, known bool) (*T, error) {
	if r.fork.Contains(cmd) {
		return nil, errContained
	}
	if err := input.CleanPlayer(player); err != nil {
		return nil, err
	}
	if !known {
		return nil, errWaits
	}
	body, err := r.fork.Apply(cmd)
	if err != nil {
		return nil, err
	}
	return game.DecodeResult[T](body)
}

func (r *replay) submit(e partition.Envelope, g rest.NewSubmission, upload string) (*rest.Submission, error) {
	if upload != "" && g.Media == "" { // the rules only need an id that differs from that of other uploads
		sum := sha256.Sum256([]byte(e.Key))
		g.Media = hex.EncodeToString(sum[:])
	}
	position := (*input.Position)(g.Position)
	if err := input.CheckGuess(g.Clue, g.Answer, g.Media, position, g.NoFinish); err != nil {
		return nil, err
	}
	cmd := &game.Submit{
		Envelope: e, Clue: g.Clue, Answer: g.Answer, Position: position.Stored(), Media: g.Media, Player: g.Player,
		NoFinish: g.NoFinish,
	}
	if upload == view.FormVideo.String() {
		cmd.Form = view.FormVideo
	}
	r.matcher.Match(cmd)
	if r.matcher.IgnoresPosition(cmd) {
		cmd.Position = view.Position{}
	}
	result, err := execute[view.Submission](r, cmd, &cmd.Player, r.canJudge(cmd))
	if err != nil {
		return nil, err
	}
	if err := input.MissedPlace(result); err != nil {
		return nil, err
	}
	return new(present.Submission(result)), nil
}

func (r *replay) takeHint(e partition.Envelope, in *rest.NewHint) (*rest.TakenHint, error) {
	c := r.hunt.byID[in.Clue]
	cmd := &game.TakeHint{Envelope: e, Clue: in.Clue, Hint: in.Hint, Player: in.Player}
	result, err := execute[view.HintResult](r, cmd, &cmd.Player, r.hunt.public.All && c != nil && c.task != nil)
	if err != nil {
		return nil, err
	}
	return present.TakenHint(result, c.task.Content.HintText(in.Hint)), nil
}

func (r *replay) skip(e partition.Envelope, in *rest.NewSkip) (*rest.Skip, error) {
	cmd := &game.SkipClue{Envelope: e, Clue: in.Clue, Player: in.Player}
	result, err := execute[view.SkipResult](r, cmd, &cmd.Player, r.hunt.public.All && r.hunt.byID[in.Clue] != nil)
	if err != nil {
		return nil, err
	}
	return present.Skip(result), nil
}
