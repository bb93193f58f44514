// Package importer converts files of other formats to hunt documents.
//
// The formats are lists in plain text, tables as CSV or .xlsx, GPX, KML and KMZ, GeoJSON, IOF XML 3.0
// course data, trees of ctfcli challenge.yml files, and CTFd exports. Each is detected by content.
//
//	source ── decode ──> node tree ── format ──> builder ── repair ──> valid document
//	                         └── unread nodes ──> notes <──────┘
//
// An import has three properties, which do not depend on the code of a format:
//
//  1. Nothing is dropped silently. Every source is decoded into a tree that records which nodes
//     were read, and the others are reported by name. Their values are not, as they may be secret.
//  2. The document is valid. The builder passes each clue through the hunt parser, and removes
//     what that rejects, with a note. A clue that is left without an answer is awarded by staff.
//  3. The result depends only on the source and the options. Ids derive from ids and titles, so they
//     survive edits and reordering of the source. Rows with a task are the exception: an update
//     recognizes them by their content; see package pairing.
//
// Lists and tables consist of rows, which share one way to a clue (rows.go) and the settings for what
// is being made (making.go). Whatever was guessed about a row is in its clue's field review.
package importer

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/merge"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
)

// Limits of a source. Exceeding one is TooLarge. An archive also has the default zipfs.Limits.
const (
	MaxText    = 32 << 20  // bytes of all files that are parsed
	MaxNodes   = 1_000_000 // elements, attributes, values and cells in them
	MaxDepth   = 64        // of their nesting
	MaxEntries = 200_000   // files and directories of a tree
)

// Options are the settings of an import.
type Options struct {
	// Name is the source's file name. It names the hunt if the content has no title.
	Name string
	// Course selects one course of IOF course data by name. Empty selects all.
	Course string
	// Columns overrides the meanings of a table's columns, by their letters; see ParseColumns.
	Columns map[string]Meaning
	// ForMerge means that the result goes to Result.MergeInto, so the hunt has its order and its settings already.
	ForMerge bool

	// The remaining options apply only to lists and tables.

	// Making is Riddles, Quiz, Photos or Walk. If it is empty, it is decided from the rows.
	Making string
	// Order is FixedOrder or FreeOrder. The default depends on Making, but is fixed for rows with time limits.
	Order string
	// Language is the code of the answers' language. If it is empty, it is decided from the rows.
	Language string
	// Young accepts an answer with a typo, instead of asking for its correction.
	Young bool
	// Kind is one of Kinds. Unless it is empty, it replaces the kind of every row.
	Kind string
	// Points replace the points of every row, unless they are 0.
	Points int
}

// Result is an imported hunt.
type Result struct {
	Format   string             // text, rows, gpx, kml, geojson, iof, csv, xlsx, ctfcli or ctfd
	Document *document.Document // valid; it refers to Files by their Path
	Files    []File
	Notes    []Note
	Courses  []string // the choices for Options.Course, if there are several
	Columns  []Column // of a table, except those that are empty

	// Lists and tables also have these.
	Making string
	Title  string // the heading of a list
	Intro  string // the plain text above its first row
	Rows   []Row  // one for each clue

	origins []merge.Origin
}

// MergeInto is merge.Into for a result with Options.ForMerge, whose document names its files by their media ids.
func (r *Result) MergeInto(ctx context.Context, stored []byte, answers merge.Answers) (*merge.Result, error) {
	source := merge.Source{
		Document:  r.Document,
		Origins:   r.origins,
		Unordered: r.Format == "ctfcli" || r.Format == "ctfd",
	}
	merged, err := merge.Into(ctx, stored, source, answers)
	if err != nil {
		return nil, err
	}
	for i := range r.Rows {
		r.Rows[i].Clue = merged.IDs[i]
	}
	return merged, nil
}

// Read imports a file or a zip archive. A file that is not an archive brings no other files with
// it. The error is Invalid if the format is unknown or the source yields no clue, or TooLarge.
func Read(ctx context.Context, r io.ReaderAt, size int64, o Options) (*Result, error) {
	head := make([]byte, 4)
	if n, _ := r.ReadAt(head, 0); zipfs.HasSignature(head[:n]) { // the reads below report any error
		archive, err := zipfs.Open(r, size, zipfs.Limits{})
		if err != nil {
			return nil, err
		}
		return ReadTree(ctx, archive, o)
	}

	b := newBuilder(ctx, nil, o)
	data, err := b.budget.read(io.NewSectionReader(r, 0, size))
	if err != nil {
		return nil, err
	}
	return b.finish(b.convertFile(data, "."))
}

// ReadTree imports a directory: a CTFd export, ctfcli challenges, or one file of another format with
// its pictures. tree must not follow links that leave it; use [os.Root.FS], not [os.DirFS]. It must
// stay open while the result's files are read. The errors are those of Read.
func ReadTree(ctx context.Context, tree fs.FS, o Options) (*Result, error) {
	names, err := listFiles(tree)
	if err != nil {
		return nil, err
	}

	b := newBuilder(ctx, tree, o)
	return b.finish(b.convertTree(names))
}

// listFiles returns the paths of a tree's files in lexical order, without those of hidden directories.
func listFiles(tree fs.FS) (names []string, _ error) {
	entries := 0
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		entries++
		switch {
		case err != nil:
			return invalid("the source cannot be read: %v", err)
		case entries > MaxEntries:
			return fsm.Errorf(fsm.TooLarge, "the directory has more than %d entries", MaxEntries)
		case !d.IsDir():
			names = append(names, name)
		case name != "." && strings.HasPrefix(d.Name(), "."), d.Name() == "__MACOSX", d.Name() == "node_modules":
			return fs.SkipDir
		}
		return nil
	})
	return names, err
}

// extensions are those of the files that may be the main file of a tree, in order of preference.
var extensions = []string{".kml", ".gpx", ".geojson", ".csv", ".tsv", ".xlsx", ".xml", ".json", ".txt"}

// convertTree detects the format of a tree and converts it.
func (b *builder) convertTree(names []string) (format string, _ error) {
	challenges := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isChallengeFile(name) })
	if len(challenges) > 0 {
		return "ctfcli", b.convertCtfcli(challenges)
	}
	i := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix("/"+name, "/db/challenges.json") })
	if i >= 0 {
		return "ctfd", ctfdReader{b}.read(path.Dir(path.Dir(names[i])), names)
	}
	if slices.Contains(names, workbookPart) {
		return "xlsx", b.convertWorkbook(b.attachments.source)
	}
	if slices.Contains(names, "content.xml") || slices.Contains(names, "xl/workbook.bin") {
		return "", errOffice
	}

	// Otherwise one file is the source, and the others are its attachments. An unknown extension has the index -1,
	// which as a uint sorts last.
	preference := func(name string) uint { return uint(slices.Index(extensions, strings.ToLower(path.Ext(name)))) }
	var main string
	if len(names) > 0 { // the shortest name is a KMZ's doc.kml, or a pocket query's file of caches
		main = slices.MinFunc(names, func(x, y string) int {
			return cmp.Or(cmp.Compare(preference(x), preference(y)), len(x)-len(y))
		})
	}
	if preference(main) >= uint(len(extensions)) {
		return "", invalid("found no challenge.yml, no CTFd export, and no file that ends in %s",
			strings.Join(extensions, ", "))
	}

	b.attachments.parsed[main] = true
	data, err := b.readFile(main)
	if err != nil {
		return "", err
	}
	format, err = b.convertFile(data, path.Dir(main))

	for _, name := range names {
		if !b.attachments.parsed[name] && b.attachments.attached[name] == "" {
			b.notes.add(named(name), "the file was not imported, because %s does not refer to it", main)
		}
	}
	return format, err
}

// convertFile detects the format of one file and converts it. dir is its directory in the tree.
func (b *builder) convertFile(data []byte, dir string) (format string, _ error) {
	b.attachments.dir = dir
	if zipfs.HasSignature(data) { // a workbook that is part of a tree
		archive, err := zipfs.Open(bytes.NewReader(data), int64(len(data)), zipfs.Limits{})
		if err != nil {
			return "", err
		}
		return "xlsx", b.convertWorkbook(archive)
	}
	if bytes.HasPrefix(data, []byte(compoundFileSignature)) {
		return "", errOffice
	}

	text := unwrapRows(b.decodeText(data), clueVocabulary)
	switch start := strings.TrimSpace(text); {
	case strings.HasPrefix(start, "<") && !startsWithTag.MatchString(start):
		return b.convertXML(text)
	case startsWithRows.MatchString(start):
		return "rows", b.convertRows(text)
	case strings.HasPrefix(start, "{"), strings.HasPrefix(start, "[") && strings.HasSuffix(start, "]"):
		return "geojson", b.convertGeoJSON(text)
	case strings.Contains(text, "\nclues:"):
		return "", errHunt
	case looksLikeChallenge(text):
		return "ctfcli", b.challengeFile(text, "challenge")
	case start == "":
		return "", invalid("the file is empty")
	case strings.ContainsRune(text, 0):
		return "", invalid("the file's format is unknown; %s", supported)
	case b.isList(text):
		return "text", b.convertList(text)
	}
	return "csv", b.convertCSV(text)
}

var errHunt = invalid("the file is a hunt already, and needs no import")

// compoundFileSignature starts an .xls file, and an .xlsx file that has a password ([MS-CFB], section 2.2).
const compoundFileSignature = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"

var errOffice = invalid("the file is an office document that cannot be read; " +
	"save it as CSV or as .xlsx without a password, and import that")

const supported = "the formats are GPX, KML, KMZ, GeoJSON, IOF XML 3.0 course data, CSV, .xlsx, " +
	"ctfcli challenges and CTFd exports"

func (b *builder) convertXML(text string) (format string, _ error) {
	root, err := b.decodeXML(text)
	if err != nil {
		return "", err
	}
	defer b.notes.unread(root, wholeSource)
	root.ignore("version", "creator")

	switch root.name {
	case "gpx":
		gpxReader{b}.read(root)
		return "gpx", nil
	case "kml":
		return "kml", kmlReader{b}.read(root, "")
	case "Document", "Folder", "Placemark":
		return "kml", kmlReader{b}.read(&node{children: []*node{root}}, "")
	case "CourseData":
		return "iof", iofReader{b}.read(root)
	}
	return "", invalid("the file is XML with the root element %s; %s", quote(root.name), supported)
}

func invalid(format string, args ...any) error { return fsm.Errorf(fsm.Invalid, format, args...) }
