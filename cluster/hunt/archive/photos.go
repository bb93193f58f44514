package archive

import (
	"archive/zip"
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// ExportPhotos writes a zip of the photos, videos and open answers of q's clue and team, one file at a time.
// Unless all is set, it has only those that are accepted or await a judge, and are not hidden. After an error, out has
// received an incomplete archive. It needs permission.Organize.
func (s *Service) ExportPhotos(
	ctx context.Context, session *access.Session, out io.Writer, q view.ListGallery, all bool,
) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	if err := s.AuditExport(ctx, session, "photos"); err != nil {
		return err
	}

	w := zip.NewWriter(out)
	names := fileNames{}
	q.Limit = exportPageSize
	q.SkipHidden = !all
	for {
		if err := reserveExport(ctx, session, fileBytes*(len(names)+q.Limit)); err != nil {
			return err
		}
		var items []view.Item
		if err := retry(ctx, func(ctx context.Context) (err error) {
			items, err = organize.ReadGallery(ctx, s.engine, session.Scope(), q)
			return err
		}); err != nil {
			return err
		}
		if len(items) == 0 && q.AfterTeam == "" {
			if err := session.CheckFilters(ctx, q.Team, q.Clue); err != nil {
				return err
			}
		}

		for _, item := range items {
			q.AfterTeam = item.Key.Team
			q.AfterSeq = item.Key.Seq
			openOrAccepted := item.State == view.ItemOpen || item.State == view.ItemAccepted
			if !all && !openOrAccepted {
				continue
			}
			if err := s.exportItem(ctx, session, w, names, &item); err != nil {
				return err
			}
		}

		if len(items) < q.Limit {
			return w.Close()
		}
	}
}

// exportItem adds an item as a file named "TEAM - CLUE.EXT".
func (s *Service) exportItem(
	ctx context.Context, session *access.Session, w *zip.Writer, names fileNames, item *view.Item,
) error {
	content, extension, err := s.openItem(ctx, session, item)
	if err != nil || content == nil {
		return err
	}
	defer content.Close()

	name := names.unique(photoName(session.Hunt(), item.Key.Team, item.TeamName, item.Clue))
	file, err := w.CreateHeader(&zip.FileHeader{Name: name + extension, Modified: item.At.Std()})
	if err == nil {
		_, err = io.Copy(file, content)
	}
	return err
}

// photoName returns "TEAM - CLUE".
func photoName(h *compiled.Hunt, team fsm.TeamID, teamName string, id fsm.ClueID) string {
	var title string
	if clue := h.Document.Clue(id); clue != nil {
		title = h.Document.ClueTitle(clue)
	}
	return cmp.Or(namePart(teamName), string(team)) + " - " + cmp.Or(namePart(title), string(id))
}

// openItem returns no content if it has been erased or deleted.
func (s *Service) openItem(
	ctx context.Context, session *access.Session, item *view.Item,
) (content io.ReadCloser, extension string, _ error) {
	if item.Text != "" {
		return io.NopCloser(strings.NewReader(item.Text + "\n")), ".txt", nil
	}

	hash, ok := compiled.ParseMediaID(item.Media)
	if !ok {
		return nil, "", nil
	}
	return s.openUpload(ctx, session.Ref(), item.Key.Team, hash)
}

// openUpload returns no content if the team no longer has the file. Opening such a file would wait for a copy in vain.
func (s *Service) openUpload(
	ctx context.Context, hunt fsm.HuntRef, team fsm.TeamID, hash [32]byte,
) (content io.ReadCloser, extension string, _ error) {
	var found []partition.Blob
	err := retry(ctx, func(ctx context.Context) (err error) {
		found, err = call.ReadBlob(ctx, s.engine, hunt, team, hash)
		return err
	})
	if err != nil || len(found) == 0 {
		return nil, "", err
	}

	content, err = s.openFile(ctx, hunt, found[0])
	return content, extensions[found[0].Type], call.IgnoreNotFound(err) // it may have been erased just now
}

// maxNamePart keeps a name of two parts below the 255 bytes that file systems allow.
const maxNamePart = 100

// namePart returns text without what Windows, macOS or Linux treat specially in a file's name. It keeps no dot,
// which could hide a file or, as in "NUL.x", name a device.
func namePart(text string) string {
	words := strings.FieldsFunc(norm.NFC.String(text), func(r rune) bool {
		return !unicode.IsPrint(r) || strings.ContainsRune(` ./\:*?"<>|`, r)
	})
	text = strings.Join(words, " ")
	return strings.Trim(strings.ToValidUTF8(text[:min(len(text), maxNamePart)], ""), " -")
}

// fileNames counts the uses of each name. It ignores case, as many file systems do.
type fileNames map[string]int

// unique appends a number to a name that is taken.
func (n fileNames) unique(name string) string {
	key := strings.ToUpper(name)
	n[key]++
	if n[key] == 1 {
		return name
	}
	return n.unique(fmt.Sprintf("%s (%d)", name, n[key]))
}
