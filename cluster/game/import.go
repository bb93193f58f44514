package game

import (
	"cmp"
	"context"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/audit"
	fsmgame "cairn/fsm/game"
)

// Import is an organizer's bulk load of teams or submissions. Its requests wait for
// admission instead of being rejected. It is safe for concurrent use, but the
// caller must run the lines of one team sequentially and in order.
type Import struct {
	service *Service
	ref     fsm.HuntRef
	act     func(action, detail string) *audit.Act // Session.bulkAct
	// recreated memoizes Catalog.checkRecreated.
	recreated func() error

	mu      sync.Mutex
	pending map[fsm.TeamID]string // the key of the team's first line without a definite result
}

// Import starts an import. It needs AccessOrganize.
func (s Play) Import(ctx context.Context) (*Import, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	im := &Import{service: s.service, ref: s.ref, act: s.bulkAct, pending: map[fsm.TeamID]string{}}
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

// Submit records a validated line. A team's time never runs backwards, so a line
// with a timestamp fails with Unavailable while an earlier line of its team awaits a retry.
func (im *Import) Submit(ctx context.Context, l *ImportedSubmission) (*fsmgame.Submission, error) {
	in := l.submission(im.ref, l.Team, l.Key)
	in.Import, in.Class, in.Act = true, admission.Bulk, im.act("import.submissions", "")
	if l.At != nil {
		in.At = *l.At
		im.mu.Lock()
		earlier := im.pending[l.Team]
		im.mu.Unlock()
		if earlier != "" && earlier != l.Key {
			return nil, fsm.Errorf(fsm.Unavailable, "the team's line with key %s has no result yet; this line was not applied: retry that one first", earlier)
		}
	}
	out, err := im.service.Store.Submit(ctx, in)
	if err != nil && fsm.KindOf(err) == fsm.NotFound {
		err = cmp.Or(im.recreated(), err)
	}
	im.Record(l, err)
	return out, err
}

// Record notes the result of a line. The caller uses it for a line that failed
// before it reached Submit.
func (im *Import) Record(l *ImportedSubmission, err error) {
	im.mu.Lock()
	defer im.mu.Unlock()
	switch {
	case unconfirmed(err):
		if im.pending[l.Team] == "" {
			im.pending[l.Team] = l.Key
		}
	case im.pending[l.Team] == l.Key:
		delete(im.pending, l.Team)
	}
}

// ImportedTeam is a validated line of an import of teams.
type ImportedTeam struct{ cmd *fsmgame.CreateTeam }

// ID returns the team's id, which may have been generated.
func (t ImportedTeam) ID() fsm.TeamID { return t.cmd.Team }

// PrepareTeam validates a team. Its idempotency key is derived from its id, so
// that a later import finds it again; key identifies this import of it.
func (im *Import) PrepareTeam(ctx context.Context, t NewTeam, key string) (ImportedTeam, error) {
	if err := t.clean(); err != nil {
		return ImportedTeam{}, err
	}
	cmd, err := im.service.createCommand(ctx, im.ref, byImport, cmp.Or(string(t.ID), key), key, t)
	return ImportedTeam{cmd}, err
}

// CreateTeam creates a team. If an earlier import created it, the result is the
// team's current state and token: the original token may have been revoked.
func (im *Import) CreateTeam(ctx context.Context, t ImportedTeam) (*TeamWithToken, error) {
	t.cmd.Act = im.act("import.teams", "")
	out, err := im.service.createTeam(ctx, im.ref, admission.Bulk, t.cmd)
	if err != nil || out.New {
		return out, err
	}
	current, _, err := im.service.Store.Team(ctx, im.ref, t.ID(), engine.Default)
	if err != nil {
		return nil, err
	}
	return im.service.withToken(ctx, im.ref, current, false)
}
