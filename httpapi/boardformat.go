package httpapi

import (
	"bytes"
	"encoding/csv"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// boardFormat is an encoding of a whole leaderboard for other programs.
type boardFormat struct {
	mediaType string
	encode    func([]rest.Row) []byte
}

var boardFormats = map[string]*boardFormat{
	"csv":     {"text/csv; charset=utf-8; header=present", encodeCSV},
	"ctftime": {"application/json", encodeCTFtime},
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
			name+" is the whole leaderboard, and cannot be combined with page_size or page_token")
	default:
		return f, nil
	}
}

// formatted returns the response body for a whole division of this board.
func (b *encodedBoard) formatted(page *standings.LeaderboardPage, list listing, f *boardFormat) *boardPage {
	key := pageKey{list: list, format: f}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.pages[key]; p != nil {
		return p
	}
	p := newBoardPage(f.encode(convert(page.Rows, func(r *standings.RankedRow) rest.Row {
		return restRow(r.Row, r.Rank)
	})))
	p.mediaType = f.mediaType
	if len(p.plain) >= minGzip { // which also keeps made-up divisions out of the cache
		p.gzipped = sync.OnceValue(func() []byte { return gzipped(p.plain) })
		b.pages[key] = p
	}
	return p
}

func encodeCTFtime(rows []rest.Row) []byte {
	rows = slices.DeleteFunc(rows, func(r rest.Row) bool { return r.Rank == 0 })
	feed := rest.CTFtimeFeed{Standings: convert(rows, func(r *rest.Row) rest.CTFtimeStanding {
		return rest.CTFtimeStanding{Pos: r.Rank, Team: r.Name, Score: r.Score}
	})}
	return append(appendJSON(nil, feed), '\n')
}

// encodeCSV follows RFC 4180. The columns have the names and values of the JSON fields.
func encodeCSV(rows []rest.Row) []byte {
	timeCell := func(t *fsm.Time) string {
		if t == nil {
			return ""
		}
		return t.String()
	}
	var out bytes.Buffer
	w := csv.NewWriter(&out) // writing to a Buffer cannot fail
	w.UseCRLF = true
	_ = w.Write([]string{
		"rank", "team", "name", "division", "score", "solves", "elapsed", "finished_at", "last_solve_at",
	})
	for _, r := range rows {
		_ = w.Write([]string{
			strconv.Itoa(r.Rank), string(r.Team), textCell(r.Name), textCell(r.Division),
			strconv.FormatInt(r.Score, 10),
			strconv.FormatUint(uint64(r.Solves), 10), r.Elapsed, timeCell(r.FinishedAt), timeCell(r.LastSolve),
		})
	}
	w.Flush()
	return out.Bytes()
}

// formula matches where a spreadsheet could start a formula: at the start of a cell, and after a
// semicolon, which separates cells in many locales (https://owasp.org/www-community/attacks/CSV_Injection).
var formula = regexp.MustCompile(`(^|;)([\s"]*[-=+@＝＋－＠])`)

// textCell inserts the apostrophe that makes a spreadsheet read a player's text as text.
func textCell(s string) string { return formula.ReplaceAllString(s, "$1'$2") }
