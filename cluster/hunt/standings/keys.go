package standings

import (
	"context"
	"errors"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/message"
)

// Once a key is edited, past verdicts may disagree with it. Staff then have two ways to go on: they revoke those
// verdicts, because the key was wrong, or they confirm that the verdicts stay. This file asks which is meant.

// RejudgePlan is what judging the past guesses again would do.
type RejudgePlan struct {
	Summary show.Rejudged
	Teams   []game.PreviewTeam // incomplete if it has more than MaxPreviewTeams
}

// Planner returns a plan, or nil if staff have nothing to decide.
type Planner func(context.Context) (*RejudgePlan, error)

// CheckKeys returns a *show.ResultsChangeError if the change next of h would judge past guesses differently, or if that
// is unknown. Otherwise it returns compared, which is the verdict of CheckChange and AddWarnings on that change.
func CheckKeys(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, next Change, plan Planner, compared error,
) error {
	other, needed := errors.AsType[*show.ResultsChangeError](compared)
	if compared != nil && !needed {
		return compared
	}
	effect, err := previewRejudge(ctx, e, h, next, plan)
	if err != nil {
		return err
	} else if effect == nil {
		return compared
	}

	texts := []message.Message{message.New("the edit would judge past guesses differently "+
		"(gains: %d, losses: %d); nothing was applied; if the key was wrong, revoke the past verdicts; "+
		"if it has changed, confirm the edit, and they stay", effect.Rejudge.Gains, effect.Rejudge.Losses)}
	if effect.Rejudge.Unknown {
		texts[0] = errKeysNotCompared
	}
	if needed {
		c := other.Change
		effect.WithoutRevoke = &show.OtherEffect{Teams: c.Teams, Places: c.Places, Warning: c.Warning || c.Unknown}
		effect.Consequences = c.Consequences
		if !slices.Contains(c.Consequences, otherConsequence) {
			effect.Consequences = append(slices.Clip(c.Consequences), otherConsequence)
		}
		texts = append(texts, other.Err.Message())
	}
	return warnOf(texts, effect)
}

// CheckKeptSolves returns a *show.ResultsChangeError if a rejudge without revoke would leave a wrong answer with its
// points, or if that is unknown. plan is that of the same rejudge with revoke.
func CheckKeptSolves(ctx context.Context, e engine.Engine, h *compiled.Hunt, plan Planner) error {
	effect, err := previewRejudge(ctx, e, h, Change{}, plan)
	if err != nil || effect == nil {
		return err
	}
	text := message.New("teams would keep their points for answers that are now wrong; nothing was applied; " +
		"if the key was wrong, revoke the past verdicts; if it has changed, confirm the rejudge")
	if effect.Rejudge.Unknown {
		text = errKeysNotCompared
	}
	return warnOf([]message.Message{text}, effect)
}

var errKeysNotCompared = message.New("the past guesses could not be compared with the key in time; " +
	"nothing was applied; if the key was wrong, revoke the past verdicts; to keep them, confirm the request")

// previewRejudge returns the effect of a change that is followed by a planned rejudge, or nil if there is no plan.
func previewRejudge(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, change Change, plan Planner,
) (*show.ResultsChange, error) {
	ctx, cancel := limitComparison(ctx)
	defer cancel()

	effect := &show.ResultsChange{
		Unknown:      true,
		Places:       []show.PlaceChange{},
		Consequences: []show.Consequence{otherConsequence},
	}
	planned, play, err := planIfPlayed(ctx, e, h, plan)
	switch {
	case call.Unconfirmed(err) || ctx.Err() != nil || fsm.KindOf(err) == fsm.TooLarge:
		effect.Rejudge = unknownRejudge()
		return effect, nil
	case err != nil || planned == nil:
		return nil, err
	}

	// The plan names who would gain and lose, so the question can do without the places.
	effect.Rejudge = &planned.Summary
	tooLarge := play.Teams > MaxComparedTeams || len(planned.Teams) > MaxPreviewTeams
	if tooLarge || admission.Reserve(ctx, play.Teams*comparedTeamBytes) != nil {
		return effect, nil
	}
	change.Teams = planned.Teams
	if compared, err := preview(ctx, e, h, change); err == nil {
		effect.Unknown = false
		effect.Teams = len(compared.Places)
		effect.Places = leadingPlaces(compared.Places, "")
	}
	return effect, nil
}

// planIfPlayed calls plan unless the hunt has no play.
func planIfPlayed(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, plan Planner,
) (*RejudgePlan, game.RecordedPlay, error) {
	play, err := findPlay(ctx, e, h.Ref(), engine.Strong)
	if err != nil || !play.Exists {
		return nil, play, err
	}
	planned, err := plan(ctx)
	return planned, play, err
}

func unknownRejudge() *show.Rejudged {
	return &show.Rejudged{Unknown: true, Changes: []show.RejudgeChange{}}
}

// OfferRejudge returns what a rejudge would do after an edit that has added answers, or nil if it would do nothing.
// The edit is saved, so any failure only makes the effect unknown.
func OfferRejudge(ctx context.Context, e engine.Engine, h *compiled.Hunt, plan Planner) *show.Rejudged {
	ctx, cancel := limitReport(ctx)
	defer cancel()

	switch planned, _, err := planIfPlayed(ctx, e, h, plan); {
	case err != nil:
		return unknownRejudge()
	case planned != nil:
		return &planned.Summary
	}
	return nil
}

// AllowScores returns compared, a verdict of CheckChange and AddWarnings, unless it objects only to other scores,
// times, ranks and grades. An organizer who revokes past verdicts has agreed to those, but not to an erasure.
func AllowScores(compared error) error {
	rejection, needed := errors.AsType[*show.ResultsChangeError](compared)
	if !needed || rejection.Change.Unknown {
		return compared
	}
	if slices.ContainsFunc(rejection.Change.Consequences, func(c show.Consequence) bool { return c.Kind != "grades" }) {
		return compared
	}
	return nil
}
