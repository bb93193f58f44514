package rest

import (
	"encoding/json"
	"io"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Endpoints for other formats.
var (
	ImportHunt = declare[ImportHuntParams, *io.SectionReader, Import](Operation{
		ID: "importHunt", Method: "POST", Path: "/v1/imports", Access: permission.Create,
		Summary: "Convert a list, a table or a file of another format to a hunt",
		Doc: "The body is a list in plain text, a GPX, KML, KMZ, GeoJSON, IOF XML 3.0, CSV or .xlsx file, a zip " +
			"archive of ctfcli `challenge.yml` files, or a CTFd export, of at most 64 MiB, with at most 64 MiB of " +
			"attachments. A zip archive may also hold one of the other formats with its pictures. Nothing is " +
			"stored: check the notes, the `rows` and a table's `columns`, create the hunt from `document`, and " +
			"upload `files`. To correct rows, or to enter them by hand, send the JSON object `{\"rows\": [...]}` " +
			"as the body, with rows in the form of the response. It may have no rows, and may repeat the `title` " +
			"and the `intro` of an earlier response.",
		Errors:     []fsm.Kind{fsm.Invalid, fsm.TooLarge},
		Idempotent: true,
		Sample:     "title,lat,lon,points\nThe Tower,47.3717,8.5423,30",
	})
)

// ImportHuntParams are the parameters of ImportHunt.
type ImportHuntParams struct {
	// Name of the file, from which the hunt gets its id if the content has no title. The format is detected
	// from the content.
	Name string `query:"name"`
	// Import only the course with this name from IOF course data.
	Course string `query:"course"`
	// The meanings of a table's columns, by their letters, as in `A=prompt,C=answer`. Other columns keep the meaning of
	// a known header, or are left out.
	Columns string `query:"columns"`
	// The name of the sheet of a workbook. The default is the first with known headers, or else the longest.
	Sheet string `query:"sheet"`
	// The number of the row that names the columns, or 0 if there is no such row. By default it is the first row with
	// known names.
	HeaderRow string `query:"header_row"`
	// The numbers of up to 1,000 rows that are left out, separated by commas.
	Skip string `query:"skip"`
	// What divides the answers or the options in one cell, such as a comma, or none. By default a semicolon divides
	// answers, except in brackets. So do a bar and a line break, but they mark the row.
	Separator string `query:"separator"`
	// The hunt's occasion, which selects its defaults: party, lesson, photos or walk.
	Occasion string `query:"occasion"`
	// What is being made from a list or a table: riddles (with hiding places), quiz, photos or walk. It decides what a
	// row without an answer becomes. By default it follows from the occasion, or else from the content.
	Making string `query:"making"`
	// With fixed, the rows open one after another, and with free all at once. Rows with time limits have a fixed order
	// by default, except in a lesson. Otherwise the occasion decides. Without one, riddles and a walk have a fixed
	// order, unless they come from a table and making is absent.
	Order string `query:"order"`
	// The code of the language in which the answers are written, such as de. By default it is decided from the
	// content.
	Language string `query:"language"`
	// The players are young children, so an answer with a typo is accepted. Otherwise they are asked to correct it.
	Young bool `query:"young"`
	// The kind of all rows, in place of their own; see ImportRow.
	Kind string `query:"kind"`
	// The points of all rows, in place of their own.
	Points int `query:"points" max:"1000000"`
	// The points of a row that states none. The default is 10, 0 at a party, or 1 in a quiz whose other rows state
	// fewer than 10.
	DefaultPoints int `query:"default_points" max:"1000000"`
	// The id of a hunt into which the source is merged, which needs the permission to edit that hunt. The response's
	// document is then that hunt with only the fields changed that the source has, so occasion, order, language and
	// young do not apply. Read the hunt's ETag first, answer the `questions`, upload `files`, and replace the hunt with
	// `document`.
	Hunt fsm.HuntID `query:"hunt"`
	// With hunt, the questions to which the answer is yes: their ids or whole kinds, separated by commas. An id takes
	// precedence over its kind.
	Yes string `query:"yes"`
	// Likewise for no.
	No string `query:"no"`
}

// Import is a hunt that was converted from another format. Nothing has been stored.
type Import struct {
	// Format is the format of the source: text, rows, gpx, kml, geojson, iof, csv, xlsx, ctfcli or ctfd.
	Format string `json:"format"`
	// Making is what a list or a table was made into: riddles, quiz, photos or walk.
	Making string `json:"making,omitempty"`
	// Title is the heading of a list, if it has one.
	Title string `json:"title,omitempty"`
	// Intro is the plain text above the first row of a list.
	Intro string `json:"intro,omitempty"`
	// Rows say what each row of a list or a table became, in the order of the source.
	Rows []ImportRow `json:"rows,omitempty"`
	// Lines say what each line of a list was read as, if Format is text. There is one for each line of the source, in
	// order, including blank lines. The break at the end of the last line begins no further line.
	Lines []ImportLine `json:"lines,omitempty"`
	// Document is a valid hunt document. It refers to Files by their media ids.
	Document json.RawMessage `json:"document" schema:"HuntDocument"`
	// YAML is the same document as a hunt file.
	YAML string `json:"yaml"`
	// Files are the attachments and pictures of the source. Upload each as media of the hunt
	// before saving a version of the document that refers to it.
	Files []ImportFile `json:"files,omitempty"`
	// Courses are the names of all courses, if the source is IOF course data with more than one.
	// To import only one, repeat the request with it as the parameter course.
	Courses []string `json:"courses,omitempty"`
	// Columns say what each column of a table became, unless it is empty. To change that, repeat the request with the
	// parameter columns.
	Columns []ImportColumn `json:"columns,omitempty"`
	// Table has the start of a table, and what must be chosen before the result can be used.
	Table *ImportTable `json:"table,omitempty"`
	// Notes list everything that was left out or changed, and what should be checked.
	Notes []ImportNote `json:"notes"`
	// Changes list how Document differs from the parameter hunt.
	Changes []ImportChange `json:"changes,omitempty"`
	// Questions are the organizer's decisions about that hunt. To answer them, repeat the request with the parameters
	// yes and no. In Document, a question without an answer counts as denied.
	Questions []ImportQuestion `json:"questions,omitempty"`
}

// ImportLine says what a line of a list was read as.
type ImportLine struct {
	// Role says where the line's text is now. A task, option, answer, explanation, hint, points or place is in Row. A
	// heading is the hunt's title, or stands above a round or a key. An intro is in the hunt's introduction. A line
	// that is read as nothing is in no row: it is blank, a rule or room to write in, or was left out.
	Role string `json:"role" enum:"task,option,answer,explanation,hint,points,place,heading,intro,nothing"`
	// Row is the position of the line's row in Rows, from 1. It is absent if the line belongs to no row. For a line
	// that belongs to several rows, such as a whole key, it is the first for which it has its Role.
	Row int `json:"row,omitempty"`
	// Also lists what else was taken from the line, in the words of Role. For example, a task may be followed by its
	// options and its answer, and an option that is marked as right is also the answer.
	Also []string `json:"also,omitempty"`
}

// ImportChange is a change that an import makes to an existing hunt.
type ImportChange struct {
	// Kind says what happens to the clue. A restored clue was deleted earlier, and teams keep their solves of it.
	Kind string `json:"kind" enum:"added,restored,changed,removed,reordered"`
	// Clue is absent for a setting of the hunt, and for the order of its clues.
	Clue fsm.ClueID `json:"clue,omitempty"`
	// Title is the clue's title, or the first words of its task.
	Title string `json:"title,omitempty"`
	// Field is the name of the changed field in the hunt file.
	Field string `json:"field,omitempty"`
	// Before is an excerpt of its value for display, of about 200 characters at most.
	Before string `json:"before,omitempty"`
	// After is the same for its new value.
	After string `json:"after,omitempty"`
}

// ImportQuestion is a decision about a clue of an existing hunt.
type ImportQuestion struct {
	// ID names the question in the parameters yes and no.
	ID string `json:"id"`
	// Kind is the question. same: is the row After a correction of the clue Before, whose solves teams then keep?
	// remove: should the clue be removed, because the source lacks it? clear: should the value Before be removed from
	// the clue's Field, because the source lacks it? reworded: is the right option After the option Before in other
	// words, so that teams keep their choice?
	Kind string `json:"kind" enum:"same,reworded,remove,clear"`
	// Clue is the id of the clue in the hunt.
	Clue fsm.ClueID `json:"clue"`
	// Title is the clue's title, or the first words of its task.
	Title string `json:"title"`
	// Field is the name of a field in the hunt file.
	Field string `json:"field,omitempty"`
	// Before is what the hunt has, for display.
	Before string `json:"before,omitempty"`
	// After is what the source has, for display.
	After string `json:"after,omitempty"`
	// Answer is what the request has answered, if anything.
	Answer string `json:"answer,omitempty" enum:"yes,no"`
}

// ImportRow is a row of a list or a table, and the clue that it became.
//
// Rows can be sent back with corrections, and all of their fields are then optional. Rows that have neither a task nor
// an answer are left out. The files of an archive are not part of its rows, so correct such a hunt in its document.
type ImportRow struct {
	// Line is where the row begins in the source, from 1.
	Line int `json:"line,omitempty"`
	// Clue is the id of the row's clue. A row that is sent with an id keeps it.
	Clue fsm.ClueID `json:"clue,omitempty"`
	// Kind is how teams solve the clue: text, number, choice, checkbox (all right options), code (scan a sheet), geo
	// (reach a place), photo, open (a judge reads the answer), continue (only read) or staff. Send a row without it to
	// have it decided from the answers, the options and the parameter making.
	Kind string `json:"kind,omitempty"`
	// Task is plain text, and may have several lines.
	Task string `json:"task"`
	// Answers are the accepted answers, the texts of the right options, or a position or a link to a map. In a row
	// that is sent without options, a semicolon also separates answers.
	Answers []string `json:"answers,omitempty"`
	// Options are the texts of all options of a choice.
	Options []string `json:"options,omitempty"`
	// Points are the clue's points. Send a row without them for the default.
	Points *int64 `json:"points,omitempty"`
	// Other is the rest of the row, by the meanings of ImportColumn, such as hint or round. Send it back unchanged.
	Other map[string][]string `json:"other,omitempty"`
	// Review is the clue's field review: why the organizer must look at the row. A row that is sent with it keeps it.
	// Remove it from a row that was corrected, which is then checked again. Three values are more exact than
	// those of the clue: no_key (a choice has no right option), bad_options (a choice has one option, or equal ones)
	// and several_parts (the task asks for several things, but each answer counts on its own).
	Review string `json:"review,omitempty"`
	// Checked is sent for a row that the organizer has confirmed as it is. Only no_key and bad_options remain.
	Checked bool `json:"checked,omitempty"`
	// Unsure is a sentence for the organizer that explains Review.
	Unsure string `json:"unsure,omitempty"`

	// UnsureSpans serves the translation by the server.
	UnsureSpans message.Spans `json:"-" cbor:"unsure_spans,omitempty"`
}

// ImportFile is an attachment or a picture of an imported hunt.
type ImportFile struct {
	Path string `json:"path"` // Path is the file's name in the source, for display.
	ID   string `json:"id"`   // ID is the media id that the upload of Data will have.
	Data []byte `json:"data"` // Data is the content, in base64.
}

// ImportTable is what an organizer needs in order to say how a table is read.
type ImportTable struct {
	// Ask names the parameters with which the request must be repeated: columns, header_row or first_start. Until it is
	// absent, the result is provisional: it may have no rows, its clues are marked for review, and nothing is merged.
	Ask []string `json:"ask,omitempty"`
	// Sheets are the names of a workbook's visible sheets.
	Sheets []string `json:"sheets,omitempty"`
	// Sheet is the sheet that was read.
	Sheet string `json:"sheet,omitempty"`
	// HeaderRow is the number of the row that names the columns, or 0.
	HeaderRow int `json:"header_row"`
	// Lines are the numbers of the first 25 rows that are not blank.
	Lines []int `json:"lines"`
	// Cells has, for each of those rows, the start of its text in each of the columns.
	Cells [][]string `json:"cells"`
	// Separators are the characters in answers or options that may be meant as the parameter separator.
	Separators []string `json:"separators,omitempty"`
}

// ImportColumn says what a column of a table became.
type ImportColumn struct {
	// Letter names the column as a spreadsheet does: A to Z, then AA.
	Letter string `json:"letter"`
	// Header is the start of the column's name, if it has one.
	Header string `json:"header,omitempty"`
	// Example is the start of its first value.
	Example string `json:"example"`
	// Meaning is ignore, prompt, title, answer, option, right_option, right_index, wrong_option, solution, hint,
	// hint_cost, points, attempts, time_limit, round, tags, picture, files, kind, code, requires, id, position, lat,
	// lon, radius, wkt, x or y. A list of entrants has other meanings; see TeamImport.
	Meaning string `json:"meaning"`
	// Unsure means that the meaning should be chosen or confirmed, with the parameter columns.
	Unsure bool `json:"unsure,omitempty"`
}

// ImportNote describes something that an import could not carry over as it was.
type ImportNote struct {
	// Item names the waypoints, rows or challenges concerned. It is absent for the source as a whole.
	Item string `json:"item,omitempty"`
	// Detail says what happened.
	Detail string `json:"detail"`
	// Items lists up to 2,000 items, if there are too many for Item to name them all.
	Items []string `json:"items,omitempty"`

	// These serve the translation by the server.
	ItemSpans   message.Spans `json:"-" cbor:"item_spans,omitempty"`
	DetailSpans message.Spans `json:"-" cbor:"detail_spans,omitempty"`
}
