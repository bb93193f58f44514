package build

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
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

// Attachments are the files that an import takes from its source.
type Attachments struct {
	Source   fs.FS             // nil if the source is a single file
	Dir      string            // of source: the directory that the current file's paths are relative to
	Parsed   map[string]bool   // of source: the main file, if there is one, and the layers that it links to
	Attached map[string]string // the Path of each name in source
	paths    IDs
	files    []File
	bytes    int64
}

// Stat returns the size of a regular file of the source. Its errors continue a sentence about the file.
func (a *Attachments) Stat(name string) (int64, error) {
	if a.Source == nil {
		return 0, errors.New("is not part of the source; import the directory or a zip archive that contains it")
	}
	if !fs.ValidPath(name) {
		return 0, errors.New("is outside the source")
	}
	switch info, err := fs.Stat(a.Source, name); { // before Open, which would block on a named pipe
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

// ReadFile returns a file that is to be parsed.
func (b *Builder) ReadFile(name string) ([]byte, error) {
	if _, err := b.Attachments.Stat(name); err != nil {
		return nil, decode.Invalid("%s %v", name, err)
	}
	f, err := b.Attachments.Source.Open(name)
	if err != nil {
		return nil, decode.AsInvalid(err)
	}
	defer f.Close()
	return b.Budget.Read(f)
}

// Resolve returns the name in the source of a relative path, or an invalid name for an absolute one.
func (a *Attachments) Resolve(file string) string {
	file = strings.ReplaceAll(file, `\`, "/")
	if path.IsAbs(file) {
		return file
	}
	return path.Join(a.Dir, file)
}

var unsafeInName = lazyregexp.New(`^[.-]+|[^\pL\pN._+-]+|\.+$`)

// Attach takes a file from the source for the clue with the given id, and returns its Path.
func (a *Attachments) Attach(clueID fsm.ClueID, file string, use document.Use) (string, error) {
	name := a.Resolve(file)
	size, err := a.Stat(name)
	switch {
	case err != nil:
		return "", err
	case size == 0:
		return "", errors.New("is empty")
	case use == document.UseImage && !a.isPicture(name):
		return "", errors.New("is not a JPEG, PNG, WebP, GIF or SVG picture")
	case a.Parsed[name] || IsChallengeFile(name):
		return "", errors.New("is a source of the import, which has answers")
	case a.Attached[name] != "":
		return a.Attached[name], nil
	case size > MaxFile || a.bytes+size > MaxFileBytes || len(a.files) == MaxFiles:
		return "", message.Errorf("exceeds the limits of %d MiB per file, and %d files with %d GiB per hunt",
			MaxFile>>20, MaxFiles, MaxFileBytes>>30)
	}

	a.bytes += size // a rejected file counts too, because it has been read
	if err := secrets.CheckFile(a.Source, name); err != nil {
		return "", err
	}

	base := unsafeInName.ReplaceAllString(decode.Truncate(path.Base(name), 60), "_")
	ext := path.Ext(base)
	to := a.paths.Unique(path.Join("files", string(clueID), strings.TrimSuffix(base, ext)), ext)
	a.Attached[name] = to
	a.files = append(a.files, File{Path: to, Size: size, tree: a.Source, name: name})
	return to, nil
}

func (a *Attachments) isPicture(name string) bool {
	f, err := a.Source.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, mediafile.SniffLen)) // a short read has no picture's type
	return mediafile.CanClean(mediafile.Type(head))
}

// AddDownload adds a file of the source to a clue's files. A web address becomes a link in its prompt.
func (b *Builder) AddDownload(c *Clue, file string) {
	if IsWebAddress(file) {
		c.Prompt = Paragraphs(c.Prompt, MarkdownLink(path.Base(file), file))
	} else if to, err := b.Attachments.Attach(c.ID, file, document.UseDownload); err != nil {
		b.Notes.Add(fileOf(c.Item, file), "the file %v", err)
	} else {
		c.Files = append(c.Files, document.File{Name: path.Base(b.Attachments.Resolve(file)), Media: to})
	}
}

// fileOf names a file of an item in a note.
func fileOf(item decode.ItemName, file string) decode.ItemName {
	name := decode.Named(decode.OneLine("(" + decode.Truncate(path.Base(file), 50) + ")"))
	if item == decode.WholeSource {
		return name
	}
	return message.New("%s %s", decode.Shorten(item, 40), name)
}

// IsWebAddress reports whether a text is an http or https URL.
func IsWebAddress(s string) bool {
	return strings.HasPrefix(s, "https://") || strings.HasPrefix(s, "http://")
}

var remotePicture = lazyregexp.New(`(?i)(?:!\[[^\]\n]*\]\(<?|<img\s[^>]*src=["']?)(?:https?:)?//`)

// LinkFiles attaches the files that a Markdown text refers to. A reference to an unusable file gets
// a leading slash, which makes it plain text for players, and keeps the document valid.
func (b *Builder) LinkFiles(item decode.ItemName, clueID fsm.ClueID, markdown string) string {
	if remotePicture.MatchString(markdown) {
		b.Notes.Add(item,
			"pictures from other sites appear as links; download them and add them to the hunt to show them")
	}
	if b.Ctx.Err() != nil {
		return ""
	}

	return document.ReplaceLinks(b.cutMarkdown(item, markdown), func(file string, use document.Use) string {
		if strings.HasPrefix(file, "www.") {
			return "https://" + unsafeInLink.Replace(file)
		}
		to, err := b.Attachments.Attach(clueID, file, use)
		if err != nil {
			b.Notes.Add(fileOf(item, file), "the linked file %v", err)
			return "/" + unsafeInLink.Replace(file)
		}
		return to
	})
}

// LinkClue applies LinkFiles to the texts of a clue.
func (b *Builder) LinkClue(c *Clue) {
	c.Prompt = b.LinkFiles(c.Item, c.ID, c.Prompt)
	for i := range c.Hints {
		c.Hints[i].Text = b.LinkFiles(c.Item, c.ID, c.Hints[i].Text)
	}
}

// usedFiles returns the attachments that remain in the repaired document.
func (a *Attachments) usedFiles(doc *document.Document) []File {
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

// CleanFilesLike keeps the metadata of downloads if the stored hunt does into which the source is merged. They then get
// the same ids as in an earlier import.
func (r *Result) CleanFilesLike(stored []byte) error {
	hunt, err := document.ParseStored(stored)
	if err == nil && !hunt.CleansDownloads {
		r.Document.CleansDownloads = false
	}
	return err
}

// Load reads the files into memory, and replaces the paths in the document with media ids. Pictures and recordings lose
// their metadata as in a hunt file. The error is TooLarge if the files exceed limit bytes.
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
			return "", message.Errorf("the file %s is not part of the source", decode.Quote(name))
		}

		left -= f.Size
		if left < 0 {
			failure = fsm.Errorf(fsm.TooLarge,
				"the attachments exceed %d MiB; use cairn hunt import, which has no such limit", limit>>20)
			return "", failure
		}
		data, err := f.load(use, r.Document.CleansDownloads)
		if err != nil {
			return "", message.Errorf("the file %s cannot be used: %w", decode.Quote(f.name), err)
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

func (f File) load(use document.Use, cleansDownloads bool) ([]byte, error) {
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
	file := io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
	clean := use == document.UseImage || isRecording
	if err == nil && !clean && cleansDownloads {
		clean, err = mediafile.MustClean(file)
	}
	if err != nil || !clean {
		return data, err
	}

	var stripped bytes.Buffer
	stripped.Grow(len(data))
	_, err = mediafile.CleanFile(&stripped, file)
	return stripped.Bytes(), err
}

// IsChallengeFile reports whether a path names a ctfcli challenge, which has its flags.
func IsChallengeFile(name string) bool {
	return path.Base(name) == "challenge.yml" || path.Base(name) == "challenge.yaml"
}
