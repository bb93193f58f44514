package handlers

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/sso"
	"cairn/httpapi/internal/sso/ssotest"
	"cairn/httpapi/rest"
)

// creator returns the token of a new owner.
func (s *server) creator(t testing.TB, name string) (token rest.TokenCreated) {
	t.Helper()
	s.must(t, &token, "POST", "/v1/tokens", apitest.Admin, `{"role":"creator","name":"`+name+`"}`)
	return token
}

// ownHunt creates a hunt, and returns its path.
func (s *server) ownHunt(t *testing.T, token, document string) string {
	t.Helper()
	var h rest.Hunt
	s.must(t, &h, "POST", "/v1/hunts", token, document)
	return "/v1/hunts/" + string(h.ID)
}

// listed returns the paths of the hunts in a caller's list.
func (s *server) listed(t *testing.T, token string) (paths []string) {
	t.Helper()
	var list rest.Hunts
	s.must(t, &list, "GET", "/v1/hunts", token, "")
	for _, h := range list.Hunts {
		paths = append(paths, "/v1/hunts/"+string(h.ID))
	}
	return paths
}

func (s *server) invite(t *testing.T, hunt, token, role string) (invitation rest.Invitation) {
	t.Helper()
	s.must(t, &invitation, "POST", hunt+"/colleagues", token, `{"name":"Guest","role":"`+role+`"}`)
	return invitation
}

// accept returns the token for an invitation.
func (s *server) accept(t *testing.T, invitation string) string {
	t.Helper()
	var accepted rest.AcceptedInvitation
	s.must(t, &accepted, "POST", "/v1/invitations:accept", "", `{"invitation":"`+invitation+`","nonce":"`+sessionKey+`"}`)
	return accepted.Secret
}

func TestLastActivityOfOwner(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	var last fsm.Time
	wantLater := func(step string, want bool) {
		t.Helper()
		var owner rest.Owner
		s.must(t, &owner, "GET", "/v1/owners/"+ada.Owner, apitest.Admin, "")
		if later := owner.LastActiveAt != nil && *owner.LastActiveAt > last; later != want {
			t.Fatalf("after %s, the last activity went from %v to %v", step, last, owner.LastActiveAt)
		}
		if want {
			last = *owner.LastActiveAt
		}
	}

	s.ownHunt(t, bo.Secret, maze)
	wantLater("another owner's hunt", false)
	first := s.ownHunt(t, ada.Secret, maze)
	wantLater("a hunt", true)
	s.ownHunt(t, ada.Secret, photoHunt("g"))
	wantLater("a second hunt", true)
	s.must(t, nil, "POST", first+"/state", ada.Secret, `{"state":"closed"}`)
	wantLater("closing the first", true)
	s.must(t, nil, "POST", "/v1/session", "", `{"token":"`+ada.Secret+`"}`)
	wantLater("signing in", true)
}

func TestCreatorsSeeOnlyTheirOwn(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, maze)
	ofAda, ofBo := s.ownHunt(t, ada.Secret, maze), s.ownHunt(t, bo.Secret, maze)

	for token, want := range map[string]string{ada.Secret: ofAda, bo.Secret: ofBo, "": "/v1/hunts/maze"} {
		if got := s.listed(t, token); !slices.Equal(got, []string{want}) {
			t.Errorf("the list is %v, want only %s", got, want)
		}
	}
	s.must(t, nil, "POST", ofBo+"/teams", bo.Secret, `{"name":"Owls"}`)
	log := s.audit(t, ada.Secret, "")
	if len(log.Records) != 1 || !strings.HasSuffix(ofAda, string(log.Records[0].Hunt)) {
		t.Errorf("the audit log has %+v", log.Records)
	}

	// The owner outlives its token.
	s.must(t, nil, "DELETE", "/v1/tokens/"+ada.ID, apitest.Admin, "")
	var invitation rest.Invitation
	s.must(t, &invitation, "POST", "/v1/owners:invite", apitest.Admin, `{"owner":"`+ada.Owner+`"}`)
	var h rest.Hunt
	if s.must(t, &h, "GET", ofAda, s.accept(t, invitation.Secret), ""); h.Owner != ada.Owner || h.Document == nil {
		t.Errorf("with a new sign-in, the hunt has the owner %q and the document %s", h.Owner, h.Document)
	}
}

func TestCopiesAndTrashOfCreators(t *testing.T) {
	s := newServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	hunt := s.ownHunt(t, ada.Secret, maze)
	var copied, again rest.Hunt
	s.must(t, &copied, "POST", hunt+"/copies", apitest.Admin, "", rest.KeyHeader, "k")
	s.must(t, &again, "POST", hunt+"/copies", ada.Secret, "", rest.KeyHeader, "k")
	if copied.Owner != ada.Owner || again.ID != copied.ID {
		t.Errorf("the copy is %s of %q, and its retry %s", copied.ID, copied.Owner, again.ID)
	}

	// An id keeps one suffix, also in the run of a copy and in another owner's import.
	var run rest.Hunt
	s.must(t, &run, "POST", "/v1/hunts/"+string(copied.ID)+"/runs", ada.Secret, "")
	named := func(id string) string {
		return path.Base(s.ownHunt(t, bo.Secret, strings.Replace(schoolYard, "yard", id, 1)))
	}
	for id, want := range map[string]string{
		string(copied.ID):      "maze",
		string(run.ID):         "maze-2",
		named(path.Base(hunt)): "maze",
		named("yard-5thgrade"): "yard-5thgrade",
	} {
		if !regexp.MustCompile(`^` + want + `-\w{8}$`).MatchString(id) {
			t.Errorf("the id is %s, want %s with a suffix", id, want)
		}
	}

	s.must(t, nil, "POST", "/v1/hunts/"+string(copied.ID)+"/trash", ada.Secret, "")
	var details rest.OwnerDetails
	s.must(t, &details, "GET", "/v1/owners/"+ada.Owner, apitest.Admin, "")
	if len(details.Hunts) != 3 || len(details.Trash) != 1 || details.Trash[0] != copied.ID {
		t.Errorf("the owner has %v, and in the trash %v", details.Hunts, details.Trash)
	}
	for token, want := range map[string]bool{ada.Secret: true, bo.Secret: false} {
		if trash := s.must(t, nil, "GET", "/v1/trash", token, "").body; strings.Contains(trash, "maze") != want {
			t.Errorf("the trash of %s is %s", token, trash)
		}
	}
}

func TestAdminListsHuntsOfOneOwner(t *testing.T) {
	s := newServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	older, newer := s.ownHunt(t, ada.Secret, maze), s.ownHunt(t, ada.Secret, schoolYard)
	s.ownHunt(t, bo.Secret, maze)

	query := "/v1/hunts?order=newest&page_size=1&owner=" + ada.Owner
	var page rest.Hunts
	for _, want := range []string{newer, older} {
		next := query + "&page_token=" + page.NextPageToken
		page = rest.Hunts{}
		s.must(t, &page, "GET", next, apitest.Admin, "")
		if len(page.Hunts) != 1 || string(page.Hunts[0].ID) != path.Base(want) || page.Hunts[0].OwnerName != "Ada" {
			t.Fatalf("the page is %+v, want %s of Ada", page, want)
		}
	}
	s.do(t, "GET", query, bo.Secret, "").is(t, 403, "another creator")
	s.do(t, "GET", query, "", "").is(t, 403, "a stranger")

	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"quota":{"listed":true}}`)
	if home := s.must(t, nil, "GET", "/v1/hunts", "", "").body; !strings.Contains(home, "maze") ||
		strings.Contains(home, "owner") {
		t.Errorf("the home page lacks the hunt, or names its owner: %s", home)
	}
}

func TestIDsOfCreatorsAreNeverReused(t *testing.T) {
	s := newServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	first := s.ownHunt(t, ada.Secret, schoolYard)
	if !regexp.MustCompile(`/yard-\w{8}$`).MatchString(first) || s.ownHunt(t, ada.Secret, schoolYard) != first {
		t.Errorf("%s has no suffix, or a retry has made another hunt", first)
	}

	// A run has the owner of its series, whoever creates it.
	var run, again rest.Hunt
	s.must(t, &run, "POST", first+"/runs", apitest.Admin, "", rest.KeyHeader, "k")
	s.must(t, &again, "POST", first+"/runs", ada.Secret, "", rest.KeyHeader, "k")
	if !regexp.MustCompile(`^yard-2-\w{8}$`).MatchString(string(run.ID)) || again.ID != run.ID || run.Owner != ada.Owner {
		t.Errorf("the run is %s of %q, and its retry %s", run.ID, run.Owner, again.ID)
	}

	// Asking for another's id neither reveals nor takes it.
	wanted := strings.Replace(schoolYard, "yard", strings.TrimPrefix(first, "/v1/hunts/"), 1)
	taken := s.ownHunt(t, bo.Secret, wanted)
	s.must(t, nil, "DELETE", taken, bo.Secret, "")
	s.must(t, nil, "DELETE", first, ada.Secret, "")
	if taken == first || s.ownHunt(t, bo.Secret, wanted) == first || s.ownHunt(t, ada.Secret, schoolYard) == first {
		t.Errorf("the id of %s was used again", first)
	}
}

func TestQuotas(t *testing.T) {
	s := newServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"hunts":1,"file_bytes":1048576}`)
	s.do(t, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"hunts":0}`).is(t, 400, "a quota of no hunts")
	hunt := s.ownHunt(t, ada.Secret, maze)
	s.ownHunt(t, bo.Secret, maze)

	requests := [][2]string{
		{hunt + "/runs", ""},
		{hunt + "/media", strings.Repeat("a large file ", 100_000)},
		{hunt + "/webhooks", `{"url":"https://example.org/hook"}`},
		{"/v1/hunts", `{"id":"dial","clues":[{"id":"a","page":"` + mediaID("page") + `","answers":["a"]}]}`},
	}
	for i, want := range []string{"budget_exceeded", "too_large", "forbidden", "forbidden"} {
		if got := s.do(t, "POST", requests[i][0], ada.Secret, requests[i][1]).code(t); got != want {
			t.Errorf("POST %s: %s, want %s", requests[i][0], got, want)
		}
	}

	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin,
		`{"quota":{"hunts":3,"file_bytes":2097152,"listed":true,"interactive":true,"webhooks":true}}`)
	for _, r := range requests {
		s.must(t, nil, "POST", r[0], ada.Secret, r[1])
	}
	if got := s.listed(t, ""); !slices.Equal(got, []string{hunt}) {
		t.Errorf("the home page lists %v, want only %s", got, hunt)
	}
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"quota":{"reset":true}}`)
	if got := s.listed(t, ""); got != nil {
		t.Errorf("after a reset, the home page lists %v", got)
	}
}

func TestHuntsShareTheirOwnersQuota(t *testing.T) {
	s := newServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"state_bytes":4194304,"file_bytes":3145728}`)
	first, second := s.ownHunt(t, ada.Secret, maze), s.ownHunt(t, ada.Secret, schoolYard)
	maintain := func() { s.cluster.Game().Hooks().Maintain(t.Context()) }

	file := strings.Repeat("a file. ", 2<<20/8)
	s.must(t, nil, "POST", first+"/media", ada.Secret, file)
	maintain()
	var owner rest.OwnerDetails
	if s.must(t, &owner, "GET", "/v1/owners/"+ada.Owner, apitest.Admin, ""); owner.Use.FileBytes != 2<<20 {
		t.Errorf("the use is %+v", owner.Use)
	}
	if a := s.do(t, "POST", second+"/media", ada.Secret, file); !strings.Contains(a.body, "quota allows 3 MiB") {
		t.Errorf("a file in another hunt: %s", a.body)
	}
	s.must(t, nil, "POST", first+"/media", ada.Secret, file) // a retry
	s.must(t, nil, "POST", s.ownHunt(t, bo.Secret, maze)+"/media", bo.Secret, file)

	s.must(t, nil, "DELETE", first, ada.Secret, "")
	s.must(t, nil, "POST", second+"/media", ada.Secret, file)
	s.do(t, "POST", rest.ImportArchive.Path, ada.Secret, strings.Repeat(file, 4)).is(t, 413, "an archive of 8 MiB")

	// The budget of an existing hunt follows the quota.
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"quota":{"state_bytes":8388608}}`)
	maintain()
	var budget rest.Budget
	if s.must(t, &budget, "GET", second+"/budget", ada.Secret, ""); budget.Bytes != 2<<20 {
		t.Errorf("the budget is %+v", budget)
	}
}

func TestCopyBeyondTheQuotaLeavesNoHunt(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"file_bytes":3145728}`)
	file := strings.Repeat("a file. ", 2<<20/8)
	hunt := s.ownHunt(t, ada.Secret, strings.Replace(maze, "Who goes there?", "[Read](media:"+mediaID(file)+")", 1))
	s.must(t, nil, "POST", hunt+"/media", ada.Secret, file)
	s.cluster.Game().Hooks().Maintain(t.Context())

	for _, path := range []string{"/copies", "/runs"} {
		s.do(t, "POST", hunt+path, ada.Secret, "{}").is(t, 413, path)
		if got := s.listed(t, ada.Secret); !slices.Equal(got, []string{hunt}) {
			t.Errorf("after %s, the owner has %v", path, got)
		}
	}
}

// TestUploadsInProgressShareTheQuota starts one upload while another has not ended.
func TestUploadsInProgressShareTheQuota(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"file_bytes":1048576}`)
	first, second := s.ownHunt(t, ada.Secret, maze), s.ownHunt(t, ada.Secret, schoolYard)
	file := strings.Repeat("a file. ", 100_000)

	end := readerFunc(func() { s.do(t, "POST", second+"/media", ada.Secret, file).is(t, 429, "the second upload") })
	r := httptest.NewRequest("POST", first+"/media", io.MultiReader(strings.NewReader(file), end))
	r.Header.Set("Authorization", "Bearer "+ada.Secret)
	w := httptest.NewRecorder()
	if s.ServeHTTP(w, r); w.Code != http.StatusCreated {
		t.Errorf("the first upload: %d %s", w.Code, w.Body)
	}
	s.must(t, nil, "POST", first+"/media", ada.Secret, file)
}

// readerFunc is an empty reader that calls itself when it is read.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

type anyCluster = httpapi.Cluster // it has a method named Cluster, so it is embedded under another name

// racingCluster calls meanwhile during the next call of a method.
type racingCluster struct {
	anyCluster
	method    string
	meanwhile func()
}

func (c *racingCluster) Authenticate(ctx context.Context, token string) (*access.Principal, error) {
	defer c.race("Authenticate")
	return c.anyCluster.Authenticate(ctx, token)
}

func (c *racingCluster) HuntTokens(ctx context.Context, hunt fsm.HuntID) ([]catalog.Token, error) {
	c.race("HuntTokens")
	return c.anyCluster.HuntTokens(ctx, hunt)
}

func (c *racingCluster) race(method string) {
	if method == c.method {
		c.method = ""
		c.meanwhile()
	}
}

func TestAccessEndsDuringARequest(t *testing.T) {
	racing := new(racingCluster)
	s := newRealServer(t, func(cfg *httpapi.Config) { racing.anyCluster, cfg.Cluster = cfg.Cluster, racing })
	hunt := s.ownHunt(t, apitest.Admin, maze)

	invitation := s.invite(t, hunt, apitest.Admin, "organizer")
	colleague := s.accept(t, invitation.Secret)
	racing.method = "Authenticate"
	racing.meanwhile = func() { s.must(t, nil, "DELETE", hunt+"/colleagues/"+invitation.ID, apitest.Admin, "") }
	s.do(t, "GET", hunt+"/export", colleague, "").is(t, 401, "an export after a revocation")

	colleague = s.accept(t, s.invite(t, hunt, apitest.Admin, "organizer").Secret)
	racing.method = "HuntTokens"
	racing.meanwhile = func() {
		s.must(t, nil, "DELETE", hunt, apitest.Admin, "")
		s.invite(t, s.ownHunt(t, apitest.Admin, maze), apitest.Admin, "judge")
	}
	if a := s.do(t, "GET", hunt+"/colleagues", colleague, ""); a.status == http.StatusOK {
		t.Errorf("the colleague of a deleted hunt reads those of its successor: %s", a.body)
	}
}

// watchEvents opens a hunt's event stream. The function that it returns fails unless the stream ends.
func (s *server) watchEvents(t *testing.T, hunt, token string) (awaitEnd func()) {
	t.Helper()
	front := httptest.NewServer(s)
	req, _ := http.NewRequestWithContext(t.Context(), "GET", front.URL+hunt+"/events", nil)
	req.Header.Set("Authorization", "Bearer "+token)
	front.Client().Timeout = time.Minute
	resp, err := front.Client().Do(req)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatal(resp, err)
	}
	return func() {
		t.Helper()
		defer front.Close()
		defer resp.Body.Close()
		s.must(t, nil, "POST", hunt+"/notices", apitest.Admin, `{"text":"Too late"}`)
		if events, err := io.ReadAll(resp.Body); err != nil || strings.Contains(string(events), "Too late") {
			t.Errorf("the stream went on: %v\n%s", err, events)
		}
	}
}

func TestSuspension(t *testing.T) {
	s := newRealServer(t)
	ada := s.creator(t, "Ada")
	hunt := s.ownHunt(t, ada.Secret, maze)
	var team rest.TeamCreated
	s.must(t, &team, "POST", hunt+"/teams", ada.Secret, `{"id":"red","name":"Red"}`)
	colleague := s.accept(t, s.invite(t, hunt, ada.Secret, "organizer").Secret)
	pending := s.invite(t, hunt, ada.Secret, "judge").Secret
	awaitEnd := s.watchEvents(t, hunt, team.Token)

	requests := []struct {
		method, path, token, body string
		suspended                 int
	}{
		{"GET", "/v1/whoami", ada.Secret, "", 401},
		{"GET", hunt, colleague, "", 401},
		{"GET", hunt, "", "", 404},
		{"GET", hunt + "/leaderboard", "", "", 404},
		{"POST", hunt + "/teams", "", `{"name":"New"}`, 404},
		{"POST", hunt + "/join", "", `{"code":"` + team.Team.JoinCode + `"}`, 404},
		{"POST", hunt + "/teams/red/submissions", team.Token, `{"clue":"gate","answer":"no"}`, 409},
		{"POST", "/v1/hunts:find", "", `{"code":"` + team.Team.JoinCode + `"}`, 404},
		{"POST", "/v1/invitations:accept", "", `{"invitation":"` + pending + `","nonce":"` + sessionKey + `"}`, 404},
		{"GET", hunt, apitest.Admin, "", 200},
	}
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":true}`)
	for _, r := range requests {
		s.do(t, r.method, r.path, r.token, r.body).is(t, r.suspended, r.method+" "+r.path)
	}
	awaitEnd()

	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":false}`)
	for _, r := range requests {
		s.must(t, nil, r.method, r.path, r.token, r.body)
	}
}

func TestSuspensionPausesOpenHunts(t *testing.T) {
	s := newRealServer(t)
	ada := s.creator(t, "Ada")
	open, paused := s.ownHunt(t, ada.Secret, maze), s.ownHunt(t, ada.Secret, secret)
	s.must(t, nil, "POST", paused+"/state", ada.Secret, `{"state":"paused"}`)

	for _, step := range []struct{ suspended, state string }{{"true", "paused"}, {"false", "open"}} {
		s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":`+step.suspended+`}`)

		for hunt, want := range map[string]string{open: step.state, paused: "paused"} {
			var h rest.Hunt
			s.must(t, &h, "GET", hunt, apitest.Admin, "")
			if h.State != want || len(h.Pauses) != 1 {
				t.Errorf("suspended %s: %s is %s with the pauses %v", step.suspended, hunt, h.State, h.Pauses)
			}
		}
	}
}

func TestSuspendedOwnerGetsNoOpenHunt(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	hunt, toBo := s.ownHunt(t, ada.Secret, maze), `{"owner":"`+bo.Owner+`"}`
	s.must(t, nil, "PATCH", "/v1/owners/"+bo.Owner, apitest.Admin, `{"suspended":true}`)

	s.do(t, "POST", hunt+"/transfer", apitest.Admin, toBo).is(t, 409, "an open hunt")
	s.must(t, nil, "POST", hunt+"/state", ada.Secret, `{"state":"paused"}`)
	s.must(t, nil, "POST", hunt+"/transfer", apitest.Admin, toBo)
}

func TestTransfer(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	hunt := s.ownHunt(t, ada.Secret, maze)
	s.must(t, nil, "POST", hunt+"/runs", ada.Secret, "")
	colleague := s.accept(t, s.invite(t, hunt, ada.Secret, "organizer").Secret)
	awaitEnd := s.watchEvents(t, hunt, ada.Secret)

	s.do(t, "POST", hunt+"/transfer", apitest.Admin, `{}`).is(t, 400, "a transfer without an owner")
	if a := s.must(t, nil, "POST", hunt+"/transfer", apitest.Admin, `{"owner":"`+bo.Owner+`"}`); warnsOfCodes(a) {
		t.Errorf("a hunt without teams: %s", a.body)
	}
	awaitEnd()
	s.do(t, "GET", hunt+"/teams", ada.Secret, "").is(t, 403, "the previous owner")
	s.do(t, "GET", hunt+"/teams", colleague, "").is(t, 401, "its colleague")
	if ofAda, ofBo := s.listed(t, ada.Secret), s.listed(t, bo.Secret); len(ofAda) != 0 || len(ofBo) != 2 {
		t.Errorf("the owners have %v and %v", ofAda, ofBo)
	}

	s.must(t, nil, "POST", hunt+"/teams", bo.Secret, `{"name":"Red"}`)
	if a := s.must(t, nil, "POST", hunt+"/transfer", apitest.Admin, `{"owner":""}`); !warnsOfCodes(a) {
		t.Errorf("a hunt with a team: %s", a.body)
	}
}

func warnsOfCodes(a response) bool { return strings.Contains(a.body, "previous owner may know") }

func TestDeleteOwner(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	s.ownHunt(t, ada.Secret, maze)
	s.ownHunt(t, ada.Secret, secret)
	kept := s.ownHunt(t, bo.Secret, maze)

	s.must(t, nil, "DELETE", "/v1/owners/"+ada.Owner, apitest.Admin, "")
	s.do(t, "GET", "/v1/whoami", ada.Secret, "").is(t, 401, "its token")
	var owners rest.Owners
	s.must(t, &owners, "GET", "/v1/owners", apitest.Admin, "")
	if got := s.listed(t, apitest.Admin); !slices.Equal(got, []string{kept}) || len(owners.Owners) != 1 {
		t.Errorf("%v and %+v remain", got, owners)
	}
}

func TestOwnersAreSearchedInPages(t *testing.T) {
	s := newServer(t)
	for _, name := range []string{"Ada Lee", "Bo", "Cy LEE", "Di"} {
		s.creator(t, name)
	}
	var first, second rest.Owners
	s.must(t, &first, "GET", "/v1/owners?q=lee&page_size=1", apitest.Admin, "")
	s.must(t, &second, "GET", "/v1/owners?q=lee&page_size=1&page_token="+first.NextPageToken, apitest.Admin, "")
	if first.Owners[0].Name != "Ada Lee" || second.Owners[0].Name != "Cy LEE" || second.NextPageToken != "" {
		t.Errorf("the pages are %+v and %+v", first, second)
	}
}

func TestInvitedCreator(t *testing.T) {
	s := newRealServer(t)
	ada, bo := s.creator(t, "Ada"), s.creator(t, "Bo")
	hunt := s.ownHunt(t, ada.Secret, secret)
	invitation := s.invite(t, hunt, ada.Secret, "organizer")
	for range 2 {
		s.must(t, nil, "POST", "/v1/invitations:attach", bo.Secret, `{"invitation":"`+invitation.Secret+`"}`)
	}
	if got, log := s.listed(t, bo.Secret), s.audit(t, ada.Secret, "action=token.accept"); len(got) != 1 ||
		len(log.Records) != 1 {
		t.Errorf("the guest has %v, and the audit log %+v", got, log.Records)
	}

	// The guest has the limits of any invited organizer, and what it creates ends with its invitation.
	s.do(t, "POST", hunt+"/runs", bo.Secret, "").is(t, 403, "a run")
	s.do(t, "POST", hunt+"/colleagues", bo.Secret, `{"name":"Cy","role":"organizer"}`).is(t, 403, "an organizer")
	judge := s.accept(t, s.invite(t, hunt, bo.Secret, "judge").Secret)
	awaitEnd := s.watchEvents(t, hunt, bo.Secret)
	s.must(t, nil, "DELETE", hunt+"/colleagues/"+invitation.ID, ada.Secret, "")
	awaitEnd()
	s.do(t, "GET", hunt, bo.Secret, "").is(t, 404, "the former guest")
	s.do(t, "GET", hunt, judge, "").is(t, 401, "its judge")
}

func TestInvitedCreatorOwnsItsCopy(t *testing.T) {
	s := newRealServer(t)
	ada, bo, cy := s.creator(t, "Ada"), s.creator(t, "Bo"), s.creator(t, "Cy")
	hunt := s.ownHunt(t, ada.Secret, secret)
	invitation := s.invite(t, hunt, ada.Secret, "organizer")
	s.must(t, nil, "POST", "/v1/invitations:attach", bo.Secret, `{"invitation":"`+invitation.Secret+`"}`)
	asJudge := s.invite(t, hunt, ada.Secret, "judge")
	s.must(t, nil, "POST", "/v1/invitations:attach", cy.Secret, `{"invitation":"`+asJudge.Secret+`"}`)

	var copied rest.Hunt
	s.must(t, &copied, "POST", hunt+"/copies", bo.Secret, "", "Idempotency-Key", "k")
	s.do(t, "POST", hunt+"/copies", bo.Secret, "", "Idempotency-Key", "k").is(t, 200, "a retry")
	s.do(t, "POST", hunt+"/copies", cy.Secret, "", "Idempotency-Key", "k").is(t, 403, "a judge's copy")

	// The copy outlasts the invitation, and the owner of the original knows nothing of it.
	s.must(t, nil, "DELETE", hunt+"/colleagues/"+invitation.ID, ada.Secret, "")
	s.must(t, nil, "POST", "/v1/hunts/"+string(copied.ID)+"/runs", bo.Secret, "")
	s.do(t, "GET", "/v1/hunts/"+string(copied.ID), ada.Secret, "").is(t, 404, "the owner of the original")
}

func TestOrganizerOfOneRunTakesNoScans(t *testing.T) {
	s := newRealServer(t)
	ada := s.creator(t, "Ada")
	today := s.ownHunt(t, ada.Secret, strings.Replace(schoolYard, "{", `{"ends_at":"2080-01-01T00:00:00Z",`, 1))
	var run rest.Hunt
	s.must(t, &run, "POST", today+"/runs", ada.Secret, `{"starts_at":"2090-01-01T00:00:00Z"}`)
	later := "/v1/hunts/" + string(run.ID)
	invitation := s.invite(t, later, ada.Secret, "organizer")
	guest := s.accept(t, invitation.Secret)
	if s.must(t, &run, "POST", later+"/runs", ada.Secret, ""); !invitation.SharesCodes || len(run.Warnings) != 1 {
		t.Errorf("the owner is not told that the runs share their codes: %+v, %+v", invitation, run.Warnings)
	}

	var h rest.Hunt
	s.must(t, &h, "POST", later+"/state", guest, `{"state":"open"}`)
	now := strings.Replace(string(h.Document), "2090-", "2020-", 1)
	s.do(t, "PUT", later, guest, now, "If-Match", "*").is(t, 409, "moving the open run to today")
	s.must(t, nil, "POST", later+"/state", guest, `{"state":"draft"}`)
	s.do(t, "PUT", later, guest, now, "If-Match", "*").is(t, 409, "moving the draft to today")
	s.must(t, nil, "PUT", later, ada.Secret, now, "If-Match", "*")
	s.do(t, "POST", later+"/state", guest, `{"state":"open"}`).is(t, 409, "opening it today")
	s.must(t, nil, "POST", today+"/state", ada.Secret, `{"state":"draft"}`)
	s.do(t, "POST", later+"/state", guest, `{"state":"open"}`).is(t, 409, "opening it before today's run is opened")

	s.must(t, nil, "POST", today+"/state", ada.Secret, `{"state":"closed"}`)
	s.must(t, nil, "POST", later+"/state", guest, `{"state":"open"}`)

	s.must(t, nil, "POST", later+"/trash", guest, "")
	s.must(t, nil, "POST", today+"/state", ada.Secret, `{"state":"open"}`)
	s.do(t, "POST", later+"/untrash", guest, "").is(t, 409, "taking it out of the trash today")
}

func TestColleagueNeitherDeletesNorCreates(t *testing.T) {
	s := newRealServer(t)
	var invitation rest.Invitation
	s.must(t, &invitation, "POST", "/v1/owners:invite", apitest.Admin, `{"name":"Ada"}`)
	ada := s.accept(t, invitation.Secret)
	hunt := s.ownHunt(t, ada, secret)
	colleague := s.accept(t, s.invite(t, hunt, ada, "organizer").Secret)

	var h rest.Hunt
	s.must(t, &h, "GET", hunt, colleague, "")
	s.do(t, "POST", "/v1/hunts", colleague, string(h.Document)).is(t, 200, "repeating the creation")
	other := `{"id":"` + string(h.ID) + `","clues":[{"id":"a","answers":["a"]}]}`
	s.do(t, "POST", "/v1/hunts", colleague, other).is(t, 409, "another document")

	s.do(t, "DELETE", hunt, colleague, "").is(t, 403, "a deletion by the colleague")
	s.must(t, nil, "POST", hunt+"/trash", colleague, "")
	s.must(t, nil, "DELETE", hunt, ada, "")
}

func TestCreatorsSignInAtAProvider(t *testing.T) {
	for name, rules := range map[string][]string{"by a rule": {sso.Anyone}, "by an invitation": nil} {
		t.Run(name, func(t *testing.T) {
			provider := ssotest.Start(signInURL)
			t.Cleanup(provider.Close)
			s := newRealServer(t, func(cfg *httpapi.Config) {
				cfg.Site.PublicURL = "https://hunt.example.org"
				cfg.OIDC = sso.Config{
					Issuer: provider.Issuer, ClientID: ssotest.ClientID, ClientSecret: ssotest.ClientSecret,
					Creators: rules,
				}
			})
			var status int
			var chosenHunt string
			signIn := func(user, invitation string) (who rest.SignedIn) {
				var to rest.SignInRedirect
				s.must(t, &to, "POST", startPath, "", "{}", keyHeader, sessionKey)
				body := fmt.Sprintf(`{"code":%q,"state":%q,"invitation":%q,"hunt":%q}`,
					provider.Login(t, to.URL, user), to.State, invitation, chosenHunt)
				a := s.do(t, "POST", finishPath, "", body, keyHeader, sessionKey)
				if status = a.status; status == http.StatusOK {
					a.decode(t, &who)
				}
				return who
			}

			var invitation rest.Invitation
			if rules == nil {
				s.must(t, &invitation, "POST", "/v1/owners:invite", apitest.Admin, `{"name":"Ada"}`)
			}
			ada := signIn("ada", invitation.Secret)
			if rules != nil {
				s.must(t, nil, "DELETE", "/v1/tokens/"+ada.TokenID, apitest.Admin, "")
			}
			if again := signIn("ada", ""); ada.Role != "creator" || again.Owner != ada.Owner {
				t.Fatalf("the sign-ins are %+v and %+v", ada, again)
			}

			// A successor takes the owner over.
			s.must(t, &invitation, "POST", "/v1/owners:invite", apitest.Admin, `{"owner":"`+ada.Owner+`"}`)
			if bo := signIn("bo", invitation.Secret); bo.Owner != ada.Owner || signIn("ada", "").Owner == ada.Owner {
				t.Errorf("the successor is %+v, or the predecessor still signs in", bo)
			}
			s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":true}`)
			if signIn("bo", ""); status != http.StatusForbidden { // the console takes 401 for a timeout
				t.Errorf("the sign-in of a suspended owner has the status %d", status)
			}
			if rules != nil {
				return
			}

			// A judge of two owners' hunts is offered both hunts, and gets a session for the chosen hunt.
			di, ed := s.creator(t, "Di"), s.creator(t, "Ed")
			kept, lost := s.ownHunt(t, di.Secret, maze), s.ownHunt(t, ed.Secret, maze)
			signIn("cy", s.invite(t, kept, di.Secret, "judge").Secret)
			signIn("cy", s.invite(t, lost, ed.Secret, "judge").Secret)
			for _, hunt := range []string{kept, lost} {
				chosenHunt = path.Base(hunt)
				if cy := signIn("cy", ""); string(cy.Hunt) != chosenHunt || len(cy.Hunts) != 2 {
					t.Errorf("the judge's sign-in for %s is %+v", chosenHunt, cy)
				}
			}

			// The judge keeps one hunt when the owner of the other hunt is suspended.
			chosenHunt = ""
			s.must(t, nil, "PATCH", "/v1/owners/"+ed.Owner, apitest.Admin, `{"suspended":true}`)
			if cy := signIn("cy", ""); string(cy.Hunt) != path.Base(kept) {
				t.Errorf("the judge's sign-in has the status %d: %+v", status, cy)
			}
		})
	}
}
