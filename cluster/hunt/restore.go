package hunt

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/archive"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Restored counts what ImportResults has read.
type Restored struct {
	Teams, Events, Photos int
	Replayed              int // events that the hunt had already
}

// CreateHunt creates the hunt of an archive, under id unless that is empty, and uploads its files.
// Repeating it returns created false. It needs AccessCreate, and binds the session to the hunt.
func (s Archives) CreateHunt(ctx context.Context, a *archive.Archive, id fsm.HuntID) (created bool, _ error) {
	a.Document.ID = cmp.Or(id, a.Document.ID)
	if err := cleanPictures(ctx, a); err != nil {
		return false, err
	}
	if err := step(ctx, func(ctx context.Context) error {
		view, isNew, err := s.Hunts().CreateHunt(ctx, a.Document.JSON())
		if err != nil {
			return err
		}
		s.ref = view.HuntRef
		created = created || isNew
		return s.refresh(ctx)
	}); err != nil {
		return false, err
	}
	return created, s.uploadAll(ctx, a, a.Media)
}

// ImportResults adds the teams of an archive to the hunt, with their events and photos. Repeating it
// adds what is missing. It is a Conflict if a team exists with other events. It needs AccessOrganize.
func (s Archives) ImportResults(ctx context.Context, a *archive.Archive) (*Restored, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	if a.Schedule == nil {
		return nil, fsm.Errorf(fsm.Invalid, "the archive has no results; export the hunt with them")
	}
	if err := step(ctx, func(ctx context.Context) error { return s.restoreSchedule(ctx, a.Schedule) }); err != nil {
		return nil, err
	}
	out, err := s.importTeams(ctx, a)
	if err != nil {
		return nil, err
	}
	out.Photos = len(a.Photos)
	return out, s.uploadAll(ctx, a, a.Photos)
}

// restoreSchedule leaves a hunt that has teams as it is: either an earlier attempt has restored the
// schedule, and an organizer may have changed the state since, or it would alter those teams' times.
func (s Archives) restoreSchedule(ctx context.Context, want *archive.Schedule) error {
	teams, _, err := s.store.Teams(ctx, s.ref, "", 1, engine.Default)
	if err != nil {
		return err
	}
	if len(teams) > 0 {
		has := s.hunt.Pauses[:min(len(s.hunt.Pauses), len(want.Pauses))]
		if !slices.EqualFunc(has, want.Pauses, func(a, b fsm.Pause) bool {
			return a == b || a.From == b.From && b.Until == fsm.Never
		}) {
			return fsm.Errorf(fsm.Conflict,
				"hunt %s has teams, and other pauses than the archive; import into a new hunt", s.ref.ID)
		}
		return nil
	}
	cmd := &controller.SetHuntState{Now: s.service.meta.Now(), Hunt: s.ref.ID, State: want.State, Pauses: want.Pauses}
	if _, err = s.store.as(s.Act()).change(ctx, s.ref.ID, cmd); err == nil && want.FreezeAt != nil {
		_, err = s.Hunts().setFreeze(ctx, func(freeze) (fsm.Time, bool) { return *want.FreezeAt, false })
	}
	return err
}

func (s Archives) importTeams(ctx context.Context, a *archive.Archive) (*Restored, error) {
	var (
		out   Restored
		added atomic.Int64
	)
	nonce := rand.Text() // makes the join codes differ from those of any earlier import
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(bulkWorkers)
	err := a.Events(func(b *archive.Batch) error {
		send := func() error {
			n, err := s.importBatch(ctx, b, nonce)
			added.Add(int64(n))
			return err
		}
		out.Events += len(b.Records)
		if !b.Last {
			return send() // before the team's next batch
		}
		out.Teams++
		workers.Go(send)
		return context.Cause(ctx)
	})
	err = cmp.Or(workers.Wait(), err)
	out.Replayed = out.Events - int(added.Load())
	return &out, err
}

// importBatch returns the number of records that were new.
func (s Archives) importBatch(ctx context.Context, b *archive.Batch, nonce string) (added int, _ error) {
	cmd := &game.ImportTeam{Excerpt: b.Excerpt}
	cmd.Hunt = s.ref.ID
	cmd.Incarnation = s.ref.Incarnation
	cmd.Team = b.Team
	cmd.Act = s.bulkAct("import.results", "")
	err := step(ctx, func(ctx context.Context) (err error) {
		if cmd.JoinCode, err = s.service.newJoinCode(ctx, "import "+nonce, cmd.Envelope); err != nil {
			return err
		}
		result, _, err := propose[view.Rewritten](ctx, s.store.engine, admission.Bulk, cmd)
		if err == nil {
			added = result.Records
		}
		return err
	})
	return added, err
}

// uploadAll stores files as an organizer's uploads, so they are subject to the same checks and quotas.
func (s Archives) uploadAll(ctx context.Context, a *archive.Archive, files []archive.File) error {
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(maxTeamUploads)
	for i := range files {
		session := *s.Session // an upload modifies it
		workers.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err := step(ctx, func(ctx context.Context) error { return session.Archives().upload(ctx, a, files[i]) })
			if err != nil {
				return fmt.Errorf("%s: %w", files[i].Path, err)
			}
			return nil
		})
	}
	return workers.Wait()
}

func (s Archives) upload(ctx context.Context, a *archive.Archive, f archive.File) error {
	hash, _ := parseMediaID(f.ID)
	if found, err := s.store.blobs(ctx, s.ref, f.Team, hash); err != nil || len(found) > 0 {
		return err
	}
	content, err := a.Open(f.Path)
	if err != nil {
		return err
	}
	defer content.Close()
	b, err := s.Media().Upload(ctx, Upload{
		Team: f.Team, Size: -1, Body: content, Picture: f.Clean, bulk: s.bulkAct("import.media", ""),
	})
	if err == nil && b.Hash != hash {
		return fsm.Errorf(fsm.Invalid, "the file has been changed: its id is now %s", hex.EncodeToString(b.Hash[:]))
	}
	return err
}
