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
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/secrets"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Set is the files of one hunt.
type Set struct {
	// Warnings are likely mistakes that only the files' content reveals.
	Warnings document.Problems
	// Listing has an entry for each file and audience.
	Listing []Entry

	dir   fs.FS
	hunt  fsm.HuntID
	files []file

	cleansDownloads bool
}

type file struct {
	path      string
	use       document.Use
	id        string
	size      int64
	mediaType string
	hevc      bool // see mediafile.Movie
	position  bool // see mediafile.HasPosition
	named     bool // by its id, which must not change
	cleaned   bool // it loses its metadata
}

// mustClean reports whether a file with that content loses its metadata.
func (s *Set) mustClean(f *file, content *io.SectionReader) (bool, error) {
	isShown := f.use == document.UseImage || (f.use == document.UseRecording && mediafile.IsRecording(f.mediaType))
	if isShown || f.named || !s.cleansDownloads {
		return isShown, nil
	}
	return mediafile.MustClean(content)
}

// HEVCWarning continues a sentence about a video in that format.
const HEVCWarning = "is in HEVC (H.265), which some browsers play without a picture; convert it to H.264, " +
	"or record it on an iPhone with Settings, Camera, Formats, Most Compatible"

// Resolve replaces the paths in doc with media ids, and returns the files to upload. dir is the directory of the hunt
// file; its files must implement io.ReaderAt. Pictures and recordings lose their metadata, which could give away the
// place, except for downloads in a hunt with keep_metadata. The error is a *hunt.Error that lists every unusable path,
// including those of secrets.
func Resolve(doc *document.Document, dir fs.FS) (*Set, error) {
	s := &Set{dir: dir, hunt: doc.ID, cleansDownloads: doc.CleansDownloads}
	resolved := map[file]string{} // the id for each path and use
	found := map[string]file{}    // by id
	resolve := func(name string, use document.Use, named bool) (string, error) {
		key := file{path: path.Clean(name), use: use, named: named}
		if id, ok := resolved[key]; ok {
			return id, nil
		}
		f := key
		if err := s.inspect(&f, doc); err != nil {
			return "", fmt.Errorf("%q %w", name, err)
		}
		resolved[key] = f.id
		found[f.id] = f
		return f.id, nil
	}

	resolveNamed := func(name string, use document.Use) (string, error) { return resolve(name, use, true) }
	if err := s.resolveUnpacked(doc, resolveNamed); err != nil {
		return s, &document.Error{Problems: document.Problems{{Detail: message.Of(err)}}}
	}
	err := doc.ResolveMedia(func(name string, use document.Use) (string, error) { return resolve(name, use, false) })

	for ref := range doc.Media() {
		f, ok := found[ref.ID]
		if !ok {
			continue
		}
		if !slices.Contains(s.files, f) {
			s.files = append(s.files, f)
		}
		if f.position && !doc.WantsMetadata() {
			s.Warnings = append(s.Warnings,
				document.Problem{Path: ref.Path, Detail: message.Plain(media.PositionWarning)})
		}
		s.list(f, audience(doc, ref.Path))
	}
	return s, err
}

// resolveUnpacked resolves the files that doc names by id, if they are where an exported archive
// keeps them.
func (s *Set) resolveUnpacked(doc *document.Document, resolve func(string, document.Use) (string, error)) error {
	paths := map[string]string{} // by id
	for ref := range doc.Media() {
		names, _ := fs.Glob(s.dir, "media/"+ref.ID+"*") // the pattern is valid
		for _, name := range names {
			id, err := resolve(name, document.UseDownload)
			if err != nil {
				return err
			}
			paths[id] = name
		}
	}
	return doc.ReplaceShown(context.Background(), func(id string, use document.Use) (string, error) {
		if paths[id] == "" {
			return id, nil
		}
		return resolve(paths[id], use)
	})
}

// inspect sets a file's id and size. Its errors continue a sentence about the file.
func (s *Set) inspect(f *file, doc *document.Document) error {
	content, closer, err := s.open(f)
	if err != nil {
		return err
	}
	defer closer.Close()
	if f.hevc {
		s.Warnings = append(s.Warnings, document.Problem{Detail: message.New("%q %s", f.path, HEVCWarning)})
	}
	if f.use == document.UsePMTiles {
		if err := s.checkTiles(content, doc); err != nil {
			return fmt.Errorf("is not a usable PMTiles archive: %w", err)
		}
	}
	f.position, _ = mediafile.HasPosition(content) // the read below reports any error

	sum := sha256.New()
	if f.size, err = io.Copy(sum, content); err != nil {
		return fmt.Errorf("cannot be read: %w", err)
	}
	f.id = hex.EncodeToString(sum.Sum(nil))
	return nil
}

// open returns the bytes to upload for a file, and sets what their content reveals.
func (s *Set) open(f *file) (content *io.SectionReader, _ io.Closer, _ error) {
	if !fs.ValidPath(f.path) {
		return nil, nil, errors.New("is outside the hunt file's directory; move it there, and give a relative path")
	}
	info, err := fs.Stat(s.dir, f.path) // before Open, which would block on a named pipe
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil, errors.New(
			"does not exist; a path is relative to the hunt file, and a web address starts with https://",
		)
	case err != nil:
		return nil, nil, fmt.Errorf("cannot be read: %w", err)
	case f.use == document.UsePage:
		data, err := zipfs.LoadBundle(s.dir, f.path)
		content = io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
		return content, io.NopCloser(content), err
	case !info.Mode().IsRegular() || info.Size() == 0:
		return nil, nil, errors.New("is empty or not a regular file")
	case info.Size() > media.MaxFile:
		return nil, nil, fmt.Errorf("is larger than %d MiB", media.MaxFile>>20)
	}

	if err := secrets.CheckFile(s.dir, f.path); err != nil {
		return nil, nil, err
	}
	opened, err := s.dir.Open(f.path)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot be read: %w", err)
	}

	content = io.NewSectionReader(opened.(io.ReaderAt), 0, info.Size())
	f.mediaType = Type(content)
	if f.use == document.UseImage && !mediafile.IsPicture(f.mediaType) {
		err = errors.New("is not a picture; to offer it for download, write a link without the exclamation mark")
	} else if f.cleaned, err = s.mustClean(f, content); f.cleaned && err == nil {
		content, f.hevc, err = Clean(content)
	}
	if err != nil {
		opened.Close()
		return nil, nil, err
	}
	return content, opened, nil
}

// Type returns the media type of a file.
func Type(content io.ReaderAt) string {
	head := make([]byte, mediafile.SniffLen)
	n, _ := content.ReadAt(head, 0) // the caller's reads report any error
	return mediafile.Type(head[:n])
}

// Clean returns a picture or a recording without its metadata, in memory, and reports mediafile.Movie.HEVC. Its errors
// continue a sentence about the file.
func Clean(content *io.SectionReader) (_ *io.SectionReader, hevc bool, err error) {
	cleaned := bytes.NewBuffer(make([]byte, 0, content.Size()))
	if hevc, err = mediafile.CleanFile(cleaned, content); err != nil {
		if mediafile.IsPicture(Type(content)) {
			return nil, false, fmt.Errorf("cannot be used as a picture: %w", err)
		}
		return nil, false, fmt.Errorf("cannot be used as a recording: %w", err)
	}
	return io.NewSectionReader(bytes.NewReader(cleaned.Bytes()), 0, int64(cleaned.Len())), hevc, nil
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
		exists, err := c.HasMedia(ctx, s.hunt, f.id)
		if err != nil {
			return 0, fmt.Errorf("look up %s: %w", f.path, err)
		}
		if !exists {
			missing = append(missing, f)
			total += f.size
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
	content, closer, err := s.open(f)
	if err != nil {
		return fmt.Errorf("the file %w", err)
	}
	defer closer.Close()

	// The file has been cleaned here if it needs that, and the document has its id.
	m, err := client.Call(ctx, c, rest.UploadMedia, rest.UploadMediaParams{Hunt: s.hunt, KeepMetadata: true},
		io.NewSectionReader(Observed{content, progress}, 0, content.Size()))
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

// SetHunt directs the uploads to a hunt whose id is not the one in its file.
func (s *Set) SetHunt(id fsm.HuntID) { s.hunt = id }
