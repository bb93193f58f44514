package handlers

import (
	"archive/zip"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// newServerFrom returns a server whose clock starts at a time, and follows that of the test.
func newServerFrom(t testing.TB, start fsm.Time) *server {
	s, began := newServer(t), time.Now()
	s.cluster.Clock = func() fsm.Time { return start + fsm.Time(time.Since(began).Microseconds()) }
	s.cluster.Tick() // or the controller would keep the default time until the first command of a partition
	return s
}

// nextDay is later than the events of a server with the default clock.
var nextDay = hunttest.Start + fsm.Time((24 * time.Hour).Microseconds())

// mazeArchive returns an archive of maze with the results of one team, gray.
func mazeArchive(t testing.TB) string {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/gray/submissions", s.team(t, "maze", "gray"), `{"clue":"gate","answer":"friend"}`)
	return s.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body
}

// itemEpoch matches an item's id with the count of its team's resets and deletions, which archives omit.
var itemEpoch = regexp.MustCompile(`("item":"t\d\.\d+)-\d+"`)

// standings returns everything that an import must reproduce.
func standings(t *testing.T, s *server) (out []string) {
	time.Sleep(2 * time.Second) // for the cache
	s.cluster.Tick()
	const board = "/v1/hunts/fest/leaderboard"
	for _, path := range []string{
		board + "?include=all", board + "?view=public", board + "?division=north&format=csv", board + "/history",
	} {
		out = append(out, s.must(t, nil, "GET", path, apitest.Organizer, "").body)
	}
	for i := range 6 {
		a := s.do(t, "GET", fmt.Sprintf("/v1/hunts/fest/teams/t%d/timeline?page_size=1000", i), apitest.Organizer, "")
		if a.status == http.StatusOK {
			out = append(out, itemEpoch.ReplaceAllString(a.body, `$1"`))
		}
	}
	return out
}

// unzip returns the files of an archive.
func unzip(t *testing.T, archive string) map[string]string {
	z, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range z.File {
		content, err := fs.ReadFile(z, f.Name)
		files[f.Name] = string(content)
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func rezip(files map[string]string) string {
	var out strings.Builder
	z := zip.NewWriter(&out)
	for name, content := range files {
		w, _ := z.Create(name)
		_, _ = io.WriteString(w, content)
	}
	_ = z.Close()
	return out.String()
}

// TestLongHistoryIsImported needs several pages in the export, and several commands in the import.
func TestLongHistoryIsImported(t *testing.T) {
	from, to := newServer(t), newServerFrom(t, nextDay)
	red, _ := from.withMaze(t)
	for i := range 300 {
		from.answer(t, "red", red, "gate", fmt.Sprint(i, strings.Repeat("x", 990)))
	}
	archive := from.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body
	var got rest.ArchiveImport
	var old, copied rest.Team
	to.must(t, &got, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, archive)
	from.must(t, &old, "GET", teamsPath+"/red", apitest.Organizer, "")
	to.must(t, &copied, "GET", "/v1/hunts/copy/teams/red", apitest.Organizer, "")
	wantImport := rest.ArchiveImport{Hunt: "copy", Created: true, HasResults: true, Teams: 2, Events: 302}
	wantImport.Warnings = []rest.FieldError{
		{Path: "teams", Detail: "the teams have new join codes, so their old cards do not work; print new cards"},
	}
	if !reflect.DeepEqual(got, wantImport) {
		t.Errorf("imported %+v, want %+v", got, wantImport)
	}
	if copied.JoinCode == "" || copied.JoinCode == old.JoinCode ||
		strings.Contains(fmt.Sprint(unzip(t, archive)), old.JoinCode) {
		t.Errorf("the join code %s became %s", old.JoinCode, copied.JoinCode)
	}
}

func TestArchiveSentAsHuntFile(t *testing.T) {
	a := newServer(t).do(t, "POST", "/v1/hunts", apitest.Organizer, mazeArchive(t))
	if !strings.Contains(a.body, "/v1/archives") {
		t.Errorf("the response does not name the right route: %d %s", a.status, a.body)
	}
}

func TestBadArchives(t *testing.T) {
	good := unzip(t, mazeArchive(t))
	registration, _, _ := strings.Cut(good["events.ndjson"], "\n")
	for _, c := range []struct{ file, old, new, want string }{
		{"manifest.json", `"version": 2`, `"version": 3`, "upgrade"},
		{"manifest.json", `"open"`, `"ajar"`, "state is unknown"},
		{"hunt.yaml", "clues:", "cloos:", "cloos"},
		{"hunt.yaml", "\n", "\n" + strings.Repeat("#\n", 1<<20), "exceeds 2 MiB"},
		{"hunt.json", "", maze, "both"},
		{"../x", "", "x", "outside the archive"},
		{"media/" + mediaID("one"), "", "another", "has been changed"},
		{"photos/gray/" + mediaID("text"), "", "text", "not a photo"},
		{"events.ndjson", `"submitted"`, `"teleported"`, "line 2: unknown type"},
		{"events.ndjson", `"answer"`, `"guess"`, "unknown field"},
		{"events.ndjson", `"number":1`, `"number":7`, "event 2 of team gray"},
		{"events.ndjson", `"points":10`, `"points":-10`, "out of range"},
		{"events.ndjson", `"clue":"gate"`, `"clue":"moat"`, "no clue moat"},
		{"events.ndjson", `"at":"2`, `"at":"9`, "log time"},
		{"events.ndjson", "Team gray", `a\u0000b`, "field name"},
		{"events.ndjson", registration, "", "must register"},
		{"events.ndjson", "\n", "\n" + strings.Replace(registration, "gray", "teal", 1) + "\n", "consecutive"},
		{"events.ndjson", "\n", strings.Repeat(" ", 1<<20), "exceeds 512 KiB"},
	} {
		files := maps.Clone(good)
		files[c.file] = strings.Replace(files[c.file], c.old, c.new, 1)
		a := newServerFrom(t, nextDay).do(t, "POST", "/v1/archives?results=true", apitest.Organizer, rezip(files))
		if a.status/100 != 4 || !strings.Contains(a.body, c.want) {
			t.Errorf("%.40s in %s: %d %s", c.new, c.file, a.status, a.body)
		}
	}
	s := newServer(t)
	s.withMaze(t)
	s.team(t, "maze", "gray")
	if a := s.do(t, "POST", "/v1/hunts/maze/results", apitest.Organizer, rezip(good)); a.status != http.StatusConflict {
		t.Errorf("an import over another team: %d %s", a.status, a.body)
	}
}

func TestLeaderboardFormats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServerFrom(t, nextDay)
		red, blue := s.withMaze(t)
		s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"name":"=SUM(A1), \"x\"; @y","division":"north"}`)
		s.answer(t, "red", red, "gate", "friend")
		s.must(t, nil, "POST", teamsPath+"/blue/hints", blue, `{"clue":"gate","hint":"h1"}`)
		time.Sleep(time.Second)
		s.cluster.Tick()
		s.must(t, nil, "POST", "/v1/hunts/maze/freeze", apitest.Organizer, "")
		time.Sleep(time.Second)
		s.answer(t, "blue", blue, "door", "open")
		const header = "rank,team,name,division,score,solves,elapsed,finished_at,last_solve_at," +
			"status,division_rank,time_to_last_score,time_to_last_solve,solve_time\r\n"
		played := nextDay.Std().Sub(time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC))
		first := fmt.Sprintf(`1,red,"'=SUM(A1), ""x"";' @y",north,10,1,,,%s,,1,%d:%s,,`+"\r\n",
			nextDay.Std().UTC().Format(time.DateTime), played/time.Hour, nextDay.Std().UTC().Format("04:05"))
		for query, want := range map[string]string{
			"csv":                header + first + ",blue,Team blue,,-2,0,,,,no_solves,,,,\r\n",
			"csv&division=north": header + first,
			"ctftime":            `{"standings":[{"pos":1,"team":"=SUM(A1), \"x\"; @y","score":10},{"pos":2,"team":"Team blue","score":-2}]}` + "\n",
		} {
			a := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard?format="+query, "", "")
			if a.body != want ||
				strings.HasPrefix(a.header.Get("Content-Type"), "text/csv") != strings.HasPrefix(query, "csv") {
				t.Errorf("%s is %s:\n%s\nwant\n%s", query, a.header.Get("Content-Type"), a.body, want)
			}
		}
		for _, query := range []string{"", "division=north", "include=all"} {
			feed := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard/ctftime?"+query, "", "").body
			want := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard?format=ctftime&"+query, "", "").body
			if feed != want {
				t.Errorf("the feed for %q is %s, want %s", query, feed, want)
			}
		}
		for _, query := range []string{"xml", "csv&page_size=1"} {
			a := s.do(t, "GET", "/v1/hunts/maze/leaderboard?format="+query, "", "")
			if a.status != http.StatusBadRequest {
				t.Errorf("%s: %d", query, a.status)
			}
		}
	})
}
