package httpapi

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Results of a lookup in the leaderboard cache, the label of their metric.
const (
	boardHit  = "hit"  // cached, or being fetched for another request
	boardMiss = "miss" // fetched from the partitions
)

// boardKey names a cached leaderboard. A hunt has at most four, from which pages
// of every size, division and position are cut.
type boardKey struct {
	incarnation fsm.Incarnation
	ranking     string
	whole       bool // all rows; otherwise the first DefaultPage
	stale       bool
}

// boardRequest is a validated request for a page.
type boardRequest struct {
	query BoardQuery
	list  listing
}

// top reports whether the first DefaultPage rows of the leaderboard contain the page.
func (r *boardRequest) top() bool {
	return r.query.Division == "" && r.query.After == nil && 0 < r.query.Limit && r.query.Limit <= DefaultPage
}

func (a *api) boardRequest(c *call, q url.Values) (*boardRequest, error) {
	p, err := pageOf(q)
	if err != nil {
		return nil, err
	}
	out := &boardRequest{query: BoardQuery{Division: q.Get("division"), Limit: p.size}}
	switch all, err := boolParam(q, "all"); {
	case err != nil:
		return nil, err
	case all && (q.Get("page_size") != "" || p.token != ""):
		return nil, invalid("all", "cannot be combined with page_size or page_token")
	case all:
		out.query.Limit = 0
	}
	if out.query.Division != "" {
		if err := cleanDivision(&out.query.Division); err != nil {
			return nil, err
		}
	}
	if out.query.Consistency, err = consistencyOf(q); err != nil {
		return nil, err
	}
	if p.token != "" && out.query.Consistency != Stale { // this node may not have applied an edit of the ranking yet
		if err := a.refreshHunt(c); err != nil {
			return nil, err
		}
		if err := a.authorizeReader(c); err != nil {
			return nil, err
		}
	}
	doc, err := a.hunts.document(c.info)
	if err != nil {
		return nil, err
	}
	out.query.Version = c.info.Version
	// A token holds a rank key, which has no meaning under another ranking.
	out.list = listing{route: c.route.path, hunt: c.hunt, filter: rankingOf(doc) + " " + out.query.Division}
	out.query.After, err = out.list.placePosition(p.token)
	return out, err
}

func (a *api) getLeaderboard(c *call) error {
	req, err := a.boardRequest(c, c.r.URL.Query())
	if err != nil {
		return err
	}
	cons := req.query.Consistency
	if cons == Strong {
		if c.who == nil {
			return fsm.Errorf(fsm.Unauthenticated, "consistency=strong needs a token; without it the leaderboard is at most 1 s old")
		}
		if c.who.Role == roleTeam {
			if err := a.Cluster.CheckTeam(c.ctx, c.who, Default); err != nil {
				return err
			}
		}
	}
	if cons == Strong && c.organizes() {
		b, err := a.fetchBoard(c.ctx, c.hunt, req.query)
		if err != nil {
			return err
		}
		return c.writePage(newBoardPage(b.encode(b.rows[""], b.more, req.list)))
	}
	b, err := a.sharedBoard(c, !req.top(), cons)
	if err != nil {
		return err
	}
	return c.writePage(b.page(req))
}

// rankingOf identifies the meaning of a hunt's rank keys.
func rankingOf(doc *hunt.Document) string {
	return strings.Join(doc.Ranking, ",") + " " + string(doc.FinishClue)
}

// sharedBoard returns the hunt's cached leaderboard. A strong read waits for the
// next fetch: anyone may be able to register a team, so a team's token must not
// buy a read of all partitions.
func (a *api) sharedBoard(c *call, whole bool, cons Consistency) (*board, error) {
	doc, err := a.hunts.document(c.info)
	if err != nil {
		return nil, err
	}
	key := boardKey{incarnation: c.hunt.Incarnation, ranking: rankingOf(doc), whole: whole, stale: cons == Stale}
	if cons == Strong {
		if err := a.boards.awaitExpiry(c.ctx, key); err != nil {
			return nil, err
		}
	}
	query, hunt := BoardQuery{Version: c.info.Version, Consistency: cons}, c.hunt // the fetch may outlive the call
	if !whole {
		query.Limit = DefaultPage
	}
	f, hit, err := a.boards.get(c.ctx, key, func(ctx context.Context) (*board, error) { return a.fetchBoard(ctx, hunt, query) })
	result := boardMiss
	if hit {
		result = boardHit
	}
	a.metrics.boards.WithLabelValues(result).Inc()
	if err != nil {
		return nil, err
	}
	c.setStaleness(cons, f.value.age+Staleness(time.Since(f.began).Truncate(time.Millisecond)))
	return f.value, nil
}

// rank returns the rank of a team's place: exact for organizers, and otherwise
// among the other teams of the cached leaderboard.
func (a *api) rank(c *call, place game.Place, cons Consistency) (int, error) {
	if c.organizes() {
		rank, age, err := a.Cluster.Rank(c.ctx, c.hunt, place, cons)
		c.setStaleness(cons, age)
		return rank, err
	}
	b, err := a.sharedBoard(c, true, cons)
	if err != nil {
		return 0, err
	}
	rank := 1
	for _, row := range b.rows[""] {
		if !row.place.Key.Less(place.Key) {
			break
		}
		if row.place.Team != place.Team { // it may have scored since its place was read
			rank++
		}
	}
	return rank, nil
}

// board is a leaderboard with its rows encoded, so that cutting a page from it
// costs little more than copying bytes.
type board struct {
	asOf fsm.Time
	age  Staleness
	rows map[string][]boardRow // by division; "" has all
	more bool                  // the partitions have rows after these

	mu    sync.Mutex
	pages map[pageKey]*boardPage
	size  int // bytes of pages
}

type boardRow struct {
	place *game.Place
	rank  int
	json  []byte // the row's object after its rank
}

type pageKey struct {
	list       listing
	start, end int
}

// rowPrefix begins the JSON of a rest.Row.
const rowPrefix = `{"rank":`

func (a *api) fetchBoard(ctx context.Context, h HuntRef, q BoardQuery) (*board, error) {
	page, age, err := a.Cluster.Board(ctx, h, q)
	if err != nil {
		return nil, err
	}
	b := &board{asOf: page.AsOf, age: age, more: page.More, rows: map[string][]boardRow{}, pages: map[pageKey]*boardPage{}}
	for i := range page.Rows {
		r := &page.Rows[i]
		encoded, err := json.Marshal(restRow(r, 0))
		if err != nil {
			return nil, fmt.Errorf("encode the leaderboard: %w", err)
		}
		row := boardRow{place: &r.Place, rank: page.Ranks[i], json: encoded[len(rowPrefix+"0"):]}
		b.rows[""] = append(b.rows[""], row)
		if r.Division != "" {
			rows := b.rows[r.Division]
			if row.rank = len(rows) + 1; len(rows) > 0 && rows[len(rows)-1].place.Key == r.Key {
				row.rank = rows[len(rows)-1].rank
			}
			b.rows[r.Division] = append(rows, row)
		}
	}
	return b, nil
}

// maxPageBytes bounds the pages that one board compresses and keeps, apart from
// whole divisions. Further pages are encoded per request and sent uncompressed.
const maxPageBytes = 1 << 20

// page cuts the requested page from the board.
func (b *board) page(req *boardRequest) *boardPage {
	rows := b.rows[req.query.Division]
	key := pageKey{list: req.list, end: len(rows)}
	if after := req.query.After; after != nil {
		key.start = sort.Search(len(rows), func(i int) bool { return after.Less(*rows[i].place) })
	}
	if req.query.Limit > 0 {
		key.end = min(key.end, key.start+req.query.Limit)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.pages[key]; p != nil {
		return p
	}
	p := newBoardPage(b.encode(rows[key.start:key.end], b.more || key.end < len(rows), req.list))
	if len(p.plain) >= minGzip && (b.size < maxPageBytes || key.end-key.start == len(rows)) {
		p.gzipped = sync.OnceValue(func() []byte { return gzipped(p.plain) })
		b.pages[key], b.size = p, b.size+len(p.plain)
	}
	return p
}

// encode returns the JSON of a rest.Leaderboard.
func (b *board) encode(rows []boardRow, more bool, list listing) []byte {
	size := 128 + maxCursor
	for i := range rows {
		size += len(rowPrefix) + 8 + len(rows[i].json)
	}
	out := append(make([]byte, 0, size), '{')
	if b.asOf != 0 {
		out = fmt.Appendf(out, `"as_of":%q,`, b.asOf)
	}
	out = append(out, `"frozen":false,"leaderboard":[`...)
	for i := range rows {
		if i > 0 {
			out = append(out, ',')
		}
		out = strconv.AppendInt(append(out, rowPrefix...), int64(rows[i].rank), 10)
		out = append(out, rows[i].json...)
	}
	out = append(out, ']')
	if more && len(rows) > 0 {
		out = fmt.Appendf(out, `,"next_page_token":%q`, list.placeToken(*rows[len(rows)-1].place))
	}
	return append(out, "}\n"...)
}

// boardPage is a response body.
type boardPage struct {
	plain   []byte
	gzipped func() []byte // nil: it is sent uncompressed
	tag     string        // a hash of plain, so all nodes have the same
}

// minGzip is the size of the smallest page that is compressed: a smaller one fits into a packet.
const minGzip = 1 << 10

func newBoardPage(body []byte) *boardPage {
	return &boardPage{plain: body, tag: fmt.Sprintf(`"%016x"`, xxhash.Sum64(body))}
}

// gzipWriters take a megabyte each.
var gzipWriters = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return w
}}

func gzipped(body []byte) []byte {
	var out bytes.Buffer
	w := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(w)
	w.Reset(&out)
	_, _ = w.Write(body) // writing to a Buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// writePage responds with a page, or with 304 if the client has it.
func (c *call) writePage(p *boardPage) error {
	h, body := c.w.Header(), p.plain
	h.Set("ETag", "W/"+p.tag) // weak: one tag for both encodings
	h.Set("Cache-Control", "no-cache")
	h.Set("Vary", "Accept-Encoding, Authorization")
	if notModified(c.r.Header.Get("If-None-Match"), p.tag) {
		c.w.WriteHeader(http.StatusNotModified)
		return nil
	}
	if p.gzipped != nil && takesGzip(c.r.Header.Get("Accept-Encoding")) {
		h.Set("Content-Encoding", "gzip")
		body = p.gzipped()
	}
	return c.writeBody(http.StatusOK, body)
}
