package httpapi

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt/standings"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
)

// Results of a lookup in the leaderboard cache, the label of their metric.
const (
	boardHit  = "hit"  // cached, or being fetched for another request
	boardMiss = "miss" // fetched from the partitions
)

// encodedBoardOf returns the encodings of a leaderboard, which live as long as b.
func encodedBoardOf(b *standings.Leaderboard) *encodedBoard {
	return b.Rendering(func() any { return newEncodedBoard() }).(*encodedBoard)
}

// encodedBoard holds the JSON of those rows of a leaderboard that were read, so that a further page costs little more
// than copying bytes.
type encodedBoard struct {
	id string // random; it stands for the content in the tag of a streamed response

	eventOnce sync.Once
	event     []byte // the server-sent event

	mu    sync.Mutex
	rows  map[*view.Row][]byte // each row's object without its opening brace and its rank
	pages map[pageKey]*boardPage
	size  int // bytes of pages
}

// pageKey identifies a cached response of an encodedBoard.
type pageKey struct {
	list        listing
	start, rows int

	format    *boardFormat        // nil for JSON
	selection standings.Selection // of a format
	zone      string              // likewise
}

// rowPrefix begins the JSON of a rest.Row with a rank.
const rowPrefix = `{"rank":`

func newEncodedBoard() *encodedBoard {
	return &encodedBoard{id: rand.Text(), rows: map[*view.Row][]byte{}, pages: map[pageKey]*boardPage{}}
}

// addRows encodes those rows of a page that are new. It requires b.mu.
func (b *encodedBoard) addRows(page *standings.LeaderboardPage) {
	const entryBytes = 64 // of b.rows
	for _, row := range page.Rows {
		if b.rows[row.Row] == nil {
			encoded := appendJSON(nil, restRow(row.Row, 0))[len("{"):]
			b.rows[row.Row] = encoded
			page.Board.Count(entryBytes + len(encoded))
		}
	}
}

// The pages that one board compresses and keeps are bounded. Further pages are encoded per request and sent
// uncompressed.
const (
	maxPageBytes = 1 << 20
	// wholeCopies is the additional room for whole selections, as a multiple of the size of the rows. It suffices for
	// the overall ranking and every division in every format.
	wholeCopies = 8
	// usualRowBytes is the size of a row with a long name.
	usualRowBytes = 200
)

// keep caches a page, if that is worthwhile and there is room. It requires b.mu.
//
// The caller of a request chooses the division, and even a page without rows lists all real divisions. So such a page
// must not be passed, or made-up names would take the room.
func (b *encodedBoard) keep(board *standings.Leaderboard, key pageKey, p *boardPage, whole bool) {
	room := maxPageBytes
	if whole {
		room += wholeCopies * usualRowBytes * board.Teams()
	}
	if b.size >= room || len(p.plain) < pipeline.MinGzip {
		return
	}

	p.gzipped = sync.OnceValue(func() []byte { return pipeline.Gzip(p.plain) })
	b.pages[key] = p
	b.size += len(p.plain)
	board.Count(cap(p.plain))
}

// page returns the response body for a page of this board.
func (b *encodedBoard) page(page *standings.LeaderboardPage, list listing) *boardPage {
	key := pageKey{list: list, start: page.Start, rows: len(page.Rows)}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.pages[key]; p != nil {
		return p
	}

	p := newBoardPage(b.encode(page, list))
	if page.Cache != standings.CacheBypassed && len(page.Rows) > 0 {
		b.keep(page.Board, key, p, page.Whole)
	}
	return p
}

// encode returns the JSON of a rest.Leaderboard. A team's rank depends on the division that is listed, so it is
// the only part of a row that is encoded for each page. It requires b.mu.
func (b *encodedBoard) encode(page *standings.LeaderboardPage, list listing) []byte {
	b.addRows(page)
	size := 128 + maxCursor
	for _, row := range page.Rows {
		size += len(rowPrefix) + 8 + len(b.rows[row.Row])
	}

	out := appendBoardHead(make([]byte, 0, size), page.Board)
	for i, row := range page.Rows {
		if i > 0 {
			out = append(out, ',')
		}
		if row.Rank == 0 {
			out = append(out, '{')
		} else {
			out = append(out, rowPrefix...)
			out = strconv.AppendInt(out, int64(row.Rank), 10)
			out = append(out, ',')
		}
		out = append(out, b.rows[row.Row]...)
	}
	out = append(out, ']')

	if n := len(page.Rows); page.More && n > 0 {
		out = fmt.Appendf(out, `,"next_page_token":%q`, list.rankToken(page.Rows[n-1].Place))
	}
	return append(out, "}\n"...)
}

// appendBoardHead appends the JSON of a rest.Leaderboard up to its first row.
func appendBoardHead(out []byte, board *standings.Leaderboard) []byte {
	out = append(out, '{')
	if board.AsOf != 0 {
		out = fmt.Appendf(out, `"as_of":%q,`, board.AsOf)
	}
	out = fmt.Appendf(out, `"frozen":%t,`, board.Frozen)
	if len(board.Divisions) > 0 {
		out = append(out, `"divisions":`...)
		out = appendJSON(out, board.Divisions)
		out = append(out, ',')
	}
	return append(out, `"leaderboard":[`...)
}

// boardPage is a response body.
type boardPage struct {
	plain   []byte
	gzipped func() []byte // nil: it is sent uncompressed
	tag     string        // a hash of plain, so all nodes have the same

	mediaType string // empty for JSON
}

func newBoardPage(body []byte) *boardPage { return &boardPage{plain: body, tag: tagOf(body)} }

func tagOf(content []byte) string { return fmt.Sprintf(`"%016x"`, xxhash.Sum64(content)) }

// revalidate sets the headers for caches. If the client has the response with that tag, it responds with 304 and
// returns true.
func (c *call) revalidate(tag string) (responded bool) {
	h := c.W.Header()
	h.Set("ETag", "W/"+tag) // weak: one tag for both encodings
	h.Set("Cache-Control", "no-cache")
	h.Add("Vary", "Accept-Encoding, Authorization, Cookie")
	if responded = notModified(c.R.Header.Get("If-None-Match"), tag); responded {
		c.W.WriteHeader(http.StatusNotModified)
	}
	return responded
}

// writePage responds with a page, or with 304 if the client has it.
func (c *call) writePage(p *boardPage) error {
	if c.revalidate(p.tag) {
		return nil
	}

	body := p.plain
	if p.gzipped != nil && acceptsGzip(c.R.Header.Get("Accept-Encoding")) {
		c.W.Header().Set("Content-Encoding", "gzip")
		body = p.gzipped()
	}

	c.unload()
	if p.mediaType != "" {
		return c.WriteAs(p.mediaType, http.StatusOK, body)
	}
	return c.WriteBody(http.StatusOK, body)
}
