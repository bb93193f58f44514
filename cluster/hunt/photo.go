package hunt

import (
	"context"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// UploadLifetime is how long a team's upload is kept unless a guess names it.
const UploadLifetime = 15 * time.Minute

// photoUsage is the bytes of all teams' photos in a hunt. The quota applies to each count separately,
// so uploads that no guess names do not use the space of those that one does.
type photoUsage struct{ kept, temporary atomic.Int64 }

func (u *photoUsage) add(b partition.Blob) {
	if b.Expires == 0 {
		u.kept.Add(b.Size)
	} else {
		u.temporary.Add(b.Size)
	}
}

// photoUsage reads any replica, so that a partition without a leader does not block the uploads of
// the others.
func (s *Store) photoUsage(ctx context.Context, h fsm.HuntRef) (*photoUsage, error) {
	parts, _, err := query.All(ctx, s.engine, view.Scope{Hunt: h}, engine.Stale, view.GetPhotoUsage{})
	total := new(photoUsage)
	for _, p := range parts {
		total.kept.Add(p.Kept)
		total.temporary.Add(p.Temporary)
	}
	return total, err
}

// photoExpiry returns the partition.Blob.Expires of a photo that has just been received. An
// organizer's is permanent, because an import stores guesses and photos separately.
func (s Media) photoExpiry() fsm.Time {
	if !s.req.Who.isTeam() {
		return 0
	}
	return s.service.meta.Now() + fsm.Time(UploadLifetime.Microseconds())
}

// requirePhotoClue returns an error if the caller is a team that has no open photo clue.
func (s Media) requirePhotoClue(ctx context.Context) error {
	if !s.req.Who.isTeam() {
		return nil
	}
	if err := s.load(ctx); err != nil {
		return err
	}
	version := s.hunt.Version
	rejection := s.checkPhotoClues(ctx)
	if rejection == nil {
		return nil
	}
	if err := s.refresh(ctx); err != nil { // this node may lack the version that added the clue
		return err
	}
	if s.hunt.Version == version {
		return rejection
	}
	return s.checkPhotoClues(ctx)
}

func (s Media) checkPhotoClues(ctx context.Context) error {
	check := view.CheckAnyClueOpen{Team: s.req.Team, Generation: s.generation()}
	for i := range s.hunt.Document.Clues {
		if c := &s.hunt.Document.Clues[i]; (&answer.Clue{Answers: c.Answers}).Has(answer.Photo) {
			check.Clues = append(check.Clues, c.ID)
		}
	}
	_, _, err := query.Team(ctx, s.store.engine, view.Scope{Hunt: s.ref, Now: s.service.meta.Now()}, s.req.Team,
		engine.Default, check)
	return err
}

// expireUploads removes the uploads of a partition that no guess has named in time. Their content is
// collected like any other without a reference.
func (k *hooks) expireUploads(ctx context.Context, r engine.Replica, st *controller.State) {
	ctx, cancel := context.WithTimeout(ctx, maintainTimeout)
	defer cancel()
	now := k.catalog.meta.Now()
	for _, h := range st.Hunts() {
		ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
		var cmd *partition.Command
		r.View(func(m *partition.Machine) { cmd = m.ExpireBlobs(ref, now) })
		if cmd == nil {
			continue
		}
		if _, err := r.Propose(ctx, cmd); err != nil {
			k.log.Warn("failed to delete unused uploads; will retry", "hunt", h.ID, "partition", r.ID(), "err", err)
			return
		}
	}
}
