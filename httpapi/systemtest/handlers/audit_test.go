package handlers

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// unaudited are the operations other than GET that are not administrative acts, with the reason.
var unaudited = map[string]string{
	"approveHeldWins": "the script has no held win, and so no change; TestPrizePerAddress checks its record",
	"takeOverWebhook": "the script has one token, and so no change; TestWebhookTakeover checks its record",

	"validateHunt":     "it stores nothing",
	"rehearseHunt":     "it stores nothing",
	"rescheduleHunt":   "it stores nothing",
	"tryGuess":         "it stores nothing",
	"previewClue":      "it stores nothing",
	"previewResults":   "it stores nothing",
	"importHunt":       "it only converts a file",
	"readRoster":       "it only converts a file",
	"checkConsistency": "it only compares replicas",
	"signIn":           "it grants nothing beyond its token",
	"startSignIn":      "it stores nothing",
	"finishSignIn":     "its actor is the person; TestSingleSignOn checks its record",
	"signOut":          "it only ends a session",
	"acceptInvitation": "its actor is the colleague; TestInvitedOrganizer checks its record",
	"attachInvitation": "it needs the real token service; see TestInvitedCreator",
	"findHunt":         "it only reads",
	"findRun":          "it only reads",
	"joinTeam":         "a player does it, and it stores nothing",
	"claimInboxItem":   "a claim is a lease of two minutes, which the console renews",
	"repairHuntTime":   "it changes nothing under a right clock; TestRepairTime checks its record",
	"releaseInboxItem": "it ends such a lease",
}

// auditedReads are the GET operations that download a file with players' data; see TestDownloadsAreAudited.
var auditedReads = []string{
	"exportHunt", "exportPhotos", "getResults", "exportPrizeWinners", "downloadAlbum", "printCards", "getCTFtimeFeed",
}

// auditScript continues exampleScript with the operations that have no effect there, or no example.
const auditScript = `-POST /cluster/recover {"accept_loss": true}
POST H/rejudge {"clue": "gate", "accept": "cast iron"}
-POST H/state {"state": "open"}
-POST H/submissions:batch {"key": "paper-2", "team": "blue", "clue": "gate", "answer": "rust"}
POST H/webhooks > WEBHOOK
DELETE H/webhooks/$WEBHOOK
POST H/judges > JUDGE
DELETE H/judges/$JUDGE
POST H/displays > DISPLAY
DELETE H/displays/$DISPLAY
POST H/colleagues > COLLEAGUE
DELETE H/colleagues/$COLLEAGUE
POST H/media unused > FILE
DELETE H/media/$FILE
-GET H/sheets/cards
DELETE H/teams/blue
POST /tokens {"role": "admin"} > ADMIN
DELETE /tokens/$ADMIN
-POST /hunts {"id": "wedding", "occasion": "photos", "clues": [{"id": "cake", "answers": [{"kind": "photo"}]}]}
-POST /hunts/wedding/teams {"id": "red", "name": "Red"}
-POST /hunts/wedding/media?team=red > MEDIA
-POST /hunts/wedding/teams/red/submissions {"clue": "cake", "media": "$MEDIA"}
POST /hunts/wedding/teams/red/withdrawals {"clue": "cake", "media": "$MEDIA"}
`

func (s *server) audit(t *testing.T, token, query string) (log rest.AuditLog) {
	t.Helper()
	s.must(t, &log, "GET", "/v1/audit?"+query, token, "")
	return log
}

// summarize returns the fields of records that do not depend on the time, oldest first.
func summarize(log rest.AuditLog) (lines []string) {
	for _, r := range slices.Backward(log.Records) {
		lines = append(lines, strings.Join(
			strings.Fields(fmt.Sprintln(r.Actor.Token, r.Action, r.Hunt, r.Target, r.Detail, r.Count)), " ",
		))
	}
	return lines
}

// randomID matches an id that can contain a short text by chance.
var randomID = regexp.MustCompile(`/[0-9a-f]{16}$`)

// TestEveryRouteIsAudited fails for a new operation until it adds a record when exampleScript or
// auditScript calls it, or is listed in unaudited.
func TestEveryRouteIsAudited(t *testing.T) {
	several := map[string]uint64{"importArchive": 2, "importResults": 20, "rejudgeHunt": 2, "restoreHunt": 2} // changes
	several["decideLatePlay"] = 2
	several["acceptClaimedTimes"] = 2
	several["changeHunt"] = 2
	several["resetHunt"] = 3
	several["deleteOwner"] = 2
	var (
		last    *server
		before  uint64
		audited = map[string]bool{}
	)
	runScript(t, exampleScript+auditScript, func(s *server, line, id, _ string, _ response) {
		var changes uint64
		for _, r := range s.audit(t, apitest.Admin, "page_size=1000").Records {
			changes += r.Count
		}
		if added := changes - before; added > max(1, several[id]) {
			t.Errorf("%s recorded %d changes", line, added)
		}
		last, before, audited[id] = s, changes, audited[id] || changes > before
	})
	for _, op := range theContract().operations {
		want := (op.method != "get" && unaudited[op.ID] == "") || slices.Contains(auditedReads, op.ID)
		if audited[op.ID] != want {
			t.Errorf("%s added a record: %v, want %v", op.ID, audited[op.ID], want)
		}
	}
	document, err := os.ReadFile(repository + "/docs/operate/security.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range last.audit(t, apitest.Admin, "page_size=1000").Records {
		if r.Actor != (rest.AuditActor{Role: "admin", Token: "tk-admin"}) ||
			!strings.Contains(string(document), "`"+r.Action+"`") {
			t.Errorf("%+v has the wrong actor, or an action that docs/operate/security.md lacks", r)
		}
		for _, private := range []string{
			"cairn_", "whsec_", "example.org", "iron", "steel", "47.37", "Foxes", "7b", "Ada", "Thunder", "Helped",
			"lifelike", "Lunch", "until six",
		} {
			if strings.Contains(randomID.ReplaceAllString(r.Target, "")+r.Detail, private) {
				t.Errorf("%+v contains %q", r, private)
			}
		}
	}
}

func TestAuditRecordsEachChangeOnce(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for range 2 {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"friend"}`)
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/adjustments", apitest.OfMaze, `{"kind":"points","value":5,"reason":"r"}`, "Idempotency-Key", "k")
		s.must(t, nil, "POST", "/v1/hunts/maze/state", apitest.Admin, `{"state":"paused"}`)
		s.must(t, nil, "POST", "/v1/hunts/maze/teams:batch", apitest.OfMaze, `{"id":"a","name":"A"}`+"\n"+`{"id":"b","name":"B"}`+"\n")
		if a := s.do(t, "POST", "/v1/hunts/maze/teams/ghost/reset", apitest.OfMaze, ""); a.status != 404 {
			t.Fatal(a.status, a.body)
		}
		s.must(t, nil, "POST", "/v1/hunts/maze/state", apitest.Admin, `{"state":"paused"}`)
		s.must(t, nil, "POST", "/v1/hunts/maze/state", apitest.Admin, `{"state":"open"}`)
	}
	s.must(t, nil, "PATCH", "/v1/hunts/maze/teams/red", apitest.OfMaze, `{"status":"disqualified","name":"X","reason":"r"}`)
	s.must(t, nil, "DELETE", "/v1/hunts/maze/teams/red", apitest.OfMaze, "")
	s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
	want := []string{
		"tk-org hunt.create maze open 1",
		"tk-org team.create maze team/red 1",
		"tk-org team.create maze team/blue 1",
		"tk-maze team.adjust maze team/red points +5 1",
		"tk-admin hunt.set_state maze paused 1",
		"tk-maze import.teams maze 2",
		"tk-admin hunt.set_state maze open 1",
		"tk-admin hunt.set_state maze paused 1",
		"tk-admin hunt.set_state maze open 1",
		"tk-maze team.update maze team/red status disqualified, name 1",
		"tk-maze team.delete maze team/red 1",
		"tk-org hunt.delete maze 1",
	}
	if got := summarize(s.audit(t, apitest.Admin, "hunt=maze")); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAuditCoalescesBulkWorkForALimitedTime(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	now := s.cluster.Now()
	s.cluster.Clock = func() fsm.Time { return now }
	for i, seconds := range []time.Duration{0, 50, 61, 55, 55, 55, 55, 55, 55, 55, 55, 55, 55, 55} {
		now += fsm.Time((seconds * time.Second).Microseconds())
		s.cluster.Tick()
		s.must(t, nil, "POST", "/v1/hunts/maze/teams:batch", apitest.OfMaze, fmt.Sprintf(`{"id":"t%d","name":"T"}`+"\n", i))
	}
	want := []string{"tk-maze import.teams maze 2", "tk-maze import.teams maze 11", "tk-maze import.teams maze 1"}
	if got := summarize(s.audit(t, apitest.Admin, "action=import")); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAuditFiltersAndPages(t *testing.T) {
	w := newWorld(t)
	all := w.audit(t, apitest.Admin, "").Records
	since := all[len(all)/2].At
	for _, tt := range []struct {
		caller, query string
		want          func(r rest.AuditRecord) bool
	}{
		{"admin", "", func(rest.AuditRecord) bool { return true }},
		{"orgall", "", func(r rest.AuditRecord) bool { return r.Hunt != "" }},
		{"org", "", func(r rest.AuditRecord) bool { return r.Hunt == "maze" }},
		{"otherorg", "", func(r rest.AuditRecord) bool { return r.Hunt == "lake" }},
		{"admin", "hunt=lake", func(r rest.AuditRecord) bool { return r.Hunt == "lake" }},
		{"admin", "action=team", func(r rest.AuditRecord) bool { return strings.HasPrefix(r.Action, "team.") }},
		{"admin", "action=team.adjust", func(r rest.AuditRecord) bool { return r.Action == "team.adjust" }},
		{"admin", "target=team/red", func(r rest.AuditRecord) bool { return r.Target == "team/red" }},
		{"admin", "actor=judge", func(r rest.AuditRecord) bool { return r.Actor.Name == "Ada" }},
		{"admin", "actor=tk-org", func(r rest.AuditRecord) bool { return r.Actor.Token == "tk-org" }},
		{"admin", "since=" + since.String(), func(r rest.AuditRecord) bool { return r.At >= since }},
	} {
		want := slices.DeleteFunc(slices.Clone(all), func(r rest.AuditRecord) bool { return !tt.want(r) })
		var got []rest.AuditRecord
		for token, more := "", true; more; more = token != "" {
			page := w.audit(t, w.tokens[tt.caller], tt.query+"&page_size=2&page_token="+token)
			got, token = append(got, page.Records...), page.NextPageToken
		}
		if !slices.Equal(got, want) || len(want) == 0 || (len(want) == len(all) && tt.caller+tt.query != "admin") {
			t.Errorf("%s with %q: got %v, want %v of %d", tt.caller, tt.query, got, want, len(all))
		}
	}
	token := w.audit(t, apitest.Admin, "page_size=1").NextPageToken
	for _, query := range []string{
		"since=yesterday", "actor=" + strings.Repeat("x", 101), "hunt=lake&page_token=" + token,
	} {
		if a := w.do(t, "GET", "/v1/audit?"+query, apitest.Admin, ""); a.status != 400 {
			t.Errorf("%s: %d %s", query, a.status, a.body)
		}
	}
}

func TestDownloadsAreAudited(t *testing.T) {
	const hunt = `"photos":{"album":true},"prizes":[{"id":"mug","clue":"a"}],"clues":[{"id":"a","answers":["x"]}]`
	withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
		h.add("red")
		record := func(path, token string) string {
			before := len(h.audit(t, apitest.Admin, "action=hunt.export").Records)
			h.must(t, nil, "GET", "/v1/hunts/h"+path, token, "")
			h.now++
			h.cluster.Tick()
			if records := h.audit(t, apitest.Admin, "action=hunt.export").Records; len(records) > before {
				return records[0].Detail
			}
			return ""
		}

		for path, want := range map[string]string{
			"/export?results=true":            "with results",
			"/photos.zip":                     "photos",
			"/teams/red/album.zip":            "album",
			"/results":                        "results as csv",
			"/results?format=report":          "results as report",
			"/results?format=clues":           "results as clues",
			"/results?format=iof":             "results as iof",
			"/leaderboard?format=csv":         "leaderboard as csv",
			"/leaderboard/ctftime":            "leaderboard as ctftime",
			"/sheets/cards":                   "cards",
			"/prizes/mug/winners?export=true": "winners",
			"/prizes/mug/winners:export":      "winners",

			"/export":                          "",
			"/leaderboard":                     "",
			"/prizes/mug/winners":              "",
			"/leaderboard/ctftime?view=public": "",
		} {
			if got := record(path, apitest.Organizer); got != want {
				t.Errorf("%s has the record %q, want %q", path, got, want)
			}
		}
		if got := record("/teams/red/album.zip", h.tokens["red"]); got != "" {
			t.Errorf("a team's download has the record %q", got)
		}
	})
}

func TestExportIsRecordedInPartition(t *testing.T) {
	const export = "/v1/hunts/maze/export?results=true"
	s := newServer(t)
	s.withMaze(t)

	before := s.cluster.Metadata().State()
	s.must(t, nil, "GET", export, apitest.Admin, "")
	log := s.must(t, nil, "GET", "/v1/audit?hunt=maze", apitest.OfMaze, "").body
	if strings.Count(log, "hunt.export") != 1 || s.cluster.Metadata().State() != before {
		t.Errorf("want one record of the export, and no change of the controller; got %s", log)
	}

	s.cluster.Intercept = func(*partition.Command) *partition.Result {
		return &partition.Result{Err: fsm.Errorf(fsm.Internal, "injected")}
	}
	if a := s.do(t, "GET", export, apitest.Admin, ""); a.status != 500 {
		t.Errorf("without its record: %d %.100q", a.status, a.body)
	}
}
