package httpapi

import (
	"bufio"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

func getAlbum(c *call, p rest.AlbumParams, _ rest.None) (*rest.Album, error) {
	l := c.listing(string(p.Clue))
	var last *view.FeedPosition
	if err := l.decode(p.PageToken, &last); err != nil {
		return nil, err
	}
	album, err := c.game.Highlights.Album(c.Ctx, c.session)
	if err == nil {
		err = album.CheckClue(c.Ctx, c.session, p.Clue)
	}
	if err != nil {
		return nil, err
	}

	doc := c.session.Hunt().Document
	out := &rest.Album{
		Photos:    []rest.SharedPhoto{},
		Clues:     albumClues(doc, album.Photos),
		Ended:     album.Ended,
		Frozen:    album.Frozen,
		Truncated: album.Truncated,
		Waiting:   album.Waiting,
	}
	for _, photo := range album.Of(p.Clue) {
		if last != nil && photo.Position.Compare(*last) >= 0 {
			continue
		}
		if len(out.Photos) == p.PageSize {
			out.NextPageToken = l.token(wire.Marshal(last))
			break
		}

		shared := c.restSharedPhoto(photo)
		shared.ClueTitle = doc.ClueTitle(doc.Clue(photo.Clue)) // unlike on the big screen, no task is secret here
		out.Photos = append(out.Photos, shared)
		last = &photo.Position
	}
	return out, nil
}

func albumClues(doc *document.Document, photos []*view.Highlight) []rest.AlbumClue {
	sums := map[fsm.ClueID]*rest.AlbumClue{}
	for _, p := range photos {
		if sums[p.Clue] == nil {
			sums[p.Clue] = &rest.AlbumClue{ID: p.Clue, Title: doc.ClueTitle(doc.Clue(p.Clue))}
		}
		sums[p.Clue].Photos++
		sums[p.Clue].Bytes += p.File.Size
	}

	clues := make([]rest.AlbumClue, 0, len(sums))
	for i := range doc.Clues {
		if sum := sums[doc.Clues[i].ID]; sum != nil {
			clues = append(clues, *sum)
		}
	}
	return clues
}

// downloadAlbum is paced like the other downloads. It does not count as an export, of which an organizer may run
// only a few at once: all guests of a party download the album in the same minute.
func downloadAlbum(c *call, p rest.PhotoFeedParams, _ rest.None) error {
	if err := c.Acquire(c.Pools.Downloads); err != nil {
		return err
	}
	ctx := c.R.Context()

	// The buffer delays the headers, so that an early failure still gets an error response.
	out := bufio.NewWriterSize(&attachment{
		call:        c,
		name:        string(p.Hunt) + "-album.zip",
		media:       "application/zip",
		body:        c.Download(),
		checkAccess: c.accessCheck(),
	}, 32<<10)
	c.Extend(archiveTimeout)
	if err := c.game.Archives.ExportAlbum(ctx, c.session, out, p.Clue); err != nil {
		return err
	}
	return out.Flush()
}
