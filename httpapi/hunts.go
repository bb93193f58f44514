package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/httpapi/rest"
)

// Limits of what is kept of hunts. Beyond them the one used longest ago is read
// again when it is asked for.
const (
	maxDocuments     = 256      // parsed documents
	maxDocumentBytes = 64 << 20 // of their JSON
	maxViews         = 10_000   // public views, for lists
	maxViewBytes     = 16 << 20 // of their texts
	maxHuntsBytes    = 4 << 20  // texts on one page of hunts; the page ends early
)

// huntDocument stands for a hunt's document in the table of routes: package hunt
// reads it, more strictly than a Go type could say.
type huntDocument struct{}

// hunts remembers what was made of documents. A document never changes under its
// version, so nothing in here is ever stale.
type hunts struct {
	documents *lru[huntVersion, *hunt.Document]
	views     *lru[huntVersion, *huntView]

	mu      sync.Mutex
	parsing map[huntVersion]func() (*hunt.Document, error) // documents that are being read

	reading chan struct{} // holds one: documents are read for a list, and written for who asks, one at a time: they are large
}

type huntVersion struct {
	life    fsm.Incarnation
	version uint64
}

func newHunts() *hunts {
	return &hunts{
		documents: newLRU[huntVersion, *hunt.Document](maxDocuments, maxDocumentBytes),
		views:     newLRU[huntVersion, *huntView](maxViews, maxViewBytes),
		parsing:   map[huntVersion]func() (*hunt.Document, error){},
		reading:   make(chan struct{}, 1),
	}
}

// document returns the parsed document of a catalog entry. When a hunt changes, everybody
// who plays it asks for that at once: one of them reads it, and the others wait.
func (h *hunts) document(info *HuntInfo) (*hunt.Document, error) {
	v := huntVersion{info.Incarnation, info.Version}
	if d, ok := h.documents.get(v); ok {
		return d, nil
	}
	h.mu.Lock()
	if d, ok := h.documents.get(v); ok { // by now
		h.mu.Unlock()
		return d, nil
	}
	parse := h.parsing[v]
	if parse == nil {
		parse = sync.OnceValues(func() (*hunt.Document, error) { return h.parse(v, info) })
		h.parsing[v] = parse
	}
	h.mu.Unlock()
	return parse()
}

func (h *hunts) parse(v huntVersion, info *HuntInfo) (*hunt.Document, error) {
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.parsing, v)
	}()
	d, err := hunt.ParseStored(info.Document)
	if err != nil { // it was valid when it was accepted
		return nil, fmt.Errorf("read the catalog's document of hunt %s version %d: %v", info.ID, info.Version, err)
	}
	h.documents.put(v, d, int64(len(info.Document)))
	return d, nil
}

// huntView is a hunt without its document. It is shared and must not be changed.
type huntView struct {
	rest.Hunt              // with all rounds
	initial   []rest.Round // see hunt.Document.InitialRounds
}

// started reports whether teams can have clues: until then every round is locked.
func (v *huntView) started(info *controller.Hunt, now fsm.Time) bool {
	var starts fsm.Time
	if v.StartsAt != nil {
		starts = *v.StartsAt
	}
	return started(info, starts, now, false)
}

// show returns the hunt as the caller may see it.
func (a *api) show(c *call, v *huntView, info *controller.Hunt) rest.Hunt {
	out := v.Hunt
	switch {
	case c.who != nil && allowed(organize, c.who, v.ID, ""):
		out.Reason = info.Reason
	case v.started(info, a.Cluster.Now()):
		out.Rounds = v.initial
	default:
		out.Rounds = []rest.Round{}
	}
	return out
}

func (h *hunts) view(info *HuntInfo) (*huntView, error) {
	v := huntVersion{info.Incarnation, info.Version}
	if view, ok := h.views.get(v); ok {
		return view, nil
	}
	d, err := h.document(info)
	if err != nil {
		return nil, err
	}
	view := &huntView{initial: restRounds(d.InitialRounds())}
	view.Hunt = rest.Hunt{
		ID:          info.ID,
		Title:       d.DisplayTitle(),
		Description: d.Description,
		State:       info.State,
		Version:     info.Version,
		Public:      d.Public,
		StartsAt:    optionalTime(d.StartsAt),
		EndsAt:      optionalTime(d.EndsAt),
		Ranking:     d.Ranking,
		Rounds:      restRounds(d.Rounds),
	}
	h.views.put(v, view, viewBytes(view))
	return view, nil
}

// listed is view for a hunt whose document is only read if it must be.
func (h *hunts) listed(ctx context.Context, entry controller.Hunt, read Documents) (*huntView, error) {
	v := huntVersion{entry.Incarnation, entry.Version}
	if view, ok := h.views.get(v); ok {
		return view, nil
	}
	select {
	case h.reading <- struct{}{}:
		defer func() { <-h.reading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if view, ok := h.views.get(v); ok {
		return view, nil
	}
	doc, err := read(entry)
	if err != nil {
		return nil, fmt.Errorf("read hunt %s: %w", entry.ID, err)
	}
	return h.view(&HuntInfo{Hunt: entry, Document: doc})
}

// viewBytes is about what a view takes, in memory and on the wire.
func viewBytes(v *huntView) int64 {
	n := 256 + len(v.Title) + len(v.Description)
	for _, r := range v.Rounds {
		n += 64 + len(r.ID) + len(r.Title)
	}
	return int64(n)
}

// writeHunt answers with a hunt and its ETag. An organizer gets the document and the
// reason of its state with it, so the answer varies with the token.
func (a *api) writeHunt(c *call, status int, info *HuntInfo, warnings []rest.FieldError) error {
	view, err := a.hunts.view(info)
	if err != nil {
		return err
	}
	out := a.show(c, view, &info.Hunt)
	if c.organizes() {
		out.Document, out.Warnings = info.Document, warnings
	}
	h := c.w.Header()
	if c.organizes() || view.started(&info.Hunt, a.Cluster.Now()) { // the start changes the view but not the version
		h.Set("ETag", eTag(info))
	}
	h.Set("Vary", "Authorization")
	body, err := a.hunts.encode(c, &out)
	if err != nil {
		return err
	}
	return c.writeBody(status, append(body, '\n'))
}

// warningsOf returns the warnings of a document. The result is never nil.
func warningsOf(doc *hunt.Document) []rest.FieldError {
	out := []rest.FieldError{}
	for _, w := range doc.Warnings() {
		out = append(out, rest.FieldError{Path: w.Path, Detail: w.Detail})
	}
	return out
}

// encode is for a hunt with its document, which takes several times its size on the way. Who only
// reads waits for the one before.
func (h *hunts) encode(c *call, v *rest.Hunt) ([]byte, error) {
	if len(v.Document) >= smallBody && c.r.Method == http.MethodGet {
		select {
		case h.reading <- struct{}{}:
			defer func() { <-h.reading }()
		case <-c.ctx.Done():
			return nil, c.ctx.Err()
		}
	}
	return json.Marshal(v)
}

func (a *api) postHunt(c *call) error {
	return c.withBody(func(document []byte) error {
		doc, err := hunt.Parse(document)
		if err != nil {
			return err
		}
		c.hunt.ID = doc.ID
		if !c.organizes() {
			return fsm.Errorf(fsm.Forbidden, "the token is for hunt %s only", c.who.Hunt.ID)
		}
		// The catalog keeps the document; the buffer is used again.
		info, created, err := a.Cluster.CreateHunt(c.ctx, slices.Clone(document))
		if err != nil {
			return err
		}
		status := http.StatusOK
		if created {
			status = http.StatusCreated
			c.w.Header().Set("Location", "/v1/hunts/"+string(info.ID))
		}
		return a.writeHunt(c, status, info, warningsOf(doc))
	})
}

func (a *api) putHunt(c *call) error {
	version, err := c.ifMatch()
	if err != nil {
		return err
	}
	return c.withBody(func(document []byte) error {
		doc, err := hunt.Parse(document)
		if err != nil {
			return err
		}
		if doc.ID != c.hunt.ID {
			return invalid("id", fmt.Sprintf("is %s, but the path names %s; a hunt cannot be renamed", doc.ID, c.hunt.ID))
		}
		// The document may have taken long to arrive: If-Match is of the hunt that was there.
		if now, err := a.Cluster.FreshHunt(c.ctx, c.hunt.ID); err != nil {
			return err
		} else if now.Incarnation != c.hunt.Incarnation {
			return fsm.Errorf(fsm.PreconditionFailed, "hunt %s was deleted and made again meanwhile", c.hunt.ID)
		}
		info, err := a.Cluster.PutHunt(c.ctx, c.hunt.ID, version, slices.Clone(document))
		if err != nil {
			return err
		}
		return a.writeHunt(c, http.StatusOK, info, warningsOf(doc))
	})
}

func (a *api) getHunt(c *call) error {
	if tag := eTag(c.info); notModified(c.r.Header.Get("If-None-Match"), tag) {
		c.w.Header().Set("ETag", tag)
		c.w.Header().Set("Vary", "Authorization")
		c.w.WriteHeader(http.StatusNotModified)
		return nil
	}
	return a.writeHunt(c, http.StatusOK, c.info, nil)
}

// getHunts lists, by id, the public hunts and the token's own.
func (a *api) getHunts(c *call) error {
	if c.who != nil && c.who.Role == roleTeam {
		if err := a.Cluster.CheckTeam(c.ctx, c.who, c.consistency()); err != nil {
			return err
		}
	}
	p, err := pageOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.path}
	from, err := l.idPosition(p.token)
	if err != nil {
		return err
	}
	cons := Default
	if c.who == nil {
		cons = Stale
	}
	all, documents, err := a.Cluster.Hunts(c.ctx, cons)
	if err != nil {
		return err
	}
	all = slices.Clone(all)
	slices.SortFunc(all, func(x, y controller.Hunt) int { return strings.Compare(string(x.ID), string(y.ID)) })
	all, _ = after(all, func(h *controller.Hunt) string { return string(h.ID) }, from, len(all))
	out, err := a.huntsPage(c, all, documents, p.size)
	if err != nil {
		return err
	}
	if n := len(out.Hunts); n > 0 && out.NextPageToken != "" {
		out.NextPageToken = l.idToken(string(out.Hunts[n-1].ID))
	}
	return c.write(http.StatusOK, out)
}

// huntsPage fills a page with those of all hunts that the token may see.
// NextPageToken is set to something if there are more.
func (a *api) huntsPage(c *call, all []controller.Hunt, documents Documents, size int) (*rest.Hunts, error) {
	out := &rest.Hunts{Hunts: []rest.Hunt{}}
	bytes := int64(0)
	for i := range all {
		view, err := a.hunts.listed(c.ctx, all[i], documents)
		if c.ctx.Err() != nil { // what was read is kept: the next request gets further
			return nil, fsm.Errorf(fsm.Unavailable, "the hunts could not all be read in time; ask again")
		}
		if err != nil { // one bad hunt must not hide the others
			c.log().Error("a hunt cannot be read and is not listed", "error", err)
			continue
		}
		if !view.Public && (c.who == nil || !allowed(readHunt, c.who, view.ID, "")) {
			continue
		}
		if len(out.Hunts) == size || bytes > maxHuntsBytes {
			out.NextPageToken = "more"
			break
		}
		out.Hunts = append(out.Hunts, a.show(c, view, &all[i]))
		bytes += viewBytes(view)
	}
	return out, nil
}

func (a *api) postHuntState(c *call) error {
	var in rest.HuntState
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	if _, ok := hunt.ParseState(in.State); !ok {
		return invalid("state", "must be draft, open, paused or closed")
	}
	if in.Reason != "" {
		if err := checkText("reason", in.Reason); err != nil {
			return err
		}
	}
	info, err := a.Cluster.SetHuntState(c.ctx, c.hunt.ID, in.State, in.Reason)
	if err != nil {
		return err
	}
	return a.writeHunt(c, http.StatusOK, info, nil)
}

func (a *api) deleteHunt(c *call) error {
	if err := a.Cluster.DeleteHunt(c.ctx, c.hunt.ID); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func (a *api) getStats(c *call) error {
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	s, age, err := a.Cluster.Stats(c.ctx, c.hunt, cons)
	if err != nil {
		return err
	}
	out := &rest.Stats{Teams: s.Teams, Submissions: map[string]int{}, Clues: make([]rest.ClueStats, len(s.Clues))}
	for v, n := range s.Submissions {
		out.Submissions[game.Verdict(v).String()] = n
	}
	for i, clue := range s.Clues {
		out.Clues[i] = rest.ClueStats{ID: clue.ID, Solved: clue.Solved, Attempts: clue.Attempts}
		if clue.FirstSolve != 0 {
			out.Clues[i].FirstSolve = &rest.FirstSolve{Team: clue.FirstTeam, At: clue.FirstSolve}
		}
	}
	c.setStaleness(cons, age)
	return c.write(http.StatusOK, out)
}
