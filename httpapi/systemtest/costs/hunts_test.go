//go:build full && !race

package costs

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"
	"strings"

	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// object is a part of a hunt's document.
type object = map[string]any

// hunt is an expensive hunt, with the ids and tokens that requests for it need.
type hunt struct {
	id       string
	document string
	tokens   map[string]string // by role
	values   map[string]string // of the parameters in paths and bodies, by name
}

const (
	heavyTeam = "heavy" // the team that has made itself expensive
	manyTeams = 3000
	manyHunts = 9_900
	// manyTokens leaves room below the limit, for the requests that create a token.
	manyTokens = catalog.MaxTokens / 2
)

// huntInFullCluster returns a small hunt, in a cluster that other organizers have filled with hunts and tokens.
// The short form fills the cluster to a quarter.
func (n *node) huntInFullCluster() *hunt {
	hunts, tokens := manyHunts, manyTokens
	if !longForm {
		hunts, tokens = hunts/4, tokens/4
	}
	for i := range hunts {
		n.must("POST", "/v1/hunts", apitest.Admin, fmt.Sprintf(`{"id":"a%05d","clues":[{"id":"a","answers":["a"]}]}`, i))
	}
	for i := range tokens {
		n.must("POST", fmt.Sprintf("/v1/hunts/a%05d/judges", i), apitest.Admin, `{"name":"Judge"}`)
	}

	h := n.create("small", object{"clues": onlineClues()})
	n.giveToCreator(h)
	n.readVersion(h)
	return h
}

// giveToCreator transfers a hunt to an owner that has nearly used up the default quota of hunts.
func (n *node) giveToCreator(h *hunt) {
	creator := n.must("POST", "/v1/tokens", apitest.Admin, `{"role":"creator","name":"Ada"}`)
	owner := n.field(creator, "owner")
	h.tokens["creator"] = n.field(creator, "token")
	h.values["hunt_owner"] = owner

	n.must("PATCH", "/v1/owners/"+owner, apitest.Admin,
		`{"quota":{"interactive":true,"webhooks":true,"rate":1000000,"document_bytes":16777216}}`)
	n.must("POST", h.path("/transfer"), apitest.Admin, `{"owner":"`+owner+`"}`)
	for i := range 90 {
		n.must("POST", "/v1/hunts", h.tokens["creator"], fmt.Sprintf(`{"id":"o%d","clues":[{"id":"a","answers":["a"]}]}`, i))
	}

	// The transfer has removed the webhook.
	h.values["webhook"] = n.field(n.must("POST", h.path("/webhooks"), apitest.Admin, `{"url":"https://example.org"}`), "id")
	invitation := n.must("POST", h.path("/colleagues"), apitest.Admin, `{"name":"Bo","role":"judge"}`)
	h.values["attachment"] = n.field(invitation, "invitation")
}

// prose returns about size bytes that do not compress well.
func prose(size int) string {
	rng := rand.New(rand.NewPCG(1, uint64(size)))
	var b strings.Builder
	for b.Len() < size-16 {
		fmt.Fprintf(&b, "%x ", rng.Uint32())
	}
	return strings.TrimSpace(b.String())
}

// longProse returns a text for a hunt's document. Most of the time of TestCosts goes into parsing and rendering these
// texts, so the short form makes them a quarter as long. Together they still exceed admission.SmallBytes, so a
// request that holds them without a reservation still fails.
func longProse(size int) string {
	if !longForm {
		size /= 4
	}
	return prose(size)
}

// textsHunt has the most clues, long rounds, prompts that differ by team, and a team with the longest timeline.
func (n *node) textsHunt() *hunt {
	clues := onlineClues()
	var rounds []object
	for i := range 100 {
		rounds = append(rounds, object{"id": fmt.Sprint("r", i), "description": longProse(60_000)})
	}
	for i := range rules.MaxClues - len(commonClues()) - len(clues) {
		clue := object{"id": fmt.Sprint("c", i), "round": fmt.Sprint("r", i%100), "answers": []string{"yes"}}
		if i < 20 {
			clue["prompt"] = longProse(60_000) + " `{{answer}}`"
			clue["answers"] = []object{{"kind": "per_team", "template": "flag{%s}"}}
		}
		clues = append(clues, clue)
	}
	h := n.create("texts", object{"rounds": rounds, "clues": clues, "description": longProse(60_000)})

	n.guess(h, object{"clue": "key", "answer": "yes"})
	for i := range fsm.MaxNotices - 20 {
		n.must("POST", h.path("/notices"), apitest.Organizer, encode(object{"text": fmt.Sprint(i, prose(1900))}))
	}
	for range game.MaxQuestions - 2*game.MaxOpenQuestions {
		text := encode(object{"text": prose(1000)})
		question := n.must("POST", h.path("/teams/heavy/requests"), h.tokens["team"], text)
		n.must("POST", h.path("/inbox/"+n.field(question, "id")+"/answer"), apitest.Organizer, text)
	}
	padding := strings.Repeat("<", 100) // each is six bytes in JSON
	for i := range rules.MaxSubmissions * 7 / 10 {
		n.guess(h, object{"clue": "text", "answer": fmt.Sprint(padding, i), "player": padding})
	}
	n.readVersion(h)
	return h
}

// playHunt is offline and dynamic. It has many teams. The team heavyTeam has the longest journal that a checkpoint
// can have.
func (n *node) playHunt() *hunt {
	var clues []object
	for i := range 200 {
		clues = append(clues, object{
			"id": fmt.Sprint("c", i), "prompt": longProse(10_000), "answers": []any{"yes", object{"kind": "code"}},
			"points": 100, "first_solves": []int{3, 2, 1},
		})
	}
	h := n.create("play", object{"offline": "all", "clues": clues})

	var teams, guesses strings.Builder
	for i := range manyTeams {
		team := object{"id": fmt.Sprint("t", i), "name": fmt.Sprint(i, prose(180)), "categories": []string{"open"}}
		fmt.Fprintln(&teams, encode(team))
		for j := range 6 {
			fmt.Fprintln(&guesses, encode(object{
				"key": fmt.Sprint(j), "team": fmt.Sprint("t", i), "clue": fmt.Sprint("c", (i+j/2)%200),
				"answer": []string{fmt.Sprint("no ", i), "yes"}[j%2],
			}))
		}
	}
	n.must("POST", h.path("/teams:batch"), apitest.Organizer, teams.String())
	n.must("POST", h.path("/submissions:batch"), apitest.Organizer, guesses.String())

	for range 6000 {
		n.guess(h, object{"clue": "c0", "answer": "yes"})
	}
	n.readVersion(h)
	pack := n.must("GET", h.path("/teams/heavy/pack"), h.tokens["team"], "")
	h.values["pack"] = n.field(pack, "id")
	h.values["file"] = n.field(pack, "name")
	return h
}

// commonClues returns the clues that the sample requests name, for example a clue with a hint.
func commonClues() []object {
	return []object{
		{
			"id": "text", "prompt": "![](media:" + mediaID(logo) + ")", "answers": []string{"yes"},
			"hints": []object{{"id": "hint", "text": "A hint"}},
		},
		{"id": "skipped", "answers": []string{"yes"}, "skip": object{"cost": 1}},
		{"id": "won", "answers": []string{"yes"}},
		{"id": "photo", "answers": []object{{"kind": "photo"}}},
		{"id": "good-photo", "answers": []object{{"kind": "photo"}}},
		{"id": "bad-photo", "answers": []object{{"kind": "photo"}}},
	}
}

// onlineClues returns the clues with keys or a page, which an offline hunt cannot have.
func onlineClues() []object {
	return []object{
		{"id": "key", "answers": []string{"yes"}, "gives_keys": 1},
		{"id": "bought", "answers": []string{"yes"}, "key_cost": 1},
		{"id": "page", "answers": []string{"yes"}, "page": mediaID(pageBundle)},
	}
}

// create completes a document, and creates its hunt. It also creates a resource of each kind that a path can name,
// such as a team, a webhook and an inbox item.
func (n *node) create(id string, doc object) *hunt {
	doc["id"] = id
	doc["public"] = true
	doc["state"] = "open"
	doc["registration"] = "open"
	doc["max_teams"] = 2 * manyTeams
	doc["languages"] = []string{"en", "de"}
	doc["attempts"] = object{"cooldown": "none"}
	doc["brand"] = object{"logo": mediaID(logo)}
	doc["occasion"] = "photos"
	doc["photos"] = object{"slideshow": true, "feed": true, "album": true}
	doc["prizes"] = []object{
		{"id": "prize", "title": "A prize", "clue": "won", "count": 10, "per_address": 5},
	}
	doc["categories"] = []object{{"id": "open"}}
	doc["clues"] = append(doc["clues"].([]object), commonClues()...)

	h := &hunt{id: id, document: encode(doc)}
	n.must("POST", "/v1/hunts", apitest.Organizer, h.document)
	post := func(path, token, body string) []byte { return n.must("POST", h.path(path), token, body) }
	post("/media", apitest.Organizer, logo)
	post("/media", apitest.Organizer, pageBundle)

	team := post("/teams", apitest.Organizer, `{"id":"heavy","name":"Heavy"}`)
	judge := post("/judges", apitest.Organizer, `{"name":"Judge"}`)
	display := post("/displays", apitest.Organizer, `{"name":"Hall"}`)
	h.tokens = map[string]string{
		"team": n.field(team, "token"), "judge": n.field(judge, "token"), "display": n.field(display, "token"),
		"organizer": apitest.Organizer, "admin": apitest.Admin,
	}

	photo := n.field(post("/media", h.tokens["team"], logo), "id")
	sendPhoto := func(clue string) (item string) {
		n.guess(h, object{"clue": clue, "media": photo, "album": true, "shared": true})
		var inbox rest.Inbox
		if err := json.Unmarshal(n.must("GET", h.path("/inbox"), apitest.Organizer, ""), &inbox); err != nil {
			n.t.Fatal(err)
		}
		return inbox.Inbox[len(inbox.Inbox)-1].ID
	}
	item := sendPhoto("photo")
	post("/inbox/"+item+"/accept", apitest.Organizer, "{}")
	won := n.guess(h, object{"clue": "won", "answer": "yes"})

	invitation := post("/colleagues", apitest.Organizer, `{"name":"Ada","role":"judge"}`)
	brand := n.field(n.must("GET", h.path(""), "", ""), "logo_url")
	h.values = map[string]string{
		"hunt": id, "team": heavyTeam, "clue": "page", "prize": "prize", "node": "n1", "partition": "0",
		"open_clue": "text", "answer": "no", "hint": "hint", "skippable_clue": "skipped", "offered_clue": "bought",
		"token": apitest.Organizer,
		"media": photo, "bundle": mediaID(pageBundle), "picture": brand[strings.LastIndex(brand, "/")+1:],
		"item": item, "question": n.field(post("/teams/heavy/requests", h.tokens["team"], `{"text":"?"}`), "id"),
		"good_photo": sendPhoto("good-photo"), "bad_photo": sendPhoto("bad-photo"),
		"join_code": n.field(team, "join_code"), "ticket": n.field(won, "ticket"),
		"judge": n.field(judge, "id"), "display": n.field(display, "id"),
		"colleague": n.field(invitation, "id"), "invitation": n.field(invitation, "invitation"),
		"webhook":    n.field(post("/webhooks", apitest.Organizer, `{"url":"https://example.org/hook"}`), "id"),
		"adjustment": n.field(post("/teams/heavy/adjustments", apitest.Organizer, rest.AdjustTeam.Sample), "id"),
		"id":         n.field(n.must("POST", "/v1/tokens", apitest.Admin, rest.CreateToken.Sample), "id"),
		"unused":     n.field(post("/media", apitest.Organizer, "No clue shows this file."), "id"),
		"file":       "none", "pack": "none", "hunt_owner": "", "attachment": "none",
		"owner": n.field(n.must("POST", "/v1/tokens", apitest.Admin, `{"role":"creator","name":"Bo"}`), "owner"),
	}
	return h
}

func (h *hunt) path(below string) string { return "/v1/hunts/" + h.id + below }

func (n *node) guess(h *hunt, guess object) []byte {
	return n.must("POST", h.path("/teams/heavy/submissions"), h.tokens["team"], encode(guess))
}

// readVersion stores two versions that a phone can send with a long poll. The current version makes the poll wait. The
// outdated version has the whole timeline, which the node must verify, but an old state, so the poll returns at once.
func (n *node) readVersion(h *hunt) {
	var changes struct {
		Version string
		More    bool
	}
	for more := true; more; more = changes.More {
		changes.More = false
		body := n.must("GET", h.path("/teams/heavy/changes?version="+changes.Version), h.tokens["team"], "")
		if err := json.Unmarshal(body, &changes); err != nil {
			n.t.Fatal(err)
		}
	}
	h.values["current_version"] = changes.Version
	h.values["outdated_version"] = changes.Version[:strings.LastIndex(changes.Version, ".")] + ".1"
}

func encode(v any) string {
	out, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(out)
}

func mediaID(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// logo is a picture of noise, so that it is large.
var logo = func() string {
	picture := image.NewGray(image.Rect(0, 0, 512, 512))
	_, _ = rand.NewChaCha8([32]byte{}).Read(picture.Pix) // it never fails
	var out bytes.Buffer
	if err := png.Encode(&out, picture); err != nil {
		panic(err)
	}
	return out.String()
}()

// pageBundle is an interactive page with the most files.
var pageBundle = func() string {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for i := range zipfs.MaxBundleFiles {
		name := fmt.Sprint(i, ".txt")
		if i == 0 {
			name = zipfs.BundleIndex
		}
		if _, err := archive.CreateHeader(&zip.FileHeader{Name: name}); err != nil {
			panic(err)
		}
	}
	if err := archive.Close(); err != nil {
		panic(err)
	}
	return out.String()
}()
