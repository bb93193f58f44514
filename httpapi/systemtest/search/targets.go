//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
)

// target is a kind of input, with the requests that use it.
type target struct {
	name    string
	weight  float64 // its share of the search's CPU time
	maxSize int     // in bytes, before compression
	valid   bool    // whether its inputs must be valid hunts
	seeds   func(mutator, *node) []input
	run     func(*trial)
}

var targets = []target{
	{name: "hunt", weight: 8, maxSize: 16 << 20, seeds: huntSeeds, run: playHunt, valid: true},
	{name: "draft", weight: 3, maxSize: 16 << 20, seeds: huntSeeds, run: checkDraft},
	{name: "yaml", weight: 1, maxSize: 2 << 20, seeds: yamlSeeds, run: checkYAML},
	{name: "import", weight: 4, maxSize: 32 << 20, seeds: importSeeds, run: importFile},
	{name: "archive", weight: 1, maxSize: 64 << 20, seeds: archiveSeeds, run: importArchive},
	{name: "texts", weight: 1, maxSize: 16 << 20, seeds: textSeeds, run: importTexts},
	{name: "media", weight: 1, maxSize: 32 << 20, seeds: mediaSeeds, run: uploadMedia},
}

// The operations that have limits or rules of their own.
const (
	opGuess = "guess"
	opCold  = "cold page"
	opCrowd = "cold pages at once"
)

const (
	asFile  = " application/octet-stream"
	asLines = " application/x-ndjson"
	asYAML  = " application/yaml"
)

// create stores a hunt, and returns its path.
func (t *trial) create(hunt []byte) (path string, created response) {
	created = t.call("create", t.token, "POST /v1/hunts", hunt)
	return "/v1/hunts/" + created.ID, created
}

// withID gives a document the id that the node has made of huntID.
func withID(hunt []byte, id string) []byte {
	return []byte(strings.Replace(string(hunt), `"`+huntID+`"`, `"`+id+`"`, 1))
}

// playHunt lets teams play the hunt without its steps, replaces it with the enlarged hunt, and then uses that.
func playHunt(t *trial) {
	if t.focus == opCold || t.focus == opCrowd {
		openColdPages(t)
		return
	}
	small := t.input.Files[0].Data
	hunt, created := t.create(small)
	if !created.ok() {
		return
	}
	defer t.call("delete", t.token, "DELETE "+hunt, nil)

	doc := must(document.ParseStored(created.Document))
	team := hunt + "/teams/player"
	player := t.call("register", t.token, "POST "+hunt+"/teams", newTeam(doc, "player")).Token
	t.call("start", player, "POST "+team+"/start", []byte("{}"))
	addTeams(t, hunt, doc)

	// Some fields can be changed only in a draft.
	t.call("set state", t.token, "POST "+hunt+"/state", []byte(`{"state":"draft"}`))
	if !t.call("edit", t.token, "PUT "+hunt, withID(t.body, created.ID)).ok() {
		return
	}
	t.call("set state", t.token, "POST "+hunt+"/state", []byte(`{"state":"open"}`))

	for _, guess := range guesses(doc, "player") {
		t.call(opGuess, player, "POST "+team+"/submissions", must(json.Marshal(guess)))
	}
	for _, route := range readRoutes {
		token := t.token
		if strings.HasPrefix(route, "/h/") {
			token = ""
		} else if strings.Contains(route, "{team}") && !strings.HasSuffix(route, "/timeline") {
			token = player
		}
		path := strings.NewReplacer("{hunt}", created.ID, "{team}", "player").Replace(route)
		t.probe("GET "+strings.TrimPrefix(route, "/v1/hunts/{hunt}/"), token, "GET "+path, nil)
	}

	draft := fmt.Appendf(nil, `{"document":%s}`, t.body)
	t.probe("validate", t.token, "POST /v1/hunts:validate", t.body)
	t.probe("rehearse", t.token, "POST /v1/hunts:rehearse", draft)
	t.probe("preview", t.token, "POST /v1/hunts:preview", fmt.Appendf(nil, `{"clue":%q,%s`, doc.Clues[0].ID, draft[1:]))
	t.probe("rejudge", t.token, "POST "+hunt+"/rejudge", []byte(`{"revoke":true}`))
	t.probe("copy", t.token, "POST "+hunt+"/copies", []byte("{}"))
	t.probe("undo the edit", t.token, "PUT "+hunt, withID(small, created.ID))
}

func newTeam(doc *document.Document, id string) []byte {
	team := map[string]string{"id": id, "name": id}
	if len(doc.Divisions) > 0 {
		team["division"] = doc.Divisions[0].ID
	}
	return must(json.Marshal(team))
}

// guesses returns a guess for each clue that is probably right.
func guesses(doc *document.Document, team string) (list []map[string]any) {
	for i := range doc.Clues {
		if options := randomhunt.Guesses(doc, &doc.Clues[i], fsm.TeamID(team)); options != nil {
			g := options[0]
			position := map[string]any{"lat": g.Position.Lat, "lon": g.Position.Lon, "accuracy_m": g.Position.AccuracyM}
			list = append(list, map[string]any{"clue": g.Clue, "answer": g.Answer, "position": position})
		}
	}
	return list
}

// addTeams registers the input's teams, and makes their guesses. A batch is many requests, so it is not measured.
func addTeams(t *trial, hunt string, doc *document.Document) {
	var teams, lines []byte
	for i := range 4 + t.input.count(opTeams, 0) {
		id := fmt.Sprint("team-", i)
		teams = fmt.Appendf(teams, "%s\n", newTeam(doc, id))
		for j, guess := range guesses(doc, id) {
			guess["team"], guess["key"] = id, fmt.Sprint(id, "-", j)
			lines = fmt.Appendf(lines, "%s\n", must(json.Marshal(guess)))
		}
	}
	t.node.send(t.token, "POST "+hunt+"/teams:batch"+asLines, teams)
	t.node.send(t.token, "POST "+hunt+"/submissions:batch"+asLines, lines)
}

// readRoutes are the pages of a hunt, and the routes that addReadRoutes finds.
var readRoutes = []string{
	"/h/{hunt}", "/h/{hunt}/board", "/h/{hunt}/manifest.webmanifest",
	"/v1/hunts/{hunt}/export?results=true",
	"/v1/hunts/{hunt}/results?format=clues", "/v1/hunts/{hunt}/results?format=iof",
	"/v1/hunts/{hunt}/results?format=report",
}

// addReadRoutes adds each read of a hunt or a team in the node's OpenAPI document, except for the streams.
func addReadRoutes(n *node) {
	received := must(http.Get("http://" + n.http + "/openapi.json"))
	defer received.Body.Close()
	var api struct{ Paths map[string]struct{ Get any } }
	check(json.NewDecoder(received.Body).Decode(&api))

	read := regexp.MustCompile(`^/v1/hunts(/{hunt}(/teams/{team})?[^{]*)?$`)
	for _, route := range slices.Sorted(maps.Keys(api.Paths)) {
		isStream := strings.HasSuffix(route, "/events") || strings.HasSuffix(route, "/socket")
		if api.Paths[route].Get != nil && read.MatchString(route) && !isStream {
			readRoutes = append(readRoutes, route)
		}
	}
}

// maxCrowd is the most copies of a hunt whose pages are opened at once. They fit into the default quota.
const maxCrowd = 64

// openColdPages opens a hunt's page on a node that has just started. With the focus opCrowd, it then opens the pages
// of as many copies at once as would need twice the limit of memory, unless the node makes them wait.
func openColdPages(t *trial) {
	store := func() (page string, ok bool) {
		// The response to a large hunt is not read to its end, but it begins with the id.
		_, created := t.create(withID(t.body, fmt.Sprint("copy-", len(t.costs))))
		var id string
		fmt.Sscanf(string(created.body), `{"id":%q`, &id)
		return "GET /h/" + id, created.ok() && t.node.running()
	}

	t.node.reset()
	t.token = t.node.newCreator()
	page, ok := store()
	if !ok {
		return
	}
	t.node.restart()
	t.call(opCold, "", page, nil)

	copies := 2 * maxMemory / max(t.costs[len(t.costs)-1].Growth, 1)
	if t.focus != opCrowd || copies > maxCrowd {
		return
	}
	var pages []string
	for ; ok && len(pages) < copies; page, ok = store() {
		pages = append(pages, page)
	}

	t.node.restart()
	t.measure(opCrowd, func() response {
		var others sync.WaitGroup
		defer others.Wait()
		for _, page := range pages[1:] {
			others.Go(func() { t.node.send("", page, nil) })
		}
		return t.node.send("", pages[0], nil)
	})
}

func (n *node) newCreator() (token string) {
	return n.send(n.admin, "POST /v1/tokens", []byte(`{"role":"creator","name":"search"}`)).Token
}

func checkDraft(t *trial) {
	t.probe("validate", t.token, "POST /v1/hunts:validate", t.body)
	t.probe("create", t.token, "POST /v1/hunts", t.body)
}

func checkYAML(t *trial) {
	t.probe("validate", t.token, "POST /v1/hunts:validate"+asYAML, t.body)
	t.probe("create", t.token, "POST /v1/hunts"+asYAML, t.body)
}

// importFile has an operation for each format, so that the formats do not compete for places in the corpus.
func importFile(t *trial) {
	format, _, _ := strings.Cut(strings.TrimSuffix(t.input.Seed, ".txtar"), "-")
	t.call(format, t.token, "POST /v1/imports"+asFile, t.body)
}

func importArchive(t *trial) {
	t.call("import", t.token, "POST /v1/archives?results=true"+asFile, t.body)
}

// plainHunt receives texts and media.
const plainHunt = `{"id":"` + huntID + `","title":"Walk","languages":["en","de"],"clues":[
	{"id":"photo","answers":[{"kind":"photo"}]},
	{"id":"video","answers":[{"kind":"video"}]},
	{"id":"gate","prompt":{"en":"Look","de":"Schau"},"answers":["iron"],"hints":[{"id":"rust","text":"It rusts"}]}]}`

func importTexts(t *trial) {
	id := t.node.send(t.token, "POST /v1/hunts", []byte(plainHunt)).ID
	t.call("import", t.token, "POST /v1/hunts/"+id+"/texts"+asFile, t.body)
}

// uploadMedia uses a file as a team's photo or video, as a file of the hunt, and as its logo.
func uploadMedia(t *trial) {
	id := t.node.send(t.token, "POST /v1/hunts", []byte(plainHunt)).ID
	hunt := "/v1/hunts/" + id
	player := t.node.send(t.token, "POST "+hunt+"/teams", []byte(`{"id":"player","name":"Player"}`)).Token

	if photo := t.call("team's upload", player, "POST "+hunt+"/media"+asFile, t.body); photo.ok() {
		t.node.send(player, "POST "+hunt+"/teams/player/submissions",
			fmt.Appendf(nil, `{"clue":"photo","media":%q}`, photo.ID))
		t.probe("thumbnail", player, "GET "+hunt+"/media/"+photo.ID+"?thumbnail=true", nil)
	}
	for _, query := range []string{"clean=false", "clean=true", "page=true"} {
		t.probe("upload with "+query, t.token, "POST "+hunt+"/media?"+query+asFile, t.body)
	}

	if picture := t.call("picture", t.token, "POST "+hunt+"/media?picture=true"+asFile, t.body); picture.ok() {
		branded := fmt.Appendf(nil, `{"brand":{"logo":%q},%s`, picture.ID, plainHunt[1:])
		if edited := t.call("set the logo", t.token, "PUT "+hunt, withID(branded, id)); edited.ok() {
			t.probe("icon", "", "GET "+hunt+"/brand/"+path.Base(edited.Brand.Logo)+"?icon=512", nil)
		}
	}
}
