package archive

import (
	"context"
	"fmt"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media"
)

// cleanShown makes an archive's document and files refer to its pictures and played recordings
// without their metadata. An original remains only if it is also a download.
//
// A small archive can unpack to gigabytes, and the hunt, whose quota would stop that, does not exist yet. The files
// are therefore compared with a limit in bytes before they are read.
func (a *reader) cleanShown(ctx context.Context, limit int64, tooLarge error) error {
	files := map[string]File{}
	for _, f := range a.Media {
		files[f.ID] = f
	}

	var unpacked int64
	cleaned := map[string]string{} // by the original's id
	err := a.doc.ReplaceShown(ctx, func(id string, _ document.Use) (string, error) {
		f, found := files[id]
		if !found || ctx.Err() != nil {
			return id, ctx.Err()
		}
		if cleaned[id] != "" {
			return cleaned[id], nil
		}

		unpacked += f.Extent.Size
		if unpacked > limit {
			return "", tooLarge
		}

		newID, err := a.cleanedID(f)
		if err != nil {
			return "", fmt.Errorf("%s: %w", f.Path, err)
		}
		cleaned[id] = newID
		if newID != id {
			a.Media = append(a.Media, File{ID: newID, Path: f.Path, Extent: f.Extent, Clean: true})
		}
		return newID, nil
	})

	// Drop the originals that the document no longer refers to.
	for ref := range a.doc.Media() {
		delete(cleaned, ref.ID)
	}
	a.Media = slices.DeleteFunc(a.Media, func(f File) bool { return cleaned[f.ID] != "" })
	return err
}

func (a *reader) cleanedID(f File) (string, error) {
	content, err := a.open(f.Path)
	if err != nil {
		return "", err
	}
	defer content.Close()
	return media.CleanedID(f.ID, content)
}
