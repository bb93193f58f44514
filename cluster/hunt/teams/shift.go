package teams

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
)

const (
	// shiftPage is how many teams Shift reads at a time.
	shiftPage = 1000
	// maxShifts bounds the teams whose shifts are being committed at a time.
	maxShifts = 256
)

// Shift moves the assigned starts of all teams that have not played, and returns their number. Each team moves
// once per idempotency key, so after an error the same call moves the rest. It needs permission.Organize.
func (s *Service) Shift(ctx context.Context, session *access.Session, key string, by time.Duration) (int, error) {
	if err := session.Require(permission.Organize); err != nil {
		return 0, err
	}
	if err := session.Refresh(ctx); err != nil {
		return 0, err
	}
	if err := s.CheckShift(ctx, session, session.Hunt(), by); err != nil {
		return 0, err
	}
	return s.ShiftChecked(ctx, session, key, by)
}

// ParseShift returns the distance of a shift, which is the field of a request at path.
func ParseShift(path, text string) (time.Duration, error) {
	by, _ := time.ParseDuration(text) // 0 after an error
	if by == 0 || by.Abs() > game.MaxShift {
		return 0, input.Invalid(path, "must be a duration such as 30m or -1h, of at most a year and not zero")
	}
	return by, nil
}

// ShiftChecked is Shift for a distance that has passed CheckShift.
func (s *Service) ShiftChecked(
	ctx context.Context, session *access.Session, key string, by time.Duration,
) (int, error) {
	if err := session.Require(permission.Organize); err != nil {
		return 0, err
	}

	var moved atomic.Int64
	act := new(session.Act().Describe("team.shift", "", fmt.Sprint("by ", by))) // one record counts all teams
	for after := fsm.TeamID(""); ; {
		page, _, err := ReadAll(ctx, s.engine, session.Scope(), "", after, shiftPage, engine.Default)
		if err != nil && after == "" { // no team has moved yet
			return 0, err
		} else if err != nil {
			return 0, shiftError(err, moved.Load())
		}

		var group engine.Group
		group.SetLimit(maxShifts)
		for _, t := range page {
			if t.StartsAt == 0 { // it has no start of its own
				continue
			}
			cmd := &game.ShiftStart{Envelope: session.ForTeam(t.ID).Envelope(key, "", ""), By: by}
			cmd.Act = act
			group.Go(ctx, func() error { return s.shiftTeam(ctx, cmd, &moved) })
		}

		if err := group.Wait(ctx); err != nil || len(page) < shiftPage {
			return int(moved.Load()), shiftError(err, moved.Load())
		}
		after = page[len(page)-1].ID
	}
}

func (s *Service) shiftTeam(ctx context.Context, cmd *game.ShiftStart, moved *atomic.Int64) error {
	changed, _, err := call.Propose[bool](ctx, s.engine, admission.Operator, cmd)
	if fsm.KindOf(err) == fsm.NotFound { // it has been deleted since
		return nil
	}
	if err == nil && *changed {
		moved.Add(1)
	}
	return err
}

// shiftError keeps a client from concluding that nothing has happened: other teams' commands may have committed.
func shiftError(err error, moved int64) error {
	kind := fsm.KindOf(err)
	noneFitBudget := kind == fsm.BudgetExceeded && moved == 0
	if err == nil || kind == fsm.KeyReused || noneFitBudget {
		return err
	}
	return fsm.Errorf(fsm.OutcomeUnknown,
		"%d starts have moved, but not all: %v; repeat the request with the same Idempotency-Key", moved, err)
}
