package httpapi

import (
	"fmt"
	"math"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var rejudgeRoutes = []route{
	bind(rest.RejudgeHunt, rejudgeHunt),
	bind(rest.ListHuntSubmissions, listHuntSubmissions),
	bind(rest.ListWrongAnswers, listWrongAnswers),
	bind(rest.ListSharedAnswers, listSharedAnswers),
}

func rejudgeHunt(c *call, _ rest.HuntPath, in rest.NewRejudge) (*rest.Rejudge, error) {
	in.Revoke = in.Revoke || c.session.Revokes()
	r := rejudgeOf(&in)
	filter := fmt.Sprint(r.RejudgeOptions, r.Accept)
	if in.Mark != nil {
		filter += fmt.Sprint(*r.Mark)
	}
	l := c.listing(filter)
	if err := readRejudgeToken(l, in.PageToken, &r); err != nil {
		return nil, err
	}

	step, err := c.game.Guesses.Rejudge(c.Ctx, c.session, r)
	if err != nil {
		return nil, err
	}

	out := rest.Rejudge{
		Changes:     show.List(step.Changes, c.restRejudgeChange),
		Done:        step.Done,
		Results:     step.Results,
		HuntVersion: c.session.Version(),
		Progress:    rest.RejudgeProgress{Teams: step.Next.Teams, Total: max(step.Total, step.Next.Teams)},

		WithoutPosition: show.List(step.WithoutPosition, c.restRejudgeChange),
	}
	if step.Done { // the total was an estimate, because teams can be added or deleted during a rejudge
		out.Progress.Total = step.Next.Teams
	} else {
		out.NextPageToken = rejudgeToken(l, out.HuntVersion, step.Next)
	}
	return &out, nil
}

func rejudgeOf(in *rest.NewRejudge) organize.Rejudge {
	r := organize.Rejudge{
		RejudgeOptions: organize.RejudgeOptions{Clue: in.Clue, DryRun: in.DryRun, Revoke: in.Revoke},
		Accept:         in.Accept,
		Team:           in.Team,
	}
	if in.Mark != nil {
		r.Mark = (*answer.Mark)(in.Mark)
		r.Revoke = r.Revoke || !in.Mark.Right
	}
	return r
}

// rejudgeToken returns the page token of the next step. The token contains the hunt's version, so that a later step can
// detect an edit that was made since the first step.
func rejudgeToken(l listing, version uint64, next organize.RejudgeCursor) string {
	var w wire.Writer
	w.Uvarint(version)
	w.String(string(next.After))
	w.Uvarint(uint64(next.Teams))
	return l.token(w.B)
}

func readRejudgeToken(l listing, token string, into *organize.Rejudge) error {
	r, err := l.position(token)
	if err != nil || r == nil {
		return err
	}
	into.Version = r.Uvarint()
	into.From = organize.RejudgeCursor{After: fsm.TeamID(r.String(fsm.MaxID)), Teams: r.Int(math.MaxInt32)}
	if r.Done() != nil || into.Version == 0 {
		return errCursor
	}
	return nil
}

func (c *call) restRejudgeChange(change *view.ClueChange) rest.RejudgeChange {
	return show.RejudgeChangeOf(change, c.answerText)
}

func listHuntSubmissions(c *call, p rest.HuntSubmissionsParams, _ rest.None) (*rest.HuntSubmissions, error) {
	f, err := feedFilterOf(p)
	if err != nil {
		return nil, err
	}
	l := c.listing(fmt.Sprintf("%q %q %q %q %d", f.Clue, f.Team, p.Verdict, f.Answer, f.Since))
	if err := l.decode(p.PageToken, &f.Before); err != nil {
		return nil, err
	}

	page, err := c.game.Guesses.Feed(c.Ctx, c.session, f, p.PageSize, c.consistency)
	if err != nil {
		return nil, err
	}

	out := rest.HuntSubmissions{Submissions: show.List(page.Rows, func(row *view.FeedRow) rest.HuntSubmission {
		guess := c.restSubmission(&row.Submission)
		guess.Accepted, guess.Revoked = row.Accepted, row.Revoked
		return rest.HuntSubmission{Submission: guess, Team: row.Position.Team, TeamName: row.TeamName}
	})}
	if page.Next != nil {
		out.NextPageToken = l.token(wire.Marshal(page.Next))
	}
	return &out, nil
}

func feedFilterOf(p rest.HuntSubmissionsParams) (f organize.FeedFilter, err error) {
	f.Clue = p.Clue
	f.Team = p.Team
	f.Answer = p.Answer
	f.Since = timeOrZero(p.Since)

	if name := p.Verdict; name != "" {
		var names []string
		for v := range view.Verdict(view.Verdicts) {
			names = append(names, v.String())
			if v.String() == name {
				f.Verdict = &v
			}
		}
		if f.Verdict == nil {
			return f, problem.Invalid("verdict", "must be one of %s", strings.Join(names, ", "))
		}
	}
	return f, nil
}

func listWrongAnswers(c *call, p rest.WrongAnswersParams, _ rest.None) (*rest.WrongAnswers, error) {
	counted, err := c.game.Guesses.WrongAnswers(c.Ctx, c.session, p.Clue, c.consistency == Strong)
	if err != nil {
		return nil, err
	}
	c.consistency = Default // the age of the counts is unknown, so the response has no Cairn-Staleness
	rows := counted.List[:min(len(counted.List), p.PageSize)]
	list := show.List(rows, func(w *organize.WrongAnswer) rest.WrongAnswer {
		return rest.WrongAnswer{
			Clue: w.Clue, Answer: w.Answer, AnswerText: c.answerText(w.Clue, w.Answer), Teams: w.Teams, Count: w.Count,
		}
	})
	return &rest.WrongAnswers{WrongAnswers: list, Approximate: counted.Approximate}, nil
}
