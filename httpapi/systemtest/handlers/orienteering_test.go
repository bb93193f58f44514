package handlers

import (
	"encoding/xml"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// courseData has a loop that two classes run, a short course, and a score course.
func courseData() string {
	text := `<CourseData iofVersion="3.0"><Event><Name>Forest</Name></Event><RaceCourseData>`
	for _, c := range [][2]string{{"Loop", "31 32 31 33"}, {"Short", "33 32"}, {"Score", "31:10 32:20 33:30"}} {
		text += `<Course><Name>` + c[0] + `</Name>`
		if c[0] == "Loop" {
			text += `<Length>2450.5</Length><Climb>85</Climb>`
		}
		text += `<CourseControl type="Start"><Control>S</Control></CourseControl>`
		for control := range strings.FieldsSeq(c[1]) {
			code, score, _ := strings.Cut(control, ":")
			text += `<CourseControl><Control>` + code + `</Control><Score>` + score + `</Score></CourseControl>`
		}
		text += `<CourseControl type="Finish"><Control>F</Control></CourseControl></Course>`
	}
	for _, class := range []string{"M21", "W21"} {
		text += `<ClassCourseAssignment><ClassName>` + class + `</ClassName><CourseName>Loop</CourseName>` +
			`</ClassCourseAssignment>`
	}
	return text + `</RaceCourseData></CourseData>`
}

// courseHunt is an imported race. Its runners start at 10:00 in Zurich.
type courseHunt struct {
	*server
	t   *testing.T
	doc *document.Document
}

const coursesPath = "/v1/hunts/forest"

func newCourseHunt(t *testing.T) *courseHunt {
	f := &courseHunt{server: newServer(t), t: t}
	var im rest.Import
	f.must(t, &im, "POST", "/v1/imports", apitest.Organizer, courseData())
	edited := strings.NewReplacer(
		`"clock":{"start":"team"}`,
		`"time_zone":"Europe/Zurich","clock":{"start":"team","late_penalty":{"points":2,"per":"1m","max":"10m"}}`,
		`"rounds":["score"]`, `"rounds":["score"],"limit":"30m"`,
	).Replace(string(im.Document))
	var h rest.Hunt
	f.must(t, &h, "POST", "/v1/hunts", apitest.Organizer, edited)
	var err error
	if f.doc, err = document.ParseStored(h.Document); err != nil {
		t.Fatal(err)
	}
	return f
}

// run registers a runner, who scans a station every pace. patch is applied to the team afterwards.
func (f *courseHunt) run(id, division, stations string, pace time.Duration, patch string) {
	f.t.Helper()
	at := time.Date(2020, 5, 1, 8, 0, 0, 0, time.UTC)
	f.must(f.t, nil, "POST", coursesPath+"/teams", apitest.Organizer,
		fmt.Sprintf(`{"id":%q,"name":"%[1]s <&>","division":%q,"starts_at":%q}`, id, division, at.Format(time.RFC3339)))
	for i, station := range strings.Fields(stations) {
		line := fmt.Sprintf(`{"key":"key-%d","team":%q,"answer":%q,"at":%q}`,
			i, id, f.doc.Station(station).Code, at.Format(time.RFC3339Nano))
		a := f.must(f.t, nil, "POST", coursesPath+"/submissions:batch", apitest.Organizer, line+"\n")
		if strings.Contains(a.body, `"error"`) {
			f.t.Fatalf("%s at %s: %s", id, station, a.body)
		}
		at = at.Add(pace)
	}
	if patch != "" {
		f.must(f.t, nil, "PATCH", coursesPath+"/teams/"+id, apitest.Organizer, patch)
	}
}

func (f *courseHunt) get(path string) string {
	f.t.Helper()
	return strings.ReplaceAll(f.must(f.t, nil, "GET", coursesPath+path, apitest.Organizer, "").body, "\r\n", "\n")
}

func (f *courseHunt) want(what, got, want string) {
	f.t.Helper()
	if got != strings.TrimPrefix(want, "\n") {
		f.t.Errorf("%s is\n%s\nwant%s", what, got, want)
	}
}

// iofElement is any element of an XML document.
type iofElement struct {
	XMLName  xml.Name
	Status   string       `xml:"status,attr"`
	Text     string       `xml:",chardata"`
	Children []iofElement `xml:",any"`
}

// iofOrder has the elements that the export uses, in the order of the sequences of IOF.xsd.
var iofOrder = map[string][]string{
	"ResultList":   {"Event", "ClassResult"},
	"Event":        {"Name"},
	"ClassResult":  {"Class", "Course", "PersonResult"},
	"Class":        {"Id", "Name"},
	"Course":       {"Id", "Name", "Length", "Climb"},
	"PersonResult": {"EntryId", "Person", "Result"},
	"Person":       {"Name"},
	"Name":         {"Family", "Given"},
	"Result":       {"StartTime", "FinishTime", "Time", "Position", "Status", "Score", "Course", "SplitTime"},
	"SplitTime":    {"ControlCode", "Time"},
}

// flatten checks the order of the elements, and returns their texts with a line for each class and runner.
func (e *iofElement) flatten(t *testing.T) string {
	name := e.XMLName.Local
	if e.XMLName.Space != "http://www.orienteering.org/datastandard/3.0" {
		t.Errorf("%s has the namespace %q", name, e.XMLName.Space)
	}
	text := strings.TrimSpace(e.Status + " " + strings.TrimSpace(e.Text))
	last := 0
	for _, c := range e.Children {
		i := slices.Index(iofOrder[name], c.XMLName.Local)
		if i < last {
			t.Errorf("%s is out of place in %s", c.XMLName.Local, name)
		}
		last = i
		text += c.flatten(t)
	}
	switch name {
	case "ClassResult", "PersonResult":
		return "\n" + strings.TrimSpace(text)
	case "SplitTime":
		return " [" + strings.TrimSpace(text) + "]"
	case "Position":
		return " #" + text
	case "Person":
		return ""
	}
	return " " + strings.TrimSpace(text)
}

func (f *courseHunt) resultList() string {
	f.t.Helper()
	var root iofElement
	if err := xml.Unmarshal([]byte(f.get("/results?format=iof")), &root); err != nil {
		f.t.Fatal(err)
	}
	return strings.ReplaceAll(strings.TrimSpace(root.flatten(f.t)), "2020-05-01T", "") + "\n"
}

func TestOrienteeringResults(t *testing.T) {
	const loop = "s 31 32 31 33 f"
	f := newCourseHunt(t)
	f.run("ann", "m21", loop, 2*time.Minute+100*time.Millisecond, "")
	f.run("bob", "m21", "s 31 32 33 31 33 f", 100*time.Second, "") // a wrong control costs only time
	f.run("cem", "m21", loop, 3*time.Minute, "")
	f.run("mp", "m21", "s 31 31 33 f", time.Minute, "")
	f.run("dnf", "m21", "s 31", time.Minute, "")
	f.run("dns", "m21", "", 0, "")
	f.run("dsq", "m21", loop, time.Minute, `{"status":"disqualified"}`)
	f.run("guest", "w21", loop, time.Minute, `{"kind":"guest"}`)
	f.run("hidden", "w21", "", 0, `{"status":"hidden"}`)
	f.run("test", "w21", "", 0, `{"kind":"test"}`)
	f.run("kid", "short", "s 33 32 f", time.Minute, "")
	f.run("lost", "short", loop, time.Minute, "") // another division's course
	f.run("most", "score", "s 33 31 32 f", 8*time.Minute, "")
	f.run("some", "score", "s 32 f", time.Minute, "")
	f.run("late", "score", "s 31 32 33 f", 11*time.Minute, "")
	if got := f.resultList(); !strings.Contains(got, "\ndnf 10:00:00+02:00 Active") {
		t.Errorf("during the race, the list is\n%s", got)
	}
	f.must(t, nil, "POST", coursesPath+"/state", apitest.Organizer, `{"state":"closed"}`)

	f.want("the list", f.resultList(), `
Complete Forest
m21 M21 loop Loop 2450.5 85
ann 10:00:00+02:00 10:10:00+02:00 600 #1 OK 0 [31 120] [32 240] [31 360] [33 480]
bob 10:00:00+02:00 10:10:00+02:00 600 #1 OK 0 [31 100] [32 200] [31 400] [33 500]
cem 10:00:00+02:00 10:15:00+02:00 900 #3 OK 0 [31 180] [32 360] [31 540] [33 720]
dnf 10:00:00+02:00 DidNotFinish 0 [31 60] [Missing 32] [Missing 31] [Missing 33]
dns 10:00:00+02:00 DidNotStart 0 [Missing 31] [Missing 32] [Missing 31] [Missing 33]
mp 10:00:00+02:00 10:04:00+02:00 240 MissingPunch 0 [31 60] [Missing 32] [31 120] [33 180]
dsq 10:00:00+02:00 10:05:00+02:00 300 Disqualified 0 [31 60] [32 120] [31 180] [33 240]
w21 W21 loop Loop 2450.5 85
guest 10:00:00+02:00 10:05:00+02:00 300 NotCompeting 0 [31 60] [32 120] [31 180] [33 240]
short Short short Short
kid 10:00:00+02:00 10:03:00+02:00 180 #1 OK 0 [33 60] [32 120]
lost 10:00:00+02:00 10:05:00+02:00 300 MissingPunch 0 [33 240] [Missing 32]
score Score score Score
most 10:00:00+02:00 10:32:00+02:00 1920 #1 OK 56 [33 480] [31 960] [32 1440]
some 10:00:00+02:00 10:02:00+02:00 120 #2 OK 20 [32 60]
late 10:00:00+02:00 10:44:00+02:00 2640 OverTime 32 [31 660] [32 1320] [33 1980]
`)
	//nolint:lll // CSV
	const board = `
rank,team,name,division,score,solves,elapsed,finished_at,last_solve_at,status,division_rank,time_to_last_score,time_to_last_solve,solve_time
1,most,most <&>,score,56,5,0:32:00,2020-05-01 10:32:00,2020-05-01 10:32:00,,1,,,
2,some,some <&>,score,20,3,0:02:00,2020-05-01 10:02:00,2020-05-01 10:02:00,,2,,,
3,kid,kid <&>,short,0,4,0:03:00,2020-05-01 10:03:00,2020-05-01 10:03:00,,1,,,
4,ann,ann <&>,m21,0,6,0:10:00,2020-05-01 10:10:00,2020-05-01 10:10:00,,1,,,
4,bob,bob <&>,m21,0,6,0:10:00,2020-05-01 10:10:00,2020-05-01 10:10:00,,1,,,
6,cem,cem <&>,m21,0,6,0:15:00,2020-05-01 10:15:00,2020-05-01 10:15:00,,3,,,
,late,late <&>,score,32,5,0:44:00,2020-05-01 10:44:00,2020-05-01 10:44:00,over_time,,,,
,dnf,dnf <&>,m21,0,2,,,2020-05-01 10:01:00,not_finished,,,,
,dns,dns <&>,m21,0,0,,,,not_finished,,,,
,lost,lost <&>,short,0,2,,,2020-05-01 10:04:00,not_finished,,,,
,mp,mp <&>,m21,0,2,,,2020-05-01 10:01:00,not_finished,,,,
,guest,guest <&>,w21,0,6,0:05:00,2020-05-01 10:05:00,2020-05-01 10:05:00,guest,,,,
`
	f.want("the leaderboard", f.get("/leaderboard?format=csv"), board)
	f.want("the results", f.get("/results"), board+
		`,dsq,dsq <&>,m21,0,6,0:05:00,2020-05-01 10:05:00,2020-05-01 10:05:00,disqualified,,,,
,hidden,hidden <&>,w21,0,0,,,,hidden,,,,
,test,test <&>,w21,0,0,,,,test,,,,
`)
	lines := strings.SplitAfter(strings.ReplaceAll(f.get("/results?format=clues"), "2020-05-01 ", ""), "\n")
	//nolint:lll // CSV
	f.want("the solves", fmt.Sprint(lines[0], lines[2], len(lines)-2, " teams\n"), `
rank,team,name,division,score,solves,status,started_at,Start (loop-start),Control 31 (loop-31),Control 32 (loop-32),Control 31 (loop-31-2),Control 33 (loop-33),Start (short-start),Control 33 (short-33),Control 32 (short-32),Start (score-start),Control 31 (score-31),Control 32 (score-32),Control 33 (score-33),Finish
2,some,some <&>,score,20,3,,10:00:00,,,,,,,,,10:00:00,,10:01:00,,10:02:00
15 teams
`)
	f.do(t, "GET", coursesPath+"/results?format=pdf", apitest.Organizer, "").is(t, 400, "an unknown format")
}

// TestResultsOfManyTeams crosses the pages of each read.
func TestResultsOfManyTeams(t *testing.T) {
	const teams = 1100
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, secret)
	var lines strings.Builder
	for i := range teams {
		fmt.Fprintf(&lines, `{"id":"t%d","name":"Runner","kind":%q}`+"\n", i, []string{"normal", "test"}[i%2])
	}
	s.must(t, nil, "POST", "/v1/hunts/secret/teams:batch", apitest.Organizer, lines.String())
	for format, want := range map[string]int{"csv": teams, "clues": teams, "iof": teams / 2} {
		body := s.must(t, nil, "GET", "/v1/hunts/secret/results?format="+format, apitest.Organizer, "").body
		ids := regexp.MustCompile(`\bt\d+`).FindAllString(body, -1)
		slices.Sort(ids)
		if n := len(ids); n != want || len(slices.Compact(ids)) != want {
			t.Errorf("%s has %d lines of teams, or repeats one", format, n)
		}
	}
}

func TestStationsHaveOneSheet(t *testing.T) {
	f := newCourseHunt(t)
	for query, want := range map[string]string{
		"":                "Start S,Control 31,Control 32,Control 33,Finish F,",
		"?clue=loop-31-2": "Control 31,",
		"?clue=32":        "Control 32,",
	} {
		got := ""
		sheets := regexp.MustCompile(`(?s)data-station="(\w+)".*?<h2><bdi>(.*?)</bdi></h2>.*?"big">(.*?)<`)
		for _, m := range sheets.FindAllStringSubmatch(f.get("/sheets/stations"+query), -1) {
			got += m[2] + ","
			if code := f.doc.Station(m[1]).Code; m[3] != code || code == "" {
				t.Errorf("the sheet of %s has the code %q, want %q", m[1], m[3], code)
			}
		}
		f.want("the sheets"+query, got, want)
	}
	f.run("ann", "m21", "", 0, "")
	if cards := f.get("/sheets/cards"); !strings.Contains(cards, "M21 · Starts May 1, 10:00 CEST") {
		t.Errorf("the card lacks the division's title, or the time in the hunt's zone: %s", cards)
	}
}

func TestStationCodesAreSecretAndSurviveAnExport(t *testing.T) {
	f := newCourseHunt(t)
	var team rest.TeamCreated
	f.must(t, &team, "POST", coursesPath+"/teams", apitest.Organizer, `{"id":"ann","name":"Ann","division":"m21"}`)
	f.must(t, nil, "POST", coursesPath+"/teams/ann/start", team.Token, "{}")
	var seen string
	for _, state := range []string{"open", "closed"} {
		f.must(t, nil, "POST", coursesPath+"/state", apitest.Organizer, `{"state":"`+state+`"}`)
		for _, path := range []string{"", "/teams/ann", "/teams/ann/clues", "/teams/ann/changes"} {
			seen += f.must(t, nil, "GET", coursesPath+path, team.Token, "").body
		}
	}
	other := newServer(t)
	other.must(t, nil, "POST", "/v1/archives", apitest.Organizer,
		f.must(t, nil, "GET", coursesPath+"/export", apitest.Organizer, "").body)
	copied := other.must(t, nil, "GET", coursesPath+"/sheets/stations", apitest.Organizer, "").body
	for _, s := range f.doc.Stations {
		if strings.Contains(seen, s.Code) || !strings.Contains(copied, s.Code) {
			t.Errorf("a team can read the code of %s, or the copy has another", s.ID)
		}
	}
}
