package organize

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// AcceptedLatePlay is the result of AcceptLate.
type AcceptedLatePlay struct {
	Counted  int // actions that now count, whatever their verdicts
	Rejected int // actions that would have been rejected with a signal too
}

// AcceptLate lets some late actions of the request's team count, on the hunt's clock; see game.PlanLatePlay. After an
// error some may have been judged, and a repetition judges the rest.
func (s *Guesses) AcceptLate(ctx context.Context, session *access.Session, ids []uint32) (*AcceptedLatePlay, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}
	plan, err := s.planLate(ctx, session, game.PlanLatePlay{Team: session.Team(), IDs: ids})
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

		switch err := s.proposeLate(ctx, cmd); {
		case err == nil:
			out.Counted += countedBy(cmd)
		case game.DoesNotCount(err):
			out.Rejected++
		default:
			return nil, err
		}
	}
	return out, s.decideLate(ctx, session, "team.accept_late", &game.DecideLate{IDs: ids, Accepted: true})
}

// CheckLate returns the error that accepting or dismissing some late actions would get, and changes nothing. It needs
// permission.Organize and a fresh session.
func (s *Guesses) CheckLate(ctx context.Context, session *access.Session, late LateActions, accept bool) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	plan, err := s.planLate(ctx, session, game.PlanLatePlay{Team: late.Team, IDs: late.Actions})
	if err != nil || !accept {
		return err
	}
	if err := s.matchPlan(ctx, session, late.Team, plan); err != nil {
		return err
	}

	plans := []game.PreviewTeam{{Team: late.Team, Commands: plan, Late: true}}
	if err := standings.TryCommands(ctx, s.engine, session.Hunt(), plans); fsm.KindOf(err) != fsm.TooLarge {
		return err
	}
	return nil // too much for a trial, but the actions are accepted one by one
}

// countedBy returns the number of late actions that a command of game.PlanLatePlay accepts.
func countedBy(cmd game.Command) int {
	if claims, ok := cmd.(*game.AcceptClaims); ok {
		return len(claims.Guesses)
	}
	return 1
}

// proposeLate commits a command of game.PlanLatePlay, and discards its result.
func (s *Guesses) proposeLate(ctx context.Context, cmd game.Command) error {
	if guess, ok := cmd.(*game.Submit); ok {
		_, err := play.Propose(ctx, s.engine, s.huntCache, admission.Bulk, guess)
		return err
	}
	_, _, err := call.Propose[struct{}](ctx, s.engine, admission.Bulk, cmd)
	return err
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
	ctx context.Context, session *access.Session, q game.PlanLatePlay,
) ([]game.PlannedCommand, error) {
	plan, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), q.Team, engine.Default, q)
	return plan, err
}

// claimWorkers is the number of teams whose claims are accepted at a time.
const claimWorkers = 8

// AcceptClaims makes the hunt rank all queued play of all teams by its claimed times, and returns the number of teams
// whose times it has changed. It does not accept late play. The session must be Fresh.
//
// The hunt's setting is stored first. If the call is interrupted, the report of late play therefore lists the solves
// that have yet to move, and a repetition moves them.
func (s *Guesses) AcceptClaims(ctx context.Context, session *access.Session) (teams int, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return 0, err
	}

	h, err := s.editor.AcceptClaims(ctx, session.Act(), session.Hunt())
	if fsm.KindOf(err) == fsm.PreconditionFailed {
		return 0, fsm.Errorf(fsm.Conflict, "the hunt was edited at the same time; repeat the request")
	}
	if err != nil {
		return 0, err
	}
	session.SetHunt(h)

	// A partition may still record a guess under the previous version after this scan. The report lists that too.
	claiming, err := s.claimingTeams(ctx, session)
	if err != nil {
		return 0, err
	}

	act := session.BulkAct("hunt.accept_claims", "")
	proposals, ctx := engine.NewGroup(ctx)
	proposals.SetLimit(claimWorkers)
	for _, team := range claiming {
		cmd := &game.AcceptClaims{Envelope: session.ForTeam(team).Envelope("", "", "")}
		cmd.Version = h.Version
		cmd.Act = act
		proposals.Go(ctx, func() error {
			_, _, err := call.Propose[view.Rewritten](ctx, s.engine, admission.Bulk, cmd)
			if err == nil {
				engine.StepDone(ctx)
			}
			return call.IgnoreNotFound(err)
		})
	}
	return len(claiming), proposals.Wait(ctx)
}

// claimingTeams returns the teams that have queued play which does not count at its claimed time; see game.ScanClaims.
func (s *Guesses) claimingTeams(ctx context.Context, session *access.Session) ([]fsm.TeamID, error) {
	scanPartition := func(read engine.ReadFunc) (teams []fsm.TeamID, _ error) {
		for q := (game.ScanClaims{}); ; {
			scan, _, err := call.Read(read, session.Scope(), q)
			teams = append(teams, scan.Teams...)
			if q.After = scan.Next; err != nil || q.After == "" {
				return teams, err
			}
		}
	}
	parts, _, err := engine.Gather(ctx, s.engine, session.Ref(), engine.Strong, scanPartition)
	return slices.Concat(parts...), err
}
