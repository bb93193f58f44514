package organize

import (
	"context"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Reset is a reset of all play in progress. The teams are reset one by one, in the order of their ids.
//
// No command spans partitions, so a reset can stop halfway. That is harmless, because it runs only in a draft: no team
// can play meanwhile, and a repetition resets the rest. Each partition checks that for itself; see game.ResetTeam.
type Reset struct {
	After fsm.TeamID // the last team that has been reset
	Done  bool

	Teams int
}

// Reset advances r by a bounded number of teams, each of which is reset once per idempotency key. After an error, the
// step can be repeated. It is a Conflict unless the hunt is a draft. It needs permission.Organize.
func (s *Privacy) Reset(ctx context.Context, session *access.Session, key string, r *Reset) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	if err := session.Refresh(ctx); err != nil {
		return err
	}
	if session.Hunt().State != "draft" {
		return game.ErrNotDraft
	}

	page, _, err := teams.ReadAll(ctx, s.engine, session.Scope(), "", r.After, eraseStep, engine.Default)
	if err != nil {
		return err
	}
	act := session.BulkAct("hunt.reset", "")
	var cmds []game.Command
	for i := range page {
		cmd := &game.ResetTeam{Envelope: session.ForTeam(page[i].ID).Envelope(key, "", ""), IfDraft: true}
		cmd.Act = act
		cmds = append(cmds, cmd)
	}

	// As in Erase, the photos of the teams that were reset are purged despite an error.
	total, err := rewriteAll(ctx, s.engine, cmds)
	s.teams.Purge(ctx, session.Ref(), total.Files)
	if err != nil {
		return err
	}

	r.Teams += len(page)
	r.Done = len(page) < eraseStep
	if !r.Done {
		r.After = page[len(page)-1].ID
	}
	return nil
}
