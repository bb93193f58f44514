package hunt

import (
	"cmp"
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// maxImportReads bounds the concurrent reads of one import.
	maxImportReads = 256
	// maxMatchTime is the time after which Import.Submit matches no further line.
	maxMatchTime = 250 * time.Millisecond
)

// Import is an organizer's bulk load of teams or submissions. Its requests wait for
// admission instead of being rejected. Only PrepareTeam is safe for concurrent use.
type Import struct {
	service *Service
	ref     fsm.HuntRef
	act     func(action, detail string) *audit.Act // Session.bulkAct
	// recreated memoizes Catalog.checkRecreated.
	recreated func() error
	// pending holds the key of each team's first line without a definite result.
	pending map[fsm.TeamID]string

	fitBudget func(context.Context) error // Hunts.fitBudget
	unchecked int                         // teams since its last call
}

// Import starts an import. It needs AccessOrganize.
func (s Play) Import(ctx context.Context) (*Import, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	im := &Import{service: s.service, ref: s.ref, act: s.bulkAct, pending: map[fsm.TeamID]string{}}
	im.fitBudget = s.Hunts().fitBudget
	im.recreated = sync.OnceValue(func() error { return s.store.checkRecreated(context.WithoutCancel(ctx), im.ref) })
	return im, nil
}

// CheckCurrent returns Unavailable if the import is bound to a hunt that has been
// deleted and recreated. Submit checks this only after a NotFound, which saves a
// round trip. A long-lived import should check first, because none of its lines
// could ever succeed.
func (im *Import) CheckCurrent() error { return im.recreated() }

// ImportedSubmission is one line of an import of submissions.
type ImportedSubmission struct {
	Key  string
	Team fsm.TeamID
	At   *fsm.Time // nil means now
	Guess

	// Submit sets one of these.
	Result *view.Submission
	Err    error
}

// Validate checks everything but the key.
func (l *ImportedSubmission) Validate() error {
	switch {
	case l.At != nil && *l.At <= 0:
		return invalid("at", "must be after 1970-01-01T00:00:00Z")
	case !fsm.ValidID(string(l.Team)):
		return invalid("team", "must be the id of a team")
	}
	return l.check()
}

// Submit records validated lines, which must belong to different teams, and returns their number. If
// matching is slow, that is only the first few, and the caller must pass the others again.
func (im *Import) Submit(ctx context.Context, lines []*ImportedSubmission) (done int) {
	all := im.match(ctx, lines)
	lines = lines[:len(all)]
	im.checkLines(ctx, lines)
	cmds := all[:0]
	for i, l := range lines {
		if l.Err == nil {
			cmds = append(cmds, all[i])
		}
	}
	results := im.service.Store.engine.ProposeAll(ctx, cmds)
	for _, l := range lines {
		if l.Err == nil {
			l.Result, l.Err = decodeResult[view.Submission](&results[0])
			results = results[1:]
		}
		if l.Err != nil && fsm.KindOf(l.Err) == fsm.NotFound {
			l.Err = cmp.Or(im.recreated(), l.Err)
		}
		im.record(l)
	}
	return len(lines)
}

// match returns the commands of the first lines, and at least one. A regular expression can take
// milliseconds for one answer, so it stops early enough to leave most of ctx's time for the commit.
func (im *Import) match(ctx context.Context, lines []*ImportedSubmission) []*partition.Command {
	h, _ := im.service.Store.load(ctx, im.ref) // without it, the leader matches or reports the error
	began := time.Now()
	limit := maxMatchTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, deadline.Sub(began)/4)
	}
	act := im.act("import.submissions", "")
	cmd := new(game.Submit)
	cmds := make([]*partition.Command, 0, len(lines))
	for _, l := range lines {
		in := l.submission(im.ref, l.Team, l.Key)
		in.Import = true
		in.Act = act
		if l.At != nil {
			in.At = *l.At
		}
		*cmd = in.command()
		h.match(cmd)
		cmds = append(cmds, encode(admission.Bulk, cmd))
		if time.Since(began) >= limit {
			break
		}
	}
	return cmds
}

// checkLines sets the error of each line that must not be proposed, and clears that of the others.
// A team's time never runs backwards, so a line with a timestamp fails with Unavailable while an
// earlier line of its team awaits a retry.
func (im *Import) checkLines(ctx context.Context, lines []*ImportedSubmission) {
	var reads errgroup.Group
	reads.SetLimit(maxImportReads)
	for _, l := range lines {
		l.Err = nil
		if earlier := im.pending[l.Team]; l.At != nil && earlier != "" && earlier != l.Key {
			l.Err = fsm.Errorf(fsm.Unavailable,
				"the team's line with key %s has no result yet; this line was not applied: retry that one first",
				earlier)
		} else if l.Media != "" {
			reads.Go(func() error {
				l.Err = im.service.Store.checkPicture(ctx, new(l.submission(im.ref, l.Team, l.Key)))
				return nil
			})
		}
	}
	_ = reads.Wait() // the errors are in the lines
}

// Fail takes the place of Submit for lines that the caller rejects with err.
func (im *Import) Fail(lines []*ImportedSubmission, err error) {
	for _, l := range lines {
		l.Err = err
		im.record(l)
	}
}

// record updates im.pending with the result of a line.
func (im *Import) record(l *ImportedSubmission) {
	switch {
	case unconfirmed(l.Err):
		if im.pending[l.Team] == "" {
			im.pending[l.Team] = l.Key
		}
	case im.pending[l.Team] == l.Key:
		delete(im.pending, l.Team)
	}
}

// ImportedTeam is one line of an import of teams.
type ImportedTeam struct {
	cmd *game.CreateTeam

	// CreateTeams sets one of these.
	Result *TeamWithToken
	Err    error
}

// ID returns the team's id, which may have been generated.
func (t *ImportedTeam) ID() fsm.TeamID { return t.cmd.Team }

// PrepareTeam validates a team. Its idempotency key is derived from its id, so
// that a later import finds it again; key identifies this import of it.
func (im *Import) PrepareTeam(ctx context.Context, t NewTeam, key string) (*ImportedTeam, error) {
	if err := t.clean(); err != nil {
		return nil, err
	}
	cmd, err := im.service.createCommand(ctx, im.ref, byImport, cmp.Or(string(t.ID), key), key, t)
	return &ImportedTeam{cmd: cmd}, err
}

// CreateTeams creates prepared teams, which must have different ids. If an earlier import created
// one, the result is its current state and token: the original token may have been revoked.
func (im *Import) CreateTeams(ctx context.Context, teams []*ImportedTeam) {
	store := im.service.Store
	act := im.act("import.teams", "")
	cmds := make([]*partition.Command, len(teams))
	for i, t := range teams {
		t.cmd.Act = act
		cmds[i] = encode(admission.Bulk, t.cmd)
	}
	var reads errgroup.Group
	reads.SetLimit(maxImportReads)
	for i, res := range store.engine.ProposeAll(ctx, cmds) {
		t := teams[i]
		created, err := decodeResult[view.Team](&res)
		switch {
		case err != nil:
			t.Err = err
		case res.Replayed:
			reads.Go(func() error {
				t.Result, t.Err = im.existingTeam(ctx, t.ID())
				return nil
			})
		default:
			store.decryptJoinCode(created)
			t.Result, t.Err = im.service.withToken(ctx, im.ref, created, true)
		}
	}
	_ = reads.Wait() // the errors are in the teams
	im.unchecked += len(teams)
	if im.unchecked < budgetCheckTeams {
		return
	}
	im.unchecked = 0
	if err := im.fitBudget(ctx); err != nil {
		im.service.log.Warn("failed to adapt a hunt's budget to its teams", "hunt", im.ref.ID, "err", err)
	}
}

func (im *Import) existingTeam(ctx context.Context, id fsm.TeamID) (*TeamWithToken, error) {
	t, _, err := im.service.Store.Team(ctx, im.ref, id, engine.Default)
	if err != nil {
		return nil, err
	}
	return im.service.withToken(ctx, im.ref, t, false)
}
