package httpapi

import (
	"bytes"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/results"
	"cairn/httpapi/rest"
)

// boardFormat is an encoding of a whole leaderboard for other programs.
type boardFormat struct {
	mediaType string
	unlisted  bool // it always has the teams without a solve or a score
	encode    func(*document.Document, []standings.Result) []byte
}

var boardFormats = map[string]*boardFormat{
	"csv":     {csvMedia, true, encodeCSV},
	"ctftime": {"application/json", false, encodeCTFtime},
}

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

	rows := board.Results(of)
	p := newBoardPage(f.encode(doc, rows))
	p.mediaType = f.mediaType
	if len(rows) > 0 {
		b.keep(board, key, p, true)
	}
	return p
}

func encodeCTFtime(_ *document.Document, rows []standings.Result) []byte {
	rows = slices.DeleteFunc(rows, func(r standings.Result) bool { return r.Rank == 0 })
	feed := rest.CTFtimeFeed{Standings: show.List(rows, func(r *standings.Result) rest.CTFtimeStanding {
		return rest.CTFtimeStanding{Pos: r.Rank, Team: r.Name, Score: r.Score}
	})}
	return append(appendJSON(nil, feed), '\n')
}

func encodeCSV(doc *document.Document, rows []standings.Result) []byte {
	var out bytes.Buffer
	_ = results.WriteBoard(&out, doc, rows) // writing to a Buffer cannot fail
	return out.Bytes()
}
