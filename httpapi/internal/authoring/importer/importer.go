// Package importer converts files of other formats to hunt documents.
//
// The formats are lists in plain text, tables as CSV or .xlsx, GPX, KML and KMZ, GeoJSON, IOF XML 3.0
// course data, trees of ctfcli challenge.yml files, and CTFd exports. Each is detected by content.
//
// A package for each kind of input hands its clues to package build:
//
//	                  ┌─ tables ──┐ rows
//	source ─ decode ──┼─ lists ───┴──────┬─ build ─> valid document
//	            │     └─ geodata, ctf ───┘    │
//	            └──────────> notes <──────────┘
//
// Package roster reads tables of teams. Package schema has what the columns of both kinds of table can mean.
//
// An import has four properties, which do not depend on the code of a format:
//
//  1. Nothing is dropped silently. Every source is decoded into a tree that records which nodes
//     were read, and the others are reported by name. Their values are not, as they may be secret.
//  2. The document is valid. The builder passes each clue through the hunt parser, and removes
//     what that rejects, with a note. A clue that is left without an answer is awarded by staff.
//  3. The result depends only on the source and the options. Ids derive from ids and titles, so they
//     survive edits and reordering of the source. Rows with a task are the exception: an update
//     recognizes them by their content; see package pairing.
//  4. Each clue is checked against its source with the matcher that will judge the teams, and is marked if it fails.
//
// An import asks where it does not know. A table whose columns are in doubt has questions in Result.Table,
// which Options.Choices answers. A row that may have been misread gets the field review.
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

	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/ctf"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/geodata"
	"cairn/httpapi/internal/authoring/importer/internal/lists"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// The types of an import, which package build defines for all formats.
type (
	Options = build.Options
	Result  = build.Result
	File    = build.File
)

// The values of Options.Order.
const (
	FixedOrder = build.FixedOrder
	FreeOrder  = build.FreeOrder
)

// Kinds lists the values of rest.ImportRow.Kind.
var Kinds = build.Kinds

// NoteText formats a note on one line.
var NoteText = decode.NoteText

// MaxFile limits the bytes of an attachment.
const MaxFile = build.MaxFile

// MaxEntries limits the files and directories of a tree. Exceeding it is TooLarge.
const MaxEntries = 200_000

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

	b := build.NewBuilder(ctx, nil, o)
	data, err := b.Budget.Read(io.NewSectionReader(r, 0, size))
	if err != nil {
		return nil, err
	}
	return b.Finish(convertFile(b, data, "."))
}

// ReadTree imports a directory: a CTFd export, ctfcli challenges, or one file of another format with
// its pictures. tree must not follow links that leave it; use [os.Root.FS], not [os.DirFS]. It must
// stay open while the result's files are read. The errors are those of Read.
func ReadTree(ctx context.Context, tree fs.FS, o Options) (*Result, error) {
	names, err := listFiles(tree)
	if err != nil {
		return nil, err
	}

	b := build.NewBuilder(ctx, tree, o)
	return b.Finish(convertTree(b, names))
}

// listFiles returns the paths of a tree's files in lexical order, without those of hidden directories.
func listFiles(tree fs.FS) (names []string, _ error) {
	entries := 0
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		entries++
		switch {
		case err != nil:
			return decode.Invalid("the source cannot be read: %v", err)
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
func convertTree(b *build.Builder, names []string) (format string, _ error) {
	challenges := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !build.IsChallengeFile(name) })
	if len(challenges) > 0 {
		return "ctfcli", ctf.ConvertCtfcli(b, challenges)
	}
	i := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix("/"+name, "/db/challenges.json") })
	if i >= 0 {
		return "ctfd", ctf.ConvertCTFd(b, path.Dir(path.Dir(names[i])), names)
	}
	if slices.Contains(names, tables.WorkbookPart) {
		return convertWorkbook(b, b.Attachments.Source)
	}
	if slices.Contains(names, "content.xml") || slices.Contains(names, "xl/workbook.bin") {
		return "", decode.ErrOffice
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
		return "", decode.Invalid("found no challenge.yml, no CTFd export, and no file that ends in %s",
			strings.Join(extensions, ", "))
	}

	b.Attachments.Parsed[main] = true
	data, err := b.ReadFile(main)
	if err != nil {
		return "", err
	}
	format, err = convertFile(b, data, path.Dir(main))

	for _, name := range names {
		if !b.Attachments.Parsed[name] && b.Attachments.Attached[name] == "" {
			b.Notes.Add(decode.Named(name), "the file was not imported, because %s does not refer to it", main)
		}
	}
	return format, err
}

// convertFile detects the format of one file and converts it. dir is its directory in the tree.
func convertFile(b *build.Builder, data []byte, dir string) (format string, _ error) {
	b.Attachments.Dir = dir
	if zipfs.HasSignature(data) { // a workbook that is part of a tree
		archive, err := zipfs.Open(bytes.NewReader(data), int64(len(data)), zipfs.Limits{})
		if err != nil {
			return "", err
		}
		return convertWorkbook(b, archive)
	}
	if bytes.HasPrefix(data, []byte(decode.CompoundFileSignature)) {
		return "", decode.ErrOffice
	}

	text := tables.UnwrapRows(b.DecodeText(data), tables.ClueVocabulary)
	switch start := strings.TrimSpace(text); {
	case strings.HasPrefix(start, "<") && !tables.StartsWithTag.MatchString(start):
		return geodata.ConvertXML(b, text)
	case build.StartsWithRows.MatchString(start):
		return "rows", b.ConvertRows(text)
	case strings.HasPrefix(start, "{"), strings.HasPrefix(start, "[") && strings.HasSuffix(start, "]"):
		return "geojson", geodata.ConvertGeoJSON(b, text)
	case strings.Contains(text, "\nclues:"):
		return "", decode.ErrHunt
	case ctf.LooksLikeChallenge(text):
		return "ctfcli", ctf.ChallengeFile(b, text, "challenge")
	case start == "":
		return "", decode.Invalid("the file is empty")
	case strings.ContainsRune(text, 0):
		return "", decode.Invalid("the file's format is unknown; %s; save a text as UTF-8", decode.SupportedFormats)
	case isDeclaredTable(b, text):
	case lists.IsGIFT(text):
		return "", lists.ErrGIFT
	case isList(text):
		return "text", lists.Convert(b, text)
	}

	t, err := tables.ReadCSV(b.Reader, text, tables.ClueVocabulary)
	if err != nil {
		return "", err
	}
	return convertTable(b, t, "csv")
}

func convertWorkbook(b *build.Builder, parts fs.FS) (format string, _ error) {
	t, err := tables.ReadWorkbook(b.Reader, parts, tables.ClueVocabulary, b.Options.Choices.Sheet)
	if err != nil {
		return "", err
	}
	if pictures, _ := fs.Glob(parts, "xl/media/*"); len(pictures) > 0 {
		b.Notes.Add(decode.WholeSource, "the pictures in the spreadsheet were not imported; add them in the editor")
	}
	return convertTable(b, t, "xlsx")
}

// convertTable converts a table of challenges or of other clues. format is that of its file.
func convertTable(b *build.Builder, t *tables.Table, format string) (string, error) {
	if ctf.IsTable(t.HeaderNames(tables.ClueVocabulary, b.Options.Choices)) {
		return "ctfd", ctf.ConvertTable(b, t)
	}
	return format, tables.Convert(b, t)
}

// isDeclaredTable reports whether the organizer, the file's name or its first lines say that a text is a table.
func isDeclaredTable(b *build.Builder, text string) bool {
	delimiter, known := tables.FindDelimiter(text, tables.ClueVocabulary)
	if lists.HasAnswerLines(text) { // an option such as "A. name, title" is no header
		firstLine, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
		_, known = tables.FindDelimiter(firstLine, tables.ClueVocabulary)
	}

	extension := strings.ToLower(path.Ext(b.Options.Name))
	namedAsTable := delimiter != "" && (extension == ".csv" || extension == ".tsv")
	hasPreamble := tables.ExcelDelimiter.MatchString(text) || tables.AnkiSetting.MatchString(text)
	return len(b.Options.Choices.Columns) > 0 || namedAsTable || hasPreamble || known > 1
}

// isList reports whether a text is a list, and not a table. Two columns without a header are both, and are read as a
// list unless only a spreadsheet would have written them so.
func isList(text string) bool {
	delimiter, known := tables.FindDelimiter(text, tables.ClueVocabulary)

	// A word processor puts a tab after each number.
	var unmarked []string
	for line := range strings.Lines(text[:min(len(text), 8<<10)]) {
		if decode.IsFilled(line) {
			unmarked = append(unmarked, decode.Mask(lists.WithoutMarker(line)))
		}
	}

	switch {
	case lists.HasAnswerLines(text): // they outweigh the commas in questions and options
		return true
	case delimiter == "\t" && tables.WrittenByProgram.MatchString(text):
		return false
	case known == 1: // a single word above single cells is usually the title of a list
		firstLine, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
		namesTitles := len(decode.Words(firstLine)) == 1 && schema.ParseHeader(firstLine).Meaning == schema.Title
		isHeading := !strings.Contains(firstLine, delimiter) && !namesTitles
		return isHeading || (delimiter != "\t" && !divided(unmarked, delimiter))
	case delimiter == "":
		return true
	case delimiter == "\t" && mayBeHeader.MatchString(text):
		return false
	case delimiter == "\t" || delimiter == "|":
		return !slices.ContainsFunc(unmarked, func(line string) bool {
			cells := strings.FieldsFunc(line, func(c rune) bool { return string(c) == delimiter })
			opensQuote := strings.HasPrefix(line, `"`) && strings.Count(line, `"`) == 1
			return len(cells) > 2 || opensQuote
		})
	}
	return !divided(unmarked, delimiter)
}

// mayBeHeader matches a first line with two short cells of words. They may be a clue, or names that are not known.
var mayBeHeader = lazyregexp.New(`^\s*[\pL\pM_ ]{1,25}\t[\pL\pM_ ]{1,25}\r?\n`)

// divided reports whether most lines have a comma or a semicolon between cells. Verses end in one, and sentences have a
// blank after it. The commas within a link to a map, as in "Hall | geo:47.2,8.5", divide nothing.
func divided(lines []string, delimiter string) bool {
	n := 0
	for _, line := range lines {
		line = strings.TrimSuffix(build.Link.ReplaceAllString(line, "link"), delimiter)
		withoutBlank := strings.Count(line, delimiter) > strings.Count(line, delimiter+" ")
		if withoutBlank || strings.Count(line, ";") > 1 || strings.Contains(line, "?"+delimiter) {
			n++
		}
	}
	return 2*n > len(lines)
}
