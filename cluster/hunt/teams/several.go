package teams

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/wire"
)

// maxPatches bounds the teams whose patches are being committed at a time.
const maxPatches = 256

// This file changes several teams for one request, which checks all of its parts first; see package changes.

// CheckNew returns the error that a hunt with a document would have for any of the teams, whose names it cleans. A team
// without a position gets its number in the list.
func CheckNew(doc *document.Document, list []NewTeam) error {
	if len(list) == 0 {
		return nil
	}

	compiled := doc.Compile(rules.Open)
	declared := declaredDivisions(doc)

	named := map[fsm.TeamID]bool{}
	for i := range list {
		t := &list[i]
		t.Position = cmp.Or(t.Position, uint32(i+1))
		if err := t.clean(); err != nil {
			return input.Within(fmt.Sprintf("add_teams[%d]", i), err)
		}
		if t.ID != "" && named[t.ID] {
			return input.Invalid("add_teams", "%s is listed twice", t.ID)
		}
		named[t.ID] = true

		division := declared.Spell(t.Division)
		if err := cmp.Or(compiled.CheckDivision(division), compiled.CheckCategories(t.Categories)); err != nil {
			return err
		}
	}
	return nil
}

// Add creates teams that have passed CheckNew, and returns how many did not exist. A team whose id is taken stays as it
// is. keyOf returns the idempotency key of the team at an index. It needs permission.Organize.
func (s *Service) Add(
	ctx context.Context, session *access.Session, list []NewTeam, keyOf func(int) string,
) (added int, failure error) {
	im, err := s.Import(session)
	if err != nil {
		return 0, err
	}
	prepared := make([]*ImportedTeam, len(list))
	for i, t := range list {
		if prepared[i], err = im.PrepareTeam(t, keyOf(i)); err != nil {
			return 0, err
		}
	}

	im.CreateTeams(ctx, prepared)
	for _, t := range prepared {
		if t.Err == nil && t.Result.New {
			added++
		} else if t.Err != nil && fsm.KindOf(t.Err) != fsm.Conflict {
			failure = t.Err
		}
	}
	return added, failure
}

// CheckPatches returns the error that Patch would return for any of the patches, which name their teams and which it
// cleans. It compares the results after all of them together. It needs permission.Organize and a fresh session.
func (s *Service) CheckPatches(ctx context.Context, session *access.Session, patches []game.PatchTeam) error {
	if err := session.Require(permission.Organize); err != nil || len(patches) == 0 {
		return err
	}

	named := map[fsm.TeamID]bool{}
	for i := range patches {
		p := &patches[i]
		if err := cleanPatch(p); err != nil {
			return input.Within(fmt.Sprintf("update_teams[%d].patch", i), err)
		}
		if named[p.Team] {
			return input.Invalid("update_teams", "%s is listed twice", p.Team)
		}
		named[p.Team] = true
	}
	release, err := s.spellDivisions(ctx, session, divisionsOf(patches)...)
	if err != nil {
		return err
	}
	release() // PatchChecked spells them again

	plans := make([]game.PreviewTeam, len(patches))
	for i := range patches {
		plans[i] = game.PreviewTeam{Team: patches[i].Team, Commands: []game.PlannedCommand{game.Plan(&patches[i])}}
	}
	if session.Confirmed() {
		return standings.TryCommands(ctx, s.engine, session.Hunt(), plans)
	}

	// If any start is too early, the earliest is.
	startOf := func(p game.PatchTeam) fsm.Time { return cmp.Or(*cmp.Or(p.StartsAt, new(fsm.Time)), fsm.Never) }
	earliest := slices.MinFunc(patches, func(a, b game.PatchTeam) int { return cmp.Compare(startOf(a), startOf(b)) })

	load := session.Load
	return standings.RetryCheck(ctx, func() error {
		if err := load(ctx); err != nil {
			return err
		}
		load = session.Refresh
		err := standings.CheckCommands(ctx, s.engine, session.Hunt(), plans)
		return standings.WithWarnings(err, s.warnPatchedClock(ctx, session, &earliest))
	})
}

// PatchChecked applies patches that have passed CheckPatches. keyOf returns the idempotency key of an encoded patch.
func (s *Service) PatchChecked(
	ctx context.Context, session *access.Session, patches []game.PatchTeam, keyOf func(patch []byte) string,
) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}

	release, err := s.spellDivisions(ctx, session, divisionsOf(patches)...)
	if err != nil {
		return err
	}
	defer release()

	var group engine.Group
	group.SetLimit(maxPatches)
	for _, p := range patches {
		p.Envelope = session.ForTeam(p.Team).Envelope(keyOf(wire.Marshal(&p)), "team.update", describePatch(&p))
		group.Go(ctx, func() error {
			_, _, err := Propose(ctx, s.engine, admission.Operator, &p)
			return err
		})
	}
	return group.Wait(ctx)
}

func divisionsOf(patches []game.PatchTeam) (names []*string) {
	for i := range patches {
		if name := patches[i].Division; name != nil {
			names = append(names, name)
		}
	}
	return names
}

// CheckResets returns NotFound unless all of the teams exist. It needs permission.Organize.
func (s *Service) CheckResets(ctx context.Context, session *access.Session, ids []fsm.TeamID) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	for _, id := range ids {
		if _, _, err := Read(ctx, s.engine, session.Scope(), id, engine.Default); err != nil {
			return err
		}
	}
	return nil
}
