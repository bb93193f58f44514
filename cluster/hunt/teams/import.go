package teams

import (
	"cmp"
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// maxImportReads bounds the concurrent reads of one import.
	maxImportReads = 256
	// An admin's import compares the budget with the number of teams after each budgetCheckTeams.
	budgetCheckTeams = 500
)

// Import is an organizer's bulk load of teams. Its requests wait for admission instead of being
// rejected. Only PrepareTeam is safe for concurrent use.
type Import struct {
	service   *Service
	session   *access.Session
	unchecked int // teams since the budget was last compared
}

// Import starts an import of teams. It needs permission.Organize.
func (s *Service) Import(session *access.Session) (*Import, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	return &Import{service: s, session: session}, nil
}

// ImportedTeam is one line of an import of teams.
type ImportedTeam struct {
	cmd *game.CreateTeam

	// CreateTeams sets one of these.
	Result *TeamWithToken
	Err    error

	Warnings []show.FieldError // of a Result; see Service.WarnSchedule
}

// ID returns the team's id, which may have been generated.
func (t *ImportedTeam) ID() fsm.TeamID { return t.cmd.Team }

// PrepareTeam validates a team. If the team has an id, its idempotency key is derived from that, so that a later import
// finds it again. key identifies this import of it.
func (im *Import) PrepareTeam(t NewTeam, key string) (*ImportedTeam, error) {
	if err := t.clean(); err != nil {
		return nil, err
	}
	cmd := im.service.createCommand(im.session.Ref(), byImport, cmp.Or(string(t.ID), key), key, t)
	return &ImportedTeam{cmd: cmd}, nil
}

// CreateTeams creates prepared teams, which must have different ids. If an earlier import created
// one, the result is its current state and token: the original token may have been revoked.
func (im *Import) CreateTeams(ctx context.Context, teams []*ImportedTeam) {
	divisions := make([]*string, len(teams))
	for i, t := range teams {
		divisions[i] = &t.cmd.Division
	}
	release, err := im.service.spellDivisions(ctx, im.session, divisions...)
	if err != nil {
		for _, t := range teams {
			t.Err = err
		}
		return
	}

	act := im.session.BulkAct("import.teams", "")
	cmds := make([]*partition.Command, len(teams))
	for i, t := range teams {
		t.cmd.Act = act
		cmds[i] = call.Encode(admission.Bulk, t.cmd)
	}
	results := im.service.engine.ProposeAll(ctx, cmds)
	release()

	var reads engine.Group
	reads.SetLimit(maxImportReads)
	for i, res := range results {
		t := teams[i]
		created, err := call.Result[view.Team](&res)
		switch {
		case err != nil:
			t.Err = err
		case res.Replayed: // the stored result is that of the earlier import
			reads.Go(ctx, func() error {
				t.Result, t.Err = im.existingTeam(ctx, t.ID())
				return nil
			})
		default:
			decryptJoinCode(im.service.engine, created)
			t.Result = im.service.withToken(im.session.Ref(), created, true)
		}
	}
	_ = reads.Wait(ctx) // the errors are in the teams

	for _, t := range teams {
		if t.Result != nil {
			t.Warnings = im.service.WarnSchedule(ctx, im.session, t.Result.Team)
			t.Warnings = append(t.Warnings, im.warnOwnClock(ctx, t.Result.Team)...)
		}
	}

	// A large import would run into the default storage budget, which is therefore raised on the way.
	im.unchecked += len(teams)
	if im.unchecked < budgetCheckTeams {
		return
	}
	im.unchecked = 0
	if err := im.service.hunts.FitBudget(ctx, im.session); err != nil {
		im.service.log.Warn("failed to adapt a hunt's budget to its teams", "hunt", im.session.Ref().ID, "err", err)
	}
}

// warnOwnClock returns as warnings what a single registration asks about. An import cannot ask at each line.
func (im *Import) warnOwnClock(ctx context.Context, t *view.Team) (warnings []show.FieldError) {
	if (t.StartsAt == 0 && t.TimeLimit == 0) || im.session.Load(ctx) != nil {
		return nil
	}
	for _, warning := range warnOwnClock(im.session.Hunt(), t.Kind, t.StartsAt, t.TimeLimit) {
		warnings = append(warnings, show.FieldError{Path: "starts_at", Detail: warning.Text})
	}
	return warnings
}

func (im *Import) existingTeam(ctx context.Context, id fsm.TeamID) (*TeamWithToken, error) {
	t, _, err := Read(ctx, im.service.engine, im.session.Scope(), id, engine.Default)
	if err != nil {
		return nil, err
	}
	return im.service.withToken(im.session.Ref(), t, false), nil
}
