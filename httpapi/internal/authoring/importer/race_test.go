package importer

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document/lint"
	"cairn/fsm/game/rules"
)

func TestPointCourses(t *testing.T) {
	const points = "name,lat,lon\nS1,47.2,8.5\n19,47.21,8.5\n21,47.22,8.5\n30,47.23,8.5\nF1,47.24,8.5\n"
	for _, tt := range []struct {
		name, text string
		want       []string
	}{
		{"Park.csv", points, []string{`"finish_clue":"f1"`, `"open":1`, `"unlock":"30"`, `["elapsed","solves"]`}},
		{"Park PXAS.csv", points, []string{`"unlock":{"all":["19","21","30"]}`, `["elapsed","solves"]`}},
		{"Park PXAS2.csv", points, []string{`"unlock":{"at_least":2,"of":["19","21","30"]}`}},
		{"Park PXAS ScoreV40.csv", points, []string{
			`"limit":"40m","late_penalty":{"points":10,"per":"1m"}`, `"title":"30","points":20`, `["points","elapsed"]`,
		}},
		{"Park PXAS ScoreN40.csv", points, []string{`"title":"21","points":30`, `"title":"30","points":30`}},
		{"Park PXAS ScoreQ40.csv", points, []string{`"title":"19","points":10`, `{"points":30,"per":"1m"}`}},
		{"Park.csv", "name,lat,lon,points\nFIN1,1,1\nOak,1,2,5\nsta1,1,3\n", []string{
			`"finish_clue":"fin1"`, `"clues":[{"id":"sta1"`, `["points","elapsed"]`,
		}},
	} {
		r, err := read([]byte(tt.text), Options{Name: tt.name})
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range tt.want {
			if got := string(r.Document.JSON()); !strings.Contains(got, want) {
				t.Errorf("%s lacks %s: %s", tt.name, want, got)
			}
		}
	}
	for _, text := range []string{points + "S2,47.25,8.5\n", strings.Replace(points, "F1", "Finish", 1)} {
		if d := mustRead(t, text).Document; d.FinishClue != "" || len(d.Stations) > 0 {
			t.Errorf("%q became a race", text)
		}
	}
}

func TestLoopHasNoWarning(t *testing.T) {
	files, _ := example(t, "kml-maprun")
	for _, w := range lint.Warnings(t.Context(), mustRead(t, string(files[0].Data)).Document) {
		t.Errorf("%s %s", w.Path, w.Detail)
	}
}

// TestCourseLimits checks that a course is imported completely or not at all.
func TestCourseLimits(t *testing.T) {
	for _, tt := range []struct {
		courses, controls int
		code              func(course, i int) int
		want              int
		note              string
	}{
		{rules.MaxRoutes + 1, 1, func(c, _ int) int { return c }, rules.MaxRoutes, "at most 100 courses"},
		{4, rules.MaxStops + 1, func(_, i int) int { return i }, 3, "at most 2000 controls in all"},
		{3, 200, func(_, i int) int { return i % 2 }, 2, "visit a control at most 256 times"},
	} {
		var text strings.Builder
		text.WriteString(`<CourseData iofVersion="3.0"><RaceCourseData>`)
		for c := range tt.courses {
			text.WriteString("<Course>")
			for i := range tt.controls {
				fmt.Fprintf(&text, "<CourseControl><Control>%d</Control></CourseControl>", tt.code(c, i))
			}
			text.WriteString(`<CourseControl type="Finish"><Control>F</Control></CourseControl></Course>`)
		}
		r := mustRead(t, text.String()+"</RaceCourseData></CourseData>")
		d := r.Document
		note := fmt.Sprintf("Course %d: not imported", tt.want+1)
		if len(d.Divisions) != tt.want || len(d.Clues) != tt.want*tt.controls+1 ||
			!strings.Contains(report(r), note) || !strings.Contains(report(r), tt.note) {
			t.Errorf("%s: got %d divisions and %d clues\n%s", tt.note, len(d.Divisions), len(d.Clues), report(r))
		}
		if last := d.Clues[tt.controls-1]; d.Rounds[0].Open == 0 && last.Unlock.Clue != d.Clues[tt.controls-2].ID {
			t.Errorf("%s: the course has no order", tt.note)
		}
	}
}
