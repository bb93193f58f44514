package standings

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/show"
	"cairn/fsm/game"
)

// Limits of ReportRepair, beyond which the effect is unknown. They are lower than those of CheckChange, because staff
// may grant hundreds of solves in a row.
const (
	MaxReportedTeams = 2_000
	MaxReportTime    = time.Second // or a quarter of the time that the request has left
)

// ReportRepair returns the effect of an adjustment or a rejudge that is about to be proposed. plan returns its
// commands. The places include the session's team, if that changes. They ignore a freeze, so the caller must have
// checked permission.Organize.
//
// A repair must not depend on its report, so any failure makes the effect unknown.
func ReportRepair(
	ctx context.Context, e engine.Engine, session *access.Session,
	plan func(context.Context) ([]game.PreviewTeam, error),
) *show.ResultsChange {
	ctx, cancel := limitReport(ctx)
	defer cancel()

	if session.Load(ctx) != nil {
		return unknownEffect
	}
	play, err := findPlay(ctx, e, session.Ref(), engine.Default)
	if err != nil || play.Teams > MaxReportedTeams || admission.Reserve(ctx, play.Teams*comparedTeamBytes) != nil {
		return unknownEffect
	}

	teams, err := plan(ctx)
	if err != nil {
		return unknownEffect
	}
	if len(teams) == 0 {
		return NoEffect()
	}

	// An adjustment is valid under any version, so its node may not have seen the latest edit.
	effect, err := preview(ctx, e, session.Hunt(), Change{Teams: teams})
	if errors.Is(err, game.ErrEdited) && session.Team() != "" && session.Refresh(ctx) == nil {
		effect, err = preview(ctx, e, session.Hunt(), Change{Teams: teams})
	}
	if err != nil {
		return unknownEffect
	}
	return &show.ResultsChange{Teams: len(effect.Places), Places: leadingPlaces(effect.Places, session.Team())}
}

// limitReport applies MaxReportTime.
func limitReport(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := MaxReportTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/4)
	}
	return context.WithTimeout(ctx, limit)
}

// NoEffect is the report of a repair that changes no result.
func NoEffect() *show.ResultsChange { return &show.ResultsChange{Places: []show.PlaceChange{}} }
