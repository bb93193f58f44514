package document

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// MaxFiles is the number of files that a clue may offer for download.
const MaxFiles = 100

// maxTileURL is the length limit of a map's tile URL, in bytes.
const maxTileURL = 2000

// File is a download of a clue.
type File struct {
	Name  string // shown to teams, and the name of the downloaded file
	Media string // a media id; in a hunt file also a relative path, see ResolveMedia
}

// Map is the background of a hunt's map. At most one of Tiles, PMTiles and Image is set.
type Map struct {
	Tiles       string    // a URL template with {z}, {x} and {y}
	PMTiles     string    // a PMTiles archive; like File.Media
	Image       string    // a north-up picture that covers Bounds; like File.Media
	Bounds      []float64 // west, south, east and north in degrees, or empty
	Attribution string
}

var (
	mediaID   = regexp.MustCompile(`^[0-9a-f]{64}$`)
	mediaLink = regexp.MustCompile(`media:([0-9a-f]{64})`)
)

// IsMediaID reports whether s is the id of an upload: its SHA-256 in lowercase hex.
func IsMediaID(s string) bool { return mediaID.MatchString(s) }

// file reads a path or {"name","media"}. The name defaults to the last element of the path.
func (r *reader) file(to *File, n *node, at string) {
	if n.kind == textNode {
		to.Media = n.text
	} else {
		r.object(n, at, map[string]field{"name": text(r, &to.Name), "media": text(r, &to.Media)})
	}
	if to.Media != "" && !IsMediaID(to.Media) {
		to.Name = cmp.Or(to.Name, path.Base(to.Media))
	}
}

func (r *reader) background(to **Map) field {
	return func(n *node, path string) {
		m := &Map{}
		*to = m
		r.object(n, path, map[string]field{
			"tiles":       text(r, &m.Tiles),
			"pmtiles":     text(r, &m.PMTiles),
			"image":       text(r, &m.Image),
			"bounds":      list(r, &m.Bounds, r.bound),
			"attribution": text(r, &m.Attribution),
		})
	}
}

func (r *reader) bound(to *float64, n *node, path string) {
	v, err := strconv.ParseFloat(n.text, 64)
	if n.kind != numberNode || err != nil {
		r.problem(n, path, "must be a number of degrees")
	}
	*to = v
}

func (w *writer) file(f *File) {
	w.object(func() {
		w.text("name", f.Name, "")
		w.text("media", f.Media, "")
	})
}

func (w *writer) background(m *Map) {
	if m == nil {
		return
	}
	w.name("map")
	w.object(func() {
		w.text("tiles", m.Tiles, "")
		w.text("pmtiles", m.PMTiles, "")
		w.text("image", m.Image, "")
		elements(w, "bounds", m.Bounds, func(v *float64) { w.b = strconv.AppendFloat(w.b, *v, 'f', -1, 64) })
		w.text("attribution", m.Attribution, "")
	})
}

func (v *validator) files(path string, files []File) {
	if !v.counted(path, len(files), MaxFiles) {
		return
	}
	for i, f := range files {
		name := under(at(path, i), "name")
		switch {
		case f.Media == "":
			v.problem(under(at(path, i), "media"), "is missing; give the id of an upload, or a path in a hunt file")
		case f.Name == "":
			v.problem(name, "is missing; give the name under which teams download the file")
		case strings.ContainsAny(f.Name, `/\`):
			v.problem(name, "must be a file name without a directory")
		default:
			v.name(name, f.Name)
		}
	}
}

func (v *validator) background(m *Map) {
	if m == nil {
		return
	}
	if m.Tiles != "" && m.PMTiles+m.Image != "" || m.PMTiles != "" && m.Image != "" {
		v.problem("map", "must have only one of tiles, pmtiles and image")
	}
	if m.Tiles != "" && !validTileURL(m.Tiles) {
		v.problem("map.tiles",
			"must be an http or https URL with {z}, {x} and {y} after the host, as in https://tiles.example.org/{z}/{x}/{y}.png")
	}
	switch b := m.Bounds; {
	case b == nil && m.Image != "":
		v.problem("map.bounds", "is missing; an image needs the degrees of its edges: [west, south, east, north]")
	case b == nil:
	case len(b) != 4 || !(-180 <= b[0] && b[0] < b[2] && b[2] <= 180 && -90 <= b[1] && b[1] < b[3] && b[3] <= 90):
		v.problem("map.bounds", "must be [west, south, east, north] in degrees, with west < east and south < north")
	}
	v.name("map.attribution", m.Attribution)
}

// tileHost matches the hosts that can be named in a Content-Security-Policy.
var tileHost = regexp.MustCompile(`^[A-Za-z0-9.-]+(:\d+)?$`)

func validTileURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && len(s) <= maxTileURL && (u.Scheme == "https" || u.Scheme == "http") && u.User == nil &&
		tileHost.MatchString(u.Host) &&
		strings.Contains(s, "{z}") && strings.Contains(s, "{x}") && strings.Contains(s, "{y}")
}

// Use is the way in which a document refers to a file.
type Use uint8

const (
	UseDownload Use = iota // an entry of files, or a Markdown link
	UseImage               // a Markdown image, or the map's image
	UsePMTiles             // the map's archive
)

// eachFile calls f for the fields that hold a media id or a path, unless they are empty.
func (d *Document) eachFile(f func(path, name string, media *string, use Use)) {
	if m := d.Map; m != nil && m.PMTiles != "" {
		f("map.pmtiles", "", &m.PMTiles, UsePMTiles)
	} else if m != nil && m.Image != "" {
		f("map.image", "", &m.Image, UseImage)
	}
	for i := range d.Clues {
		for j := range d.Clues[i].Files {
			file := &d.Clues[i].Files[j]
			f(at(under(at("clues", i), "files"), j), file.Name, &file.Media, UseDownload)
		}
	}
}

// requireUploaded rejects paths, which only the author's machine can resolve.
func (d *Document) requireUploaded() error {
	var p Problems
	d.eachFile(func(path, _ string, media *string, _ Use) {
		if !IsMediaID(*media) {
			p.add(0, path, "%s is not the id of an upload; upload the file first, or let cairn hunt create do it",
				quote(*media))
		}
	})
	return p.err()
}
