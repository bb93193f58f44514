package standings

import (
	"cmp"
	"context"
	"errors"
	"math"
	"reflect"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// A change that staff have not confirmed must not alter the recorded results. Package editor passes each change of a
// hunt to CheckChange, and package teams each change of a team to CheckCommand. They declare what is exempt.

// Limits of a comparison. Beyond them the effect is unknown, so the change needs a confirmation.
const (
	MaxComparedTeams  = 50_000
	MaxComparisonTime = 4 * time.Second // or half of the time that the request has left
)

// comparedTeamBytes is the memory of a team's two rows and places.
const comparedTeamBytes = 1024

// CheckChange returns a *show.ResultsChangeError if a change of h would alter a score, a time, a rank or a lesson's
// grade, if it would cause game.Losses, or if that is unknown. The error ignores a freeze, so only an organizer may see
// it. h has no Document if that is lost.
//
// The other errors are the change's own rejection, RateLimited, and game.ErrEdited if h is not the current version.
func CheckChange(ctx context.Context, e engine.Engine, h *compiled.Hunt, change Change) error {
	limited, cancel := limitComparison(ctx)
	defer cancel()

	play, err := findPlay(limited, e, h.Ref(), engine.Strong)
	if err != nil {
		return afterFailedRead(err)
	}
	if !play.Exists {
		return nil
	}
	return checkPlay(limited, e, h, change, play)
}

// CheckCommand is CheckChange for one command on a team.
func CheckCommand(ctx context.Context, e engine.Engine, h *compiled.Hunt, team fsm.TeamID, cmd game.Command) error {
	return CheckCommands(ctx, e, h, []game.PreviewTeam{{Team: team, Commands: []game.PlannedCommand{game.Plan(cmd)}}})
}

// CheckCommands is CheckChange for commands on different teams.
func CheckCommands(ctx context.Context, e engine.Engine, h *compiled.Hunt, plans []game.PreviewTeam) error {
	limited, cancel := limitComparison(ctx)
	defer cancel()

	// Most commands leave the team's own row as it is, as when a runner who has not started gets another start. The
	// team is therefore compared alone first, which needs no other partition and is as fast in a hunt of any size.
	pages, err := compareAlone(limited, e, h, plans)
	if err != nil {
		return afterFailedRead(err)
	}

	var mayMatter, becomesListed bool
	for _, page := range pages {
		alone := page.Teams[0]
		needsValues := h.Summary.Dynamic && !alone.Before.Row.Unlisted
		mayMatter = mayMatter || alone.After != nil || page.Losses != game.Losses{} || needsValues
		// A test team can bring the first result.
		becomesListed = becomesListed || (alone.After != nil && !alone.After.Row.Unlisted)
	}
	if !mayMatter {
		return nil
	}

	play, err := findPlay(limited, e, h.Ref(), engine.Strong)
	if err != nil {
		return afterFailedRead(err)
	}
	if !play.Exists && !becomesListed {
		return nil
	}
	return checkPlay(limited, e, h, Change{Teams: plans}, play)
}

// TryCommands returns the rejection that any of the plans would get if it came alone, and changes nothing.
func TryCommands(ctx context.Context, e engine.Engine, h *compiled.Hunt, plans []game.PreviewTeam) error {
	_, err := compareAlone(ctx, e, h, plans)
	return err
}

// maxComparedAlone is how many teams compareAlone reads at a time.
const maxComparedAlone = 64

// compareAlone returns the effect of each plan on its own team.
func compareAlone(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, plans []game.PreviewTeam,
) ([]game.Comparison, error) {
	pages := make([]game.Comparison, len(plans))
	reads, ctx := engine.NewGroup(ctx)
	reads.SetLimit(maxComparedAlone)
	for i, plan := range plans {
		reads.Go(ctx, func() (err error) {
			q := Change{Teams: plans[i : i+1], losses: true}.query(h)
			q.Only = plan.Team
			own := call.PartitionOf(ctx, e, engine.Key{Hunt: h.Ref(), Team: plan.Team}, engine.Strong)
			pages[i], err = comparePage(ctx, own, view.Scope{Hunt: h.Ref(), Now: e.Metadata().Now()}, q)
			if fsm.KindOf(err) == fsm.NotFound { // a partition without teams may not know the hunt either
				return fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", h.ID, plan.Team)
			}
			return err
		})
	}
	return pages, reads.Wait(ctx)
}

// JoinChecks combines the checks of a request's parts. It returns the first rejection, or else one error that asks for
// all confirmations, because confirming the request confirms each part.
func JoinChecks(checks ...error) (joined error) {
	for _, err := range checks {
		asks, ok := errors.AsType[*show.ResultsChangeError](err)
		switch {
		case err == nil:
		case !ok:
			return err
		case joined == nil:
			joined = err
		default:
			joined = WithWarnings(joined, []message.Message{asks.Err.Message()})
		}
	}
	return joined
}

// limitComparison leaves the request enough time to commit the change, or to report that its effect is unknown.
func limitComparison(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := MaxComparisonTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, limit)
}

// findPlay reports whether any partition of a hunt has play.
func findPlay(
	ctx context.Context, e engine.Engine, hunt fsm.HuntRef, c engine.Consistency,
) (all game.RecordedPlay, _ error) {
	parts, _, err := call.ReadAll(ctx, e, view.Scope{Hunt: hunt}, c, game.GetPlay{})
	for _, part := range parts {
		all.Teams += part.Teams
		all.Exists = all.Exists || part.Exists
	}
	return all, err
}

// afterFailedRead asks for a confirmation if the leader of a partition has not responded, or the comparison has run
// out of time. Another replica cannot show that the hunt has no play, because it may lack any number of guesses.
func afterFailedRead(cause error) error {
	if _, unfinished := errors.AsType[unfinishedError](cause); unfinished {
		return errTooLargeToCompare
	}
	if call.Unconfirmed(cause) {
		return errNotCompared
	}
	return cause
}

// checkPlay is CheckChange for a hunt that has play.
func checkPlay(ctx context.Context, e engine.Engine, h *compiled.Hunt, change Change, play game.RecordedPlay) error {
	if play.Teams > MaxComparedTeams {
		return errTooLargeToCompare
	}
	if h.Document == nil || admission.Reserve(ctx, play.Teams*comparedTeamBytes) != nil {
		return errNotCompared
	}

	change.losses = true
	effect, err := preview(ctx, e, h, change)
	if err != nil {
		return afterFailedRead(err)
	}
	return effect.rejection()
}

// rejection returns the error that asks for a confirmation of the previewed change, or nil if it needs none.
func (p *Preview) rejection() error {
	teams := len(p.Places)
	shown := &show.ResultsChange{Teams: teams, Places: leadingPlaces(p.Places, "")}

	var warnings []message.Message
	warn := func(c show.Consequence, text message.Message) {
		if c.Teams > 0 {
			shown.Consequences = append(shown.Consequences, c)
			warnings = append(warnings, text)
		}
	}
	grades, lost := 0, p.losses
	for i := range p.Places {
		if changesGrade(&p.Places[i]) {
			grades++
		}
	}
	warn(show.Consequence{Kind: "grades", Teams: grades},
		message.New("grades would change (pupils: %d)", grades))
	warn(show.Consequence{Kind: "clues", Teams: lost.Clues},
		message.New("teams would lose clues that they can answer now (teams: %d)", lost.Clues))
	warn(show.Consequence{Kind: "division", Teams: lost.Division},
		message.New("teams would be in no division of the hunt (teams: %d)", lost.Division))
	warn(show.Consequence{Kind: "waiting_answers", Teams: lost.Waiting, Answers: lost.Answers},
		message.New("answers that wait for a judge would no longer count (answers: %d, teams: %d)",
			lost.Answers, lost.Waiting))
	warn(show.Consequence{Kind: "solutions", Teams: lost.Solutions},
		message.New("the hunt would reopen although its solutions were visible (teams: %d); "+
			"for somebody who has missed it, such as a pupil who was ill, start a new run instead", lost.Solutions))

	// What could not be compared needs a confirmation too.
	if p.dropsUnlocks {
		shown.Unknown = teams == 0 && len(warnings) == 0
		shown.Consequences = append(shown.Consequences, otherConsequence)
		warnings = append(warnings, message.New("the hunt would forget earlier unlock conditions, "+
			"so teams may lose clues that they have not answered yet"))
	}

	switch {
	case len(warnings) > 0:
		return warnOf(warnings, shown)
	case teams > 0:
		return needsConfirmation(fsm.Errorf(fsm.Conflict, "the change would alter scores, times or ranks (teams: %d); "+
			"nothing was applied; confirm it to apply it", teams), shown)
	}
	return nil
}

func changesGrade(p *show.PlaceChange) bool {
	return !reflect.DeepEqual(p.Before.Percent, p.After.Percent)
}

// leadingPlaces returns the show.MaxChangedPlaces teams with the best rank before or after a change, in their given
// order. The top of the new leaderboard would not do: when the winner drops to the end, it has only teams that gain.
// The given team, if any, takes precedence, and so do the teams that win or lose a division, or get another grade.
func leadingPlaces(places []show.PlaceChange, team fsm.TeamID) []show.PlaceChange {
	if len(places) <= show.MaxChangedPlaces {
		return append([]show.PlaceChange{}, places...)
	}

	oldRank := func(i int) int { return cmp.Or(places[i].Before.Rank, math.MaxInt) }
	bestRank := func(i int) int {
		switch p := &places[i]; {
		case p.Team == team:
			return 0
		case (p.Before.DivisionRank == 1) != (p.After.DivisionRank == 1), changesGrade(p):
			return 1
		default:
			return min(oldRank(i), cmp.Or(p.After.Rank, math.MaxInt))
		}
	}
	indexes := make([]int, len(places))
	for i := range indexes {
		indexes[i] = i
	}
	slices.SortFunc(indexes, func(a, b int) int {
		return cmp.Or(cmp.Compare(bestRank(a), bestRank(b)), cmp.Compare(oldRank(a), oldRank(b)), a-b)
	})

	chosen := indexes[:show.MaxChangedPlaces]
	slices.Sort(chosen)
	return show.List(chosen, func(i *int) show.PlaceChange { return places[*i] })
}

// checkAttempts limits the calls of RetryCheck.
const checkAttempts = 3

// RetryCheck calls check again if the hunt was edited during its comparison. check must then read the new version.
func RetryCheck(ctx context.Context, check func() error) error {
	wasEdited := func(err error) bool { return errors.Is(err, game.ErrEdited) }
	noPause := func(int, error) time.Duration { return 0 }
	err := delay.Retry(ctx, delay.Policy{If: wasEdited, Attempts: checkAttempts, Pause: noPause}, check)
	if wasEdited(err) {
		return errNotCompared
	}
	return err
}

var (
	unknownEffect = &show.ResultsChange{Unknown: true, Places: []show.PlaceChange{}}

	errNotCompared = needsConfirmation(fsm.Errorf(fsm.Conflict, "the effect of the change on the results is unknown, "+
		"because they cannot be read now; nothing was applied; try again, or confirm it"), unknownEffect)
	errTooLargeToCompare = needsConfirmation(fsm.Errorf(fsm.Conflict, "the effect of the change on the results is "+
		"unknown, because the hunt is too large to compare; nothing was applied; confirm it to apply it"),
		unknownEffect)
)

func needsConfirmation(conflict *fsm.Error, effect *show.ResultsChange) error {
	conflict.Reason = fsm.ReasonChangesResults
	return &show.ResultsChangeError{Err: conflict, Change: effect}
}
