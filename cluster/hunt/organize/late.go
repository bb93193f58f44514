package organize

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/play"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// defaultLateReason is what a team reads in its timeline about a solve that was moved to its claimed time.
const defaultLateReason = "Counted at the time that the phone reported"

// AcceptedLatePlay is the result of AcceptLate.
type AcceptedLatePlay struct {
	Counted     int      // actions that are now recorded at their claimed times, whatever their verdicts
	Rejected    int      // actions that would have been rejected with a signal too
	Adjustments []uint32 // the ids of those that have moved solves
}

// AcceptLate judges some late actions of the request's team at their claimed times; see game.PlanLatePlay. The reason
// may be empty. After an error some may have been judged, and a repetition judges the rest.
func (s *Guesses) AcceptLate(
	ctx context.Context, session *access.Session, ids []uint32, reason string,
) (*AcceptedLatePlay, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}
	if err := input.CheckReason(reason); err != nil {
		return nil, err
	}
	plan, err := s.planLate(ctx, session, session.Team(), ids, reason)
	if err != nil {
		return nil, err
	}

	// The commands are sent one by one, because each may unlock the clue of the next.
	out := new(AcceptedLatePlay)
	for _, planned := range plan {
		cmd, err := planned.Decode(session.Envelope(rand.Text(), "", ""))
		if err != nil {
			return nil, fsm.Errorf(fsm.Internal, "cannot decode a planned command: %v", err)
		}
		cmd.Header().Act = session.BulkAct("team.accept_late", "team "+string(session.Team()))

		switch err := s.proposeLate(ctx, cmd, out); {
		case err == nil:
			out.Counted++
		case game.DoesNotCount(err):
			out.Rejected++
		default:
			return nil, err
		}
	}
	return out, s.decideLate(ctx, session, "team.accept_late", &game.DecideLate{IDs: ids, Accepted: true})
}

// proposeLate commits a command of game.PlanLatePlay, and adds the id of an adjustment to out.
func (s *Guesses) proposeLate(ctx context.Context, cmd game.Command, out *AcceptedLatePlay) error {
	switch cmd := cmd.(type) {
	case *game.Submit:
		_, err := play.Propose(ctx, s.engine, s.catalog, admission.Bulk, cmd)
		return err
	case *game.Adjust:
		made, _, err := call.Propose[view.Adjustment](ctx, s.engine, admission.Bulk, cmd)
		if err == nil {
			out.Adjustments = append(out.Adjustments, made.ID)
		}
		return err
	default: // a hint or a skip, whose result is of no interest
		_, _, err := call.Propose[struct{}](ctx, s.engine, admission.Bulk, cmd)
		return err
	}
}

// DismissLate records that some late actions of the request's team are not to count.
func (s *Guesses) DismissLate(ctx context.Context, session *access.Session, ids []uint32) error {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return err
	}
	return s.decideLate(ctx, session, "team.dismiss_late", &game.DecideLate{IDs: ids})
}

func (s *Guesses) decideLate(ctx context.Context, session *access.Session, action string, cmd *game.DecideLate) error {
	cmd.Envelope = session.Envelope(rand.Text(), action, fmt.Sprint(len(cmd.IDs), " actions"))
	_, _, err := call.Propose[view.Team](ctx, s.engine, admission.Operator, cmd)
	return err
}

func (s *Guesses) planLate(
	ctx context.Context, session *access.Session, team fsm.TeamID, ids []uint32, reason string,
) ([]game.PlannedCommand, error) {
	q := game.PlanLatePlay{Team: team, IDs: ids, Reason: cmp.Or(reason, defaultLateReason)}
	if err := s.engine.Metadata().CheckLevel(ctx, q); err != nil {
		return nil, err
	}
	plan, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), team, engine.Default, q)
	return plan, err
}
