package handlers

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// TestStaffShareTheirOwnersRate in package pipeline checks how the rate is shared.
func TestEveryTokenOfAnOwnerHasItsRate(t *testing.T) {
	s := newRealServer(t, func(cfg *httpapi.Config) { cfg.Limits = pipeline.Limits{Staff: 1000} })
	ada := s.creator(t, "Ada")
	hunt := s.ownHunt(t, ada.Secret, maze)
	colleague := s.accept(t, s.invite(t, hunt, ada.Secret, "organizer").Secret)
	judge := s.accept(t, s.invite(t, hunt, colleague, "judge").Secret)
	screen := s.newToken(t, hunt+"/displays", colleague, `{"name":"Hall"}`).Secret
	expect := func(perSecond map[string]int) {
		t.Helper()
		for token, rate := range perSecond {
			got := s.must(t, nil, "GET", hunt+"/leaderboard", token, "").header.Get("RateLimit-Policy")
			if want := fmt.Sprintf(`"staff";q=%d;w=5`, 5*rate); got != want {
				t.Errorf("the policy is %s, want %s", got, want)
			}
		}
	}

	expect(map[string]int{ada.Secret: 500, colleague: 500, judge: 250, screen: 250, apitest.Admin: 1000})
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"quota":{"rate":3000}}`)
	expect(map[string]int{ada.Secret: 1000, colleague: 1000, judge: 750, screen: 750})
}

// repetitiveHunt returns a document with 50 kB for each clue, which deflates to almost nothing.
func repetitiveHunt(id string, clues int) string {
	list := make([]string, clues)
	for i := range list {
		list[i] = fmt.Sprintf(`{"id":"c%d","answers":["a"],"prompt":%q}`, i, strings.Repeat("long ", 10_000))
	}
	return fmt.Sprintf(`{"id":%q,"clues":[%s]}`, id, strings.Join(list, ","))
}

func (a response) exceeds(t *testing.T, limit string) {
	t.Helper()
	if !strings.Contains(a.body, "your quota allows "+limit) {
		t.Errorf("got %d %.200s, want the limit of %s", a.status, a.body, limit)
	}
}

func TestQuotaCountsInflatedDocuments(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"state_bytes":4194304}`)

	first := s.ownHunt(t, ada.Secret, repetitiveHunt("a", 8))
	s.ownHunt(t, ada.Secret, repetitiveHunt("b", 8))
	s.do(t, "POST", "/v1/hunts", ada.Secret, repetitiveHunt("c", 8)).exceeds(t, "1 MiB for the texts of all")

	s.must(t, nil, "DELETE", first, ada.Secret, "")
	s.ownHunt(t, ada.Secret, repetitiveHunt("c", 8))
}

// In real time, checking megabytes of text could exceed a request's timeout on a busy machine.
func TestLimitOfOneDocument(t *testing.T) { synctest.Test(t, testLimitOfOneDocument) }

func testLimitOfOneDocument(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"document_bytes":4194304}`)
	old := s.ownHunt(t, ada.Secret, repetitiveHunt("old", 22))
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"document_bytes":1048576}`)
	const limit = "1 MiB for the texts of one"

	// A hunt from before the limit was lowered can be played and corrected, but not doubled.
	s.must(t, nil, "POST", old+"/teams", ada.Secret, `{"id":"red","name":"Red"}`)
	s.must(t, nil, "POST", old+"/teams/red/submissions", ada.Secret, `{"clue":"c0","answer":"a"}`)
	s.must(t, nil, "PUT", old, ada.Secret, repetitiveHunt(path.Base(old), 23), "If-Match", "*")
	s.do(t, "PUT", old, ada.Secret, repetitiveHunt(path.Base(old), 44), "If-Match", "*").exceeds(t, limit)

	s.do(t, "POST", "/v1/hunts", ada.Secret, repetitiveHunt("new", 22)).exceeds(t, limit)
	s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"quota":{"document_bytes":2097152}}`)
	s.ownHunt(t, ada.Secret, repetitiveHunt("new", 22))
}

// TestAnOwnersHuntsShareItsRecords in package audit checks what follows from the owner of a record.
func TestAuditRecordsNameTheirOwner(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	want := map[string]string{"creator": ada.Owner} // by role

	hunt := s.ownHunt(t, ada.Secret, maze)
	s.must(t, nil, "POST", hunt+"/teams", ada.Secret, `{"name":"Owls"}`)
	s.must(t, nil, "POST", hunt+"/teams", apitest.Admin, `{"name":"Bats"}`)
	inPartition := s.cluster.HuntBackup(fsm.HuntID(path.Base(hunt))).Audit
	s.must(t, nil, "DELETE", hunt, ada.Secret, "")
	inController := controller.Audit(s.cluster.Metadata().State(), &audit.Query{HuntsOnly: true, Limit: 10}).Records

	if len(inPartition) != 2 || len(inController) != 2 {
		t.Fatalf("the records are %+v and %+v", inPartition, inController)
	}
	for _, rec := range append(inPartition, inController...) {
		if rec.Owner != want[rec.Actor.Role] {
			t.Errorf("%s by %s has the owner %q", rec.Action, rec.Actor.Role, rec.Owner)
		}
	}
}

func TestTeamsPlayWhileStorageCannotBeRecorded(t *testing.T) {
	s := newServer(t)
	ada := s.creator(t, "Ada")
	s.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"state_bytes":16777216}`)
	hunt := s.ownHunt(t, ada.Secret, `{"id":"a","clues":[{"id":"c0","answers":["a"],"attempts":{"cooldown":"none"}}]}`)
	var team rest.TeamCreated
	s.must(t, &team, "POST", hunt+"/teams", ada.Secret, `{"id":"red","name":"Red"}`)

	attempts := 0
	s.cluster.Fault = func(call string) error {
		if call != "RecordStorage" {
			return nil
		}
		attempts++
		return fsm.Errorf(fsm.Unavailable, "the controller has no leader")
	}
	for i := range 300 {
		guess := fmt.Sprintf(`{"clue":"c0","answer":"%d %s"}`, i, strings.Repeat("x", 900))
		s.must(t, nil, "POST", hunt+"/teams/red/submissions", team.Token, guess)
	}
	if attempts != 1 {
		t.Errorf("%d guesses have waited for the controller, want 1", attempts)
	}
	s.do(t, "POST", hunt+"/teams", ada.Secret, `{"name":"Blue"}`).is(t, 503, "more data from the staff")
}
