//go:build full && linux

package process

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// attackPause is the time between two attacks. What one request may cost is the subject of TestCosts. These attacks
	// look for what stays behind, and leave the machine to the other workloads.
	attackPause = 15 * time.Second
	// attackWithin bounds an attack.
	attackWithin = 10 * time.Second
	// keptHunts is the number of hunts that the creator keeps between attacks.
	keptHunts = 5
)

// hostileCreator is an owner with the default quota who tries to make the cluster keep something: a file, an entry of a
// cache, a goroutine or a connection. Everything that it sends is new, and it deletes its hunts to regain its quota.
type hostileCreator struct {
	rig   *rig
	rng   *rand.Rand
	token string

	statuses map[string]map[int]int // the number of responses by route and status, which is 0 without a response
	findings []string
}

// attacks are made in turn, each on a new hunt with the given path.
var attacks = []func(h *hostileCreator, ctx context.Context, hunt string){
	(*hostileCreator).editOften,
	(*hostileCreator).addTeams,
	(*hostileCreator).uploadFiles,
	(*hostileCreator).abandonRequests,
	(*hostileCreator).exceedHunts,
	(*hostileCreator).exceedTokens,
	(*hostileCreator).useUnknownNames,
	(*hostileCreator).checkDrafts,
}

// generatedID matches the ids in a route.
var generatedID = regexp.MustCompile(`[^/=]*[0-9a-f]{16}[^/]*`)

func (r *rig) newHostileCreator(seed uint64) *hostileCreator {
	admin := r.admin(1, r.wanted()...)
	admin.Timeout = auditTimeout
	token, err := client.Call(r.ctx, admin, rest.CreateToken, nil, rest.NewToken{Role: "creator", Name: "Mallory"})
	if err != nil {
		r.t.Fatal(err)
	}
	return &hostileCreator{
		rig: r, rng: rand.New(rand.NewPCG(seed, 5)), token: token.Secret, statuses: map[string]map[int]int{},
	}
}

func (h *hostileCreator) run(ctx context.Context) {
	for turn := 0; delay.Sleep(ctx, attackPause); {
		h.deleteHunts(ctx, keptHunts)
		created := h.send(ctx, "POST /v1/hunts", h.document(h.name(), 50))
		if created.ID == "" {
			continue
		}

		bounded, cancel := context.WithTimeout(ctx, attackWithin)
		attacks[turn%len(attacks)](h, bounded, "/v1/hunts/"+created.ID)
		cancel()

		// A short run has only one turn for each attack, so an attack is repeated if a fault has stopped its writes.
		if len(h.neverAccepted()) == 0 {
			turn++
		}
	}
}

// check reports internal errors, and writes that were never accepted. The creator must have stopped.
func (h *hostileCreator) check(report reportFunc) {
	h.rig.logf("the hostile creator's responses: %v", h.statuses)
	for _, finding := range h.findings {
		report("hostile", "%s", finding)
	}
	for _, route := range h.neverAccepted() {
		report("minimums", "the hostile creator's %s was never accepted: %v", route, h.statuses[route])
	}
}

// neverAccepted returns the routes of the writes that were sent, but have never succeeded.
func (h *hostileCreator) neverAccepted() (routes []string) {
	for route, by := range h.statuses {
		accepted := by[http.StatusOK] + by[http.StatusCreated] + by[http.StatusNoContent]
		if accepted == 0 && !strings.HasPrefix(route, http.MethodGet) {
			routes = append(routes, route)
		}
	}
	return routes
}

// reply has the fields of any response that the creator needs.
type reply struct {
	ID    string
	Hunts []struct{ ID string }
}

// send makes a request such as "GET /v1/hunts" through a random node. The reply is empty unless it has succeeded.
func (h *hostileCreator) send(ctx context.Context, route, body string) (r reply) {
	if ctx.Err() != nil {
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, attackWithin)
	defer cancel()

	status := 0
	if resp, err := h.rig.http.Do(h.request(ctx, route, body)); err == nil {
		defer resp.Body.Close()
		content, _ := io.ReadAll(resp.Body) // a fault may cut it short
		status = resp.StatusCode
		if strings.HasSuffix(route, ":batch") && bytes.Contains(content, []byte(`"error":`)) {
			status = http.StatusMultiStatus // a line was rejected
		} else if status < http.StatusMultipleChoices {
			_ = json.Unmarshal(content, &r) // not every response is JSON
		} else if status == http.StatusInternalServerError {
			h.findings = append(h.findings, fmt.Sprintf("%s at %v: %s", route, h.rig.log.Now(), content))
		}
	}

	if errors.Is(ctx.Err(), context.Canceled) { // the end of the run has interrupted the request
		return r
	}
	route = generatedID.ReplaceAllString(route, "ID")
	if h.statuses[route] == nil {
		h.statuses[route] = map[int]int{}
	}
	h.statuses[route][status]++
	return r
}

func (h *hostileCreator) request(ctx context.Context, route, body string) *http.Request {
	method, path, _ := strings.Cut(route, " ")
	node := h.rig.clusterInfo.URLs[h.rng.IntN(nodes)]
	req, err := http.NewRequestWithContext(ctx, method, node+path, strings.NewReader(body))
	if err != nil {
		panic(err) // the routes are valid
	}

	req.Header.Set("Authorization", "Bearer "+h.token)
	req.Header.Set(rest.KeyHeader, h.name())
	if method == http.MethodPut {
		req.Header.Set("If-Match", "*")
	}
	switch {
	case strings.HasSuffix(path, ":batch"):
		req.Header.Set("Content-Type", "application/x-ndjson")
	case strings.HasPrefix(body, "{"):
		req.Header.Set("Content-Type", "application/json")
	default:
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	return req
}

// name returns a new id.
func (h *hostileCreator) name() string { return fmt.Sprintf("x%016x", h.rng.Uint64()) }

// text returns about size bytes that are new and do not compress well.
func (h *hostileCreator) text(size int) string {
	var words []string
	for range size / 18 {
		words = append(words, h.name())
	}
	return strings.Join(words, " ")
}

// document returns a public hunt that takes about a kilobyte for each of its clues, c0, c1 and so on.
func (h *hostileCreator) document(id string, clues int) string {
	var list []string
	for i := range clues {
		list = append(list, fmt.Sprintf(`{"id":"c%d","prompt":%q,"answers":["yes",%q]}`, i, h.text(900), h.name()))
	}
	const format = `{"id":%q,"public":true,"attempts":{"cooldown":"none"},"clues":[%s]}`
	return fmt.Sprintf(format, id, strings.Join(list, ","))
}

// deleteHunts deletes all but some of the creator's hunts, which it chooses at random.
func (h *hostileCreator) deleteHunts(ctx context.Context, keep int) {
	hunts := h.send(ctx, "GET /v1/hunts?page_size=100", "").Hunts
	for _, i := range h.rng.Perm(len(hunts))[min(keep, len(hunts)):] {
		h.send(ctx, "DELETE /v1/hunts/"+hunts[i].ID, "")
	}
}

// readRoutes returns every read of a hunt and of its team t0.
func readRoutes(hunt string) (routes []string) {
	for _, op := range rest.Operations() {
		path := strings.NewReplacer("/v1/hunts/{hunt}", hunt, "{team}", "t0").Replace(op.Path)
		if op.Method == http.MethodGet && strings.HasPrefix(path, hunt) && !strings.Contains(path, "{") {
			routes = append(routes, "GET "+path)
		}
	}
	return routes
}

// editOften saves growing documents, the last of them beyond the quota, and makes nodes compile each.
func (h *hostileCreator) editOften(ctx context.Context, hunt string) {
	h.send(ctx, "POST "+hunt+"/teams", `{"id":"t0","name":"Team"}`)
	for _, clues := range []int{50, 50, 50, 50, 50, 100, 200, 900, 1200} {
		h.send(ctx, "PUT "+hunt+"?confirm=true", h.document(strings.TrimPrefix(hunt, "/v1/hunts/"), clues))
		h.send(ctx, "GET "+hunt+"/teams/t0/clues", "")
	}
}

// addTeams spreads the hunt over all partitions, fills it with long guesses, and has it all read and judged again.
func (h *hostileCreator) addTeams(ctx context.Context, hunt string) {
	var teams, guesses strings.Builder
	for team := range 200 {
		fmt.Fprintf(&teams, `{"id":"t%d","name":%q}`+"\n", team, h.text(180))
		for clue, answer := range []string{"yes", h.text(180), h.text(180), h.text(180)} {
			fmt.Fprintf(&guesses, `{"key":%q,"team":"t%d","clue":"c%d","answer":%q}`+"\n", h.name(), team, clue, answer)
		}
	}
	h.send(ctx, "POST "+hunt+"/teams:batch", teams.String())
	h.send(ctx, "POST "+hunt+"/submissions:batch", guesses.String())
	h.send(ctx, "POST "+hunt+"/rejudge", `{"revoke":true}`)

	for _, route := range readRoutes(hunt) {
		if !strings.HasSuffix(route, "/events") { // it never ends
			h.send(ctx, route, "")
		}
	}
}

func (h *hostileCreator) uploadFiles(ctx context.Context, hunt string) {
	for range 10 {
		file := h.send(ctx, "POST "+hunt+"/media", string(clustertest.Photo(h.rng, 200)))
		h.send(ctx, "GET "+hunt+"/media/"+url.PathEscape(file.ID), "")
	}
	h.send(ctx, "POST "+hunt+"/copies", fmt.Sprintf(`{"id":%q}`, h.name()))
}

// abandonRequests sends reads whose responses it never reads, and uploads that it never completes.
func (h *hostileCreator) abandonRequests(ctx context.Context, hunt string) {
	h.send(ctx, "POST "+hunt+"/teams", `{"id":"t0","name":"Team"}`)
	routes := readRoutes(hunt)
	for range 10 {
		routes = append(routes, "GET "+hunt+"/events", "POST "+hunt+"/media", "PUT "+hunt)
	}

	for _, route := range routes {
		body := ""
		if !strings.HasPrefix(route, "GET") {
			body = h.document("unfinished", 10)
		}
		req := h.request(ctx, route, body)
		var text strings.Builder
		_ = req.Write(&text) // it writes to memory

		conn, err := h.rig.http.Transport.(*http.Transport).DialContext(ctx, "tcp", req.URL.Host)
		if err == nil {
			context.AfterFunc(ctx, func() { conn.Close() })
			_, _ = io.WriteString(conn, text.String()[:text.Len()-len(body)/2]) // the node may have refused it
		}
	}
	<-ctx.Done()
}

func (h *hostileCreator) exceedHunts(ctx context.Context, _ string) {
	for range 110 {
		h.send(ctx, "POST /v1/hunts", h.document(h.name(), 1))
	}
}

func (h *hostileCreator) exceedTokens(ctx context.Context, hunt string) {
	for range 60 {
		h.send(ctx, "POST "+hunt+"/displays", fmt.Sprintf(`{"name":%q}`, h.name()))
		h.send(ctx, "POST "+hunt+"/notices", fmt.Sprintf(`{"text":%q}`, h.text(1900)))
	}
}

// useUnknownNames looks for caches, limiters and metrics that keep an entry for each name.
func (h *hostileCreator) useUnknownNames(ctx context.Context, hunt string) {
	var teams strings.Builder
	for range 40 {
		fmt.Fprintf(&teams, `{"name":"Team","division":%q}`+"\n", h.text(60))
	}
	h.send(ctx, "POST "+hunt+"/teams:batch", teams.String())

	for range 50 {
		h.send(ctx, "GET /v1/hunts/"+h.name(), "")
		h.send(ctx, "GET /v1/hunts?search="+h.name(), "")
		h.send(ctx, "GET "+hunt+"/teams/"+h.name(), "")
		h.send(ctx, "GET "+hunt+"/leaderboard?division="+h.name(), "")
		h.send(ctx, "GET "+hunt+"/media/"+clustertest.MediaID([]byte(h.name())), "")
	}
}

// checkDrafts makes the nodes work on documents and files that are never stored.
func (h *hostileCreator) checkDrafts(ctx context.Context, _ string) {
	for range 3 {
		h.send(ctx, "POST /v1/hunts:validate", h.document(h.name(), 200))
		h.send(ctx, "POST /v1/hunts:rehearse", `{"document":`+h.document(h.name(), 50)+"}")
		h.send(ctx, "POST /v1/imports", "title,answer\n"+strings.ReplaceAll(h.text(5000), " ", ",yes\n"))
	}
}
