package teams

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/joincode"
)

// MaxSearchedHunts is the number of hunts in which FindHunt looks for a join code. The teams of other hunts need
// their hunt's link, which is on their cards.
const MaxSearchedHunts = 32

// FindHunt returns the hunt in which a team has a join code, for a player who has only the code. It needs no session.
// As for Join, the adapter must limit the rate of calls that fail with NotFound.
//
// A code does not name its hunt, and its partition depends on the hunt's layout, so each hunt takes one read. Anyone
// can cause those reads, so only the most recent hunts are searched. A guess has 60 bits to match, so even with a
// million teams in those hunts, one in 10^12 succeeds.
func (s *Service) FindHunt(ctx context.Context, joinCode string) (fsm.HuntID, error) {
	code, err := ParseJoinCode(joinCode)
	if err != nil {
		return "", err
	}

	// The node's own copy of the catalog is used, so that a stranger causes no work for the controller.
	s.meta.AwaitStartup(ctx)
	return s.huntWithCode(ctx, s.recent.of(s.meta.State()), code)
}

// huntWithCode returns the first of the hunts in which a team has the code, or NotFound. It reads them concurrently.
func (s *Service) huntWithCode(ctx context.Context, hunts []fsm.HuntRef, code joincode.Code) (fsm.HuntID, error) {
	found := make([]bool, len(hunts))
	var reads errgroup.Group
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
	return "", fsm.Errorf(fsm.NotFound,
		"no team of a current hunt has this join code; check it, or open the link on the team's card")
}

// recentHunts caches the hunts that FindHunt searches, because choosing them visits every hunt.
type recentHunts struct {
	mu      sync.Mutex
	version uint64 // the CatalogVersion from which refs were chosen
	refs    []fsm.HuntRef
}

// of returns the MaxSearchedHunts hunts that were last created, opened or paused, and are not closed, newest first.
// The result is that of st or of a later state, and must not be modified.
func (r *recentHunts) of(st *controller.State) []fsm.HuntRef {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refs != nil && r.version >= st.CatalogVersion() {
		return r.refs
	}

	type candidate struct {
		ref     fsm.HuntRef
		changed fsm.Time
	}
	var candidates []candidate
	for h := range st.HuntsAfter("") {
		if !isClosed(h) {
			ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
			candidates = append(candidates, candidate{ref: ref, changed: h.Transitioned})
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.changed, a.changed), cmp.Compare(b.ref.Incarnation, a.ref.Incarnation))
	})

	r.version = st.CatalogVersion()
	r.refs = make([]fsm.HuntRef, min(len(candidates), MaxSearchedHunts))
	for i := range r.refs {
		r.refs[i] = candidates[i].ref
	}
	return r.refs
}
