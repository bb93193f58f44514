package teams

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
)

// MaxSearchedHunts is the number of recent hunts in which FindHunt looks for a registration code, and for a join code
// while a partition is unavailable.
const MaxSearchedHunts = 32

// searchedHuntWork is what a search is charged for each hunt that takes a read of its own.
const searchedHuntWork admission.Work = 50 * time.Microsecond

// FindHunt returns the hunt in which a team has a join code, or a recent hunt that has it as its registration code,
// for a player who has only the code. It needs no session.
// As for Join, the adapter must limit the rate of calls that fail with NotFound.
//
// A code does not name its hunt, so each partition is asked. A guess has 60 bits to match, so even with a million
// teams, one in 10^12 succeeds.
func (s *Service) FindHunt(ctx context.Context, joinCode string) (fsm.HuntID, error) {
	code, err := ParseJoinCode(joinCode)
	if err != nil {
		return "", err
	}

	// The node's own copy of the catalog is used, so that a stranger causes no work for the controller.
	s.meta.AwaitStartup(ctx)
	st := s.meta.State()
	query := view.FindHuntsByJoinCode{Code: encryptJoinCode(s.engine, code)}

	// The zero scope names no hunt, so the query goes to all partitions. Stale reads add nothing to their logs, and a
	// code reaches the replicas long before it reaches a player.
	admission.Spend(ctx, searchedHuntWork*admission.Work(len(st.Partitions())))
	lists, _, err := call.ReadAll(ctx, s.engine, view.Scope{}, engine.Stale, query)
	if err != nil {
		// The hunt may be in another partition than the one that has failed.
		if id, recentErr := s.huntWithCode(ctx, recentHunts(st), code); recentErr == nil {
			return id, nil
		}
		return "", err
	}

	// A code is unique only within its hunt.
	found := slices.Concat(lists...)
	slices.SortFunc(found, compiled.NewestFirst.Compare)
	for _, ref := range found {
		entry, exists := st.HuntByIncarnation(ref.Incarnation)
		if exists && !isClosed(entry) && !st.Suspended(entry.Owner) {
			return entry.ID, nil
		}
	}
	return s.huntWithRegistrationCode(ctx, st, joinCode)
}

// huntWithRegistrationCode searches the recent hunts. It finds only generated codes, because a chosen code such as
// "party" could be guessed, and may belong to several hunts.
func (s *Service) huntWithRegistrationCode(ctx context.Context, st *controller.State, code string) (fsm.HuntID, error) {
	for _, ref := range recentHunts(st) {
		entry, _ := st.HuntByIncarnation(ref.Incarnation)

		// A hunt that cannot be read must neither hide the others, nor be named to a stranger in an error.
		if summary, err := s.huntCache.Summary(ctx, st, entry); err == nil && summary.HasGeneratedCode(code) {
			return s.FindRun(ctx, entry.ID, "") // the runs of a hunt share the code
		}
	}
	return "", errUnknownCode
}

var errUnknownCode = fsm.Errorf(fsm.NotFound,
	"no team of a current hunt has this join code; check it, or open the link on the team's card")

// huntWithCode returns the first of the hunts in which a team has the code, or NotFound. It reads them concurrently.
func (s *Service) huntWithCode(ctx context.Context, hunts []fsm.HuntRef, code joincode.Code) (fsm.HuntID, error) {
	admission.Spend(ctx, searchedHuntWork*admission.Work(len(hunts)))
	found := make([]bool, len(hunts))
	var reads engine.Group
	for i, hunt := range hunts {
		reads.Go(func() error {
			_, err := ByJoinCode(ctx, s.engine, hunt, code)
			found[i] = err == nil
			return call.IgnoreNotFound(err)
		})
	}
	err := reads.Wait()

	// A hunt that has the code is the result, even if the partition of another could not be read.
	if i := slices.Index(found, true); i >= 0 {
		return hunts[i].ID, nil
	}
	if err != nil {
		return "", err
	}
	return "", errUnknownCode
}

// recentHunts returns the MaxSearchedHunts hunts that were last created, opened or paused, and are not closed.
// It omits those of suspended owners.
func recentHunts(st *controller.State) (refs []fsm.HuntRef) {
	visited := 0
	for entry := range st.RecentHunts() {
		if !st.Suspended(entry.Owner) {
			refs = append(refs, compiled.RefOf(&entry))
		}
		if visited++; visited == MaxSearchedHunts {
			break
		}
	}
	return refs
}

func refsOf(hunts []catalog.Hunt) []fsm.HuntRef {
	refs := make([]fsm.HuntRef, len(hunts))
	for i := range hunts {
		refs[i] = fsm.HuntRef{ID: hunts[i].ID, Incarnation: hunts[i].Incarnation}
	}
	return refs
}
