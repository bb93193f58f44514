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
		Summary: "Convert a file of another format to a hunt",
		Doc: "The body is a GPX, KML, KMZ, GeoJSON, IOF XML 3.0, CSV or .xlsx file, a zip archive of ctfcli " +
			"`challenge.yml` files, or a CTFd export, of at most 64 MiB, with at most 64 MiB of attachments. A " +
			"zip archive may also hold one of the other formats with its pictures. Nothing is stored: check the " +
			"notes and a table's `columns`, create the hunt from `document`, and upload `files`.",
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
	// The meanings of a table's columns, where they differ from those that were detected. The columns are named by
	// their letters, as in `C=answer,D=wrong_option`.
	Columns string `query:"columns"`
}

// Import is a hunt that was converted from another format. Nothing has been stored.
type Import struct {
	// Format is the format of the source: gpx, kml, geojson, iof, csv, xlsx, ctfcli or ctfd.
	Format string `json:"format"`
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
	// Notes list everything that was left out or changed, and what should be checked.
	Notes []ImportNote `json:"notes"`
}

// ImportFile is an attachment or a picture of an imported hunt.
type ImportFile struct {
	Path string `json:"path"` // Path is the file's name in the source, for display.
	ID   string `json:"id"`   // ID is the media id that the upload of Data will have.
	Data []byte `json:"data"` // Data is the content, in base64.
}

// ImportColumn says what a column of a table became.
type ImportColumn struct {
	// Letter names the column as a spreadsheet does: A to Z, then AA.
	Letter string `json:"letter"`
	// Header is the start of the column's name, if it has one.
	Header string `json:"header,omitempty"`
	// Example is the start of its first value.
	Example string `json:"example"`
	// Meaning is ignore, prompt, title, answer, option, right_option, wrong_option, solution, hint, hint_cost, points,
	// attempts, round, tags, picture, files, kind, code, requires, id, position, lat, lon, radius, wkt, x or y.
	Meaning string `json:"meaning"`
	// Unsure means that the meaning should be checked. Such a column gives no accepted answer.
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
