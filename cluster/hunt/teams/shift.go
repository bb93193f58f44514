package teams

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// shiftPage is how many teams Shift moves in one step.
const shiftPage = 4000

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

	moved := 0
	act := new(session.Act().Describe("team.shift", "", fmt.Sprint("by ", by))) // one record counts all teams
	for after := fsm.TeamID(""); ; {
		page, _, err := ReadAll(ctx, s.engine, session.Scope(), "", after, shiftPage, engine.Default)
		if err != nil && after == "" { // no team has moved yet
			return 0, err
		} else if err != nil {
			return 0, shiftError(err, moved)
		}

		var cmds []*partition.Command
		for i := range page {
			if page[i].StartsAt == 0 { // it has no start of its own
				continue
			}
			cmd := &game.ShiftStart{Envelope: session.ForTeam(page[i].ID).Envelope(key, "", ""), By: by}
			cmd.Act = act
			cmds = append(cmds, call.Encode(admission.Operator, cmd))
		}

		n, err := s.shiftTeams(ctx, cmds)
		moved += n
		if err != nil || len(page) < shiftPage {
			return moved, shiftError(err, moved)
		}
		engine.StepDone(ctx)
		after = page[len(page)-1].ID
	}
}

// shiftTeams commits shifts, and returns how many have moved a start, also after an error.
func (s *Service) shiftTeams(ctx context.Context, cmds []*partition.Command) (moved int, failed error) {
	for _, res := range s.engine.ProposeAll(ctx, cmds) {
		changed, err := call.Result[bool](&res)
		if err == nil && *changed {
			moved++
		}
		failed = cmp.Or(failed, call.IgnoreNotFound(err)) // a team may have been deleted since
	}
	return moved, failed
}

// shiftError keeps a client from concluding that nothing has happened: other teams' commands may have committed.
func shiftError(err error, moved int) error {
	kind := fsm.KindOf(err)
	noneFitBudget := kind == fsm.BudgetExceeded && moved == 0
	if err == nil || kind == fsm.KeyReused || noneFitBudget {
		return err
	}
	return fsm.Errorf(fsm.OutcomeUnknown,
		"%d starts have moved, but not all: %v; repeat the request with the same Idempotency-Key", moved, err)
}
