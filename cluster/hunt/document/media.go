package document

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/lazyregexp"
)

// File is a download of a clue.
type File struct {
	// The name to save it under.
	Name string `field:"name" max:"-"`
	// A relative path, or the id of an upload.
	Media string `field:"media,required" max:"-" missing:"is missing; give the id of an upload, or a path in a hunt file"`
}

// These formats hold a media id, or in a hunt file a relative path; see ResolveMedia.
func init() {
	define(format[string]{name: "image"})
	define(format[string]{name: "pmtiles"})
	define(format[string]{name: "page"})
	define(format[File]{
		name:   "file",
		read:   readFile,
		write:  writeFile,
		check:  checkFile,
		schema: "anyOf: [{type: string, description: A relative path.}]",
	})
}

// keepsMetadata is the setting of a document that writes keep_metadata: true.
var keepsMetadata = setting{path: "keep_metadata"}

// KeepMetadata writes keep_metadata: true. It must be called before the document is shared between goroutines.
func (d *Document) KeepMetadata() {
	d.CleansDownloads = false
	if !d.WantsMetadata() {
		d.settings = append(d.settings, keepsMetadata)
	}
}

// WantsMetadata reports whether the author has asked to keep the metadata of downloads. An older hunt keeps it unasked.
func (d *Document) WantsMetadata() bool { return slices.Contains(d.settings, keepsMetadata) }

var mediaLink = lazyregexp.New(`media:([0-9a-f]{64})`)

// IsMediaID reports whether s is the id of an upload: its SHA-256 in lowercase hex.
func IsMediaID(s string) bool { return input.IsMediaID(s) }

// defaultName returns the last element of the file's path, or "" if it has none.
func (f *File) defaultName() string {
	if f.Media == "" || IsMediaID(f.Media) {
		return ""
	}
	return path.Base(f.Media)
}

func readFile(in inputValue, f *File) {
	if in.kind == textNode {
		f.Media = in.text
	} else {
		in.object(f)
	}
	f.Name = cmp.Or(f.Name, f.defaultName())
}

func writeFile(w *writer, f *File) node {
	if w.short && f.Name == f.defaultName() {
		return textOf(f.Media)
	}
	return w.object(f)
}

func checkFile(v *validator, path string, f *File) {
	name := under(path, "name")
	switch problem := input.LineProblem(f.Name, 0, MaxNameChars, ""); {
	case f.Media == "":
	case f.Name == "":
		v.problem(name, "is missing; give the name under which teams download the file")
	case strings.ContainsAny(f.Name, `/\`):
		v.problem(name, "must be a file name without a directory")
	case problem.Text != "":
		v.problem(name, "%s", problem)
	}
}

// Use is the way in which a document refers to a file.
type Use uint8

const (
	UseDownload  Use = iota // an entry of files, or a Markdown link
	UseImage                // a Markdown image, or a field such as the map's image
	UsePMTiles              // the map's archive
	UsePage                 // an interactive clue's directory; see zipfs.LoadBundle
	UseRecording            // a Markdown link or image that plays in place
)

// eachFile calls f for the fields that hold a media id or a path, unless they are empty.
func (d *Document) eachFile(f func(path, name string, media *string, use Use)) {
	each(d, "pmtiles", func(path string, media *string) { f(path, "", media, UsePMTiles) })
	each(d, "page", func(path string, media *string) { f(path, "", media, UsePage) })
	each(d, "image", func(path string, media *string) { f(path, "", media, UseImage) })
	each(d, "file", func(path string, file *File) { f(path, file.Name, &file.Media, UseDownload) })
}

// requireUploaded rejects paths, which only the author's machine can resolve.
func (d *Document) requireUploaded() error {
	var p Problems
	d.eachFile(func(path, _ string, media *string, _ Use) {
		if !IsMediaID(*media) {
			p.add(0, path, "%s is not the id of an upload; upload the file first, or let cairn hunt create do it",
				display.Quote(*media))
		}
	})
	return p.err()
}
