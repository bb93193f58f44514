package handlers

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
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
	now := s.cluster.Now()
	s.cluster.Clock = func() fsm.Time { return now }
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

// notify sends a notice of the maze with its text as the key, and requires a status and an id.
func (s *server) notify(t *testing.T, text string, status int, id string) {
	t.Helper()
	var sent rest.Notice
	a := s.must(t, &sent, "POST", noticesPath, apitest.Organizer, `{"text":"`+text+`"}`, "Idempotency-Key", text)
	if a.status != status || sent.ID != id {
		t.Fatalf("got %d %s, want %d and the id %s", a.status, a.body, status, id)
	}
}

func TestNoticesAreRetriedAndRestored(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		stream := s.subscribe(red, "")
		connected, away := s.phone("maze", "red", red).connect(), s.phone("maze", "blue", blue).connect()
		s.notify(t, "before", 201, "1")
		s.requireFresh(away, "before its absence")
		away.disconnect()

		s.notify(t, "during", 201, "2")

		controller := s.cluster.Metadata().State()
		s.notify(t, "before", 200, "1")
		s.notify(t, "during", 200, "2")
		s.notify(t, "after", 201, "3")

		stream.expect("hunt open", "notice before", "notice during", "notice after")
		s.requireFresh(connected, "while connected")
		s.requireFresh(away.connect(), "after a reconnection")
		if s.cluster.Metadata().State() != controller {
			t.Error("a notice has changed the controller")
		}
		if log := s.audit(t, apitest.Admin, "action=notice.send"); len(log.Records) != 3 {
			t.Errorf("the audit log has %q", summarize(log))
		}

		// A restore keeps the ids and times.
		want := s.must(t, nil, "GET", noticesPath, apitest.Admin, "").body
		to := newServer(t)
		to.must(t, nil, "POST", restores, apitest.Admin, s.extract(t, "maze"))
		if got := to.must(t, nil, "GET", noticesPath, apitest.Admin, "").body; got != want {
			t.Errorf("the restored notices are %s, want %s", got, want)
		}
	})
}

func TestNoticesAfterUnsafeRecovery(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		stream := s.subscribe("", "")
		connected, away := s.phone("maze", "red", red).connect(), s.phone("maze", "blue", blue).connect()
		s.notify(t, "kept", 201, "1")
		revert := s.cluster.SavePartition()
		s.notify(t, "lost", 201, "2")
		s.requireFresh(away, "before the recovery")
		away.disconnect()
		stream.expect("hunt open", "notice kept", "notice lost")

		revert()
		time.Sleep(3 * time.Second)
		s.requireFresh(connected, "after the recovery")

		s.notify(t, "new", 201, "2")
		stream.expect("reset", "notice new")
		s.requireFresh(connected, "after the next notice")
		s.requireFresh(away.connect(), "with another notice under the same id")
	})
}

// TestNoticesAreReadOncePerNode also has more notices than fit into a page.
func TestNoticesAreReadOncePerNode(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		for range 70 {
			s.organize("POST", "/notices", `{"text":"`+strings.Repeat("x", 4000)+`"}`)
		}
		queries := func(f func()) int {
			before := s.cluster.Calls("Read") + s.cluster.Calls("Feed")
			f()
			settle()
			return s.cluster.Calls("Read") + s.cluster.Calls("Feed") - before
		}

		first, second := s.phone("maze", "red", red).connect(), s.phone("maze", "red", red).connect()
		if n := queries(func() { s.notify(t, "Lunch", 201, "71") }); n != 1 {
			t.Errorf("a notice for two phones takes %d queries", n)
		}
		if n := queries(func() { s.notices(t, ""); s.notices(t, "") }); n != 1 {
			t.Errorf("two lists for strangers take %d queries", n)
		}
		s.requireFresh(first, "on the first phone")
		s.requireFresh(second, "on the second phone")
	})
}

func TestRepairMovesNotices(t *testing.T) {
	s, _, advance := newForest(t)
	const hunt = "/v1/hunts/forest"
	var before, after rest.Notices
	advance(3 * time.Hour)
	s.must(t, nil, "POST", hunt+"/notices", apitest.Organizer, `{"text":"Lunch"}`)
	s.must(t, &before, "GET", hunt+"/notices", apitest.Organizer, "")

	advance(-2 * time.Hour)
	s.cluster.SetBack()
	s.must(t, nil, "POST", hunt+"/time/repair", apitest.Organizer, "")

	s.must(t, &after, "GET", hunt+"/notices", apitest.Organizer, "")
	if now := s.cluster.Now(); before.Notices[0].At <= now || after.Notices[0].At > now {
		t.Errorf("at %v, the repair has turned %v into %v", now, before, after)
	}
}

// TestEditOvertakesTheCatalog installs a version in the partition that the node's catalog lacks.
func TestEditOvertakesTheCatalog(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		stream := s.subscribe(red, "")
		stream.expect("hunt open")
		st := s.cluster.Metadata().State()
		h, _ := st.Hunt("maze")
		rules, _ := s.cluster.Game().Hooks().Rules(fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation})
		asked := s.cluster.Calls("ReadIndex")

		install := partition.InstallHunt(h.ID, h.Incarnation, h.Version+1, h.Layout, rules)
		if res, _ := s.cluster.Replicas()[0].Propose(t.Context(), install); res.Err != nil {
			t.Fatal(res.Err)
		}

		synctest.Wait()
		if s.cluster.Calls("ReadIndex") == asked {
			t.Error("the node has not asked the controller")
		}
		s.organize("PUT", "", strings.Replace(maze, `"door"`, `"window"`, 1)) // the catalog gets that version
		stream.close()
	})
}
