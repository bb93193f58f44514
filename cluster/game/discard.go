package game

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/answer"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
)

// Delete deletes the team with its events and photos. A retry with the same key succeeds, and does
// not delete a later team with that id. It needs AccessOrganize.
func (s Teams) Delete(ctx context.Context, key string) error {
	return s.discard(ctx, &fsmgame.DeleteTeam{Envelope: s.envelope(key)})
}

// Reset deletes the team's play and photos, once per key, and returns the team. It needs AccessOrganize.
func (s Teams) Reset(ctx context.Context, key string) (*fsmgame.Team, error) {
	if err := s.discard(ctx, &fsmgame.ResetTeam{Envelope: s.envelope(key)}); err != nil {
		return nil, err
	}
	return s.Team(ctx, engine.Default)
}

func (s Teams) discard(ctx context.Context, cmd fsmgame.Command) error {
	if err := s.requireTeam(AccessOrganize); err != nil {
		return err
	}
	result, _, err := propose[fsmgame.Rewritten](ctx, s.store.engine, admission.Operator, cmd)
	if fsm.KindOf(err) == fsm.Conflict { // ErrRetired: this very request was applied earlier
		return nil
	} else if err != nil {
		return err
	}
	s.service.purge(ctx, s.ref, result.Files)
	return nil
}

// purgeTimeout bounds the deletion of the files of one team, or of one step of an erasure.
const purgeTimeout = 15 * time.Second

// purge deletes the content of removed photos, and reports whether all copies are gone. It outlasts
// the request, because a retry does not learn of these files.
func (s *Service) purge(ctx context.Context, h fsm.HuntRef, removed []partition.Blob) bool {
	if len(removed) == 0 {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), purgeTimeout)
	defer cancel()
	err := s.Store.engine.Blobs().Purge(ctx, h, removed)
	if err != nil {
		s.log.Warn("cannot delete all copies of removed photos now; they will be collected", "hunt", h.ID, "photos", len(removed), "err", err)
	}
	return err == nil
}

const (
	// eraseStep is the number of teams in one step of an erasure.
	eraseStep = 256
	// bulkWorkers is the number of teams that an erasure, an export or an import works on at a time.
	bulkWorkers = 32
)

// Erasure is an erasure of photos or positions in progress. The teams are erased in the order of their ids.
type Erasure struct {
	Photos, Positions bool
	After             fsm.TeamID // the last team that has been erased
	Done              bool

	Teams, Submissions, Files int
	Delayed                   bool // some copies of the files are left to the collection
}

// Erase advances e by a bounded number of teams. After an error, the step can be repeated. It
// needs AccessOrganize.
func (s Hunts) Erase(ctx context.Context, e *Erasure) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	if !e.Photos && !e.Positions {
		return invalid("photos", "or positions must be true")
	}
	teams, _, err := s.store.Teams(ctx, s.ref, e.After, eraseStep, engine.Default)
	if err != nil {
		return err
	}
	var (
		mu      sync.Mutex
		removed []partition.Blob
		workers errgroup.Group
	)
	workers.SetLimit(bulkWorkers)
	typed := cluesWithPositions(s.hunt.Document)
	act := s.bulkAct("hunt.erase", details(flag(e.Photos, "photos"), flag(e.Positions, "positions")))
	for i := range teams {
		cmd := &fsmgame.Erase{Photos: e.Photos, Positions: e.Positions, Typed: typed}
		cmd.Hunt, cmd.Incarnation, cmd.Team, cmd.Act = s.ref.ID, s.ref.Incarnation, teams[i].ID, act
		workers.Go(func() error {
			result, _, err := propose[fsmgame.Rewritten](ctx, s.store.engine, admission.Bulk, cmd)
			if err != nil {
				return ignoreNotFound(err)
			}
			mu.Lock()
			defer mu.Unlock()
			e.Submissions, removed = e.Submissions+result.Records, append(removed, result.Files...)
			return nil
		})
	}
	err = workers.Wait()
	e.Files, e.Delayed = e.Files+len(removed), !s.service.purge(ctx, s.ref, removed) || e.Delayed
	if err != nil {
		return err
	}
	if e.Teams, e.Done = e.Teams+len(teams), len(teams) < eraseStep; !e.Done {
		e.After = teams[len(teams)-1].ID
	}
	return nil
}

// ignoreNotFound is for work on a list of teams, one of which may have been deleted since.
func ignoreNotFound(err error) error {
	if fsm.KindOf(err) == fsm.NotFound {
		return nil
	}
	return err
}

// cluesWithPositions returns the clues for which a typed guess can be a position.
func cluesWithPositions(doc *hunt.Document) (ids []fsm.ClueID) {
	isPlace := func(a answer.Answer) bool { return a.Kind == answer.Coordinates || a.Kind == answer.Geo }
	for i := range doc.Clues {
		if c := &doc.Clues[i]; slices.ContainsFunc(c.Answers, isPlace) || slices.ContainsFunc(c.Nudges, isPlace) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}
