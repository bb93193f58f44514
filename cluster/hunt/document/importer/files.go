package importer

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Limits of attachments, which are those of a hunt's media. A file that exceeds one is left out, with a note.
const (
	MaxFile      = 512 << 20 // bytes
	MaxFiles     = 10_000
	MaxFileBytes = 4 << 30 // of all files
)

// File is an attachment or a picture.
type File struct {
	// Path is files/CLUE/NAME, or files/NAME for the hunt itself. The importer chooses it, so a source
	// cannot make its caller write to any other place.
	Path string
	Size int64

	tree fs.FS
	name string // in tree
}

// Open returns the file's content, from the source.
func (f File) Open() (io.ReadCloser, error) { return f.tree.Open(f.name) }

// attachments are the files that an import takes from its source.
type attachments struct {
	source   fs.FS             // nil if the source is a single file
	dir      string            // of source: the directory that the current file's paths are relative to
	parsed   map[string]bool   // of source: the main file, if there is one, and the layers that it links to
	attached map[string]string // the Path of each name in source
	paths    ids
	files    []File
	bytes    int64
}

// stat returns the size of a regular file of the source. Its errors continue a sentence about the file.
func (a *attachments) stat(name string) (int64, error) {
	if a.source == nil {
		return 0, errors.New("is not part of the source; import the directory or a zip archive that contains it")
	}
	if !fs.ValidPath(name) {
		return 0, errors.New("is outside the source")
	}
	switch info, err := fs.Stat(a.source, name); { // before Open, which would block on a named pipe
	case errors.Is(err, fs.ErrNotExist):
		return 0, errors.New("is missing")
	case err != nil:
		return 0, errors.New("is unreadable, or a link that leaves the source")
	case !info.Mode().IsRegular():
		return 0, errors.New("is not a regular file")
	default:
		return info.Size(), nil
	}
}

// readFile returns a file that is to be parsed.
func (b *builder) readFile(name string) ([]byte, error) {
	if _, err := b.attachments.stat(name); err != nil {
		return nil, invalid("%s %v", name, err)
	}
	f, err := b.attachments.source.Open(name)
	if err != nil {
		return nil, asInvalid(err)
	}
	defer f.Close()
	return b.budget.read(f)
}

// resolve returns the name in the source of a relative path, or an invalid name for an absolute one.
func (a *attachments) resolve(file string) string {
	file = strings.ReplaceAll(file, `\`, "/")
	if path.IsAbs(file) {
		return file
	}
	return path.Join(a.dir, file)
}

var unsafeInName = regexp.MustCompile(`^[.-]+|[^\pL\pN._+-]+|\.+$`)

// attach takes a file from the source for the clue with the given id, and returns its Path.
func (a *attachments) attach(clueID fsm.ClueID, file string, use document.Use) (string, error) {
	name := a.resolve(file)
	size, err := a.stat(name)
	switch {
	case err != nil:
		return "", err
	case size == 0:
		return "", errors.New("is empty")
	case use == document.UseImage && !a.isPicture(name):
		return "", errors.New("is not a JPEG, PNG, WebP, GIF or SVG picture")
	case a.parsed[name] || isChallengeFile(name):
		return "", errors.New("is a source of the import, which has answers")
	case a.attached[name] != "":
		return a.attached[name], nil
	case size > MaxFile || a.bytes+size > MaxFileBytes || len(a.files) == MaxFiles:
		return "", message.Errorf("exceeds the limits of %d MiB per file, and %d files with %d GiB per hunt",
			MaxFile>>20, MaxFiles, MaxFileBytes>>30)
	}

	a.bytes += size // a rejected file counts too, because it has been read
	if err := secrets.CheckFile(a.source, name); err != nil {
		return "", err
	}

	base := unsafeInName.ReplaceAllString(truncate(path.Base(name), 60), "_")
	ext := path.Ext(base)
	to := a.paths.unique(path.Join("files", string(clueID), strings.TrimSuffix(base, ext)), ext)
	a.attached[name] = to
	a.files = append(a.files, File{Path: to, Size: size, tree: a.source, name: name})
	return to, nil
}

func (a *attachments) isPicture(name string) bool {
	f, err := a.source.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, mediafile.SniffLen)) // a short read has no picture's type
	return mediafile.CanClean(mediafile.Type(head))
}

// addDownload adds a file of the source to a clue's files. A web address becomes a link in its prompt.
func (b *builder) addDownload(c *clue, file string) {
	if isWebAddress(file) {
		c.Prompt = paragraphs(c.Prompt, markdownLink(path.Base(file), file))
	} else if to, err := b.attachments.attach(c.ID, file, document.UseDownload); err != nil {
		b.notes.add(fileOf(c.item, file), "the file %v", err)
	} else {
		c.Files = append(c.Files, document.File{Name: path.Base(b.attachments.resolve(file)), Media: to})
	}
}

// fileOf names a file of an item in a note.
func fileOf(item itemName, file string) itemName {
	name := named(oneLine("(" + truncate(path.Base(file), 50) + ")"))
	if item == wholeSource {
		return name
	}
	return message.New("%s %s", shorten(item, 40), name)
}

func isWebAddress(s string) bool {
	return strings.HasPrefix(s, "https://") || strings.HasPrefix(s, "http://")
}

var remotePicture = regexp.MustCompile(`(?i)(?:!\[[^\]\n]*\]\(<?|<img\s[^>]*src=["']?)(?:https?:)?//`)

// linkFiles attaches the files that a Markdown text refers to. A reference to an unusable file gets
// a leading slash, which makes it plain text for players, and keeps the document valid.
func (b *builder) linkFiles(item itemName, clueID fsm.ClueID, markdown string) string {
	if remotePicture.MatchString(markdown) {
		b.notes.add(item,
			"pictures from other sites appear as links; download them and add them to the hunt to show them")
	}
	if b.ctx.Err() != nil {
		return ""
	}

	return document.ReplaceLinks(b.cutMarkdown(item, markdown), func(file string, use document.Use) string {
		if strings.HasPrefix(file, "www.") {
			return "https://" + unsafeInLink.Replace(file)
		}
		to, err := b.attachments.attach(clueID, file, use)
		if err != nil {
			b.notes.add(fileOf(item, file), "the linked file %v", err)
			return "/" + unsafeInLink.Replace(file)
		}
		return to
	})
}

// linkClue applies linkFiles to the texts of a clue.
func (b *builder) linkClue(c *clue) {
	c.Prompt = b.linkFiles(c.item, c.ID, c.Prompt)
	for i := range c.Hints {
		c.Hints[i].Text = b.linkFiles(c.item, c.ID, c.Hints[i].Text)
	}
}

// usedFiles returns the attachments that remain in the repaired document.
func (a *attachments) usedFiles(doc *document.Document) []File {
	used := map[string]bool{}
	_ = doc.ResolveMedia(func(file string, _ document.Use) (string, error) {
		used[file] = true
		return "", errors.ErrUnsupported // leaves the document unchanged
	})
	return slices.DeleteFunc(a.files, func(f File) bool { return !used[f.Path] })
}

// Upload is the content of a File, ready to be stored as media of a hunt.
type Upload struct {
	Path string
	ID   string // the media id
	Data []byte
}

// Load reads the files into memory, and replaces the paths in the document with media ids. As in a
// hunt file, a file that is shown as an image or played in place loses its metadata. The error is TooLarge if the
// files exceed limit bytes.
func (r *Result) Load(limit int64) (uploads []Upload, _ error) {
	type reference struct {
		path string
		use  document.Use
	}
	files := map[string]File{}
	for _, f := range r.Files {
		files[f.Path] = f
	}
	resolved := map[reference]string{} // a file has another id as a picture, because it loses its metadata
	listed := map[string]bool{}        // the ids in uploads
	left := limit

	// ResolveMedia turns every error into a problem of the document, which is Invalid. failure keeps the kind TooLarge.
	var failure error
	err := r.Document.ResolveMedia(func(name string, use document.Use) (string, error) {
		if id, ok := resolved[reference{name, use}]; ok || failure != nil {
			return id, failure
		}
		f, known := files[name]
		if !known {
			return "", message.Errorf("the file %s is not part of the source", quote(name))
		}

		left -= f.Size
		if left < 0 {
			failure = fsm.Errorf(fsm.TooLarge,
				"the attachments exceed %d MiB; use cairn hunt import, which has no such limit", limit>>20)
			return "", failure
		}
		data, err := f.load(use)
		if err != nil {
			return "", message.Errorf("the file %s cannot be used: %w", quote(f.name), err)
		}

		sum := sha256.Sum256(data)
		id := hex.EncodeToString(sum[:])
		resolved[reference{name, use}] = id
		if !listed[id] {
			listed[id] = true
			uploads = append(uploads, Upload{Path: name, ID: id, Data: data})
		}
		return id, nil
	})
	if failure != nil {
		return nil, failure
	}
	return uploads, err
}

func (f File) load(use document.Use) ([]byte, error) {
	in, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer in.Close()

	// The buffers have their final size, because the largest attachment is a third of a worker's memory.
	content := bytes.NewBuffer(make([]byte, 0, f.Size+bytes.MinRead))
	_, err = content.ReadFrom(io.LimitReader(in, f.Size+1)) // reaching the end verifies an archive's checksum
	data := content.Bytes()
	mediaType := mediafile.Type(data[:min(len(data), mediafile.SniffLen)])
	isRecording := use == document.UseRecording && mediafile.IsRecording(mediaType)
	if err != nil || (use != document.UseImage && !isRecording) {
		return data, err
	}

	var stripped bytes.Buffer
	stripped.Grow(len(data))
	_, err = mediafile.CleanFile(&stripped, io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
	return stripped.Bytes(), err
}
