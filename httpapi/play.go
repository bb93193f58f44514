package httpapi

import (
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/play"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

var playRoutes = []route{
	bind(rest.SubmitGuess, submitGuess),
	bind(rest.ListTeamSubmissions, listTeamSubmissions),
	bind(rest.StartClock, startClock),
	bind(rest.SkipClue, skipClue),
	bind(rest.ListClues, listClues),
}

func submitGuess(c *call, _ rest.TeamPath, in rest.NewSubmission) (*rest.Submission, error) {
	begin := time.Now() // excludes the upload of the body
	s, err := c.game.Play.Submit(c.Ctx, c.session, c.key, play.Guess{
		Clue: in.Clue, Answer: in.Answer, Position: (*play.Position)(in.Position), Media: in.Media, Player: in.Player,
		ClaimedAt: in.ClaimedAt, NoFinish: in.NoFinish,
	})
	if _, malformed := errors.AsType[*input.FieldError](err); !malformed {
		c.api.metrics.submitted(c, s, err, time.Since(begin))
		c.counted = true
	}
	if err != nil {
		return nil, err
	}
	return new(restSubmission(s)), nil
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

// restRecorded is restSubmission plus what the team sent.
func restRecorded(row *view.Submission) rest.Submission {
	s := restSubmission(row)
	s.Answer = row.Answer
	s.Player = row.Player
	s.Position = restPosition(row.Position)
	s.Media = row.Media
	return s
}

func startClock(c *call, _ rest.TeamPath, in rest.NewStart) (*rest.Team, error) {
	t, err := c.game.Play.Start(c.Ctx, c.session, c.key, in.Player)
	if err != nil {
		return nil, err
	}
	out := restTeam(t)
	out.Clues = convert(t.Clues, restTeamClue)
	return &out, nil
}

func restElapsed(elapsed time.Duration, finished bool) string {
	if !finished {
		return ""
	}
	return elapsed.String()
}

func skipClue(c *call, _ rest.TeamPath, in rest.NewSkip) (*rest.Skip, error) {
	s, err := c.game.Play.Skip(c.Ctx, c.session, c.key, in.Clue, in.Player)
	if err != nil {
		return nil, err
	}
	return &rest.Skip{
		Clue: s.Clue, Cost: s.Cost, Penalty: optionalDuration(s.Penalty), Score: s.Score,
		Unlocked: append([]fsm.ClueID{}, s.Unlocked...), Replayed: s.Replayed,
	}, nil
}

func restSkipOffer(s *view.SkipOffer) *rest.SkipOffer {
	if s == nil {
		return nil
	}
	return &rest.SkipOffer{AvailableAt: optionalTime(s.AvailableAt), Cost: s.Cost, Penalty: optionalDuration(s.Penalty)}
}

// clueState returns solved, skipped or closed, or else the given word.
func clueState(c *view.Clue, otherwise string) string {
	switch {
	case c.SolvedAt != 0:
		return "solved"
	case c.Skipped:
		return "skipped"
	case c.Closed:
		return "closed"
	}
	return otherwise
}

func restRoundProgress(r *play.RoundProgress) rest.Round {
	return rest.Round{
		ID: r.ID, Title: r.Title, Description: r.Description, Total: r.Total, Solved: &r.Solved, Needed: r.Needed,
	}
}

func restPosition(p view.Position) *rest.Position { return (*rest.Position)(play.PositionOf(p)) }

// restParts returns nil for a clue that any answer solves.
func restParts(found, needed uint32) *rest.Parts {
	if needed == 0 {
		return nil
	}
	return &rest.Parts{Found: int(min(found, needed)), Needed: int(needed)}
}

// describeGuesses adds what guesses a clue takes, and those that it has accepted.
func describeGuesses(out *rest.Clue, c *play.ClueView) {
	if c.Pending {
		out.State = clueState(&c.Clue, "pending")
	}
	for _, kind := range c.Form.Kinds {
		out.Kinds = append(out.Kinds, kind.String())
	}
	out.Choices = convert(c.Form.Choices, func(c *document.Choice) rest.Choice { return rest.Choice(*c) })
	out.Multiple = c.Form.Multiple
	out.MaxAccuracyM = c.Form.MaxAccuracyM
	out.Location = restLocation(c.Form.Location)
	out.AutoCheckIn = c.AutoCheckIn
	out.Parts = restParts(c.Found, c.Needed)
	out.Tags = c.Tags
	out.Meta = json.RawMessage(c.Meta)
	out.Accepted = convert(c.Accepted, func(g *view.Guess) rest.Guess {
		return rest.Guess{Answer: g.Answer, Position: restPosition(g.Position), Media: g.Media, Player: g.Player}
	})
}

func restLocation(l *document.VisibleLocation) *rest.Location {
	if l == nil {
		return nil
	}
	out := &rest.Location{Show: l.Show.String(), RadiusM: l.RadiusM, RequiredWithinM: l.RequiredWithinM}
	if l.Point != nil {
		out.Lat = &l.Point.Lat
		out.Lon = &l.Point.Lon
	}
	if l.Plan != nil {
		out.X = &l.Plan.X
		out.Y = &l.Plan.Y
	}
	return out
}

func listClues(c *call, _ rest.CluesParams, _ rest.None) (*rest.Clues, error) {
	list, err := c.game.Play.Clues(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	return &rest.Clues{
		Clues: convert(list.Clues, restClue), Rounds: convert(list.Rounds, restRoundProgress),
		NextChangeAt: optionalTime(list.NextChange), Intro: list.Intro, Ending: list.Ending,
	}, nil
}

func restClue(c *play.ClueView) rest.Clue {
	out := rest.Clue{
		State: clueState(&c.Clue, "open"),
		ID:    c.ID, Round: c.Round, Title: c.Title, Prompt: c.Prompt, Points: c.Points, Solution: c.Solution,
		Attempts: c.Attempts, AttemptsLeft: attemptsLeft(c.Limit, c.Attempts), SolvedAt: optionalTime(c.SolvedAt),
		UnlockedAt: optionalTime(c.UnlockedAt), ClosesAt: optionalTime(c.ClosesAt), Skip: restSkipOffer(c.Skip),
		Files:         convert(c.Files, restFile),
		NextAttemptAt: optionalTime(c.NextAttemptAt), Hints: convert(c.Hints, restHint), Finish: c.Finish,
		Value: c.Value, Solved: c.Solved, Bonus: c.Bonus, FirstSolves: c.FirstSolves,
		Directions: c.Directions, After: c.After, Arrive: restArrival(c),
	}
	if w := c.Wrong; w.Cost != 0 || w.Penalty != 0 {
		out.WrongAnswer = &rest.WrongAnswerPrice{
			Cost: w.Cost, Penalty: optionalDuration(w.Penalty), OnlyIfSolved: w.IfSolved,
		}
	}
	describeGuesses(&out, c)
	return out
}

func restArrival(c *play.ClueView) *rest.Arrival {
	switch {
	case !c.Away:
		return nil
	case c.Form.ArriveWithinM != 0:
		return &rest.Arrival{By: "position", WithinM: c.Form.ArriveWithinM}
	}
	return &rest.Arrival{By: "station"}
}

func restHint(h *play.HintView) rest.Hint {
	return rest.Hint{
		ID: h.ID, Cost: h.Cost, Penalty: optionalDuration(h.Penalty), AvailableAt: optionalTime(h.AvailableAt),
		Requires: h.Requires, Taken: h.Taken, Text: h.Text,
	}
}

func restFile(f *document.File) rest.File { return rest.File(*f) }

// restSubmission does not set the guess and the player, which only the history shows.
func restSubmission(s *view.Submission) rest.Submission {
	unlocked := s.Unlocked
	if unlocked == nil {
		unlocked = []fsm.ClueID{}
	}
	return rest.Submission{
		Submission: strconv.FormatUint(uint64(s.Number), 10), Key: s.Key, Verdict: s.Verdict.String(), Clue: s.Clue,
		At: s.At, HuntVersion: s.Version, Points: s.Points, Score: s.Score, Solves: s.Solves,
		Attempts: s.Attempts, AttemptsLeft: attemptsLeft(s.Limit, s.Attempts),
		NextAttemptAt: optionalTime(s.NextAttemptAt),
		Reply:         s.Reply, Unlocked: unlocked, Ranked: s.Ranked, Replayed: s.Replayed,
		ClaimedAt: optionalTime(s.ClaimedAt), InGrace: s.InGrace,
		DistanceM: float64(s.Distance) / 1000, Parts: restParts(s.Found, s.Needed),
	}
}
