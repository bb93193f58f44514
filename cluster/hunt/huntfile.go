package hunt

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/document/secrets"
	"cairn/cluster/hunt/media/picture"
	"cairn/fsm"
)

var errFileTooLarge = fsm.Errorf(fsm.TooLarge, "a file may have at most %d MiB", MaxFile>>20)

// copyFile writes the stored form of a file of the hunt. It returns Invalid for a secret, and for
// a picture that cannot be cleaned.
func (u Upload) copyFile(w io.Writer, body io.Reader, mediaType string) (err error) {
	if u.Picture {
		err = picture.Clean(w, body, mediaType)
	} else {
		err = secrets.Copy(w, body)
	}
	if _, found := errors.AsType[secrets.Error](err); found {
		err = fsm.Errorf(fsm.Invalid, "the file %v", err)
	} else if picture.IsRejection(err) {
		err = fsm.Errorf(fsm.Invalid, "the file cannot be used as a picture: %v", err)
	} else if err != nil {
		return err
	}
	// A client may not read the response before it has sent everything.
	if _, err := io.Copy(io.Discard, body); err != nil {
		return err
	}
	return err
}

// cleanPictures makes an archive's document and files refer to its pictures without their
// metadata. An original remains only if it is also a download.
func cleanPictures(ctx context.Context, a *archive.Archive) error {
	files := map[string]archive.File{}
	for _, f := range a.Media {
		files[f.ID] = f
	}
	cleaned := map[string]string{} // by the original's id
	err := a.Document.ReplacePictures(ctx, func(id string) (string, error) {
		f, found := files[id]
		if !found || ctx.Err() != nil {
			return id, ctx.Err()
		}
		if cleaned[id] != "" {
			return cleaned[id], nil
		}
		newID, err := cleanedID(a, f)
		if err != nil {
			return "", fmt.Errorf("%s: %w", f.Path, err)
		}
		cleaned[id] = newID
		if newID != id {
			a.Media = append(a.Media, archive.File{ID: newID, Path: f.Path, Clean: true})
		}
		return newID, nil
	})
	for ref := range a.Document.Media() {
		delete(cleaned, ref.ID)
	}
	a.Media = slices.DeleteFunc(a.Media, func(f archive.File) bool { return cleaned[f.ID] != "" })
	return err
}

// cleanedID returns the id that a file has without its metadata.
func cleanedID(a *archive.Archive, f archive.File) (string, error) {
	content, err := a.Open(f.Path)
	if err != nil {
		return "", err
	}
	defer content.Close()
	original := sha256.New()
	u := Upload{Size: -1, Body: io.TeeReader(content, original), Picture: true}
	body, mediaType, err := sniff(u, MaxFile, errFileTooLarge)
	if err != nil || !picture.IsPicture(mediaType) {
		return f.ID, err
	}
	cleaned := sha256.New()
	if err := u.copyFile(cleaned, body, mediaType); err != nil {
		return "", err
	}
	if hex.EncodeToString(original.Sum(nil)) != f.ID {
		return f.ID, nil // its upload reports that it has been changed
	}
	return hex.EncodeToString(cleaned.Sum(nil)), nil
}
