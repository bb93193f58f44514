package teams

import (
	"context"
	"errors"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// maxJoinRuns is the number of runs in which FindTeamRun looks for a join code. Older ones need their own link.
const maxJoinRuns = 8

// FindRun returns the newest open run of a hunt, for a phone that has joined none. It needs no session, because it
// names a private run only for the code of one of its stations. If there is no such run it returns id, whether or
// not that hunt exists.
//
// The classes of a lesson share only their stations. Without a station's code, the result is therefore a run that has
// registrationCode or, if none has it, the same code as run id.
func (s *Service) FindRun(ctx context.Context, id fsm.HuntID, code, registrationCode string) (fsm.HuntID, error) {
	run, err := s.findRun(ctx, id, code, registrationCode)
	if errors.Is(err, engine.ErrDocumentLost) { // that error would show that a private hunt exists
		return id, nil
	}
	return run, err
}

func (s *Service) findRun(ctx context.Context, id fsm.HuntID, code, registrationCode string) (fsm.HuntID, error) {
	s.meta.AwaitStartup(ctx)
	st := s.meta.State()
	if !st.AnyRun(id, func(run *catalog.Hunt) bool { return run.ID != id }) { // it has no other runs
		return id, nil
	}
	runs := unclosedRuns(st, id)

	open, err := s.newestOpen(ctx, st, runs)
	if open != nil && code == "" {
		var sum *compiled.Summary
		if sum, err = s.huntCache.Summary(ctx, st, *open); err == nil && sum.Occasion == document.Lesson {
			open, err = s.newestOpen(ctx, st, sameClass(st, runs, id, registrationCode))
		}
	}
	if err != nil || open == nil {
		return id, err
	}
	if code == "" { // only the check of a station's code needs the compiled hunt
		if previewable, err := s.huntCache.Previewable(ctx, open.ID); !previewable {
			return id, err
		}
	}
	h, err := s.huntCache.Load(ctx, fsm.HuntRef{ID: open.ID, Incarnation: open.Incarnation})
	if err != nil {
		return "", err
	}

	if h.Public() || h.Document.OpenRegistration() || h.Document.HasGeneratedStationCode(code) {
		return h.ID, nil
	}
	return id, nil
}

// sameClass returns the runs of a lesson that have a registration code or, if none has it, the code of run id.
// There can be several, because version 2.0.0 gave all runs the same code.
func sameClass(st *controller.State, runs []catalog.Hunt, id fsm.HuntID, code string) []catalog.Hunt {
	hash := compiled.ShortCodeHash(code)
	if !st.AnyRun(id, func(run *catalog.Hunt) bool { return run.Listing.CodeHash == hash }) {
		run, _ := st.Hunt(id)
		hash = run.Listing.CodeHash
	}
	return slices.DeleteFunc(slices.Clone(runs), func(run catalog.Hunt) bool { return run.Listing.CodeHash != hash })
}

// hasCode reports whether one of the runs is listed with a registration code.
func hasCode(runs []catalog.Hunt, code string) bool {
	hash := compiled.ShortCodeHash(code)
	return slices.ContainsFunc(runs, func(run catalog.Hunt) bool { return run.Listing.CodeHash == hash })
}

// unclosedRuns returns the runs of a hunt that are neither closed nor in the trash, newest first. Those of a suspended
// owner look deleted.
func unclosedRuns(st *controller.State, id fsm.HuntID) (runs []catalog.Hunt) {
	for run := range st.EachRun(id) {
		if !isClosed(run) && !st.Suspended(run.Owner) {
			runs = append(runs, run)
		}
	}
	return runs
}

// newestOpen returns the newest run that is under way, or else the next to start, or nil. A run that is opened
// ahead of its day thus does not take the players of the current one.
func (s *Service) newestOpen(
	ctx context.Context, st *controller.State, runs []catalog.Hunt,
) (next *catalog.Hunt, _ error) {
	now := s.meta.Now()
	nextStart := fsm.Never
	for i, run := range runs {
		if compiled.IsDraft(&run) || run.Restoring {
			continue
		}

		sum, err := s.huntCache.Summary(ctx, st, run)
		switch {
		case err != nil:
			return nil, err
		case sum.EndsAt != 0 && sum.EndsAt <= now: // it is over
		case sum.StartsAt <= now:
			return &runs[i], nil
		case sum.StartsAt < nextStart:
			next = &runs[i]
			nextStart = sum.StartsAt
		}
	}
	return next, nil
}

// isClosed reports whether a run takes no new players.
func isClosed(run catalog.Hunt) bool { return run.State == "closed" || run.InTrash() }

// FindTeamRun returns the run of a hunt in which a team has the join code, or to which it leads as a generated
// registration code. As for Join, the adapter must limit the rate of calls that fail with NotFound. The reads are
// concurrent, and a missing hunt causes one too, so that the latency is about the same.
func (s *Service) FindTeamRun(ctx context.Context, id fsm.HuntID, joinCode string) (fsm.HuntID, error) {
	code, err := ParseJoinCode(joinCode)
	if err != nil || !fsm.ValidID(string(id)) {
		return id, err
	}

	runs := unclosedRuns(s.meta.State(), id)
	if hasCode(runs, joinCode) { // for example, a pupil has typed it on the page of the previous class
		return s.huntWithRegistrationCode(ctx, s.meta.State(), joinCode)
	}
	if len(runs) == 0 {
		runs = []catalog.Hunt{{ID: id}}
	}

	return s.huntWithCode(ctx, refsOf(runs[:min(len(runs), maxJoinRuns)]), code)
}
