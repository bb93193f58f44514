package httpapi

import (
	"bytes"
	"io"
	"iter"
	"net/http"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/results"
	"cairn/httpapi/rest"
)

// maxBuiltRows is the most rows of a whole leaderboard that is encoded once for all readers, and kept. A longer one is
// streamed.
const maxBuiltRows = 50_000

// retainedRowBytes estimates what a stream alone keeps in memory for each row. Later boards share the unchanged rows.
const retainedRowBytes = 64

// boardFormat is an encoding of a whole leaderboard.
type boardFormat struct {
	mediaType string
	unlisted  bool // it always has the teams without a solve or a score
	write     func(io.Writer, *document.Document, *standings.Leaderboard, standings.Selection) error
}

var boardFormats = map[string]*boardFormat{
	"csv":     {csvMedia, true, writeCSV},
	"ctftime": {"application/json", false, writeCTFtime},
}

// wholeJSON is the format of paginate=false. It is only streamed, because a shorter list is one page.
var wholeJSON = &boardFormat{"application/json", false, writeWholeJSON}

// boardFormatOf returns the format that a request asks for, or nil for pages of JSON.
func boardFormatOf(name string, paged bool) (*boardFormat, error) {
	switch f := boardFormats[name]; {
	case name == "" || name == "json":
		return nil, nil //nolint:nilnil // see above
	case f == nil:
		return nil, problem.Invalid("format", "must be json, csv or ctftime")
	case paged:
		return nil, problem.Invalid("format",
			"%s is the whole leaderboard, and cannot be combined with page_size or page_token", name)
	default:
		return f, nil
	}
}

// formatted returns the response body for a whole selection of this board.
func (b *encodedBoard) formatted(
	doc *document.Document, board *standings.Leaderboard, of standings.Selection, f *boardFormat,
) *boardPage {
	key := pageKey{format: f, selection: of, zone: doc.TimeZone}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.pages[key]; p != nil {
		return p
	}

	var body bytes.Buffer
	_ = f.write(&body, doc, board, of) // writing to a Buffer cannot fail
	p := newBoardPage(body.Bytes())
	p.mediaType = f.mediaType
	if board.Len(of) > 0 {
		b.keep(board, key, p, true)
	}
	return p
}

// stream responds with a whole selection of this board, which it encodes while the client reads it.
func (b *encodedBoard) stream(c *call, board *standings.Leaderboard, of standings.Selection, f *boardFormat) error {
	doc := c.session.Hunt().Document
	if c.revalidate(tagOf([]byte(b.id + doc.TimeZone))) {
		return nil
	}
	if err := c.BeginTransfer(); err != nil {
		return err
	}

	compress := acceptsGzip(c.R.Header.Get("Accept-Encoding"))
	memory := streamBuffer + retainedRowBytes*board.Len(of)
	return c.Stream(f.mediaType, http.StatusOK, memory, compress, func(w io.Writer) error {
		return writeBuffered(patientWriter{c, w}, func(w io.Writer) error { return f.write(w, doc, board, of) })
	})
}

// patientWriter gives the client of a call time for each write.
type patientWriter struct {
	call *call
	to   io.Writer
}

func (w patientWriter) Write(p []byte) (int, error) {
	w.call.Extend(pipeline.TransferIdle)
	return w.to.Write(p)
}

func writeCSV(w io.Writer, doc *document.Document, board *standings.Leaderboard, of standings.Selection) error {
	return results.WriteBoard(w, doc, board.Results(of))
}

// writeCTFtime writes a rest.CTFtimeFeed.
func writeCTFtime(w io.Writer, _ *document.Document, board *standings.Leaderboard, of standings.Selection) error {
	return writeRows(w, []byte(`{"standings":[`), board.Results(of), func(r standings.Result) (any, bool) {
		return rest.CTFtimeStanding{Pos: r.Rank, Team: r.Name, Score: r.Score}, r.Rank != 0
	})
}

// writeWholeJSON writes a rest.Leaderboard.
func writeWholeJSON(w io.Writer, _ *document.Document, board *standings.Leaderboard, of standings.Selection) error {
	return writeRows(w, appendBoardHead(nil, board), board.Results(of), func(r standings.Result) (any, bool) {
		return restRow(r.Row, r.Rank), true
	})
}

// writeRows writes a JSON object that ends with an array. head is the text up to the array's first element, and show
// returns the element for a row, or false to leave the row out.
func writeRows(
	w io.Writer, head []byte, rows iter.Seq[standings.Result], show func(standings.Result) (any, bool),
) error {
	out, separator := head, ""
	for r := range rows {
		element, shown := show(r)
		if !shown {
			continue
		}
		out = appendJSON(append(out, separator...), element)
		if _, err := w.Write(out); err != nil {
			return err
		}
		out, separator = out[:0], ","
	}
	_, err := w.Write(append(out, "]}\n"...))
	return err
}
