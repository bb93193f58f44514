package httpapi

import (
	"context"
	"reflect"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

var playRoutes = []route{
	bind(rest.SubmitGuess, submitGuess),
	bind(rest.ListTeamSubmissions, listTeamSubmissions),
	bind(rest.StartClock, startClock),
	bind(rest.ListClues, listClues),
}

// handleMove serves any endpoint whose request is a game.Move, and whose response is the result of that command.
func handleMove(c *call) error {
	move := newMove(c.Route.Operation)
	if err := c.parse(new(rest.TeamPath), move); err != nil {
		return err
	}

	result := reflect.New(c.Route.Out).Interface()
	if err := c.game.Play.Move(c.Ctx, c.session, c.key, move, result); err != nil {
		return err
	}
	return c.respond(result)
}

// submitGuess serves a guess that arrives as a request.
func submitGuess(c *call, _ rest.TeamPath, in rest.NewSubmission) (*rest.Submission, error) {
	in.Address = c.Holder.Address
	response, _, err := c.api.judge(c.Ctx, c.session, c.key, &in, c.submitted)
	c.counted = !isMalformed(err)
	return response, err
}

// judge submits the guess of a request or a socket, and passes its outcome to count, for the metrics. It returns the
// response, and the record that the response shows. A wrong guess is a verdict, and not an error.
func (a *api) judge(
	ctx context.Context, session *access.Session, key string, guess *rest.NewSubmission,
	count func(recorded *view.Submission, err error, took time.Duration),
) (*rest.Submission, *view.Submission, error) {
	began := time.Now() // excludes the upload of the guess
	recorded, err := a.game.Play.Submit(ctx, session, key, *guess)
	if !isMalformed(err) {
		count(recorded, err, time.Since(began))
	}
	if err != nil {
		return nil, nil, err
	}

	response := show.SubmissionOf(recorded)
	response.Receipt = a.game.Play.Receipt(ctx, session, guess, recorded)
	return &response, recorded, nil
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

	// The list is newest first, and submissions are numbered from 1 without gaps. So it ends with number 1.
	out := rest.Submissions{Submissions: show.List(rows, c.restSubmission)}
	if n := len(rows); n > 0 && rows[n-1].Number > 1 {
		out.NextPageToken = l.numberToken(rows[n-1].Number)
	}
	return &out, nil
}

func startClock(c *call, _ rest.TeamPath, in rest.NewStart) (*rest.Team, error) {
	return c.game.Play.Start(c.Ctx, c.session, c.key, &in)
}

func listClues(c *call, _ rest.CluesParams, _ rest.None) (*rest.Clues, error) {
	return c.game.Play.Clues(c.Ctx, c.session, c.consistency)
}

// answerText returns the texts of the choices that a guess selects, or "". Only staff get them: a team may have lost
// the clue since, and its app has the choices of the clues that it may see.
func (c *call) answerText(clue fsm.ClueID, answer string) string {
	if !c.session.Judges() || c.session.Hunt() == nil {
		return ""
	}
	return c.session.Hunt().Document.ChoiceTexts(clue, answer)
}

// restSubmission returns a submission of a history.
func (c *call) restSubmission(s *view.Submission) rest.Submission {
	out := show.RecordedSubmission(s)
	out.AnswerText = c.answerText(out.Clue, out.Answer)
	return out
}

// restEvent returns an entry of a timeline.
func (c *call) restEvent(e *view.Entry) show.Event {
	out := show.EventOf(e)
	out.AnswerText = c.answerText(out.Clue, out.Answer)
	return out
}
