package media

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Limits of the lists. Older entries are left out.
const (
	maxSolves     = 10
	maxNotices    = 3
	maxSlides     = 100
	maxCluePhotos = 50
	maxHuntPhotos = 1000 // divided among the clues, each of which has at least one
)

// Highlights shows teams' play to others: the latest solves and the slideshow of the big screen, and
// the feed and the album of photos for teams. It is safe for concurrent use.
//
// The hunt's aggregator reads each list at most once in cache.MaxAge, whatever the number of nodes and phones. A list
// of photos also authorizes their downloads, so a freeze, a rejection, an erasure or the hiding of a team or a photo
// affects both, within that time.
type Highlights struct {
	engine  engine.Engine
	teams   *teams.Service
	notices *notices.Store
	solves  *aggregate.Shared[fsm.Time, view.LatestSolves] // by cutoff
	photos  *aggregate.Shared[fsm.Time, []view.Highlight]  // likewise
	album   *aggregate.Shared[fsm.Time, view.Album]        // likewise
}

// NewHighlights returns the service of a node.
func NewHighlights(
	e engine.Engine, teams *teams.Service, notices *notices.Store, aggregates *aggregate.Server,
) *Highlights {
	s := &Highlights{engine: e, teams: teams, notices: notices}
	s.solves = aggregate.NewShared(aggregates, aggregate.IDLatestSolves, s.readSolves)
	s.photos = aggregate.NewShared(aggregates, aggregate.IDAcceptedPhotos, s.readPhotos)
	s.album = aggregate.NewShared(aggregates, aggregate.IDAlbum, s.readAlbum)
	return s
}

// Screen is what the big screen shows beside the leaderboard. Each list is newest first. A Clue is empty unless
// every team has it.
type Screen struct {
	Notices []notices.Notice // to all teams
	Solves  []view.Highlight
	Photos  []view.Highlight

	RegistrationCode string
}

// Screen returns the content of the big screen. A room reads it, so the freeze applies to organizers too. Only
// displays and staff get photos, the names of clues and the registration code. It needs permission.Read.
func (s *Highlights) Screen(ctx context.Context, session *access.Session) (*Screen, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}

	general, err := s.generalNotices(ctx, session.Ref())
	if err != nil {
		return nil, err
	}
	out := &Screen{Notices: general}

	latest, err := s.solves.Get(ctx, session.Hunt(), s.cutoff(session))
	if err != nil {
		return nil, err
	}
	doc := session.Hunt().Document
	if !doc.NoLeaderboard { // ranks could be derived from the solves
		out.Solves = slices.Clone(latest.Solves)
	}

	if atVenue(session) && doc.OpenRegistration() {
		out.RegistrationCode = doc.RegistrationCode
	}
	if seesSlideshow(session) {
		if out.Photos, err = s.selectPhotos(ctx, session, func(*view.Highlight) bool { return true }); err != nil {
			return nil, err
		}
		out.Photos = out.Photos[:min(len(out.Photos), maxSlides)]
	}

	// Every team can look at the screen, so it must not name a clue that one of them has yet to unlock. A team that
	// has not started has none.
	mayNameClues := atVenue(session) && !latest.Waiting
	for _, list := range [][]view.Highlight{out.Solves, out.Photos} {
		for i := range list {
			clue := doc.Clue(list[i].Clue)
			if clue == nil || !mayNameClues || !doc.OpenToAll(clue) {
				list[i].Clue = ""
			}
		}
	}
	return out, nil
}

// atVenue reports whether the organizers control the caller's screen.
func atVenue(session *access.Session) bool { return session.Who().IsDisplay() || session.Judges() }

func seesSlideshow(session *access.Session) bool {
	return session.Hunt().Document.Photos.Slideshow && atVenue(session)
}

// generalNotices returns the latest notices that are addressed to all teams, newest first.
func (s *Highlights) generalNotices(ctx context.Context, ref fsm.HuntRef) (list []notices.Notice, _ error) {
	stored, err := s.notices.Read(ctx, ref, engine.Default)
	if err != nil {
		return nil, err
	}

	for i := len(stored) - 1; i >= 0 && len(list) < maxNotices; i-- {
		n, err := notices.Decode(stored, i)
		if err != nil {
			return nil, err
		}
		if n.Clue == "" && n.Teams == nil {
			list = append(list, *n)
		}
	}
	return list, nil
}

// Feed returns the photos of the clues that the request's team has solved, or of one of them, newest first. It
// is empty unless the hunt has a feed, and omits a clue until a judge has accepted the team's own photo.
// It needs permission.Team.
func (s *Highlights) Feed(ctx context.Context, session *access.Session, only fsm.ClueID) ([]view.Highlight, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil || !session.Hunt().Document.Photos.Feed {
		return nil, err
	}

	team, _, err := s.teams.Get(ctx, session, engine.Default)
	if err != nil {
		return nil, err
	}
	solved := s.solvedClues(ctx, session, team)
	return s.selectPhotos(ctx, session, func(p *view.Highlight) bool {
		return solved[p.Clue] && (only == "" || p.Clue == only)
	})
}

// solvedClues returns the clues whose photos a team may see during play.
func (s *Highlights) solvedClues(ctx context.Context, session *access.Session, team *view.Team) map[fsm.ClueID]bool {
	solved := map[fsm.ClueID]bool{}
	for _, clue := range s.teams.Show(session, team).Team.Clues {
		solved[clue.ID] = clue.SolvedAt != nil
	}

	// Any picture solves a clue that is reviewed afterwards. It must not be enough to see the other teams' photos,
	// unless the hunt does without a judge.
	for _, clue := range team.Clues {
		if clue.Unjudged && !session.Hunt().Document.Photos.AtOnce {
			delete(solved, clue.ID)
		}
	}
	return solved
}

// File returns a photo of the caller's slideshow, feed or album. Any other id is NotFound. It needs permission.Read.
func (s *Highlights) File(ctx context.Context, session *access.Session, id string) (_ *File, err error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}

	hash, _ := compiled.ParseMediaID(id)
	isWanted := func(p *view.Highlight) bool { return p.File.Hash == hash }
	var visible []view.Highlight
	if seesSlideshow(session) {
		visible, err = s.selectPhotos(ctx, session, isWanted)
	} else if team := session.OwnTeam(); team != "" {
		visible, err = s.teamPhotos(ctx, session.ForTeam(team), isWanted)
	}
	if err != nil {
		return nil, err
	}

	for i := range visible {
		if isWanted(&visible[i]) {
			return &File{Blob: visible[i].File, Shared: true}, nil
		}
	}
	return nil, ErrNoFile
}

// teamPhotos returns the wanted photo if it is in the team's album, and otherwise the team's feed.
func (s *Highlights) teamPhotos(
	ctx context.Context, session *access.Session, isWanted func(*view.Highlight) bool,
) ([]view.Highlight, error) {
	if err := session.CheckToken(ctx, engine.Default); err != nil {
		return nil, err
	}

	album, err := s.selectAlbum(ctx, session, isWanted)
	if err != nil {
		return nil, err
	}
	if len(album.Photos) > 0 {
		return []view.Highlight{*album.Photos[0]}, nil
	}
	return s.Feed(ctx, session, "")
}

// cutoff returns the time at which the hunt is frozen, or 0. Unlike Session.Visibility, it applies to organizers too.
func (s *Highlights) cutoff(session *access.Session) fsm.Time {
	return session.Hunt().FreezeInterval().At(s.engine.Metadata().Now()).Cutoff
}

// selectPhotos returns a copy of a part of the shared list.
func (s *Highlights) selectPhotos(
	ctx context.Context, session *access.Session, keep func(*view.Highlight) bool,
) (list []view.Highlight, _ error) {
	all, err := s.photos.Get(ctx, session.Hunt(), s.cutoff(session))
	if err != nil {
		return nil, err
	}
	for i := range *all {
		if p := &(*all)[i]; keep(p) {
			list = append(list, *p)
		}
	}
	return list, nil
}

// readPhotos merges the newest accepted photos of each clue. It runs on the aggregator.
func (s *Highlights) readPhotos(ctx context.Context, h *compiled.Hunt, cutoff fsm.Time) (*[]view.Highlight, error) {
	q := view.ListAcceptedPhotos{Cutoff: cutoff, Unjudged: h.Document.Photos.AtOnce}
	for i := range h.Document.Clues {
		if clue := &h.Document.Clues[i]; clue.TakesUpload() {
			q.Clues = append(q.Clues, clue.ID)
			q.PerClue = min(max(maxHuntPhotos/len(q.Clues), 1), maxCluePhotos)
		}
	}
	parts, _, err := call.ReadAll(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Default, q)

	// Each partition has applied the limit to its own teams, so it is applied again to all of them.
	var photos []view.Highlight
	count := map[fsm.ClueID]int{}
	for _, p := range slices.SortedFunc(slices.Values(slices.Concat(parts...)), newestFirst) {
		if count[p.Clue] < q.PerClue {
			count[p.Clue]++
			photos = append(photos, p)
		}
	}
	return &photos, err
}

// readSolves merges the latest solves of all partitions. It runs on the aggregator.
func (s *Highlights) readSolves(ctx context.Context, h *compiled.Hunt, cutoff fsm.Time) (*view.LatestSolves, error) {
	scope := view.Scope{Hunt: h.Ref(), Now: s.engine.Metadata().Now()}
	q := view.ListLatestSolves{Cutoff: cutoff, Limit: maxSolves}
	parts, _, err := call.ReadAll(ctx, s.engine, scope, engine.Default, q)

	all := new(view.LatestSolves)
	for _, part := range parts {
		all.Solves = append(all.Solves, part.Solves...)
		all.Waiting = all.Waiting || part.Waiting
	}
	slices.SortFunc(all.Solves, newestFirst)
	all.Solves = all.Solves[:min(len(all.Solves), maxSolves)]
	return all, err
}

func newestFirst(a, b view.Highlight) int { return b.Position.Compare(a.Position) }
