package httpapi

import (
	"errors"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/play"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/present"
	"cairn/httpapi/rest"
)

var playRoutes = []route{
	bind(rest.SubmitGuess, submitGuess),
	bind(rest.ListTeamSubmissions, listTeamSubmissions),
	bind(rest.StartClock, startClock),
	bind(rest.SkipClue, skipClue),
	bind(rest.BuyClue, buyClue),
	bind(rest.ListClues, listClues),
}

func submitGuess(c *call, _ rest.TeamPath, in rest.NewSubmission) (*rest.Submission, error) {
	begin := time.Now() // excludes the upload of the body
	s, err := c.game.Play.Submit(c.Ctx, c.session, c.key, play.Guess{
		Clue: in.Clue, Answer: in.Answer, Position: (*input.Position)(in.Position), Media: in.Media, Player: in.Player,
		Queued: play.Queued{ClaimedAt: in.ClaimedAt, Contact: in.Contact, Phone: in.Phone}, NoFinish: in.NoFinish,
	})
	if _, malformed := errors.AsType[*input.FieldError](err); !malformed {
		c.api.metrics.submitted(c, s, err, time.Since(begin))
		c.counted = true
	}
	if err != nil {
		return nil, err
	}
	return new(present.Submission(s)), nil
}

func listTeamSubmissions(c *call, p rest.TeamPage, _ rest.None) (*rest.Submissions, error) {
	l := c.listing(string(p.Team))
	below, err := l.numberPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	rows, err := c.game.Play.Submissions(c.Ctx, c.session, below, p.PageSize, c.consistency)
	if err != nil {
		return nil, err
	}
	out := rest.Submissions{Submissions: convert(rows, restRecorded)}
	if n := len(rows); n > 0 && rows[n-1].Number > 1 { // numbers have no gaps
		out.NextPageToken = l.numberToken(rows[n-1].Number)
	}
	return &out, nil
}

// restRecorded is present.Submission plus what the team sent.
func restRecorded(row *view.Submission) rest.Submission {
	s := present.Submission(row)
	s.Answer = row.Answer
	s.Player = row.Player
	s.Position = present.Position(row.Position)
	s.Media = row.Media
	return s
}

func startClock(c *call, _ rest.TeamPath, in rest.NewStart) (*rest.Team, error) {
	t, err := c.game.Play.Start(c.Ctx, c.session, c.key, in.Player)
	if err != nil {
		return nil, err
	}
	out := present.Team(t)
	out.Clues = convert(t.Clues, present.TeamClue)
	return &out, nil
}

func skipClue(c *call, _ rest.TeamPath, in rest.NewSkip) (*rest.Skip, error) {
	s, err := c.game.Play.Skip(c.Ctx, c.session, c.key, in.Clue, in.Player,
		play.Queued{ClaimedAt: in.ClaimedAt, Contact: in.Contact, Phone: in.Phone})
	if err != nil {
		return nil, err
	}
	return present.Skip(s), nil
}

func buyClue(c *call, _ rest.TeamPath, in rest.NewPurchase) (*rest.Purchase, error) {
	p, err := c.game.Play.Buy(c.Ctx, c.session, c.key, in.Clue, in.Player)
	if err != nil {
		return nil, err
	}
	return &rest.Purchase{Clue: p.Clue, KeyCost: p.Cost, Keys: p.Balance, Replayed: p.Replayed}, nil
}

func listClues(c *call, _ rest.CluesParams, _ rest.None) (*rest.Clues, error) {
	list, err := c.game.Play.Clues(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	return present.Clues(list), nil
}
