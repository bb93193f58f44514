package teams

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/joincode"
)

// MaxSearchedHunts is the number of hunts in which FindHunt looks for a join code. The teams of other hunts need
// their hunt's link, which is on their cards.
const MaxSearchedHunts = 32

// What a search is charged for a hunt of the catalog that it visits, and for one in which it looks up the code.
const (
	visitedHuntWork  admission.Work = 20 * time.Nanosecond
	searchedHuntWork admission.Work = 50 * time.Microsecond
)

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
	return s.huntWithCode(ctx, s.recent.of(ctx, s.meta.State()), code)
}

// huntWithCode returns the first of the hunts in which a team has the code, or NotFound. It reads them concurrently.
func (s *Service) huntWithCode(ctx context.Context, hunts []fsm.HuntRef, code joincode.Code) (fsm.HuntID, error) {
	admission.Spend(ctx, searchedHuntWork*admission.Work(len(hunts)))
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
func (r *recentHunts) of(ctx context.Context, st *controller.State) []fsm.HuntRef {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refs != nil && r.version >= st.CatalogVersion() {
		return r.refs
	}

	// The list stays sorted and short, so a large catalog causes neither a sort nor garbage.
	admission.Spend(ctx, visitedHuntWork*admission.Work(st.HuntCount()))
	newest := make([]controller.Hunt, 0, MaxSearchedHunts+1)
	for h := range st.HuntsAfter("") {
		if isClosed(h) {
			continue
		}
		i := len(newest)
		for i > 0 && isNewer(&h, &newest[i-1]) {
			i--
		}
		if i < MaxSearchedHunts {
			newest = slices.Insert(newest, i, h)
			newest = newest[:min(len(newest), MaxSearchedHunts)]
		}
	}

	r.version = st.CatalogVersion()
	r.refs = refsOf(newest)
	return r.refs
}

func isNewer(a, b *controller.Hunt) bool {
	return cmp.Or(cmp.Compare(a.Transitioned, b.Transitioned), cmp.Compare(a.Incarnation, b.Incarnation)) > 0
}

// refsOf never returns nil.
func refsOf(hunts []controller.Hunt) []fsm.HuntRef {
	refs := make([]fsm.HuntRef, len(hunts))
	for i := range hunts {
		refs[i] = fsm.HuntRef{ID: hunts[i].ID, Incarnation: hunts[i].Incarnation}
	}
	return refs
}
