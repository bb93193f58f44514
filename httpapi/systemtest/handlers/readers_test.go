package handlers

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// reader returns a new reader's token. scope is a field of the request, such as "hunt":"h".
func (s *server) reader(t testing.TB, scope string) string {
	t.Helper()
	var made rest.TokenCreated
	s.must(t, &made, "POST", "/v1/tokens", apitest.Admin, `{"role":"reader",`+scope+`}`)
	return made.Secret
}

// plantedHunt has the word "planted" in every secret that its author can choose.
const plantedHunt = `"public":false,"registration":"open","registration_code":"planted code","offline":"sealed",
	"meta":{"booking":"B-1"},"prizes":[{"id":"mug","title":"A mug","clue":"word","codes":["PLANTED-1"]}],
	"clues":[{"id":"pose","points":10,"answers":[{"kind":"photo"}]},
	{"id":"pier","points":5,"answers":[{"kind":"geo","lat":47.2,"lon":8.5}]},
	{"id":"word","points":1,"prompt":"planted prompt","solution":"planted solution",
	 "answers":[{"value":"planted key","reply":"planted reply"}],"hints":[{"id":"h","text":"planted hint"}],"skip":{}},
	{"id":"pick","choices":[{"id":"a","text":"planted choice"},{"id":"b","text":"B"}],
	 "answers":[{"kind":"choice","value":"a"}]},
	{"id":"sign","answers":[{"kind":"code","value":"7KQ2M9XD40TB"}]}]`

// secretFields matches the fields that a reader must never get, whatever their values.
var secretFields = regexp.MustCompile(
	`"(answer|answer_text|player|media|position|key|join_code|ticket|receipt|token|secret|document|text|reason)":`,
)

// TestReaderGetsNoSecret sends a reader to every operation, with every value of its enumerations.
func TestReaderGetsNoSecret(t *testing.T) {
	h := newTestHunt(t, plantedHunt, "red", "blue")
	h.playPersonally("red")
	h.guess("blue", "word", "planted miss")
	h.guess("blue", "word", "planted key")
	h.guess("blue", "pick", "a")
	h.guess("blue", "sign", "7KQ2M9XD40TB")
	h.post(nil, "/rejudge", apitest.Organizer, `{"clue":"word","accept":"planted miss"}`)
	h.post(nil, "/notices", apitest.Organizer, `{"text":"planted notice"}`)
	h.post(nil, "/teams/blue/adjustments", apitest.Organizer, `{"kind":"points","value":1,"reason":"planted reason"}`)
	h.post(nil, "/state", apitest.Organizer, `{"state":"closed","reason":"planted note"}`)

	var blue rest.Team
	h.get(&blue, "/teams/blue", apitest.Organizer)
	secrets := []string{"planted", "7KQ2M9XD40TB", "cairn_t_", blue.JoinCode, blue.Prizes[0].Ticket}
	for _, traces := range personalTraces() {
		secrets = append(secrets, traces...)
	}

	reader := h.reader(t, `"name":"Warehouse"`)
	for _, op := range rest.Operations() {
		// Operations without a check of the token are those of every stranger.
		if (row{op.Method, op.Path, nil}).open() {
			continue
		}
		for _, path := range readerPaths(op) {
			a := h.do(unchecked{t}, op.Method, path, reader, "")
			if want := map[bool]int{true: 200, false: 403}[op.ForReaders]; a.status != want {
				t.Errorf("%s %s: %d, want %d: %s", op.Method, path, a.status, want, a.body)
			}
			if field := secretFields.FindString(a.body); field != "" {
				t.Errorf("%s has %s %s", path, field, a.body)
			}
			for _, secret := range secrets {
				if strings.Contains(strings.ToLower(a.body), strings.ToLower(secret)) {
					t.Errorf("%s reveals %q: %s", path, secret, a.body)
				}
			}
		}
	}
	h.do(t, "POST", "/v1/session", "", `{"token":"`+reader+`"}`).is(t, 403, "a reader's sign-in")
}

// readerPaths returns the URLs of an operation for both teams of TestReaderGetsNoSecret.
func readerPaths(op *rest.Operation) (paths []string) {
	for _, team := range []string{"red", "blue"} {
		path := strings.NewReplacer("{hunt}", "h", "{team}", team).Replace(op.Path)
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "1")
		paths = append(paths, path)
		for _, p := range op.Params {
			for _, value := range p.Enum {
				paths = append(paths, fmt.Sprintf("%s?%s=%s", path, p.Name, value))
			}
		}
	}
	return paths
}

func TestReaderSeesWhatStaffSee(t *testing.T) {
	for name, settings := range map[string]string{
		"a freeze":       `"freeze_at":"@-30m"`,
		"no leaderboard": `"leaderboard":"none"`,
		"a test":         `"occasion":"lesson"`,
	} {
		t.Run(name, func(t *testing.T) {
			fields := settings + `,"public":false,"meta":{"booking":"B-1"},"clues":[{"id":"a","points":7,"answers":["x"]}]`
			withTimedHunt(t, fields, func(t *testing.T, h *timedHunt) {
				h.add(`red,"meta":{"ticket":17}`)
				h.at("1m").guess("red", "a", "x")

				reader := h.reader(t, `"hunt":"h"`)
				h.wantText(h.get(nil, "", reader), `"meta":{"booking":"B-1"}`)
				h.wantText(h.get(nil, "/leaderboard?consistency=strong", reader), `"score":7`)
				h.wantText(h.get(nil, "/teams", reader), `"name":"red"`, `"score":7`, `"meta":{"ticket":17}`)
				h.wantText(h.get(nil, "/teams/red?rank=true", reader), `"score":7`, `"rank":1`)
				h.wantText(h.get(nil, "/teams/red/timeline", reader), `"verdict":"correct"`)
				h.wantText(h.at("2m").get(nil, "/timeline", reader), `"team":"red"`, `"verdict":"correct"`, `"score":7`)
			})
		})
	}
}

// TestScopesOfReaders uses a real node, which stores and authenticates the tokens.
func TestScopesOfReaders(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	first := s.ownHunt(t, ada.Secret, secret)
	second := s.ownHunt(t, ada.Secret, strings.Replace(secret, "secret", "two", 1))
	foreign := s.ownHunt(t, bo.Secret, secret)

	// An invitation of the owner gives its reader nothing.
	var invitation struct{ Invitation string }
	s.must(t, &invitation, "POST", foreign+"/colleagues", bo.Secret, `{"role":"organizer","name":"Ada"}`)
	s.must(t, nil, "POST", "/v1/invitations:attach", ada.Secret, `{"invitation":"`+invitation.Invitation+`"}`)

	ofOwner := s.reader(t, `"owner":"`+ada.Owner+`"`)
	for token, want := range map[string][]string{
		s.reader(t, `"hunt":"`+strings.TrimPrefix(first, "/v1/hunts/")+`"`): {first},
		s.reader(t, `"name":"Warehouse"`):                                   {first, second, foreign},
		ofOwner:                                                             {first, second},
	} {
		for _, hunt := range []string{first, second, foreign} {
			a := s.do(t, "GET", hunt+"/teams", token, "")
			list := s.must(t, nil, "GET", "/v1/hunts", token, "").body
			listed := strings.Contains(list, strings.TrimPrefix(hunt, "/v1/hunts/"))
			if reads := slices.Contains(want, hunt); (a.status == 200) != reads || listed != reads {
				t.Errorf("the reader of %v gets %d from %s; listed: %t", want, a.status, hunt, listed)
			}
		}
	}

	s.must(t, nil, "POST", second+"/transfer", apitest.Admin, `{"owner":"`+bo.Owner+`"}`)
	s.do(t, "GET", second+"/teams", ofOwner, "").is(t, 403, "a hunt that was transferred")
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":true}`)
	s.do(t, "GET", first+"/teams", ofOwner, "").is(t, 401, "a suspended owner")
	s.do(t, "POST", "/v1/tokens", apitest.Admin, `{"role":"reader","owner":"nobody"}`).is(t, 404, "a missing owner")
	s.do(t, "POST", "/v1/tokens", apitest.Admin, `{"role":"reader","owner":"a","hunt":"b"}`).is(t, 400, "two scopes")
}

func TestNameChangesNoRight(t *testing.T) {
	s := newRealServer(t)
	s.withMaze(t)
	for _, role := range []string{"admin", "organizer", "reader", "join"} {
		var made rest.TokenCreated
		s.must(t, &made, "POST", "/v1/tokens", apitest.Admin, `{"role":"`+role+`","name":"Shop"}`)
		if made.Name != "Shop" {
			t.Errorf("%s: %+v", role, made.Token)
		}
	}

	// Unlike an invited organizer, one with a name invites and revokes other organizers.
	var named rest.TokenCreated
	s.must(t, &named, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer","hunt":"maze","name":"Desk"}`)
	var colleague struct{ ID string }
	s.must(t, &colleague, "POST", "/v1/hunts/maze/colleagues", named.Secret, `{"role":"organizer","name":"Cy"}`)
	s.must(t, nil, "DELETE", "/v1/hunts/maze/colleagues/"+colleague.ID, named.Secret, "")
	if log := s.must(t, nil, "GET", "/v1/audit?action=token.revoke", apitest.Admin, "").body; !strings.Contains(log, `"name":"Desk"`) {
		t.Errorf("the audit log does not name the token: %s", log)
	}
}
