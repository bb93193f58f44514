package media

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// MaxAlbumPhotos limits the photos and videos of an album. Older photos are left out.
const MaxAlbumPhotos = 5000

// Album is the part of a hunt's album that a team may see.
type Album struct {
	Photos    []*view.Highlight // newest first; all callers share the photos, which must not be modified
	Ended     bool              // the team need not have solved a clue to see its photos
	Frozen    bool              // the photos that were sent during the freeze are left out
	Truncated bool              // the hunt has more than MaxAlbumPhotos
	Waiting   bool              // see view.Album
}

// Album returns the album of the request's team. Until no play counts any more, that has only the clues that the
// team has solved, because a photo can give away a clue. It is empty unless the hunt has an album. It needs
// permission.Team.
func (s *Highlights) Album(ctx context.Context, session *access.Session) (*Album, error) {
	album, err := s.selectAlbum(ctx, session, func(*view.Highlight) bool { return true })
	if err != nil {
		return nil, err
	}
	return album, nil
}

// Of returns the photos of a clue, or all photos if the id is empty.
func (a *Album) Of(clue fsm.ClueID) []*view.Highlight {
	if clue == "" {
		return a.Photos
	}
	return slices.DeleteFunc(slices.Clone(a.Photos), func(p *view.Highlight) bool { return p.Clue != clue })
}

// CheckClue returns NotFound if the hunt lacks a clue, which may be empty. Until the end, only organizers get that
// error, because it would let a team search for the ids of locked clues.
func (a *Album) CheckClue(ctx context.Context, session *access.Session, clue fsm.ClueID) error {
	if len(a.Of(clue)) > 0 || (!a.Ended && !session.Organizes()) {
		return nil
	}
	return session.CheckFilters(ctx, "", clue)
}

// selectAlbum is Album for some of the photos.
func (s *Highlights) selectAlbum(
	ctx context.Context, session *access.Session, keep func(*view.Highlight) bool,
) (*Album, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil || !session.Hunt().Document.Photos.Album {
		return new(Album), err
	}

	// Reading the team may bring a newer version of the hunt, so the setting is checked again.
	team, _, err := s.teams.Get(ctx, session, engine.Default)
	if err != nil || show.Barred(team, show.Player) || !session.Hunt().Document.Photos.Album {
		return new(Album), err
	}
	cutoff := s.cutoff(session)
	all, err := s.album.Get(ctx, session.Hunt(), cutoff)
	if err != nil {
		return nil, err
	}

	var solved map[fsm.ClueID]bool
	if !all.Ended {
		solved = s.solvedClues(ctx, session, team)
	}
	album := &Album{
		Ended:     all.Ended,
		Frozen:    cutoff != 0,
		Truncated: len(all.Photos) > MaxAlbumPhotos,
		Waiting:   all.Ended && all.Waiting && cutoff == 0, // a freeze hides the latest play
	}
	for i := range min(len(all.Photos), MaxAlbumPhotos) {
		p := &all.Photos[i]
		withheld := !all.Ended && !solved[p.Clue]
		if !keep(p) || withheld {
			continue
		}
		if clue := session.Hunt().Document.Clue(p.Clue); clue != nil && clue.TakesUpload() {
			album.Photos = append(album.Photos, p)
		}
	}
	return album, nil
}

// readAlbum merges the albums of all partitions, up to one photo beyond the limit. It runs on the aggregator.
func (s *Highlights) readAlbum(ctx context.Context, h *compiled.Hunt, cutoff fsm.Time) (_ *view.Album, err error) {
	scope := view.Scope{Hunt: h.Ref(), Now: s.engine.Metadata().Now()}
	album := &view.Album{Ended: true}

	readPage := func(last *view.Highlight, limit int) ([]view.Highlight, engine.Staleness, error) {
		q := view.ListAlbum{Cutoff: cutoff, Limit: limit, Unjudged: h.Document.Photos.AtOnce}
		if last != nil {
			q.Before = &last.Position
		}
		parts, age, err := call.ReadAll(ctx, s.engine, scope, engine.Default, q)

		// Partitions apply a closing one after another. The hunt has ended once all that have it agree.
		var photos []view.Highlight
		for _, part := range parts {
			photos = append(photos, part.Photos...)
			album.Ended = album.Ended && part.Ended
			album.Waiting = album.Waiting || part.Waiting
		}
		slices.SortFunc(photos, newestFirst)
		return photos[:min(len(photos), limit)], age, err
	}

	album.Photos, _, err = call.Paginate(MaxAlbumPhotos+1, readPage)
	return album, err
}
