package httpapi

import (
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var lateRoutes = []route{
	bind(rest.GetLatePlay, getLatePlay),
	bind(rest.DecideLatePlay, decideLatePlay),
	bind(rest.AcceptClaimedTimes, acceptClaimedTimes),
	bind(rest.PreviewResults, previewResults),
}

func getLatePlay(c *call, _ rest.HuntPath, _ rest.None) (*rest.LatePlay, error) {
	report, err := c.game.Standings.LatePlay(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}

	for _, team := range report.Teams {
		for i, action := range team.Actions {
			team.Actions[i].AnswerText = c.answerText(action.Clue, action.Answer)
		}
	}
	return (*rest.LatePlay)(report), nil
}

func decideLatePlay(c *call, _ rest.TeamPath, in rest.NewLateDecision) (*rest.LateDecision, error) {
	if err := checkLateDecision(in); err != nil {
		return nil, err
	}
	if in.Decision == "dismiss" {
		return &rest.LateDecision{}, c.game.Guesses.DismissLate(c.Ctx, c.session, in.Actions)
	}

	accepted, err := c.game.Guesses.AcceptLate(c.Ctx, c.session, in.Actions)
	if err != nil {
		return nil, err
	}
	return &rest.LateDecision{Counted: accepted.Counted, Rejected: accepted.Rejected}, nil
}

func checkLateDecision(in rest.NewLateDecision) error {
	switch {
	case len(in.Actions) == 0:
		return problem.Invalid("actions", "must list the ids of late actions")
	case in.Decision != "accept" && in.Decision != "dismiss":
		return problem.Invalid("decision", "must be accept or dismiss")
	}
	return nil
}

func acceptClaimedTimes(c *call, _ rest.HuntPath, _ rest.None) (*rest.AcceptedClaims, error) {
	teams, err := c.game.Guesses.AcceptClaims(c.Ctx, c.session)
	return &rest.AcceptedClaims{Teams: teams}, err
}

func previewResults(c *call, _ rest.HuntPath, in rest.NewResultsPreview) (*rest.ResultsPreview, error) {
	var preview *standings.Preview
	var err error
	switch rejudge, late := in.Rejudge != nil, in.LatePlay != nil || in.ClaimedTimes; {
	case rejudge && !late:
		preview, err = c.game.Guesses.PreviewRejudge(c.Ctx, c.session, rejudgeOf(in.Rejudge))
	case late && !rejudge:
		teams := show.List(in.LatePlay, func(t *rest.LateActions) organize.LateActions {
			return organize.LateActions(*t)
		})
		preview, err = c.game.Guesses.PreviewLate(c.Ctx, c.session, teams, in.ClaimedTimes)
	default:
		err = problem.Invalid("", "send exactly one of rejudge and late_play")
	}
	if err != nil {
		return nil, err
	}

	return &rest.ResultsPreview{
		Places:       append([]rest.PlaceChange{}, preview.Places[:min(len(preview.Places), rest.MaxPreviewRows)]...),
		TotalPlaces:  len(preview.Places),
		Changes:      show.List(preview.Changes[:min(len(preview.Changes), rest.MaxPreviewRows)], c.restRejudgeChange),
		TotalChanges: len(preview.Changes),
	}, nil
}
