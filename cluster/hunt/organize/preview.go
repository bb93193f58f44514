package organize

import (
	"context"
	"fmt"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// Each preview finds the commands that its correction would propose, and passes them to standings.Service.Preview.
// The session must be Fresh.

// PreviewRejudge returns the effect of all steps of a rejudge. It ignores the request's cursor.
func (s *Guesses) PreviewRejudge(ctx context.Context, session *access.Session, r Rejudge) (*standings.Preview, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	r.DryRun = true
	src, err := s.rejudgeSource(ctx, session, r)
	if err != nil {
		return nil, err
	}

	b, err := src.nextBatch(ctx, "")
	if err != nil {
		return nil, err
	}
	plans, err := src.plan(ctx, r.RejudgeOptions, b)
	if err != nil {
		return nil, err
	}
	teams, err := src.planFrom(ctx, r.RejudgeOptions, b, plans)
	if err != nil {
		return nil, err
	}
	return s.standings.Preview(ctx, session, standings.Change{Teams: teams})
}

// planFrom returns the commands of a batch that has the given plans, and those of all later batches.
func (s source) planFrom(
	ctx context.Context, o RejudgeOptions, b batch, plans []*teamPlan,
) (teams []game.PreviewTeam, err error) {
	for {
		for _, p := range plans {
			if len(p.commands) > 0 {
				teams = append(teams, p.previewTeam())
			}
		}
		if len(teams) > standings.MaxPreviewTeams {
			return nil, standings.ErrPreviewTooLarge
		}
		if b.until == "" {
			return teams, nil
		}

		if b, err = s.nextBatch(ctx, b.until); err != nil {
			return nil, err
		}
		if plans, err = s.plan(ctx, o, b); err != nil {
			return nil, err
		}
	}
}

func (p *teamPlan) previewTeam() game.PreviewTeam {
	q := game.PreviewTeam{Team: p.Team}
	for i := range p.commands {
		q.Commands = append(q.Commands, game.Plan(&p.commands[i]))
	}
	return q
}

// LateActions names some late actions of a team.
type LateActions struct {
	Team    fsm.TeamID
	Actions []uint32
}

// PreviewLate returns the effect of AcceptLate for at most standings.MaxLateRows distinct teams. With claimedTimes,
// that follows AcceptClaims.
func (s *Guesses) PreviewLate(
	ctx context.Context, session *access.Session, accepted []LateActions, claimedTimes bool,
) (*standings.Preview, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if len(accepted) > standings.MaxLateRows {
		return nil, fsm.Errorf(fsm.TooLarge, "late_play: may have at most %d teams", standings.MaxLateRows)
	}

	var change standings.Change
	plans := map[fsm.TeamID][]game.PlannedCommand{}
	if claimedTimes {
		next, err := rules.Decode(session.Hunt().Rules)
		if err != nil {
			return nil, err
		}
		next.ClaimsAccepted = true
		change.Rules = next.Encode()

		claiming, err := s.claimingTeams(ctx, session)
		if err != nil {
			return nil, err
		}
		for _, team := range claiming {
			plans[team] = []game.PlannedCommand{game.Plan(new(game.AcceptClaims))}
		}
	}

	seen := map[fsm.TeamID]bool{}
	for i, each := range accepted {
		if !fsm.ValidID(string(each.Team)) || seen[each.Team] {
			return nil, input.Invalid("late_play", "must name each team by its id, and only once")
		}
		seen[each.Team] = true
		if each.Actions == nil {
			return nil, input.Invalid(fmt.Sprintf("late_play[%d].actions", i), "is missing")
		}

		plan, err := s.planLate(ctx, session, game.PlanLatePlay{Team: each.Team, IDs: each.Actions})
		if err != nil {
			return nil, err
		}
		if err := s.matchPlan(ctx, session, each.Team, plan); err != nil {
			return nil, err
		}
		plans[each.Team] = append(plans[each.Team], plan...)
	}

	for team, plan := range plans {
		change.Teams = append(change.Teams, game.PreviewTeam{Team: team, Commands: plan, Late: true})
	}
	return s.standings.Preview(ctx, session, change)
}

// matchPlan replaces the guesses of a plan with matched ones.
func (s *Guesses) matchPlan(
	ctx context.Context, session *access.Session, team fsm.TeamID, plan []game.PlannedCommand,
) error {
	matcher := session.Hunt().Matcher
	for i, planned := range plan {
		cmd, err := planned.Decode(partition.Envelope{Team: team})
		if err != nil {
			return fsm.Errorf(fsm.Internal, "cannot decode a planned command: %v", err)
		}
		if guess, ok := cmd.(*game.Submit); ok {
			if err := admission.Yield(ctx); err != nil {
				return err
			}
			matcher.Match(guess)
			plan[i] = game.Plan(guess)
		}
	}
	return nil
}
