package document

import (
	"cmp"
	"context"
	"iter"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	gtext "github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"

	"cairn/cluster/hunt/lazyregexp"
)

// MediaRef is a document's reference to an upload.
type MediaRef struct {
	ID   string
	Path string // of the field, as in Problem
	Name string // set for an entry of a clue's files
}

// Media returns the document's references to uploads.
func (d *Document) Media() iter.Seq[MediaRef] {
	var refs []MediaRef
	d.eachFile(func(path, name string, media *string, _ Use) {
		if IsMediaID(*media) {
			refs = append(refs, MediaRef{*media, path, name})
		}
	})
	each(d, "markdown", func(path string, markdown *string) {
		for _, m := range mediaLink.FindAllStringSubmatch(*markdown, -1) {
			refs = append(refs, MediaRef{ID: m[1], Path: path})
		}
	})
	return slices.Values(refs)
}

// ResolveMedia replaces each relative path in files, map, and Markdown links and images with the
// media id that resolve returns for it. Its errors are returned together, as an *Error. Unlike
// other methods, it modifies the document.
func (d *Document) ResolveMedia(resolve func(file string, use Use) (id string, err error)) error {
	var problems Problems
	d.eachFile(func(path, _ string, media *string, use Use) {
		if IsMediaID(*media) {
			return
		}
		if id, err := resolve(*media, use); err != nil {
			problems.add(0, path, "%v", err)
		} else {
			*media = id
		}
	})

	each(d, "markdown", func(path string, markdown *string) {
		*markdown = ReplaceLinks(*markdown, func(file string, use Use) string {
			id, err := resolve(file, use)
			if err != nil {
				problems.add(0, path, "%v", err)
				return ""
			}
			return "media:" + id + playerFragment(file)
		})
	})
	return problems.err()
}

// playerFragment returns the fragment that makes the pages play a file in place, or "" if it is no recording. A media
// id does not show the file's type.
func playerFragment(file string) string {
	switch strings.ToLower(filepath.Ext(file)) {
	case ".mp3", ".m4a", ".oga", ".ogg", ".opus", ".wav", ".flac":
		return "#audio"
	case ".mp4", ".m4v", ".mov", ".webm":
		return "#video"
	}
	return ""
}

// ReplaceShown replaces the id of each upload that is shown as a picture or played in place with the result of
// replace, and stops at the first error. It modifies the document.
func (d *Document) ReplaceShown(ctx context.Context, replace func(id string, use Use) (string, error)) (err error) {
	each(d, "image", func(_ string, media *string) {
		if IsMediaID(*media) && err == nil {
			*media, err = replace(*media, UseImage)
		}
	})

	each(d, "markdown", func(_ string, markdown *string) {
		if ctx.Err() != nil || !mediaLink.MatchString(*markdown) {
			return
		}
		shown := shownIn(*markdown)
		*markdown = mediaLink.ReplaceAllStringFunc(*markdown, func(link string) string {
			id := strings.TrimPrefix(link, "media:")
			if use, isShown := shown[link]; isShown && err == nil {
				id, err = replace(id, use)
			}
			return "media:" + id
		})
	})

	if err != nil {
		return err
	}
	return ctx.Err()
}

var htmlPicture = lazyregexp.New(`(?i:src)\s*=\s*["']?(media:[0-9a-f]{64})`)

// shownIn returns the destinations of a text's images and players, the latter without the fragment that marks them.
func shownIn(markdown string) map[string]Use {
	shown := map[string]Use{}
	for _, l := range LinksIn(markdown) {
		if target, fragment, _ := strings.Cut(l.Destination, "#"); fragment == "audio" || fragment == "video" {
			shown[target] = UseRecording
		} else if l.Use == UseImage {
			shown[l.Destination] = UseImage
		}
	}
	for _, m := range htmlPicture.FindAllStringSubmatch(markdown, -1) {
		shown[m[1]] = UseImage
	}
	return shown
}

// ReplaceLinks replaces each relative path in the links and images of a Markdown text with the
// destination that replace returns for it, unless that is empty.
func ReplaceLinks(markdown string, replace func(file string, use Use) string) string {
	targets := map[string]string{}
	for _, l := range LinksIn(markdown) {
		if l.File == "" {
			continue
		}
		if target := replace(l.File, l.Use); target != "" && (l.Use == UseImage || targets[l.Destination] == "") {
			targets[l.Destination] = target + l.fragment
		}
	}

	return destination.ReplaceAllStringFunc(markdown, func(match string) string {
		m := destination.FindStringSubmatch(match)
		return m[1] + cmp.Or(targets[strings.Trim(m[2], "<>")], m[2])
	})
}

// destination matches what may be the destination of an inline link or of a link reference
// definition. The parser decides which of them are, but does not report their positions.
var destination = lazyregexp.New(`(\][(:]\s*)(<[^<>\n]*>|(?:\\.|[^\s()]|\([^\s()]*\))+)`)

// Link is a link or image in Markdown.
type Link struct {
	Destination string // as written
	Use         Use
	File        string // the decoded path, unless it is a URL or starts with a slash
	fragment    string // empty, or starts with #
}

// LinksIn returns the links and images of a text. It parses CommonMark, so that code which merely looks like a link
// is left alone. It finds nothing in a text that CheckMarkdown rejects.
func LinksIn(markdown string) (links []Link) {
	if !strings.Contains(markdown, "](") && !strings.Contains(markdown, "]:") {
		return nil
	}
	if CheckMarkdown(markdown) != nil {
		return nil
	}

	add := func(destination []byte, use Use) {
		l := Link{Destination: string(destination), Use: use}
		target := string(util.ResolveEntityNames(util.UnescapePunctuations(destination)))
		if u, err := url.Parse(target); err != nil && !strings.Contains(target, ":") { // a bare percent sign
			l.File = target
		} else if err == nil && u.Scheme == "" && u.Host == "" && !strings.HasPrefix(u.Path, "/") {
			l.File = u.Path
			if u.Fragment != "" {
				l.fragment = "#" + u.EscapedFragment()
			}
		}

		if playerFragment(l.File) != "" {
			l.Use = UseRecording // it is no picture, even if it is written like one
		}
		links = append(links, l)
	}

	root := goldmark.DefaultParser().Parse(gtext.NewReader([]byte(markdown)))
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if image, ok := n.(*ast.Image); ok && entering {
			add(image.Destination, UseImage)
		} else if link, ok := n.(*ast.Link); ok && entering {
			add(link.Destination, UseDownload)
		}
		return ast.WalkContinue, nil
	})
	return links
}
