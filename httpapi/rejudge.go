package httpapi

import (
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"cairn/cluster/hunt/guesses"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

func rejudgeRoutes() []route {
	return []route{
		{Operation: rest.RejudgeHunt.Operation, handle: postRejudge},
		{Operation: rest.ListHuntSubmissions.Operation, handle: getHuntSubmissions},
		{Operation: rest.ListWrongAnswers.Operation, handle: getWrongAnswers},
	}
}

func postRejudge(c *call) error {
	if c.r.URL.Query().Has("dry_run") { // ignoring it would turn a preview into a change
		return invalid("dry_run", "belongs in the body, not in the URL")
	}
	var in rest.NewRejudge
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	r := guesses.Rejudge{
		Options: guesses.Options{Clue: in.Clue, DryRun: in.DryRun, Revoke: in.Revoke}, Accept: in.Accept,
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref(), filter: fmt.Sprint(r.Options, r.Accept)}
	if err := readRejudgeToken(l, in.PageToken, &r); err != nil {
		return err
	}
	step, err := c.game.Guesses.Rejudge(c.ctx, c.session, r)
	if err != nil {
		return err
	}
	out := rest.Rejudge{
		Changes: convert(step.Changes, restRejudgeChange), Done: step.Done, HuntVersion: c.session.Version(),
		Progress: rest.RejudgeProgress{Teams: step.Next.Teams, Total: max(step.Total, step.Next.Teams)},
	}
	if step.Done { // teams may have been added or deleted on the way
		out.Progress.Total = step.Next.Teams
	} else {
		out.NextPageToken = rejudgeToken(l, out.HuntVersion, step.Next)
	}
	return c.write(http.StatusOK, out)
}

func rejudgeToken(l listing, version uint64, next guesses.Cursor) string {
	var w wire.Writer
	w.Uvarint(version)
	w.String(string(next.After))
	w.Uvarint(uint64(next.Teams))
	return l.token(w.B)
}

func readRejudgeToken(l listing, token string, into *guesses.Rejudge) error {
	r, err := l.position(token)
	if err != nil || r == nil {
		return err
	}
	into.Version = r.Uvarint()
	into.From = guesses.Cursor{After: fsm.TeamID(r.String(fsm.MaxID)), Teams: r.Int(math.MaxInt32)}
	if r.Done() != nil || into.Version == 0 {
		return errCursor
	}
	return nil
}

func restRejudgeChange(c *view.ClueChange) rest.RejudgeChange {
	return rest.RejudgeChange{
		Team: c.Team, Name: c.Name, Clue: c.Clue, Before: c.Before.String(), After: c.After.String(),
		At: optionalTime(c.At), Answer: c.Answer, Points: c.Points,
	}
}

func getHuntSubmissions(c *call) error {
	q := c.r.URL.Query()
	p, cons, err := pagedReadOf(q)
	if err != nil {
		return err
	}
	f, err := feedFilterOf(q)
	if err != nil {
		return err
	}
	l := listing{
		route: c.route.Path, hunt: c.session.Ref(),
		filter: fmt.Sprintf("%q %q %q %q %d", f.Clue, f.Team, q.Get("verdict"), f.Answer, f.Since),
	}
	if r, err := l.position(p.token); err != nil {
		return err
	} else if r != nil {
		if wire.UnmarshalStrict(r.B, &f.Before) != nil {
			return errCursor
		}
	}
	page, err := c.game.Guesses.Feed(c.ctx, c.session, f, p.size, cons)
	if err != nil {
		return err
	}
	out := rest.HuntSubmissions{Submissions: convert(page.Rows, func(row *view.FeedRow) rest.HuntSubmission {
		return rest.HuntSubmission{
			Submission: restRecorded(&row.Submission), Team: row.Position.Team, TeamName: row.TeamName,
		}
	})}
	if page.Next != nil {
		out.NextPageToken = l.token(wire.Marshal(page.Next))
	}
	return c.writeRead(cons, &out)
}

func feedFilterOf(q url.Values) (f guesses.Filter, err error) {
	f.Clue = fsm.ClueID(q.Get("clue"))
	f.Team = fsm.TeamID(q.Get("team"))
	f.Answer = q.Get("answer")
	if name := q.Get("verdict"); name != "" {
		var names []string
		for v := range view.Verdict(view.Verdicts) {
			names = append(names, v.String())
			if v.String() == name {
				f.Verdict = &v
			}
		}
		if f.Verdict == nil {
			return f, invalid("verdict", "must be one of "+strings.Join(names, ", "))
		}
	}
	f.Since, err = sinceOf(q)
	return f, err
}

// sinceOf reads the parameter since. It returns 0 if that is absent.
func sinceOf(q url.Values) (fsm.Time, error) {
	if q.Get("since") == "" {
		return 0, nil
	}
	t, err := time.Parse(time.RFC3339Nano, q.Get("since"))
	if err != nil {
		return 0, invalid("since", "must be a time like 2026-05-01T12:00:00Z; in a URL, write + as %2B")
	}
	return fsm.TimeOf(t), nil
}

func getWrongAnswers(c *call) error {
	q := c.r.URL.Query()
	p, cons, err := pagedReadOf(q)
	if err != nil {
		return err
	}
	counted, err := c.game.Guesses.WrongAnswers(c.ctx, c.session, fsm.ClueID(q.Get("clue")), cons == Strong)
	if err != nil {
		return err
	}
	list := convert(counted.List[:min(len(counted.List), p.size)], func(w *guesses.WrongAnswer) rest.WrongAnswer {
		return rest.WrongAnswer(*w)
	})
	return c.write(http.StatusOK, rest.WrongAnswers{WrongAnswers: list, Approximate: counted.Approximate})
}
