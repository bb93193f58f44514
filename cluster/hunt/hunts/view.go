package hunts

import (
	"context"
	"iter"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// maxListBytes is the size of text beyond which a page of hunts ends early.
const maxListBytes = 4 << 20

// View is a hunt as one caller may see it. Its slices must not be modified.
type View struct {
	fsm.HuntRef
	Version uint64
	State   string
	Run     controller.Run
	catalog.Overview
	Brand catalog.Brand
	// Stable is false if the view can change without a new version, which happens
	// when the hunt starts.
	Stable bool
	// FreezeAt is zero if no freeze is set. Otherwise Frozen can change without a new version.
	FreezeAt fsm.Time
	Frozen   bool
	// Preview is true if the view has only what a registration form needs; see permission.Preview.
	Preview bool

	Map *document.Map // for the hunt's teams and organizers; not set in lists

	// The remaining fields are set for organizers only.
	Reason     string // of the last state change
	FinishClue fsm.ClueID
	Pauses     fsm.Pauses
	Document   []byte            // JSON; not set in lists
	Warnings   document.Problems // about a document that was just stored
}

// Get returns the session's hunt. It needs permission.Preview.
func (s *Service) Get(session *access.Session) *View {
	h := session.Hunt()
	if !session.Previews() {
		return s.fullView(session, h)
	}

	// The caller has no token for this private hunt, and gets only what the registration form needs.
	return &View{
		HuntRef: h.Ref(),
		Version: h.Version,
		State:   h.State,
		Run:     h.Run,
		Brand:   catalog.BrandOf(&h.Hunt, h.Summary),
		Preview: true,
		Overview: catalog.Overview{
			Title:         h.Summary.Title,
			Ranking:       []string{},
			Registration:  h.Summary.Registration,
			Privacy:       h.Summary.Privacy,
			NoLeaderboard: h.Summary.NoLeaderboard,
			Divisions:     h.Summary.Divisions,
			Languages:     h.Summary.Languages,
			Language:      h.Summary.Language,
		},
	}
}

// Tiles returns the URL template of the map's tiles, or "". It needs permission.Preview. The
// player app's security policy names its origin before a team has joined.
func (s *Service) Tiles(session *access.Session) string {
	if m := session.Hunt().Document.Map; m != nil && !session.Previews() {
		return m.Tiles
	}
	return ""
}

// List returns up to limit hunts that the caller may see, with ids greater
// than after, and whether more follow. It needs permission.List. Anonymous callers are
// served from this node's copy of the catalog. If the deadline passes, the error is
// Unavailable, and a retry continues from the summaries that were cached.
func (s *Service) List(
	ctx context.Context, session *access.Session, after fsm.HuntID, limit int,
) (page []View, more bool, err error) {
	if err := session.CheckToken(ctx, session.Consistency()); err != nil {
		return nil, false, err
	}
	meta := s.meta
	if session.Who() == nil {
		meta.AwaitStartup(ctx)
	} else if err := meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	st := meta.State()
	candidates, err := s.candidates(ctx, session.Who(), st, after)
	if err != nil {
		return nil, false, errListTimeout
	}

	size := 0
	for entry := range candidates {
		// Parsing large documents can use up the caller's quota, and the page then ends early too.
		full := len(page) == limit || size > maxListBytes
		if full || len(page) > 0 && admission.Debt(ctx) > 0 {
			return page, true, nil
		}

		sum, err := s.catalog.Summary(ctx, st, entry)
		if ctx.Err() != nil {
			return nil, false, errListTimeout
		}
		if err != nil { // one unreadable hunt must not hide the others
			s.log.Error("omitting an unreadable hunt from the list", "hunt", entry.ID, "error", err)
			continue
		}

		if catalog.IsPublic(&entry, sum) || session.Who().Can(permission.Read, entry.ID, "") {
			sum = sum.In(session.Language())
			page = append(page, s.view(session, &entry, sum))
			size += sum.Size()
		}
	}
	return page, false, nil
}

var errListTimeout = fsm.Errorf(fsm.Unavailable, "the hunts could not all be read in time; try again")

// candidates yields the hunts that a caller may see, without visiting the others.
func (s *Service) candidates(
	ctx context.Context, who *access.Principal, st *controller.State, after fsm.HuntID,
) (iter.Seq[controller.Hunt], error) {
	switch {
	case who == nil:
		return s.catalog.PublicHunts(ctx, st, after, "")
	case who.Hunt.ID != "":
		return s.catalog.PublicHunts(ctx, st, after, who.Hunt.ID)
	}
	return st.HuntsAfter(after), nil // an admin, or an organizer of all hunts
}

// view hides what the caller may not see: the reason, and rounds that are locked at the start.
func (s *Service) view(session *access.Session, entry *controller.Hunt, sum *catalog.Summary) View {
	freeze := catalog.FreezeOf(entry, sum)
	v := View{
		HuntRef:  fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation},
		Version:  entry.Version,
		State:    entry.State,
		Run:      entry.Run,
		Overview: sum.Overview,
		Brand:    catalog.BrandOf(entry, sum),
		Stable:   true,
		FreezeAt: freeze.From,
		Frozen:   freeze.At(s.meta.Now()).Frozen,
	}
	v.Public = catalog.IsPublic(entry, sum) // Overview has the document's setting, which a draft does not apply

	switch {
	case session.Who().Can(permission.Organize, entry.ID, ""):
		v.Reason = entry.Reason
		v.FinishClue = sum.FinishClue
		v.Pauses = entry.Pauses
	case catalog.Started(entry, sum.StartsAt, s.meta.Now(), false):
		v.Rounds = sum.InitialRounds
	default: // the rounds appear when the hunt starts
		v.Rounds = nil
		v.Stable = false
	}
	return v
}

// fullView is view plus the map, for teams and organizers, and the document, for organizers.
func (s *Service) fullView(session *access.Session, h *catalog.Hunt) *View {
	v := s.view(session, &h.Hunt, h.Summary)
	if session.Who().Can(permission.Member, h.ID, "") {
		v.Map = h.Document.Map
	}
	if session.Who().Can(permission.Organize, h.ID, "") {
		v.Document = h.JSON
	}
	return &v
}
