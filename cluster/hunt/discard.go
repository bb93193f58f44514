package hunt

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Delete deletes the team with its events and photos. A retry with the same key succeeds, and does
// not delete a later team with that id. It needs AccessOrganize.
func (s Teams) Delete(ctx context.Context, key string) error {
	return s.discard(ctx, &game.DeleteTeam{Envelope: s.envelope(key)})
}

// Reset deletes the team's play and photos, once per key, and returns the team. It needs AccessOrganize.
func (s Teams) Reset(ctx context.Context, key string) (*view.Team, error) {
	if err := s.discard(ctx, &game.ResetTeam{Envelope: s.envelope(key)}); err != nil {
		return nil, err
	}
	return s.Team(ctx, engine.Default)
}

func (s Teams) discard(ctx context.Context, cmd game.Command) error {
	if err := s.requireTeam(AccessOrganize); err != nil {
		return err
	}
	result, _, err := propose[view.Rewritten](ctx, s.store.engine, admission.Operator, cmd)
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
		s.log.Warn("cannot delete all copies of removed photos now; they will be collected", "hunt", h.ID,
			"photos", len(removed), "err", err)
	}
	return err == nil
}

const (
	// eraseStep is the number of teams in one step of an erasure.
	eraseStep = 256
	// bulkWorkers is the number of teams that an erasure, an export or an import works on at a time.
	bulkWorkers = 32
)

// MaxErasureTeams is the number of teams that an erasure can name.
const MaxErasureTeams = 100

// Erasure is an erasure of personal data in progress. The teams are erased in the order of their ids.
type Erasure struct {
	Photos, Positions, Nicknames, Questions bool // see game.Erase

	Only  []fsm.TeamID // the teams to erase; nil means all
	After fsm.TeamID   // the last team that has been erased
	Done  bool

	Teams, Submissions, Files int
	Delayed                   bool // some copies of the files are left to the collection
}

// Kinds lists the kinds of data that e erases.
func (e *Erasure) Kinds() string {
	return details(flag(e.Photos, "photos"), flag(e.Positions, "positions"),
		flag(e.Nicknames, "nicknames"), flag(e.Questions, "questions"))
}

// Erase advances e by a bounded number of teams. After an error, the step can be repeated. It is
// NotFound, and erases nothing, if a named team does not exist. It needs AccessOrganize.
func (s Hunts) Erase(ctx context.Context, e *Erasure) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	if e.Kinds() == "" {
		return invalid("photos", "or positions, nicknames or questions must be true")
	}
	teams, err := s.nextToErase(ctx, e)
	if err != nil {
		return err
	}
	typed := cluesWithPositions(s.hunt.Document)
	act := s.bulkAct("hunt.erase", e.Kinds())
	var cmds []game.Command
	for _, team := range teams {
		if e.Only != nil {
			act = new(s.Act().Describe("hunt.erase", "team/"+string(team), e.Kinds()))
		}
		cmds = append(cmds, &game.Erase{
			Envelope: partition.Envelope{Hunt: s.ref.ID, Incarnation: s.ref.Incarnation, Team: team, Act: act},
			Photos:   e.Photos, Positions: e.Positions, Nicknames: e.Nicknames, Questions: e.Questions, Typed: typed,
		})
	}
	total, err := s.store.rewriteAll(ctx, cmds)
	e.Submissions += total.Records
	e.Files += len(total.Files)
	if !s.service.purge(ctx, s.ref, total.Files) {
		e.Delayed = true
	}
	if err != nil {
		return err
	}
	e.Teams += len(teams)
	e.Done = e.Only != nil || len(teams) < eraseStep
	if !e.Done {
		e.After = teams[len(teams)-1]
	}
	return nil
}

// nextToErase returns the teams of e's next step.
func (s Hunts) nextToErase(ctx context.Context, e *Erasure) (ids []fsm.TeamID, _ error) {
	if e.Only == nil {
		teams, _, err := s.store.Teams(ctx, s.ref, e.After, eraseStep, engine.Default)
		for i := range teams {
			ids = append(ids, teams[i].ID)
		}
		return ids, err
	}
	if len(e.Only) == 0 || len(e.Only) > MaxErasureTeams {
		return nil, invalid("teams", fmt.Sprintf("must have 1 to %d ids; leave it out for all teams", MaxErasureTeams))
	}
	ids = slices.Compact(slices.Sorted(slices.Values(e.Only)))
	for _, id := range ids {
		if _, err := s.Teams().Find(ctx, id); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

// rewriteAll commits commands for different teams. It returns the sum of their results even after an
// error, because the caller must purge the files.
func (s *Store) rewriteAll(ctx context.Context, cmds []game.Command) (total view.Rewritten, _ error) {
	var (
		mu      sync.Mutex
		workers errgroup.Group
	)
	workers.SetLimit(bulkWorkers)
	for _, cmd := range cmds {
		workers.Go(func() error {
			result, _, err := propose[view.Rewritten](ctx, s.engine, admission.Bulk, cmd)
			if err != nil {
				return ignoreNotFound(err)
			}
			mu.Lock()
			defer mu.Unlock()
			total.Records += result.Records
			total.Files = append(total.Files, result.Files...)
			return nil
		})
	}
	err := workers.Wait()
	return total, err
}

// ignoreNotFound is for work on a list of teams, one of which may have been deleted since.
func ignoreNotFound(err error) error {
	if fsm.KindOf(err) == fsm.NotFound {
		return nil
	}
	return err
}

// cluesWithPositions returns the clues for which a typed guess can be a position.
func cluesWithPositions(doc *document.Document) (ids []fsm.ClueID) {
	for i := range doc.Clues {
		if c := &doc.Clues[i]; c.HasKind(answer.Coordinates) || c.HasKind(answer.Geo) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}
