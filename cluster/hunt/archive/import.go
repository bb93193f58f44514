package archive

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Restored counts what ImportResults has read.
type Restored struct {
	Teams, Events, Photos int
	Replayed              int // events that the hunt had already

	KeptPeriods bool // of retention
	Overdue     int  // see view.Expiries
}

// CreateHunt creates the hunt of an archive that was opened with Parts.Hunt, and uploads its files.
// Repeating it returns created false. It needs permission.Create, and binds the session to the hunt.
func (s *Service) CreateHunt(ctx context.Context, session *access.Session, a *Archive) (created bool, _ error) {
	if err := session.Require(permission.Create); err != nil {
		return false, err
	}

	if err := retry(ctx, func(ctx context.Context) error {
		stored, isNew, err := s.hunts.Import(ctx, session, a.Document)
		if err != nil {
			return err
		}
		// A retry finds the hunt that an earlier attempt has created.
		created = created || isNew
		return session.BindCreated(ctx, stored.Ref())
	}); err != nil {
		return false, err
	}

	return created, s.uploadAll(ctx, session, a, a.Media)
}

// ImportResults adds the teams of an archive to the hunt, with their events and photos. Repeating it
// adds what is missing. It is a Conflict if a team exists with other events. It needs permission.Organize, and an
// archive that was opened with Parts.Results.
func (s *Service) ImportResults(ctx context.Context, session *access.Session, a *Archive) (*Restored, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if a.Schedule == nil {
		return nil, fsm.Errorf(fsm.Invalid, "the archive has no results; export the hunt with them")
	}

	var closed fsm.Time
	if err := retry(ctx, func(ctx context.Context) (err error) {
		closed, err = s.restoreSchedule(ctx, session, a.Schedule)
		return err
	}); err != nil {
		return nil, err
	}
	keepsPeriods := s.editor.KeepsPeriods(session.Hunt())
	if keepsPeriods {
		if err := s.keepPeriods(ctx, session, closed); err != nil {
			return nil, err
		}
	}
	if err := s.importVisits(ctx, session, a.Schedule.PastVisits); err != nil {
		return nil, err
	}

	if err := s.suspendPrizes(ctx, session); err != nil {
		return nil, err
	}
	out, err := s.importTeams(ctx, session, a, keepsPeriods)
	if err != nil {
		return nil, err
	}
	if err := s.suspendPrizes(ctx, session); err != nil {
		return nil, err
	}

	expiries, err := s.readExpiries(ctx, session.Hunt())
	if err != nil {
		return nil, err
	}
	out.Overdue = expiries.Overdue
	out.Photos = len(a.Photos)
	return out, s.uploadAll(ctx, session, a, a.Photos)
}

// suspendPrizes is called twice. Teams are imported in no particular order, so before that it keeps an early team
// from winning the prize that a later one holds. Afterwards it has the imported wins added to the ledger, as after
// a restore.
func (s *Service) suspendPrizes(ctx context.Context, session *access.Session) error {
	if !session.Hunt().HasPrizes {
		return nil
	}
	return retry(ctx, func(ctx context.Context) error {
		cmd := &catalog.AdvanceHunt{Hunt: session.Ref(), Suspend: true}
		_, err := s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
		return err
	})
}

// restoreSchedule gives the hunt the state, pauses and freeze of an archive. It returns want.Closed if it has done so,
// and 0 for a hunt that has teams.
func (s *Service) restoreSchedule(ctx context.Context, session *access.Session, want *Schedule) (fsm.Time, error) {
	existing, _, err := teams.ReadAll(ctx, s.engine, session.Scope(), "", "", 1, engine.Default)
	if err != nil {
		return 0, err
	}

	// A hunt that has teams is left as it is. Either an earlier attempt has restored the schedule, and an organizer
	// may have changed the state since, or the teams were there before, and other pauses would alter their times.
	// The hunt's pauses must then begin with the archive's, of which an unfinished one may have ended.
	if len(existing) > 0 {
		has := session.Hunt().Pauses[:min(len(session.Hunt().Pauses), len(want.Pauses))]
		samePause := func(actual, archived fsm.Pause) bool {
			endedSince := actual.From == archived.From && archived.Until == fsm.Never
			return actual == archived || endedSince
		}
		if !slices.EqualFunc(has, want.Pauses, samePause) {
			return 0, fsm.Errorf(fsm.Conflict,
				"hunt %s has teams, and other pauses than the archive; import into a new hunt", session.Ref().ID)
		}
		return 0, nil
	}

	cmd := &catalog.SetHuntState{
		Now:    s.meta.Now(),
		Hunt:   session.Ref().ID,
		State:  want.State,
		Pauses: want.Pauses,
		Opened: want.Opened,
	}

	// A hunt without teams has no results. Comparing them could only fail, and ask for a confirmation that the caller
	// of an import cannot give.
	act := session.Act()
	act.Confirmed = true
	if _, err = s.editor.Change(ctx, act, session.Ref().ID, cmd); err == nil && want.FreezeAt != nil {
		archived := func(compiled.Freeze) (fsm.Time, bool) { return *want.FreezeAt, false }
		_, err = s.hunts.SetFreeze(ctx, session, archived)
	}
	return want.Closed, err
}

// importTeams sends the archive's events, for up to teamWorkers teams at a time.
func (s *Service) importTeams(
	ctx context.Context, session *access.Session, a *Archive, keepPeriods bool,
) (*Restored, error) {
	out := Restored{KeptPeriods: keepPeriods}
	var added atomic.Int64

	nonce := rand.Text() // makes the join codes differ from those of any earlier import
	workers, ctx := engine.NewGroup(ctx)
	workers.SetLimit(teamWorkers)

	err := a.readBatches(func(b *Batch) error {
		send := func() error {
			n, err := s.importBatch(ctx, session, b.Team, nonce, &game.ImportTeam{
				Excerpt:       b.Excerpt,
				WithoutPrices: a.Version == 1,
				AddReleases:   b.Last && a.Version == 1,
				KeepsPeriod:   keepPeriods,
			})
			added.Add(int64(n))
			return err
		}
		out.Events += len(b.Records)

		// A team's batches must arrive in order, so only its last one can be sent in the background.
		if !b.Last {
			return send()
		}
		out.Teams++
		workers.Go(ctx, send)
		return context.Cause(ctx)
	})

	// When a worker fails, the reader usually just sees the cancellation. The worker's error is the cause.
	if failed := workers.Wait(ctx); failed != nil {
		err = failed
	}
	out.Replayed = out.Events - int(added.Load())
	return &out, err
}

// importBatch sends cmd for a team, and returns the number of records that were new.
func (s *Service) importBatch(
	ctx context.Context, session *access.Session, team fsm.TeamID, nonce string, cmd *game.ImportTeam,
) (added int, _ error) {
	cmd.Hunt = session.Ref().ID
	cmd.Incarnation = session.Ref().Incarnation
	cmd.Team = team
	cmd.Act = session.BulkAct("import.results", "")

	err := retry(ctx, func(ctx context.Context) (err error) {
		cmd.JoinCode = teams.NewJoinCode(s.engine, "import "+nonce, cmd.Envelope)
		result, _, err := call.Propose[view.Rewritten](ctx, s.engine, admission.Bulk, cmd)
		if err == nil {
			added = result.Records
		}
		return err
	})
	return added, err
}

// uploadAll stores files as an organizer's uploads, so they are subject to the same checks and quotas.
func (s *Service) uploadAll(ctx context.Context, session *access.Session, a *Archive, files []File) error {
	return forEach(ctx, media.MaxTeamUploads, files, func(ctx context.Context, f File) error {
		// The timeout of an attempt does not apply to reading its file, which may take minutes.
		watch := engine.NewWatch(s.engine.Metadata(), session.Ref().ID, "")
		watch.IgnoreSuspension() // the request's own check covers that
		proceed := func() error { return cmp.Or(admission.Yield(ctx), watch.Check(ctx)) }

		upload := func(ctx context.Context) error { return s.upload(ctx, session, a, f, proceed) }
		if err := retry(ctx, upload); err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		return nil
	})
}

// forEach calls do for up to limit items at a time, until one fails.
func forEach[T any](ctx context.Context, limit int, items []T, do func(context.Context, T) error) error {
	workers, ctx := engine.NewGroup(ctx)
	workers.SetLimit(limit)
	for _, item := range items {
		workers.Go(ctx, func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return do(ctx, item)
		})
	}
	return workers.Wait(ctx)
}

// stoppableReader calls proceed before each read, and fails with its error.
type stoppableReader struct {
	io.Reader
	proceed func() error
}

func (r stoppableReader) Read(p []byte) (int, error) {
	if err := r.proceed(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// upload stores one file of an archive, unless the hunt has it already. Unpacking and searching a file of a few
// kilobytes can take a minute, so that ends with the error of proceed.
func (s *Service) upload(
	ctx context.Context, session *access.Session, a *Archive, f File, proceed func() error,
) error {
	hash, _ := compiled.ParseMediaID(f.ID)
	if found, err := call.ReadBlob(ctx, s.engine, session.Ref(), f.Team, hash); err != nil || len(found) > 0 {
		return err
	}

	content := entry{f.Extent.Open(a.file.Reader()), f.Path}
	defer content.Close()

	b, err := s.media.Upload(ctx, session, media.Upload{
		Team:    f.Team,
		Size:    -1,
		Body:    stoppableReader{content, proceed},
		Picture: f.Clean,
		Bulk:    session.BulkAct("import.media", ""),
	})
	// The document and the events refer to a file by its hash, so they would not find one with other content.
	if err == nil && b.Hash != hash {
		return fsm.Errorf(fsm.Invalid, "the file has been changed: its id is now %s", hex.EncodeToString(b.Hash[:]))
	}
	return err
}
