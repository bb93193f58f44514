package hunts

import (
	"context"
	"errors"
	"iter"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// Selection selects a page of the list of hunts.
type Selection struct {
	Search string     // only hunts whose id, title or run's name contains this, ignoring case; at most MaxSearch bytes
	State  string     // only hunts in this state
	Series fsm.HuntID // only the runs of this series
	Meta   string     // only hunts whose meta has this KEY:VALUE
	Owner  string     // only the hunts of this owner; needs permission.Admin
	Order  compiled.Order
	After  fsm.HuntRef // the position after the previous page; zero for the first
	Limit  int
}

const (
	// MaxSearch is the length of the longest text that List searches for, in bytes.
	MaxSearch = 256
	// maxVisited bounds the hunts that one page looks at, and maxSearched does so for a search, which costs more.
	maxVisited  = 100_000
	maxSearched = 10_000
	// maxListBytes is the size of text beyond which a page of hunts ends early.
	maxListBytes = 4 << 20
)

func (sel *Selection) validate() error {
	_, isState := document.ParseState(sel.State)
	switch {
	case len(sel.Search) > MaxSearch:
		return fsm.Errorf(fsm.Invalid, "search: must be at most %d bytes", MaxSearch)
	case sel.State != "" && !isState:
		return input.Invalid("state", "must be draft, open, paused or closed")
	case sel.Series != "" && !fsm.ValidID(string(sel.Series)):
		return input.Invalid("series", "must be the id of a hunt")
	case sel.Meta != "" && !strings.Contains(sel.Meta, ":"):
		return input.Invalid("meta", "must be KEY:VALUE, as in booking:B-1042")
	}
	return nil
}

// List returns a page of the hunts that the caller may see, and the position after it, which is zero at the end of the
// list. A page can be short or empty although more follow. It needs permission.List. Anonymous callers are
// served from this node's copy of the catalog. If the deadline passes, the error is
// Unavailable, and a retry continues from the summaries that were cached.
func (s *Service) List(
	ctx context.Context, session *access.Session, sel Selection,
) (page []View, next fsm.HuntRef, err error) {
	if err := sel.validate(); err != nil {
		return nil, fsm.HuntRef{}, err
	}
	if err := session.CheckToken(ctx, session.Consistency()); err != nil {
		return nil, fsm.HuntRef{}, err
	}
	if sel.Owner != "" && !session.Who().Can(permission.Admin, "", "") {
		return nil, fsm.HuntRef{}, fsm.Errorf(fsm.Forbidden, "only an admin can select hunts by their owner")
	}
	meta := s.meta
	if session.Who() == nil {
		meta.AwaitStartup(ctx)
	} else if err := meta.ReadIndex(ctx); err != nil {
		return nil, fsm.HuntRef{}, err
	}

	st := meta.State()
	if err := s.checkSelection(session, st, sel); err != nil {
		return nil, fsm.HuntRef{}, err
	}
	f := filter{
		Selection: sel,
		cache:     s.huntCache,
		state:     st,
		session:   session,
		search:    strings.ToLower(sel.Search),
		pair:      compiled.NewMetaPair(sel.Meta),
	}
	size, visitsLeft := 0, maxVisited
	if sel.Search != "" {
		visitsLeft = maxSearched
	}

	for entry := range s.candidates(session, st, sel) {
		if len(page) == sel.Limit || size > maxListBytes || visitsLeft == 0 {
			return page, next, nil
		}
		visitsLeft--
		next = compiled.RefOf(&entry)

		sum, err := f.summary(ctx, &entry)
		if admission.Yield(ctx) != nil || errors.Is(err, engine.ErrDocumentUnavailable) {
			return nil, fsm.HuntRef{}, errListTimeout
		}
		if err != nil { // one unreadable hunt must not hide the others
			s.log.Error("omitting an unreadable hunt from the list", "hunt", entry.ID, "error", err)
		}
		if sum == nil {
			continue
		}

		if compiled.IsPublic(&entry, sum) || session.WhoIn(entry.ID).Can(permission.Read, entry.ID, "") {
			sum = sum.In(session.Language())
			v := s.view(session, &entry, sum)
			if owner, visible := st.Owner(v.Owner); visible {
				v.OwnerName = owner.Name
			}
			page = append(page, v)
			size += sum.Size()
		}
	}
	return page, fsm.HuntRef{}, nil
}

var errListTimeout = fsm.Errorf(fsm.Unavailable, "the hunts could not all be read in time; try again")

// candidates yields the hunts that a caller may see, without visiting the others.
func (s *Service) candidates(session *access.Session, st *controller.State, sel Selection) iter.Seq[catalog.Hunt] {
	order, after := sel.Order, sel.After
	switch who := session.Who(); {
	case sel.Owner != "":
		return compiled.InOrder(st, st.HuntsOwnedBy(sel.Owner, ""), order, after)
	case who.IsCreator():
		return session.CreatorHunts(st, order, after)
	case who.OfOwner():
		return compiled.InOrder(st, st.HuntsOwnedBy(who.Owner, ""), order, after)
	case who == nil:
		return s.huntCache.PublicHunts(st, order, after, "")
	case who.Hunt.ID != "":
		return s.huntCache.PublicHunts(st, order, after, who.Hunt.ID)
	}

	// An admin, or an organizer or reader of all hunts.
	if order == compiled.NewestFirst {
		return st.HuntsBefore(after.Incarnation)
	}
	return st.HuntsAfter(after.ID)
}

// checkSelection returns an error if a selection names an owner or a series that does not exist. A series of which the
// caller may see no run gets the same error.
func (s *Service) checkSelection(session *access.Session, st *controller.State, sel Selection) error {
	if _, exists := st.Owner(sel.Owner); !exists && sel.Owner != "" {
		return input.Invalid("owner", "there is no owner %.64q", sel.Owner)
	}

	isVisible := func(run *catalog.Hunt) bool {
		mayRead := session.WhoIn(run.ID).Can(permission.Read, run.ID, "") || s.huntCache.IsPublic(run.ID)
		return mayRead && run.Series() == sel.Series
	}
	if sel.Series != "" && !st.AnyRun(sel.Series, isVisible) {
		return input.Invalid("series", "there is no series %q; a series has the id of its first run", sel.Series)
	}
	return nil
}

// filter applies a Selection to the hunts that a caller may see.
type filter struct {
	Selection
	cache   *compiled.Cache
	state   *controller.State
	session *access.Session
	search  string // in lower case
	pair    compiled.MetaPair
}

// summary returns the summary of a hunt if the hunt is selected, and otherwise nil. The catalog alone rules out almost
// all other hunts, so their documents are not read.
func (f *filter) summary(ctx context.Context, entry *catalog.Hunt) (*compiled.Summary, error) {
	otherState := f.State != "" && entry.State != f.State
	otherSeries := f.Series != "" && entry.Series() != f.Series
	if otherState || otherSeries || entry.InTrash() { // see ListTrash
		return nil, nil
	}

	// A match would show others what a run's name or meta contains.
	var labels compiled.Labels
	seesLabels := (f.Meta != "" || f.search != "") && f.session.WhoIn(entry.ID).Can(permission.Results, entry.ID, "")
	if seesLabels {
		var err error
		if labels, err = f.cache.Labels(entry); err != nil {
			return nil, err
		}
	}
	if f.Meta != "" && !labels.MayHave(f.pair) {
		return nil, nil
	}

	found, err := f.cache.Matches(*entry, f.search)
	found = found || labels.NameContains(f.search)
	// A run that version 2.1 has stored has its name only in its document.
	unlisted := !found && seesLabels && len(entry.Listing.Labels) == 0 && hasOtherRuns(f.state, entry)
	if err != nil || (!found && !unlisted) {
		return nil, err
	}

	sum, err := f.cache.Summary(ctx, f.state, *entry)
	switch {
	case errors.Is(err, engine.ErrDocumentLost) && found: // its organizers must find it, to learn why it does not work
		sum = new(compiled.Summary)
		sum.Title = string(entry.ID)
	case err != nil:
		return nil, err
	case f.Meta != "" && !sum.HasMeta(f.pair), !found && !strings.Contains(strings.ToLower(sum.NameOfRun), f.search):
		return nil, nil
	}
	return sum, nil
}

func hasOtherRuns(st *controller.State, entry *catalog.Hunt) bool {
	return st.AnyRun(entry.ID, func(run *catalog.Hunt) bool { return run.ID != entry.ID })
}
