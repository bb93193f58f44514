// Package huntfiles finds the files that a hunt file refers to by path, and uploads them.
package huntfiles

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"cairn/cluster/game"
	"cairn/cluster/game/picture"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/client"
)

// maxStripped is the size up to which a picture is stripped of its metadata, in memory.
const maxStripped = 64 << 20

// Set is the files of one hunt.
type Set struct {
	// Warnings are likely mistakes that only the files' content reveals.
	Warnings hunt.Problems

	dir   fs.FS
	hunt  fsm.HuntID
	files []file
}

type file struct {
	path string
	use  hunt.Use
	id   string
	size int64
}

// Resolve replaces the paths in doc with media ids, and returns the files to upload. dir is the
// directory of the hunt file; its files must implement io.ReaderAt. A JPEG that is shown as an
// image loses its metadata, which could give away the place; downloads are kept byte for byte.
// The error is a *hunt.Error that lists every unusable path.
func Resolve(doc *hunt.Document, dir fs.FS) (*Set, error) {
	s := &Set{dir: dir, hunt: doc.ID}
	resolved, listed := map[file]string{}, map[string]bool{}
	err := doc.ResolveMedia(func(name string, use hunt.Use) (string, error) {
		f := file{path: path.Clean(name), use: use}
		key := f
		if id, ok := resolved[key]; ok {
			return id, nil
		}
		if err := s.inspect(&f, doc); err != nil {
			return "", fmt.Errorf("%q %w", name, err)
		}
		if resolved[key] = f.id; !listed[f.id] {
			listed[f.id], s.files = true, append(s.files, f)
		}
		return f.id, nil
	})
	for ref := range doc.Media() {
		if !listed[ref.ID] {
			listed[ref.ID] = true
			s.addUnpacked(ref.ID, doc)
		}
	}
	return s, err
}

// addUnpacked adds a file that doc names by its id, if it is where an exported archive keeps it.
func (s *Set) addUnpacked(id string, doc *hunt.Document) {
	names, _ := fs.Glob(s.dir, "media/"+id+"*") // the pattern is valid
	for _, name := range names {
		if f := (file{path: name, use: hunt.UseDownload}); s.inspect(&f, doc) == nil && f.id == id {
			s.files = append(s.files, f)
			return
		}
	}
}

// inspect sets a file's id and size. Its errors continue a sentence about the file.
func (s *Set) inspect(f *file, doc *hunt.Document) error {
	content, mediaType, closer, err := s.open(f)
	if err != nil {
		return err
	}
	defer closer.Close()
	switch {
	case f.use == hunt.UseImage && mediaType == picture.HEIC:
		return errors.New("is a HEIC picture, which most browsers cannot show; convert it to JPEG")
	case f.use == hunt.UseImage && !strings.HasPrefix(mediaType, "image/"):
		return errors.New("is not a picture; to offer it for download, write a link without the exclamation mark")
	case f.use == hunt.UsePMTiles:
		if err := s.checkTiles(content, doc); err != nil {
			return fmt.Errorf("is not a usable PMTiles archive: %w", err)
		}
	}
	sum := sha256.New()
	if f.size, err = io.Copy(sum, content); err != nil {
		return fmt.Errorf("cannot be read: %w", err)
	}
	f.id = hex.EncodeToString(sum.Sum(nil))
	return nil
}

// open returns the bytes to upload for a file.
func (s *Set) open(f *file) (content *io.SectionReader, mediaType string, _ io.Closer, _ error) {
	if !fs.ValidPath(f.path) {
		return nil, "", nil, errors.New("is outside the hunt file's directory; move it there, and give a relative path")
	}
	info, err := fs.Stat(s.dir, f.path) // before Open, which would block on a named pipe
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, "", nil, errors.New("does not exist; a path is relative to the hunt file, and a web address starts with https://")
	case err != nil:
		return nil, "", nil, fmt.Errorf("cannot be read: %w", err)
	case !info.Mode().IsRegular() || info.Size() == 0:
		return nil, "", nil, errors.New("is empty or not a regular file")
	case info.Size() > game.MaxFile:
		return nil, "", nil, fmt.Errorf("is larger than %d MiB", game.MaxFile>>20)
	}
	opened, err := s.dir.Open(f.path)
	if err != nil {
		return nil, "", nil, fmt.Errorf("cannot be read: %w", err)
	}
	content = io.NewSectionReader(opened.(io.ReaderAt), 0, info.Size())
	head := make([]byte, picture.SniffLen)
	n, _ := content.ReadAt(head, 0) // the caller's reads report any error
	mediaType = picture.Type(head[:n])
	if f.use == hunt.UseImage && mediaType == picture.JPEG && info.Size() <= maxStripped {
		var stripped bytes.Buffer
		if err := picture.Strip(&stripped, content, mediaType); err != nil {
			opened.Close()
			return nil, "", nil, fmt.Errorf("cannot be used: %w", err)
		}
		content = io.NewSectionReader(bytes.NewReader(stripped.Bytes()), 0, int64(stripped.Len()))
	}
	return content, mediaType, opened, nil
}

// Len returns the number of distinct files.
func (s *Set) Len() int { return len(s.files) }

// Upload uploads the files that the hunt lacks, and returns their number. The hunt must exist.
// progress, if not nil, is called with the bytes sent so far and their total, possibly from another
// goroutine.
func (s *Set) Upload(ctx context.Context, c *client.Client, progress func(sent, total int64)) (int, error) {
	var missing []file
	var sent, total int64
	for _, f := range s.files {
		exists, err := c.Media().Has(ctx, s.hunt, f.id)
		if err != nil {
			return 0, fmt.Errorf("look up %s: %w", f.path, err)
		}
		if !exists {
			missing, total = append(missing, f), total+f.size
		}
	}
	for i, f := range missing {
		before := sent
		err := s.upload(ctx, c, &f, func(offset int64) {
			if progress != nil {
				progress(before+offset, total)
			}
		})
		if err != nil {
			return i, fmt.Errorf("upload %s: %w", f.path, err)
		}
		sent += f.size
	}
	return len(missing), nil
}

func (s *Set) upload(ctx context.Context, c *client.Client, f *file, progress func(offset int64)) error {
	content, _, closer, err := s.open(f)
	if err != nil {
		return fmt.Errorf("the file %w", err)
	}
	defer closer.Close()
	m, err := c.Media().Upload(ctx, s.hunt, "", Observed{content, progress}, content.Size())
	if err == nil && m.ID != f.id {
		err = errors.New("the file changed while it was being read; repeat the command")
	}
	return err
}

// Observed is a file that reports how far it has been read.
type Observed struct {
	File     io.ReaderAt
	Progress func(offset int64)
}

// ReadAt implements io.ReaderAt.
func (o Observed) ReadAt(p []byte, offset int64) (int, error) {
	n, err := o.File.ReadAt(p, offset)
	o.Progress(offset + int64(n))
	return n, err
}
