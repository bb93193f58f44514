package httpapi

import (
	"slices"

	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// reportAnswers is the number of wrong answers that the report has for each clue, besides its near misses.
const reportAnswers = 5

func getReport(c *call, p rest.ReportParams, _ rest.None) (*rest.Report, error) {
	report, err := c.game.Standings.Report(c.Ctx, c.session, p.Limit)
	if err != nil {
		return nil, err
	}
	wrong, err := c.game.Guesses.Answers(c.Ctx, c.session, c.consistency == Strong)
	if err != nil {
		return nil, err
	}
	c.consistency = Default // the age of the counts is unknown, so the response has no Cairn-Staleness

	h := c.session.Hunt()
	out := &rest.Report{
		Run:       h.RunNumber(),
		RunName:   h.Document.RunName,
		OtherRuns: report.OtherRuns,
		Counted:   report.Counted,
		Clues:     []rest.ReportClue{},
		Teams:     show.List(report.Teams, restReportTeam),
		More:      report.More,

		MoreAnswers: wrong.MoreSpellings,
	}
	if n := int64(report.Counted); n > 0 {
		out.Percent = (report.PercentSum + n/2) / n
	}

	answers := c.answersByClue(wrong.List)
	marked := markedByClue(wrong.Spellings)
	for i := range h.Document.Clues {
		id := h.Document.Clues[i].ID
		clue := restReportClue(id, report.Clues[id], answers[id])
		clue.Key = h.Document.Guessable(&h.Document.Clues[i]).ShownKey()
		clue.Answers = marked[id]
		out.Clues = append(out.Clues, clue)

		for _, answer := range clue.Answers {
			if answer.Differs && answer.Credited > 0 {
				out.Differing++
			}
		}
		for _, answer := range answers[id] {
			if answer.NearMiss {
				out.NearMisses++
			}
		}
	}
	return out, nil
}

// answersByClue returns the wrong answers that counted teams have sent.
func (c *call) answersByClue(list []organize.WrongAnswer) map[fsm.ClueID][]rest.ReportAnswer {
	answers := map[fsm.ClueID][]rest.ReportAnswer{}
	for _, w := range list {
		if teams := w.Teams - w.Uncounted; teams > 0 {
			answer := rest.ReportAnswer{Answer: w.Answer, AnswerText: c.answerText(w.Clue, w.Answer), Teams: teams}
			answer.NearMiss = w.NearMiss
			answers[w.Clue] = append(answers[w.Clue], answer)
		}
	}
	return answers
}

// markedByClue returns the spellings that counted teams have sent.
func markedByClue(list []organize.WrongAnswer) map[fsm.ClueID][]rest.MarkedAnswer {
	answers := map[fsm.ClueID][]rest.MarkedAnswer{}
	for _, w := range list {
		if teams := w.Teams - w.Uncounted; teams > 0 {
			answers[w.Clue] = append(answers[w.Clue], rest.MarkedAnswer{
				Answer:   w.Answer,
				Teams:    teams,
				Credited: w.Credited,
				Differs:  !w.IsKey,
				NearMiss: w.NearMiss,
				Marked:   w.Marked,

				MatchCase: w.MatchCase,
			})
		}
	}
	return answers
}

func restReportClue(id fsm.ClueID, counts view.OutcomeCounts, answers []rest.ReportAnswer) rest.ReportClue {
	slices.SortStableFunc(answers, func(a, b rest.ReportAnswer) int { return b.Teams - a.Teams })

	// Each pupil misspells a word in another way, so a near miss is listed however rare it is.
	nearMisses, others := []rest.ReportAnswer{}, []rest.ReportAnswer{}
	for _, answer := range answers {
		if answer.NearMiss {
			nearMisses = append(nearMisses, answer)
		} else if len(others) < reportAnswers {
			others = append(others, answer)
		}
	}

	out := rest.ReportClue{
		Clue:         id,
		First:        counts[view.OutcomeFirst],
		Later:        counts[view.OutcomeLater],
		Partial:      counts[view.OutcomePartial],
		Wrong:        counts[view.OutcomeWrong],
		Skipped:      counts[view.OutcomeSkipped],
		Pending:      counts[view.OutcomePending],
		Unanswered:   counts[view.OutcomeUnanswered],
		Unreached:    counts[view.OutcomeUnreached],
		WrongAnswers: append(nearMisses, others...),
	}
	for _, n := range counts {
		out.Teams += n
	}
	return out
}

func restReportTeam(t *view.TeamOutcomes) rest.ReportTeam {
	return rest.ReportTeam{
		Team:     t.Team,
		Name:     t.Name,
		Division: t.Division,
		Status:   t.Uncounted,
		Score:    t.Score,
		Possible: t.Possible,
		Percent:  t.Percent,

		DeletedPoints: t.DeletedPoints,
		Clues: show.List(t.Cells, func(c *view.OutcomeCell) rest.ReportCell {
			return rest.ReportCell{Clue: c.Clue, Outcome: c.Outcome.String(), Points: c.Points}
		}),
	}
}
