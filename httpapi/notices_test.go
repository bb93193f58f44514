package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const noticesPath = "/v1/hunts/maze/notices"

// notices returns the texts of the notices that a token may see, with their teams.
func (s *server) notices(t *testing.T, token string) string {
	t.Helper()
	var list rest.Notices
	s.must(t, &list, "GET", noticesPath, token, "")
	var words []string
	for _, n := range list.Notices {
		words = append(words, strings.TrimSuffix(fmt.Sprint(n.Text, n.Teams), "[]"))
	}
	return strings.Join(words, " ")
}

func TestNoticeAudience(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		live, spectator, organizer := s.subscribe(red, ""), s.subscribe("", ""), s.subscribe(apitest.OfMaze, "")
		offline := s.subscribe(blue, "").close()
		for _, body := range []string{
			`{"text":"core","clue":"core"}`, `{"text":"all"}`, `{"text":"red","teams":["red","red"]}`,
			`{"text":"both","clue":"core","teams":["blue"]}`, `{"text":"gate","clue":"gate"}`,
		} {
			s.must(t, nil, "POST", noticesPath, apitest.OfMaze, body)
		}
		live.expect("hunt open", "notice all", "notice red", "notice gate")
		spectator.expect("hunt open", "notice all")
		organizer.expect("hunt open", "notice core", "notice all", "notice red red", "notice both blue", "notice gate")
		resumed := s.subscribe(blue, offline)
		resumed.expect("hunt open", "notice all", "notice gate")
		offline = resumed.close()
		late := s.subscribe(red, "")
		late.expect("hunt open")
		for token, want := range map[string]string{
			"": "all", red: "all red gate", blue: "all gate", apitest.OfMaze: "core all red[red] both[blue] gate",
		} {
			if got := s.notices(t, token); got != want {
				t.Errorf("listed %q, want %q", got, want)
			}
		}

		reads := s.cluster.Calls("Read")
		s.answer(t, "red", red, "gate", "enemy")
		live.expect("team 2 incorrect")
		s.answer(t, "red", red, "gate", "friend")
		live.expect("team 3 correct", "notice core")
		late.expect("team 2 incorrect", "team 3 correct", "notice core")
		if n := s.cluster.Calls("Read") - reads; n != 1 {
			t.Errorf("%d reads of the team's clues, want one for both streams", n)
		}
		s.answer(t, "blue", blue, "gate", "friend")
		resumed = s.subscribe(blue, offline)
		resumed.expect("hunt open", "team 2 correct", "notice core", "notice both")
		s.subscribe(blue, resumed.close()).expect("hunt open")
		if got := s.notices(t, blue); got != "core all both gate" {
			t.Errorf("after unlocking: %q", got)
		}
		s.must(t, nil, "POST", teamsPath+"/red/token", apitest.Organizer, "")
		if a := s.do(t, "GET", noticesPath, red, ""); a.status != 401 {
			t.Errorf("with a revoked token: %d %s", a.status, a.body)
		}
	})
}

func TestSendNotice(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	send := func(key, body string) response {
		return s.do(t, "POST", noticesPath, apitest.Organizer, body, "Idempotency-Key", key)
	}
	const body = `{"text":"Line one\nand **two**","clue":"door","teams":["red","blue"]}`
	first := send("k", body)
	golden(t, "notice", first.body)
	// The edit shows that the version is unchanged, and that a retry does not need the clue.
	s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, strings.Replace(maze, `"door"`, `"window"`, 1), "If-Match", `"v1-1"`)
	if again := send("k", body); first.status != 201 || again.status != 200 || again.body != first.body {
		t.Errorf("sent with %d, and again with %d %s", first.status, again.status, again.body)
	}
	if a := send("k", `{"text":"other"}`); a.code(t) != "key_reused" {
		t.Errorf("another notice with the key: %s", a.body)
	}
	for _, bad := range []string{
		`{}`, `{"text":" \n"}`, `{"text":"\u001b[0m"}`, `{"text":"` + strings.Repeat("x", 4097) + `"}`, `{"text":"x","clue":"door"}`,
		`{"text":"x","teams":[]}`, `{"text":"x","teams":["red","rde"]}`, `{"text":"x","teams":[""]}`,
	} {
		if a := send("bad", bad); a.code(t) != "invalid" {
			t.Errorf("%.40s: %s", bad, a.body)
		}
	}
	for i := range 999 {
		s.must(t, nil, "POST", noticesPath, apitest.Organizer, fmt.Sprintf(`{"text":"n%d"}`, i))
	}
	if a := send("full", `{"text":"x"}`); a.code(t) != "too_large" {
		t.Errorf("notice 1,001: %s", a.body)
	}
	s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
	if n := len(s.cluster.Metadata().State().Notices(1)); n != 0 {
		t.Errorf("%d notices outlive their hunt", n)
	}
}

// TestNoticeOfTimedClue unlocks a clue without an event of the team.
func TestNoticeOfTimedClue(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		began, start := time.Now(), s.cluster.Now()
		s.cluster.Clock = func() fsm.Time { return start + fsm.Time(time.Since(began).Microseconds()) }
		unlock := fmt.Sprintf(`"unlock": {"at": %q}`, start+fsm.Time(time.Minute.Microseconds()))
		s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, strings.Replace(maze, `"unlock": "gate"`, unlock, 1), "If-Match", `"v1-1"`)
		s.must(t, nil, "POST", noticesPath, apitest.Organizer, `{"text":"core","clue":"core"}`)
		sub, reads := s.subscribe(red, ""), s.cluster.Calls("Read")
		time.Sleep(time.Minute - time.Millisecond)
		sub.expect("hunt open")
		if s.cluster.Calls("Read") != reads {
			t.Error("the stream polls for its clues")
		}
		s.cluster.Tick()
		time.Sleep(time.Millisecond)
		synctest.Wait()
		s.cluster.Tick() // only now, so that the stream's timer fires early
		time.Sleep(time.Second)
		sub.expect("notice core")
	})
}

func TestMarkdownOfNoticesIsLimited(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	body := `{"text":"Bring:\n` + strings.Repeat(" ", 99) + `- a pen"}`
	a := s.do(t, "POST", "/v1/hunts/maze/notices", apitest.Organizer, body)
	if !strings.Contains(a.body, "indent it less") {
		t.Errorf("got %d %s", a.status, a.body)
	}
}
