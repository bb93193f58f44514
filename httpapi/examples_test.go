package httpapi_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/rest"
)

const exampleHunt = `{"id": "old-town", "title": "The Old Town Trail", "ranking": ["points", "elapsed"], "finish_clue": "tower",
	"clock": {"start": "team", "limit": "2h"}, "privacy": {"retain": "90d"}, "languages": ["en"],
	"photos": {"slideshow": true, "feed": true},
	"prizes": [{"id": "mug", "title": "A mug", "clue": "gate", "count": 10}], "clues": [
	{"id": "gate", "title": "The Gate", "prompt": "What is it made of?", "points": 10, "answers": ["iron"],
	 "hints": [{"id": "rust", "text": "It rusts.", "cost": 2}], "gives_keys": 1},
	{"id": "statue", "title": "Pose like the statue", "points": 20, "answers": [{"kind": "photo"}], "skip": {"cost": 5}},
	{"id": "crypt", "title": "The Crypt", "teaser": "A cipher in stone.", "key_cost": 1, "answers": ["bones"]},
	{"id": "tower", "title": "The Tower", "points": 30, "unlock": "gate", "answers": [{"kind": "geo", "lat": 47.3717, "lon": 8.5423}]}]}`

// examplePhoto is a PNG of one pixel. It is a constant, so that its id does not depend on the encoder.
const examplePhoto = "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x01\x00\x00\x00\x01\x08\x00\x00\x00\x00:~\x9bU" +
	"\x00\x00\x00\nIDATx\x9cc`\x00\x00\x00\x02\x00\x01H\xaf\xa4q\x00\x00\x00\x00IEND\xaeB`\x82"

// exampleScript is a day of a small hunt. Each line has a method, a path below /v1 and a body. H is
// the hunt's path, and T that of team red. $NAME is the id in the response to the line that ends
// with "> NAME". The first exchange of each operation is its example, unless its line begins with -.
// A line that begins with ! must be rejected as late play.
const exampleScript = `
POST /cluster/consistency-checks {"partitions": [0]}
POST /imports?name=stations.csv title,lat,lon,points\nThe Tower,47.3717,8.5423,30
GET /templates
GET /addresses
POST /hunts:validate {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"], "unlock": "bridge"}]}
POST /hunts:rehearse {"document": {"id": "old-town", "ranking": ["finish"], "finish_clue": "gate", "clues": [{"id": "gate", "answers": ["iron"]}]}, "teams": [{"starts_at": "2030-05-01T10:00:00Z"}, {"starts_at": "2030-05-01T10:05:00Z"}]}
POST /hunts:try {"document": {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"]}]}, "clue": "gate", "answer": "Iron!"}
POST /hunts:preview {"document": {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"]}]}, "clue": "gate"}
POST /hunts $HUNT
PUT H $HUNT
GET H
GET /hunts
POST H/webhooks {"url": "https://example.org/hook", "events": ["clue.solved"]}
GET H/webhooks
POST H/teams {"id": "red", "name": "The Red Foxes", "division": "juniors"}
POST H/teams:batch {"id": "blue", "name": "The Blue Jays"}
POST T/token
POST T/join_code
POST /hunts:find {"code": "$CODE"}
POST H/join {"code": "$CODE", "player": "Ada"}
POST /session {"token": "$TOKEN"}
PATCH T {"name": "The Red Foxes", "meta": {"class": "7b"}, "reason": "Added the class"}
POST T/start {"player": "Ada"}
-POST H/teams/blue/start
-POST T/submissions {"clue": "gate", "answer": "steel"}
POST T/hints {"clue": "gate", "hint": "rust"}
POST T/submissions {"clue": "gate", "answer": "Iron", "player": "Ada"}
POST H/submissions:batch {"key": "paper-1", "team": "blue", "clue": "gate", "answer": "cast iron"}
POST H/teams/blue/skips {"clue": "statue"}
POST T/purchases {"clue": "crypt"}
GET H/wrong_answers
GET H/shared_answers
POST H/prizes:redeem {"ticket": "$TICKET"}
POST H/prizes:unredeem {"ticket": "$TICKET"}
GET H/prizes
GET H/prizes/mug/winners
POST H/rejudge {"clue": "gate", "accept": "cast iron", "dry_run": true}
POST H/results/preview {"rejudge": {"clue": "gate", "accept": "cast iron"}}
POST H/judges {"name": "Grace", "ttl": "12h"}
GET H/judges
POST H/displays {"name": "Assembly hall"}
GET H/displays
POST H/colleagues {"name": "Alan", "role": "organizer"} > COLLEAGUE
POST /invitations:accept {"invitation": "cairn_i_$COLLEAGUE", "nonce": "T4kq9ZrW2mXv7LcB1nYs8D"}
GET H/colleagues
POST T/requests {"clue": "tower", "text": "Is the tower open today?"} > QUESTION
POST H/media?team=red $PNG > MEDIA
-POST T/submissions {"clue": "statue", "media": "$MEDIA"}
GET H/inbox
-GET H/inbox?kind=photo > PHOTO
POST H/inbox/$QUESTION/claim {}
POST H/inbox/$QUESTION/release {}
POST H/inbox/$QUESTION/answer {"text": "Yes, until six."}
GET T/requests
GET H/inbox/$PHOTO
POST H/inbox/$PHOTO/reject {"reason": "We cannot see the statue."}
POST H/inbox/$PHOTO/reopen
POST H/inbox/$PHOTO/accept {"bonus": 5, "text": "Very lifelike."}
POST T/adjustments {"kind": "points", "value": 5, "reason": "Helped another team"} > ADJUSTMENT
DELETE T/adjustments/$ADJUSTMENT
POST H/notices {"text": "Lunch is at the **harbor** at noon."}
GET H/notices
GET H/gallery
GET H/screen
GET T/feed
-GET H/photos.zip
GET T/clues
GET H/teams/blue/changes
GET H/progress
-POST T/submissions {"clue": "tower", "position": {"lat": 47.3718, "lon": 8.5423, "accuracy_m": 8}}
GET T?rank=true
GET H/teams
GET T/submissions?page_size=2
GET H/submissions?page_size=2
GET T/timeline?page_size=5
GET H/leaderboard
GET H/leaderboard/history
GET H/stats
-GET H/results?format=iof
GET /audit?hunt=old-town&action=inbox
POST H/state {"state": "paused", "reason": "Thunderstorm"}
POST H/freeze {}
POST H/reveal
-POST H/teams {"id": "green", "name": "The Green Frogs", "starts_at": "2026-05-01T14:00:00Z"}
GET H/starts
POST H/teams:shift {"by": "30m"}
POST H/pauses {"from": "2020-05-01T14:10:00Z", "until": "2020-05-01T14:25:00Z"}
DELETE H/pauses?from=2020-05-01T14:10:00Z&until=2020-05-01T14:25:00Z
-GET H/texts
POST H/texts key,de\ntitle,Die Altstadt
GET H/budget
PUT H/budget {"bytes": 268435456}
GET H/time
POST H/time/repair
POST H/runs {"starts_at": "2030-06-01T10:00:00Z"}
-DELETE /hunts/old-town-2
POST H/copies {"id": "new-town", "title": "New town"}
POST /hunts/new-town/trash
GET /trash
POST /hunts/new-town/untrash
-DELETE /hunts/new-town
POST H/runs:find {"station_code": "7KQ4-M9XD"}
-POST /hunts {"id": "museum", "registration": "visitors", "clues": [{"id": "vase", "answers": ["clay"]}]}
-POST /hunts/museum/teams {}
GET /hunts/museum/visits
-POST /hunts {"id": "forest", "offline": "sealed", "clues": [{"id": "oak", "answers": [{"kind": "code"}]}]}
-POST /hunts/forest/teams {"id": "owls", "name": "The Owls"}
GET /hunts/forest/teams/owls/pack > PACK
GET /hunts/forest/teams/owls/checkpoint
PUT /hunts/forest/teams/owls/pack/receipt {"pack": "$PACK"}
POST /hunts/forest/teams/owls/reports {"phone": "f3Jq8xZb", "player": "Ada"}
-POST /hunts/forest/state {"state": "closed"}
!POST /hunts/forest/teams/owls/submissions {"clue": "oak", "answer": "K7QX-M4PD-2R", "claimed_at": "2026-01-01T11:40:00Z", "player": "Ada"}
GET /hunts/forest/late_play
POST /hunts/forest/teams/owls/late_play {"decision": "accept", "actions": [3]}
-POST /hunts/forest/state {"state": "open"}
-POST /hunts/forest/media the bundle > BUNDLE
GET /hunts/forest/media/$BUNDLE/page
-PUT /hunts/forest {"id": "forest", "clues": [{"id": "dial", "page": "$BUNDLE", "answers": ["north"]}]}
PUT /hunts/forest/teams/owls/clues/dial/page/state {"version": 0, "state": {"angle": 90}}
GET /hunts/forest/teams/owls/clues/dial/page
-GET H/export?results=true > ARCHIVE
POST H/teams/blue/reset
GET H/retention
POST H/erase {"photos": true, "positions": true}
-POST H/state {"state": "draft"}
POST H/reset {}
DELETE H
POST /archives $ARCHIVE
POST H/results $ARCHIVE
POST H/prizes/mug/resume {"skip": 2}
-POST /hunts {"id": "fair", "clues": [{"id": "a", "answers": ["yes"]}], "prizes": [{"id": "ride", "title": "A free ride", "clue": "a", "codes": ["RIDE-7KQ4", "RIDE-M2XD"], "per_address": 5}, {"id": "cup", "title": "The cup", "rank": 1}]}
-POST /hunts/fair/teams {"id": "owls", "name": "The Owls"}
-POST /hunts/fair/teams/owls/submissions {"clue": "a", "answer": "yes"}
POST /hunts/fair/prizes/ride/winners/owls/collect
POST /hunts/fair/prizes/ride/winners/owls/uncollect
POST /hunts/fair/prizes/ride/winners/owls/revoke
GET /hunts/fair/prizes/ride/held
POST /hunts/fair/prizes/ride/approve {"team": "owls"}
-POST /hunts/fair/teams {"id": "larks", "name": "The Larks"}
POST /hunts/fair/prizes/ride/awards {"team": "larks"}
-POST /hunts/fair/state {"state": "closed"}
GET /hunts/fair/prizes/cup/candidates
GET /hunts/fair/prizes:preview
POST /hunts/fair/prizes:award {"while_frozen": false}
GET /whoami
GET /routing
GET /cluster
GET /cluster/nodes
POST /cluster/keys/rotate {"team_tokens": false}
GET /cluster/keys
PATCH /cluster/site {"address_search": true}
GET /cluster/site
POST /cluster/finalize
GET /cluster/partitions
GET /cluster/history
GET /cluster/snapshots
POST /cluster/backups {"recipients": []}
GET /cluster/backups
POST /cluster/restores $EXTRACT
POST /cluster/partitions/0/transfer {"to": "n1"}
POST /cluster/partitions/0/split {"at": 32768}
POST /cluster/recover {"accept_loss": false}
POST /cluster/nodes/n1/drain
POST /cluster/nodes/n1/undrain
POST /cluster/nodes/n1/leave
DELETE /cluster/nodes/n1?force=true
POST /tokens {"role": "organizer", "ttl": "720h"}
GET /tokens
PATCH /cluster/quota {"hunts": 200}
GET /cluster/quota
POST /owners:invite {"name": "Ms. Rivera"}
POST /hunts/fair/transfer {"owner": "ow-1"}
PATCH /owners/ow-1 {"quota": {"webhooks": true}}
GET /owners?q=rivera
GET /owners/ow-1
-POST /owners:invite {"name": "Mr. Okafor"}
DELETE /owners/ow-2
GET /hunts/fair/leaderboard/ctftime?include=all
`

var (
	exampleLine = regexp.MustCompile(`^([-!]?)(\w+) (\S+) ?(.*?)(?: ?> (\w+))?$`)
	firstID     = regexp.MustCompile(`"id":"([^"]+)"`)
	joinCode    = regexp.MustCompile(`"join_code":"([^"]+)"`)
	prizeTicket = regexp.MustCompile(`"ticket":"([^"]+)"`)
	actID       = regexp.MustCompile(`"id":"\w{26}","at"`)
	packID      = regexp.MustCompile(`("(?:id|pack)": ?"\d+\.\d+\.)[^"]+`)
	packData    = regexp.MustCompile(`"data":"[^"]+"`)
	secrets     = regexp.MustCompile(`(whsec_|/sandbox/|cairn_[a-z]_)[^"]+`) // random, or too long to read
)

// runScript runs a script like exampleScript on a new server, and calls each after every line, with
// the id of its operation.
func runScript(t *testing.T, script string, each func(s *server, line, id, body string, a response)) {
	s := newServer(t, func(cfg *httpapi.Config) {
		cfg.Templates = fstest.MapFS{
			"quiz/hunt.yaml": {Data: []byte("{id: quiz, title: A Quiz, clues: [{id: first, answers: [four]}]}")},
		}
	})
	values := map[string]string{"HUNT": exampleHunt, "PNG": examplePhoto, "TOKEN": apitest.Organizer}
	values["EXTRACT"] = fairExtract(t)
	for i, line := range strings.Split(strings.TrimSpace(script), "\n") {
		m := exampleLine.FindStringSubmatch(line)
		expand := func(s string) string { return os.Expand(s, func(name string) string { return values[name] }) }
		path := regexp.MustCompile(`^H`).ReplaceAllString(regexp.MustCompile(`^T`).ReplaceAllString(m[3], "H/teams/red"), "/hunts/old-town")
		path, body := "/v1"+expand(path), expand(strings.ReplaceAll(m[4], `\n`, "\n"))
		a := s.do(t, m[2], path, apitest.Admin, body, "If-Match", "*", "Idempotency-Key", fmt.Sprint("key-", i),
			"X-Forwarded-Proto", "https") // without HTTPS, the hunt's check-in would get a warning
		if late := line[0] == '!'; late != strings.Contains(a.body, `"late":true`) || !late && a.status >= 300 {
			t.Fatalf("%s: %d %s", line, a.status, a.body)
		}
		values[m[5]] = a.body
		if json.Valid([]byte(a.body)) && m[5] != "" {
			values[m[5]] = firstID.FindStringSubmatch(a.body)[1]
		}
		if code := joinCode.FindStringSubmatch(a.body); code != nil {
			values["CODE"] = code[1]
		}
		if ticket := prizeTicket.FindStringSubmatch(a.body); ticket != nil {
			values["TICKET"] = ticket[1]
		}
		op := theContract().find(m[2], path)
		if op == nil {
			t.Fatalf("the OpenAPI document lacks %s %s; run make docs", m[2], path)
		}
		each(s, line, op.ID, body, a)
	}
}

// TestExamples records the examples of the OpenAPI document. "make docs" updates both.
func TestExamples(t *testing.T) {
	examples := signInExamples(t)
	examples[rest.AttachInvitation.ID] = attachExample(t)
	runScript(t, exampleScript, func(_ *server, line, id, body string, a response) {
		if _, recorded := examples[id]; !recorded && line[0] != '-' && line[0] != '!' {
			examples[id] = openapi.Example{Request: exampleOf(body), Response: exampleOf(a.body)}
		}
	})
	for _, op := range theContract().operations {
		hasJSON := op.Responses["200"].Content["application/json"] != nil ||
			op.Responses["201"].Content["application/json"] != nil
		if hasJSON && strings.HasPrefix(op.path, "/v1/") && examples[op.ID].Response == nil {
			t.Errorf("the script has no example of %s", op.ID)
		}
	}
	got, err := json.MarshalIndent(examples, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	const file = "internal/openapi/generate/examples.json"
	got = append(got, '\n')
	if *update {
		err = os.WriteFile(file, got, 0o644)
	}
	if want, _ := os.ReadFile(file); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s differs from the API's responses; run with -update if that is meant (%v)", file, err)
	}
}

// attachExample is not part of exampleScript, because it needs a creator's token.
func attachExample(t *testing.T) openapi.Example {
	s := newServer(t)
	var invitation rest.Invitation
	s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, exampleHunt)
	s.must(t, &invitation, "POST", "/v1/hunts/old-town/colleagues", apitest.Admin, `{"name":"Alan","role":"organizer"}`)
	body := fmt.Sprintf(`{"invitation": %q}`, invitation.Secret)
	attached := s.must(t, nil, "POST", "/v1/invitations:attach", s.creator(t, "Alan").Secret, body)
	return openapi.Example{Request: exampleOf(body), Response: exampleOf(attached.body)}
}

// exampleOf returns a body without its secrets, or nil if it is not JSON.
func exampleOf(body string) json.RawMessage {
	if !json.Valid([]byte(body)) {
		return nil
	}
	body = actID.ReplaceAllString(body, `"id":"01JEXAMPLE0000000000000000","at"`)
	body = packID.ReplaceAllString(body, "${1}EXAMPLE")
	body = packData.ReplaceAllString(body, `"data":"RVhBTVBMRQ=="`)
	return json.RawMessage(secrets.ReplaceAllString(body, "${1}EXAMPLE"))
}
