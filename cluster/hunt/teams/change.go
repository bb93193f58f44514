package teams

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Patch changes the fields of the request's team that are set in patch. The
// session supplies the hunt and team. It needs permission.Organize.
func (s *Service) Patch(ctx context.Context, session *access.Session, patch game.PatchTeam) (*view.Team, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}
	if err := cleanPatch(&patch); err != nil {
		return nil, err
	}

	if patch.Division != nil {
		release, err := s.spellDivisions(ctx, session, patch.Division)
		if err != nil {
			return nil, err
		}
		defer release()
	}

	patch.Envelope = session.Envelope("", "team.update", describePatch(&patch))
	if err := s.checkResults(ctx, session, patch); err != nil {
		return nil, err
	}

	t, _, err := Propose(ctx, s.engine, admission.Operator, &patch)
	if err == nil {
		s.updateScore(ctx, session, t)
	}
	return t, err
}

// checkResults rejects an unconfirmed patch that would alter the recorded results; see standings.CheckCommand. Every
// field is compared unless it is cleared here.
func (s *Service) checkResults(ctx context.Context, session *access.Session, patch game.PatchTeam) error {
	compared := patch
	compared.Envelope = partition.Envelope{}
	compared.Name, compared.Meta, compared.Reason = nil, nil, "" // texts
	compared.Status = nil                                        // hiding and disqualifying are deliberate
	if patch.Act.Confirmed || compared == (game.PatchTeam{}) {
		return nil
	}

	load := session.Load
	return standings.RetryCheck(ctx, func() error {
		if err := load(ctx); err != nil {
			return err
		}
		load = session.Refresh

		// The status does not decide whether to ask, but the places that are shown must include its effect.
		err := standings.CheckCommand(ctx, s.engine, session.Hunt(), patch.Team, &compared)
		if asks, ok := errors.AsType[*show.ResultsChangeError](err); ok && !asks.Change.Unknown && patch.Status != nil {
			err = standings.CheckCommand(ctx, s.engine, session.Hunt(), patch.Team, &patch)
		}
		return standings.WithWarnings(err, s.warnPatchedClock(ctx, session, &patch))
	})
}

// cleanPatch validates the fields that are set, and replaces them with their stored forms.
func cleanPatch(p *game.PatchTeam) error {
	if p.Name != nil {
		if err := input.CleanName("name", p.Name); err != nil {
			return err
		}
	}
	if p.Division != nil {
		if err := input.CleanDivision(p.Division); err != nil {
			return err
		}
	}
	if p.Meta != nil {
		if err := input.CompactMeta(p.Meta); err != nil {
			return err
		}
	}
	return input.CheckReason(p.Reason)
}

// describePatch returns the detail of an audit record. It has no values that may be personal data.
func describePatch(p *game.PatchTeam) string {
	var kind, status string
	if p.Kind != nil {
		kind = "kind " + p.Kind.Name()
	}
	if p.Status != nil {
		status = "status " + p.Status.Name()
	}

	return audit.Details(
		status,
		kind,
		audit.Flag(p.Name != nil, "name"),
		audit.Flag(p.Division != nil, "division"),
		audit.Flag(p.Categories != nil, "categories"),
		audit.Flag(p.Meta != nil, "meta"),
		audit.Flag(p.StartsAt != nil, "starts_at"),
		audit.Flag(p.TimeLimit != nil, "time_limit"),
	)
}

// RotateToken revokes the team's tokens and join code, and returns new ones. A retry
// with the same idempotency key returns the same token. It needs permission.Organize.
func (s *Service) RotateToken(ctx context.Context, session *access.Session, key string) (*TeamWithToken, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}

	cmd := &game.RotateToken{
		Envelope:      session.Envelope(key, "team.rotate_token", ""),
		MinGeneration: s.access.MinGeneration(),
	}
	cmd.JoinCode = NewJoinCode(s.engine, "rotate", cmd.Envelope)
	t, _, err := Propose(ctx, s.engine, admission.Operator, cmd)
	if err != nil {
		return nil, err
	}

	s.updateScore(ctx, session, t)
	return s.withToken(session.Ref(), t, false), nil
}

// updateScore corrects the score in a command's result. In a dynamic hunt it depends on the solves of all teams, which
// one partition does not know. The command has taken effect, so if a read fails the score remains provisional.
func (s *Service) updateScore(ctx context.Context, session *access.Session, t *view.Team) {
	if t.Solves == 0 || session.Load(ctx) != nil || !session.Hunt().Summary.Dynamic {
		return
	}

	scope, err := s.values.Scope(ctx, session, engine.Default)
	if err != nil {
		return
	}
	if current, _, err := Read(ctx, s.engine, scope, t.ID, engine.Default); err == nil {
		t.Score = current.Score
		t.LatePoints = current.LatePoints
	}
}

// Propose commits a command whose result is its team.
func Propose(
	ctx context.Context, e engine.Engine, class admission.Class, cmd game.Command,
) (team *view.Team, replayed bool, err error) {
	team, replayed, err = call.Propose[view.Team](ctx, e, class, cmd)
	decryptJoinCode(e, team)
	return team, replayed, err
}

// Adjust applies an organizer's correction to the request's team, once per
// idempotency key. The session supplies the envelope. It needs permission.Organize.
func (s *Service) Adjust(
	ctx context.Context, session *access.Session, key string, cmd game.Adjust,
) (*Adjusted, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}

	if cmd.Reason == "" {
		return nil, input.Invalid("reason", "must not be empty: the team sees it in its timeline")
	}
	if err := input.CheckReason(cmd.Reason); err != nil {
		return nil, err
	}
	if cmd.Clue != "" {
		if err := input.CheckClue(cmd.Clue); err != nil {
			return nil, err
		}
	}

	cmd.Envelope = session.Envelope(key, "team.adjust", describeAdjustment(&cmd))
	if err := s.checkAdjustment(ctx, session, &cmd); err != nil {
		return nil, err
	}
	return s.repair(ctx, session, &cmd)
}

// Adjusted is the outcome of an adjustment or of its undo.
type Adjusted struct {
	view.Adjustment
	Results *show.ResultsChange // nil for a retry, because the results from before the first attempt are gone
}

// repair commits an Adjust or an Undo, and reports its effect on all teams.
func (s *Service) repair(ctx context.Context, session *access.Session, cmd game.Command) (*Adjusted, error) {
	results := standings.NoEffect()
	if mayChangeResults(cmd) {
		results = standings.ReportRepair(ctx, s.engine, session, func(context.Context) ([]game.PreviewTeam, error) {
			return []game.PreviewTeam{{Team: session.Team(), Commands: []game.PlannedCommand{game.Plan(cmd)}}}, nil
		})
	}

	made, _, err := call.Propose[view.Adjustment](ctx, s.engine, admission.Operator, cmd)
	if err != nil {
		return nil, err
	}
	if made.Replayed {
		results = nil
	}
	return &Adjusted{Adjustment: *made, Results: results}, nil
}

// mayChangeResults returns false for the adjustments that only allow further play.
func mayChangeResults(cmd game.Command) bool {
	allowPlay := []view.AdjustmentKind{view.AdjustAttempts, view.AdjustCooldownReset, view.AdjustKeys}
	adjust, ok := cmd.(*game.Adjust)
	return !ok || !slices.Contains(allowPlay, adjust.Kind)
}

func describeAdjustment(a *game.Adjust) string {
	change := a.Kind.String()
	switch {
	case a.Kind.TakesDuration():
		change += " " + time.Duration(a.Value).String()
	case a.Value != 0:
		change += fmt.Sprintf(" %+d", a.Value)
	}
	return audit.Details(change, audit.Labeled("clue", a.Clue), audit.Labeled("at", a.At))
}

// Undo reverses an adjustment of the request's team. Repeating it has no effect.
// The reason is optional. It needs permission.Organize.
func (s *Service) Undo(
	ctx context.Context, session *access.Session, key string, id uint32, reason string,
) (*Adjusted, error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}
	if err := input.CheckReason(reason); err != nil {
		return nil, err
	}

	return s.repair(ctx, session, &game.Undo{
		Envelope: session.Envelope(key, "team.undo", fmt.Sprint("adjustment ", id)),
		ID:       id,
		Reason:   reason,
	})
}

// Delete deletes the team with its events and photos. A retry with the same key succeeds, and does
// not delete a later team with that id. It needs permission.Organize.
func (s *Service) Delete(ctx context.Context, session *access.Session, key string) error {
	return s.discard(ctx, session, &game.DeleteTeam{Envelope: session.Envelope(key, "team.delete", "")})
}

// Reset deletes the team's play and photos, once per key, and returns the team. It needs permission.Organize.
func (s *Service) Reset(ctx context.Context, session *access.Session, key string) (*view.Team, error) {
	if err := s.discard(ctx, session, &game.ResetTeam{Envelope: session.Envelope(key, "team.reset", "")}); err != nil {
		return nil, err
	}
	t, _, err := s.Get(ctx, session, engine.Default)
	return t, err
}

// discard commits a deletion or a reset, and then deletes the content of the photos that it has removed.
func (s *Service) discard(ctx context.Context, session *access.Session, cmd game.Command) error {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return err
	}

	result, _, err := call.Propose[view.Rewritten](ctx, s.engine, admission.Operator, cmd)
	if fsm.KindOf(err) == fsm.Conflict { // ErrRetired: this very request was applied earlier
		return nil
	} else if err != nil {
		return err
	}

	s.Purge(ctx, session.Ref(), result.Files)
	return nil
}

// purgeTimeout bounds the deletion of the files of one team, or of one step of an erasure.
const purgeTimeout = 15 * time.Second

// Purge deletes the content of removed photos, and reports whether all copies are gone. It outlasts
// the request, because a retry does not learn of these files.
func (s *Service) Purge(ctx context.Context, h fsm.HuntRef, removed []partition.Blob) bool {
	if len(removed) == 0 {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), purgeTimeout)
	defer cancel()
	err := s.engine.Blobs().Purge(ctx, h, removed)
	if err != nil {
		s.log.Warn("cannot delete all copies of removed photos now; they will be collected", "hunt", h.ID,
			"photos", len(removed), "err", err)
	}
	return err == nil
}
