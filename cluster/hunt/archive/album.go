package archive

import (
	"archive/zip"
	"context"
	"io"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// albumFile is an entry of an album's zip.
type albumFile struct {
	view.Highlight
	name string
}

// albumFileBytes is the memory of an albumFile, and of its entries in the zip's directory and in the visible set.
const albumFileBytes = 1 << 10

// ExportAlbum writes a zip of the album of the request's team, or of one clue in it, oldest photo first. It holds no
// photo in memory. After an error, out has received an incomplete archive. It needs
// permission.Team.
//
// A phone can take an hour for the download, so the album is read again every second. A photo that has left the album
// by its turn is skipped, and a revoked token ends the download.
func (s *Service) ExportAlbum(
	ctx context.Context, session *access.Session, out io.Writer, clue fsm.ClueID,
) error {
	if err := session.RequireTeam(permission.Team); err != nil {
		return err
	}
	files, err := s.albumFiles(ctx, session, clue)
	if err != nil {
		return err
	}
	if err := s.AuditExport(ctx, session, "album"); err != nil {
		return err
	}

	w := zip.NewWriter(out)
	var visible map[view.FeedPosition]bool
	var checked time.Time
	for i := range files {
		if err := admission.Yield(ctx); err != nil {
			return err
		}
		if time.Since(checked) >= cache.MaxAge {
			if visible, err = s.visiblePhotos(ctx, session, clue); err != nil {
				return err
			}
			if err := admission.Reserve(ctx, albumFileBytes*len(files)); err != nil {
				return err
			}
			checked = time.Now()
		}

		if visible[files[i].Position] {
			if err := s.exportAlbumFile(ctx, session.Ref(), w, &files[i]); err != nil {
				return err
			}
		}
	}
	return w.Close()
}

// readAlbum returns the photos that the caller may see now, and loads the session's hunt.
func (s *Service) readAlbum(
	ctx context.Context, session *access.Session, clue fsm.ClueID,
) (photos []*view.Highlight, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return err
		}
		album, err := s.highlights.Album(ctx, session)
		if err != nil {
			return err
		}
		photos = album.Of(clue)
		return album.CheckClue(ctx, session, clue)
	})
	return photos, err
}

func (s *Service) albumFiles(ctx context.Context, session *access.Session, clue fsm.ClueID) ([]albumFile, error) {
	defer session.Unload()
	photos, err := s.readAlbum(ctx, session, clue)

	names := fileNames{}
	files := make([]albumFile, 0, len(photos))
	for _, p := range slices.Backward(photos) {
		name := names.unique(photoName(session.Hunt(), p.Position.Team, p.TeamName, p.Clue))
		files = append(files, albumFile{*p, name + extensions[p.File.Type]})
	}
	return files, err
}

func (s *Service) visiblePhotos(
	ctx context.Context, session *access.Session, clue fsm.ClueID,
) (map[view.FeedPosition]bool, error) {
	defer session.Unload() // a slow download must not keep the hunt in memory, or miss an edit
	photos, err := s.readAlbum(ctx, session, clue)

	visible := make(map[view.FeedPosition]bool, len(photos))
	for _, p := range photos {
		visible[p.Position] = true
	}
	return visible, err
}

func (s *Service) exportAlbumFile(ctx context.Context, hunt fsm.HuntRef, w *zip.Writer, f *albumFile) error {
	content, err := s.openFile(ctx, hunt, f.File)
	if err != nil {
		return call.IgnoreNotFound(err) // the photo may have been erased since the album was read
	}
	defer content.Close()

	file, err := w.CreateHeader(&zip.FileHeader{Name: f.name, Modified: f.Position.At.Std()})
	if err == nil {
		_, err = io.Copy(file, content)
	}
	return err
}
