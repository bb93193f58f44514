package handlers

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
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
	"photos": {"slideshow": true, "feed": true, "album": true},
	"prizes": [{"id": "mug", "title": "A mug", "clue": "gate", "count": 10}], "clues": [
	{"id": "gate", "title": "The Gate", "prompt": "What is it made of?", "points": 10, "answers": ["iron"],
	 "hints": [{"id": "rust", "text": "It rusts.", "cost": 2}], "gives_keys": 1},
	{"id": "statue", "title": "Pose like the statue", "points": 20, "answers": [{"kind": "photo"}], "skip": {"cost": 5}},
	{"id": "crypt", "title": "The Crypt", "teaser": "A cipher in stone.", "key_cost": 1, "answers": ["bones"]},
	{"id": "tower", "title": "The Tower", "points": 30, "unlock": "gate", "answers": [{"kind": "geo", "lat": 47.3717, "lon": 8.5423}]}]}`

// examplePhoto is a PNG of one pixel. It is a constant, so that its id does not depend on the encoder.
const examplePhoto = "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x01\x00\x00\x00\x01\x08\x00\x00\x00\x00:~\x9bU" +
	"\x00\x00\x00\nIDATx\x9cc`\x00\x00\x00\x02\x00\x01H\xaf\xa4q\x00\x00\x00\x00IEND\xaeB`\x82"

// exampleScript is a day of a small hunt. The first exchange of each operation is its example in the OpenAPI document,
// unless its line begins with -. A line that begins with ! must be rejected as late play.
//
// A line has a method, a path below /v1, and a body if the endpoint's Sample does not fit. H is the hunt's path, and
// T that of team red. $NAME is the id in the response to the line that ends with "> NAME".
//
// An endpoint needs a line only if the time of its request matters. At OTHERS, while team red is playing, every
// endpoint that lacks an example is sent its sample.
const exampleScript = `
POST /cluster/consistency-checks
POST /imports?name=stations.csv
POST /hunts:validate {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"], "unlock": "bridge"}]}
POST /hunts:rehearse {"document": {"id": "old-town", "ranking": ["finish"], "finish_clue": "gate", "clues": [{"id": "gate", "answers": ["iron"]}]}, "teams": [{"starts_at": "2030-05-01T10:00:00Z"}, {"starts_at": "2030-05-01T10:05:00Z"}]}
POST /hunts:reschedule {"document": {"id": "old-town", "starts_at": "2030-05-01T10:00:00Z", "ends_at": "2030-05-01T12:00:00Z"}, "starts_at": "2030-06-01T14:00:00Z"}
POST /hunts:try {"document": {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"]}]}, "clue": "gate", "answer": "Iron!"}
POST /hunts:preview {"document": {"id": "old-town", "clues": [{"id": "gate", "answers": ["iron"]}]}, "clue": "gate"}
POST /hunts
PUT H
GET H
GET /hunts
POST H/webhooks > WEBHOOK
GET H/webhooks
POST H/webhooks/$WEBHOOK/takeover
POST H/teams {"id": "red", "name": "The Red Foxes", "division": "juniors"}
POST H/teams:batch {"id": "blue", "name": "The Blue Jays"}
POST T/token
POST T/join_code
POST /hunts:find
POST H/join
POST /session
PATCH T
POST T/start {"player": "Ada"}
-POST H/teams/blue/start
-POST T/submissions {"clue": "gate", "answer": "steel"}
POST T/hints
POST T/submissions
POST H/submissions:batch
POST H/teams/blue/skips
POST T/purchases
GET H/wrong_answers
GET H/shared_answers
POST H/prizes:redeem
POST H/prizes:unredeem
GET H/prizes
GET H/prizes/mug/winners
POST H/rejudge
POST H/results/preview
POST H/judges
GET H/judges
POST H/displays
GET H/displays
POST H/colleagues {"name": "Alan", "role": "organizer"}
POST /invitations:accept
GET H/colleagues
POST T/requests {"clue": "tower", "text": "Is the tower open today?"} > QUESTION
POST H/media?team=red > MEDIA
-POST T/submissions {"clue": "statue", "media": "$MEDIA", "album": true, "shared": true}
GET H/inbox
-GET H/inbox?kind=photo > PHOTO
POST H/inbox/$QUESTION/claim {}
POST H/inbox/$QUESTION/release {}
POST H/inbox/$QUESTION/answer
GET T/requests
GET H/inbox/$PHOTO
POST H/inbox/$PHOTO/reject {"reason": "We cannot see the statue."}
POST H/inbox/$PHOTO/reopen
POST H/inbox/$PHOTO/accept {"bonus": 5, "text": "Very lifelike."}
-POST H/inbox/$PHOTO/reopen
POST H/inbox:decide {"decisions": [{"item": "$PHOTO", "accept": {"bonus": 5, "text": "Very lifelike."}}]}
POST H/inbox/$PHOTO/hide
POST H/inbox/$PHOTO/unhide
POST T/adjustments > ADJUSTMENT
DELETE T/adjustments/$ADJUSTMENT
POST H/notices
-GET H/photos.zip
-GET T/album.zip
OTHERS
GET H/teams/blue/changes
GET H/progress
GET H/report
-POST T/submissions {"clue": "tower", "position": {"lat": 47.3718, "lon": 8.5423, "accuracy_m": 8}}
GET T?rank=true
GET H/teams
GET T/submissions?page_size=2
GET H/submissions?page_size=2
GET T/timeline?page_size=5
GET H/timeline?page_size=3
GET H/leaderboard
GET H/leaderboard/history
GET H/stats
-GET H/results?format=iof
GET /audit?hunt=old-town&action=inbox
POST H/changes
POST H/state
POST H/freeze {}
POST H/reveal
-POST H/teams {"id": "green", "name": "The Green Frogs", "starts_at": "2026-05-01T14:00:00Z"}
GET H/starts
POST H/teams:shift
POST H/pauses?confirm=true
DELETE H/pauses?from=2020-05-01T14:10:00Z&until=2020-05-01T14:25:00Z
-GET H/texts
POST H/texts
GET H/budget
PUT H/budget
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
GET /hunts/forest/teams/owls/pack > pack
GET /hunts/forest/teams/owls/checkpoint
PUT /hunts/forest/teams/owls/pack/receipt
POST /hunts/forest/teams/owls/reports
-POST /hunts/forest/state {"state": "closed"}
!POST /hunts/forest/teams/owls/submissions {"clue": "oak", "answer": "K7QX-M4PD-2R", "claimed_at": "2026-01-01T11:40:00Z", "player": "Ada"}
GET /hunts/forest/late_play
POST /hunts/forest/teams/owls/late_play
POST /hunts/forest/claimed_times
-POST /hunts/forest/state {"state": "open"}
-POST /hunts/forest/media the bundle > BUNDLE
GET /hunts/forest/media/$BUNDLE/page
-PUT /hunts/forest {"id": "forest", "clues": [{"id": "dial", "page": "$BUNDLE", "answers": ["north"]}]}
PUT /hunts/forest/teams/owls/clues/dial/page/state
GET /hunts/forest/teams/owls/clues/dial/page
-GET H/export?results=true > archive
POST H/teams/blue/reset
GET H/retention
POST H/erase
-POST H/state {"state": "draft"}
POST H/reset
DELETE H
POST /archives
POST H/results
POST H/prizes/mug/resume {"skip": 2}
-POST /hunts {"id": "fair", "clues": [{"id": "a", "answers": ["yes"]}], "prizes": [{"id": "ride", "title": "A free ride", "clue": "a", "codes": ["RIDE-7KQ4", "RIDE-M2XD"], "per_address": 5}, {"id": "cup", "title": "The cup", "count": 1}]}
-POST /hunts/fair/teams {"id": "owls", "name": "The Owls"}
-POST /hunts/fair/teams/owls/submissions {"clue": "a", "answer": "yes"}
POST /hunts/fair/prizes/ride/winners/owls/collect
POST /hunts/fair/prizes/ride/winners/owls/uncollect
POST /hunts/fair/prizes/ride/winners/owls/revoke
-GET /hunts/fair/prizes/ride/winners:export
GET /hunts/fair/prizes/ride/held
POST /hunts/fair/prizes/ride/approve {"team": "owls"}
-POST /hunts/fair/teams {"id": "larks", "name": "The Larks"}
POST /hunts/fair/prizes/ride/awards {"team": "larks"}
-POST /hunts/fair/teams {"id": "foxes", "name": "The Foxes"}
-POST /hunts/fair/teams/foxes/submissions {"clue": "a", "answer": "yes"}
GET /hunts/fair/prizes/ride/candidates
GET /cluster
GET /cluster/nodes
POST /cluster/keys/rotate {"team_tokens": false}
GET /cluster/keys
PATCH /cluster/site
GET /cluster/site
POST /cluster/finalize
POST /cluster/backups/accept
GET /cluster/partitions
GET /cluster/history
GET /cluster/snapshots
POST /cluster/backups
GET /cluster/backups
POST /cluster/restores
GET /cluster/lost-files
POST /cluster/repairs?hunt=spring
POST /cluster/partitions/0/transfer
POST /cluster/partitions/0/split
POST /cluster/recover
POST /cluster/nodes/n1/drain
POST /cluster/nodes/n1/undrain
POST /cluster/nodes/n1/leave
DELETE /cluster/nodes/n1?force=true
POST /tokens
GET /tokens
PATCH /cluster/quota
GET /cluster/quota
POST /owners:invite
POST /hunts/fair/transfer
PATCH /owners/ow-1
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
	actID       = regexp.MustCompile(`"id":"\w{26}","at"`)
	packID      = regexp.MustCompile(`("(?:id|pack)": ?"\d+\.\d+\.)[^"]+`)
	packData    = regexp.MustCompile(`"data":"[^"]+"`)
	listedID    = regexp.MustCompile(`"id":"t-\w{16}"(,"name":"Ada [^}]*"position":(\d))`) // of a team in a list
	secrets     = regexp.MustCompile(`(whsec_|/sandbox/|cairn_[a-z]_)[^"]+`)               // random, or too long to read
)

// valueInResponse matches the values of samples that the server chooses. The latest of each is used.
var valueInResponse = regexp.MustCompile(`"(join_code|ticket|invitation)":"([^"]+)"`)

// runScript runs a script like exampleScript on a new server, and calls each after every line, with
// the id of its operation.
func runScript(t *testing.T, script string, each func(s *server, line, id, body string, a response)) {
	s := newServer(t, func(cfg *httpapi.Config) {
		cfg.Templates = fstest.MapFS{
			"quiz/hunt.yaml": {Data: []byte("{id: quiz, title: A Quiz, clues: [{id: first, answers: [four]}]}")},
		}
	})
	values := apitest.SampleValues{
		"hunt": "old-town", "document": exampleHunt, "team": "red", "open_clue": "gate", "answer": "Iron",
		"hint": "rust", "skippable_clue": "statue", "offered_clue": "crypt", "prize": "mug", "photo": examplePhoto,
		"token": apitest.Organizer, "hunt_owner": "ow-1", "extract": fairExtract(t),
	}
	expand := func(text string) string {
		return os.Expand(text, func(name string) string {
			if values[name] == "" {
				t.Fatalf("%s needs %q: add it to the values in runScript, or give the request a line", text, name)
			}
			return values[name]
		})
	}

	for i, line := range scriptLines(script) {
		m := exampleLine.FindStringSubmatch(line)
		method, path, body, name := m[2], expand(fullPath(m[3])), expand(m[4]), m[5]
		op := operationAt(method, path)
		if op == nil {
			t.Fatalf("the OpenAPI document lacks %s %s; run make docs", method, path)
		}
		if body == "" {
			body = sampleBody(t, values, op)
		}

		a := s.do(t, method, path, apitest.Admin, body, "If-Match", "*", "Idempotency-Key", fmt.Sprint("key-", i),
			"X-Forwarded-Proto", "https") // without HTTPS, the hunt's check-in would get a warning
		if late := line[0] == '!'; late != strings.Contains(a.body, `"late":true`) || (!late && a.status >= 300) {
			t.Fatalf("%s: %d %s", line, a.status, a.body)
		}

		values[name] = a.body
		if json.Valid([]byte(a.body)) && name != "" {
			values[name] = firstID.FindStringSubmatch(a.body)[1]
		}
		for _, found := range slices.Backward(valueInResponse.FindAllStringSubmatch(a.body, -1)) {
			values[found[1]] = found[2]
		}
		each(s, line, op.ID, body, a)
	}
}

// fullPath returns the path for which a line of a script has an abbreviation.
func fullPath(path string) string {
	if below, ok := strings.CutPrefix(path, "T"); ok {
		path = "H/teams/red" + below
	}
	if below, ok := strings.CutPrefix(path, "H"); ok {
		path = "/hunts/old-town" + below
	}
	return "/v1" + path
}

// scriptLines returns the lines of a script, with those for which OTHERS stands.
func scriptLines(script string) []string {
	lines := strings.Split(strings.TrimSpace(script), "\n")
	hasExample := maps.Clone(recordedSeparately)
	for _, line := range lines {
		if m := exampleLine.FindStringSubmatch(line); m != nil && m[1] == "" {
			hasExample[operationAt(m[2], fullPath(m[3]))] = true
		}
	}

	var others []string
	for _, op := range rest.Operations() {
		if needsExample(op) && !hasExample[op] {
			path := strings.ReplaceAll(strings.TrimPrefix(op.Path, "/v1"), "{", "${")
			others = append(others, op.Method+" "+path)
		}
	}
	at := slices.Index(lines, "OTHERS")
	return slices.Replace(lines, at, at+1, others...)
}

// needsExample reports whether an operation is part of the API and responds with JSON.
func needsExample(op *rest.Operation) bool {
	return op.Out != nil && strings.HasPrefix(op.Path, "/v1/")
}

// recordedSeparately are the operations of signInExamples and attachExample.
var recordedSeparately = map[*rest.Operation]bool{
	rest.GetIdentityProvider.Operation: true,
	rest.StartSignIn.Operation:         true,
	rest.FinishSignIn.Operation:        true,
	rest.AttachInvitation.Operation:    true,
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
	const file = repository + "/httpapi/internal/openapi/generate/examples.json"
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
	body := sampleBody(t, apitest.SampleValues{"attachment": invitation.Secret}, rest.AttachInvitation.Operation)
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
	body = listedID.ReplaceAllString(body, `"id":"t-example${2}"${1}`)
	body = packData.ReplaceAllString(body, `"data":"RVhBTVBMRQ=="`)
	return json.RawMessage(secrets.ReplaceAllString(body, "${1}EXAMPLE"))
}
