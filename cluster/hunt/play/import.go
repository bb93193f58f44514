package play

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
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

// Import is an organizer's bulk load of submissions. Its requests wait for
// admission instead of being rejected. It is not safe for concurrent use.
type Import struct {
	service *Service
	session *access.Session
	// recreated memoizes Cache.CheckRecreated.
	recreated func() error
	// pending holds the idempotency key of each team's first line without a definite result.
	pending map[fsm.TeamID]string
}

// Import starts an import of submissions. It needs permission.Organize.
func (s *Service) Import(ctx context.Context, session *access.Session) (*Import, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	im := &Import{service: s, session: session, pending: map[fsm.TeamID]string{}}
	im.recreated = sync.OnceValue(func() error {
		return s.huntCache.CheckRecreated(context.WithoutCancel(ctx), im.session.Ref())
	})
	return im, nil
}

// ImportedSubmission is one line of an import of submissions.
type ImportedSubmission struct {
	Key  string
	Team fsm.TeamID
	At   *fsm.Time // nil means now
	input.Guess
	form view.Form // of Media, once checkLines has checked it

	// Submit sets one of these.
	Result *view.Submission
	Err    error
}

// Validate checks everything but the idempotency key.
func (l *ImportedSubmission) Validate() error {
	switch {
	case l.At != nil && *l.At <= 0:
		return input.Invalid("at", "must be after 1970-01-01T00:00:00Z")
	case !fsm.ValidID(string(l.Team)):
		return input.Invalid("team", "must be the id of a team")
	}
	return l.Check()
}

// Submit records validated lines, which must belong to different teams, and returns their number. If
// matching is slow, that is only the first few, and the caller must pass the others again.
func (im *Import) Submit(ctx context.Context, lines []*ImportedSubmission) (done int) {
	matched := im.match(ctx, lines)
	lines = lines[:len(matched)]
	im.checkLines(ctx, lines)

	cmds := matched[:0]
	for i, l := range lines {
		if l.Err == nil {
			cmds = append(cmds, matched[i])
		}
	}
	results := im.service.engine.ProposeAll(ctx, cmds)

	// There is one result, in order, for each line that has passed checkLines.
	for _, l := range lines {
		if l.Err == nil {
			l.Result, l.Err = call.Result[view.Submission](&results[0])
			results = results[1:]
		}
		if l.Err == nil { // pending prizes are settled in the background, in the order of time
			l.Err = im.service.prizes.Complete(ctx, "", im.session.Ref(), l.Team, l.Result)
		}

		// If the hunt was deleted and created again, the import has addressed the old one, and can be retried.
		if l.Err != nil && fsm.KindOf(l.Err) == fsm.NotFound {
			if recreated := im.recreated(); recreated != nil {
				l.Err = recreated
			}
		}
		im.record(l)
	}
	return len(lines)
}

// match returns the commands of the first lines, and at least one. A regular expression can take
// milliseconds for one answer, so it stops early enough to leave most of ctx's time for the commit.
func (im *Import) match(ctx context.Context, lines []*ImportedSubmission) []*partition.Command {
	h, _ := im.service.huntCache.Load(ctx, im.session.Ref()) // without it, the leader matches or reports the error

	began := time.Now()
	limit := maxMatchTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, deadline.Sub(began)/4)
	}

	act := im.session.BulkAct("import.submissions", "")
	cmd := new(game.Submit)
	cmds := make([]*partition.Command, 0, len(lines))
	for _, l := range lines {
		*cmd = im.command(l)
		cmd.Act = act
		if h != nil {
			im.service.huntCache.Match(h, cmd)
		}
		cmds = append(cmds, call.Encode(admission.Bulk, cmd))
		if admission.Yield(ctx) != nil || time.Since(began) >= limit {
			break
		}
	}
	return cmds
}

func (im *Import) command(l *ImportedSubmission) game.Submit {
	ref := im.session.Ref()
	cmd := l.Command(partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: l.Team, Key: l.Key})
	cmd.Import = true
	cmd.Form = l.form
	if l.At != nil {
		cmd.At = *l.At
	}
	return cmd
}

// checkLines sets the error of each line that must not be proposed, and clears that of the others.
func (im *Import) checkLines(ctx context.Context, lines []*ImportedSubmission) {
	var reads engine.Group
	reads.SetLimit(maxImportReads)
	for _, l := range lines {
		l.Err = nil

		// A team's time never runs backwards. If a line with a timestamp were applied while an earlier line of its team
		// awaits a retry, that one could no longer be recorded at its own time.
		if earlier := im.pending[l.Team]; l.At != nil && earlier != "" && earlier != l.Key {
			l.Err = fsm.Errorf(fsm.Unavailable,
				"the team's line with key %s has no result yet; this line was not applied: retry that one first",
				earlier)
		} else if l.Media != "" {
			reads.Go(ctx, func() error {
				cmd := im.command(l)
				l.Err = checkPicture(ctx, im.service.engine, &cmd)
				l.form = cmd.Form
				return nil
			})
		}
	}
	_ = reads.Wait(ctx) // the errors are in the lines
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
	case call.Unconfirmed(l.Err):
		if im.pending[l.Team] == "" {
			im.pending[l.Team] = l.Key
		}
	case im.pending[l.Team] == l.Key:
		delete(im.pending, l.Team)
	}
}
