package handlers

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (s *server) trash(t *testing.T, token string) (ids []fsm.HuntID) {
	t.Helper()
	for page := (rest.Trash{}); ; {
		path := "/v1/trash?page_size=1&page_token=" + page.NextPageToken
		page = rest.Trash{}
		s.must(t, &page, "GET", path, token, "")
		for _, h := range page.Hunts {
			ids = append(ids, h.ID)
		}
		if page.NextPageToken == "" {
			return ids
		}
	}
}

// TestTrashAdmitsNothing calls every operation on a hunt, so that a new one cannot be forgotten.
func TestTrashAdmitsNothing(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	var team rest.TeamCreated
	s.must(t, &team, "POST", "/v1/hunts/maze/teams", apitest.Organizer, `{"name":"Owls"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/trash", apitest.OfMaze, "")

	admitted := map[string]bool{
		"trashHunt": true, "untrashHunt": true, "deleteHunt": true, "eraseHunt": true, "getRetention": true,
	}
	parameter := regexp.MustCompile(`\{\w+\}`)
	for _, op := range rest.Operations() {
		if !strings.Contains(op.Path, "{hunt}") || op.Access == permission.Open {
			continue
		}
		path := parameter.ReplaceAllString(strings.Replace(op.Path, "{hunt}", "maze", 1), "red")
		send := func(token string) response { return s.do(unchecked{t}, op.Method, path, token, "") }
		if a := send(red); a.code(t) != "hunt_paused" {
			t.Errorf("%s by a team: %d %s", op.ID, a.status, a.body)
		}
		if a := send(""); a.status < 400 || strings.Contains(a.body, "in the trash") ||
			strings.Contains(a.body, "in_trash") {
			t.Errorf("%s by a stranger: %d %s", op.ID, a.status, a.body)
		}
		if admitted[op.ID] || op.Access == permission.Register { // that reads its body first
			continue
		}
		a := send(apitest.Admin)
		if !strings.Contains(a.body, "is in the trash") || !strings.Contains(a.body, `"reason":"in_trash"`) {
			t.Errorf("%s by an admin: %d %s", op.ID, a.status, a.body)
		}
	}

	code := `{"code":"` + team.Team.JoinCode + `"}`
	for _, r := range []struct{ path, token, body string }{
		{"/v1/hunts/maze/join", "", code},
		{"/v1/hunts:find", "", code},
		{"/v1/hunts/maze/teams", "", `{"name":"New"}`},
		{"/v1/hunts/maze/teams", apitest.Admin, `{"name":"New"}`},
	} {
		if a := s.do(t, "POST", r.path, r.token, r.body); a.status != 404 {
			t.Errorf("POST %s: %d %s", r.path, a.status, a.body)
		}
	}
	for _, token := range []string{"", apitest.OfMaze, apitest.Admin} {
		if list := s.must(t, nil, "GET", "/v1/hunts", token, "").body; strings.Contains(list, "maze") {
			t.Errorf("the list is %s", list)
		}
	}
	s.must(t, nil, "POST", "/v1/hunts/maze/erase", apitest.OfMaze, `{"photos":true}`)
}

func TestRestoreFromTheTrash(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, schoolYard)
	for _, id := range []string{"maze", "yard", "maze"} {
		s.must(t, nil, "POST", "/v1/hunts/"+id+"/trash", apitest.Organizer, "")
	}
	if got := fmt.Sprint(s.trash(t, apitest.Admin), s.trash(t, apitest.OfMaze)); got != "[maze yard] [maze]" {
		t.Errorf("the trash has %s", got)
	}

	// A backup keeps the trash.
	backup := s.extract(t, "yard")
	s.must(t, nil, "DELETE", "/v1/hunts/yard", apitest.Organizer, "")
	s.must(t, nil, "POST", restores, apitest.Admin, backup)

	var h rest.Hunt
	s.must(t, &h, "POST", "/v1/hunts/maze/untrash", apitest.OfMaze, "")
	if h.State != "open" || len(h.Pauses) != 1 || fmt.Sprint(s.trash(t, apitest.Admin)) != "[yard]" {
		t.Errorf("the hunt is %s, with the pauses %v, and the trash has %v",
			h.State, h.Pauses, s.trash(t, apitest.Admin))
	}
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"friend"}`)
}

func TestTrashIsEmptiedByAConfirmedClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.withMaze(t)
		s.must(t, nil, "POST", "/v1/hunts/maze/trash", apitest.Organizer, "")

		start, began := s.cluster.Now(), time.Now()
		expectAfter := func(d, clockAhead time.Duration, want int) {
			t.Helper()
			s.cluster.Clock = func() fsm.Time {
				return start + fsm.Time((time.Since(began) + clockAhead).Microseconds())
			}
			for range d / (10 * time.Minute) {
				time.Sleep(10 * time.Minute)
				s.cluster.SetBack()
				s.cluster.Game().Privacy.EmptyTrash(context.Background())
			}
			if got := s.cluster.Metadata().State().HuntCount(); got != want {
				t.Fatalf("after %v there are %d hunts, want %d", time.Since(began), got, want)
			}
		}
		expectAfter(2*time.Hour, 0, 1)
		expectAfter(50*time.Minute, 2*catalog.TrashPeriod, 1)
		expectAfter(catalog.TrashPeriod-3*time.Hour, 0, 1)
		expectAfter(20*time.Minute, 0, 0)

		if last := s.audit(t, apitest.Admin, "action=hunt.delete").Records; len(last) != 1 {
			t.Errorf("the audit log has %+v", last)
		}
	})
}

func TestCopyHasItsTitleInAllLanguages(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
		`{"id":"yard","languages":["en","de"],"title":{"en":"Yard","de":"Hof"}}`)

	for request, want := range map[string]string{
		`{"id":"renamed","title":"Park"}`: `"title":"Park"`,
		`{"id":"same","title":"Yard"}`:    `"title":{"en":"Yard","de":"Hof"}`,
		`{"id":"untitled"}`:               `"title":{"en":"Yard","de":"Hof"}`,
	} {
		var copied rest.Hunt
		s.must(t, &copied, "POST", "/v1/hunts/yard/copies", apitest.Organizer, request)
		if !strings.Contains(string(copied.Document), want) {
			t.Errorf("%s: got %s, want %s", request, copied.Document, want)
		}
	}
}

func TestCopyHasNewCodes(t *testing.T) {
	s := newServer(t)
	var first, copied rest.Hunt
	s.must(t, &first, "POST", "/v1/hunts", apitest.Organizer, `{"id":"yard",
		"description":"![](media:`+mediaID("plan")+`)","registration":"open","registration_code":"let-me-in-please",
		"stations":[{"id":"oak"},{"id":"gate","code":"the-old-gate"}],
		"prizes":[{"id":"cake","clue":"a","codes":["free-cake"]}],
		"clues":[{"id":"a","answers":[{"kind":"code"}]},{"id":"b","answers":[{"kind":"code","station":"oak"}]}]}`)
	s.must(t, nil, "POST", "/v1/hunts/yard/media", apitest.Organizer, "plan")
	run := s.runAgain(t, "yard", "")

	for _, status := range []int{201, 200} {
		a := s.must(t, &copied, "POST", "/v1/hunts/yard-2/copies", apitest.Organizer, `{"title":"Park"}`,
			rest.KeyHeader, "k")
		if a.status != status || copied.Title != "Park" || copied.State != "draft" || copied.Series != "" {
			t.Errorf("%d %s", a.status, a.body)
		}
	}
	s.must(t, &copied, "POST", "/v1/hunts/yard/copies", apitest.Organizer, "")

	generated := regexp.MustCompile(`"[0-9A-Z]{4,}(-[0-9A-Z]+)+"`)
	old := generated.FindAllString(string(first.Document), -1)
	if n := len(generated.FindAll(copied.Document, -1)); len(old) != 2 || n != 3 {
		t.Errorf("the hunt has the codes %v, and its copy %d", old, n)
	}
	for _, code := range append(old, "let-me-in-please", "free-cake") {
		if strings.Contains(string(copied.Document), code) {
			t.Errorf("the copy has %s", code)
		}
	}
	if !strings.Contains(string(copied.Document), "the-old-gate") {
		t.Error("the copy lacks the code that the author chose")
	}

	for _, taken := range []fsm.HuntID{first.ID, run.ID} {
		if a := s.do(t, "POST", "/v1/hunts/yard/copies", apitest.Organizer, `{"id":"`+string(taken)+`"}`); a.status != 409 {
			t.Errorf("a copy named %s: %d %s", taken, a.status, a.body)
		}
	}
	s.must(t, nil, "DELETE", "/v1/hunts/yard", apitest.Organizer, "")
	s.must(t, nil, "GET", "/v1/hunts/"+string(copied.ID)+"/media/"+mediaID("plan"), apitest.Organizer, "")
}
