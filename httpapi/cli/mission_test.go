package cli

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestSlope: of a line exactly, of a noisy one within what its error says, and
// nothing of too few values.
func TestSlope(t *testing.T) {
	line := make([]float64, 50)
	for i := range line {
		line[i] = 40 + 1.5*float64(i)*0.5
	}
	if s, e := slope(line, 0.5); math.Abs(s-1.5) > 1e-9 || e > 1e-6 {
		t.Errorf("of a line: %v, error %v; want 1.5", s, e)
	}
	rng, beyond := rand.New(rand.NewPCG(1, 2)), 0
	for range 200 {
		noisy := make([]float64, 50)
		for i := range noisy {
			noisy[i] = line[i] + rng.NormFloat64()
		}
		if s, e := slope(noisy, 0.5); math.Abs(s-1.5) > 2*e {
			beyond++
		}
	}
	if beyond < 2 || beyond > 22 { // of 200, 10 are beyond two standard errors
		t.Errorf("%d of 200 slopes are beyond two standard errors", beyond)
	}
	if s, e := slope(line[:2], 0.5); s != 0 || e != 0 {
		t.Errorf("of two values: %v, error %v", s, e)
	}
}

// TestMissionPlot: the plot is well-formed and shows every figure, also of a
// mission that measured nothing.
func TestMissionPlot(t *testing.T) {
	full := &missionReport{
		Rows: []missionRow{
			{Strategy: strategies[0].Name, Load: "1.5 x baseline", Accepted: 10, Mean: 6100, P99: 24400, Unresponsive: 29714, CPU: 1.49},
			{Strategy: "Cairn", Load: "1.5 x baseline", Accepted: 415, Mean: 2.65, P99: 13, CPU: 1.01},
		},
		Troubles: []troubleRow{{Trouble: "a dead node", P99: 8.73, Without: 12}},
		Soaks:    []*soakRow{{Load: "new submissions", Minutes: 10, RSS: newSeries([]float64{49, 68, 74})}, {Load: "the same again"}},
	}
	for _, tt := range []struct {
		name string
		r    *missionReport
		want []string
	}{
		{"full", full, []string{">29,714<", ">6.1 s<", ">2.65 ms<", ">1.49<", "a dead node", ">8.73 ms<", "49 at first, 74 at last", red, blue}},
		{"empty", &missionReport{Rows: []missionRow{{Strategy: "Cairn"}}}, []string{"mean latency"}},
	} {
		svg := missionPlot(tt.r)
		wellFormed(t, svg)
		for _, text := range tt.want {
			if !strings.Contains(svg, text) {
				t.Errorf("%s: %q is missing", tt.name, text)
			}
		}
		if strings.Contains(svg, "NaN") || strings.Contains(svg, "Inf") {
			t.Errorf("%s: a figure is none", tt.name)
		}
	}
}

// TestVersus: figures are compared only where both strategies were given the same.
func TestVersus(t *testing.T) {
	naive, ours := strategies[0].Name, strategies[len(strategies)-1].Name
	row := func(strategy string, times, mean float64, refused int64, cores float64) missionRow {
		return missionRow{Strategy: strategy, Load: ofBaseline(times), Mean: mean, P99: 2 * mean, Refused: refused, Unresponsive: refused, CPU: cores}
	}
	r := &missionReport{
		Capacity: []missionRow{
			{Strategy: naive, Accepted: 150},
			{Strategy: naive, Accepted: 100},
			{Strategy: strategies[1].Name, Accepted: 9000},
			{Strategy: ours, Accepted: 1000},
			{Strategy: ours, Accepted: 3000},
		},
		Rows: []missionRow{
			row(naive, missionCalm, 10, 0, 1), row(naive, missionMuch, 6500, 1500, 1.6), row(strategies[1].Name, missionMuch, 1, 7, 7),
			row(ours, missionCalm, 4, 0, 0.5), row(ours, missionMuch, 3.25, 0, 0.8), row(ours, missionTarget, 99, 99, 2),
		},
	}
	var out strings.Builder
	if err := versusTable(versus(r)).write(&out, 0, func(s string) string { return s }); err != nil {
		t.Fatal(err)
	}
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, strings.Join(strings.Fields(line), " "))
	}
	want := []string{
		"WHAT EVERY EVENT TO EVERY NODE IN BATCHES CAIRN TIMES",
		"mean latency, at 0.5 x baseline 10 ms - 4.00 ms 0.4000",
		"mean latency, at 1.5 x baseline 6.5 s 1.00 ms 3.25 ms 0.0005",
		"p99 latency, at 1.5 x baseline 13.0 s 2.00 ms 6.50 ms 0.0005",
		"refused, held back or not answered, at 1.5 x baseline 3,000 14 0 0.0000",
		"cores, at 0.5 x baseline 1.00 0.00 0.50 0.5000",
		"accepted a second, at most 150 9,000 3,000 20.0000",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	for _, r := range versus(&missionReport{}) {
		if r.Baseline != 0 || r.Cairn != 0 {
			t.Errorf("of nothing: %+v", r)
		}
	}
}

// TestSoakTables: what grew stands beside what had to grow, and nothing breaks where
// nothing was read.
func TestSoakTables(t *testing.T) {
	grown := make([]float64, 120) // ten minutes of 2 MB each
	for i := range grown {
		grown[i] = 50 + float64(i)*soakEvery.Minutes()*2
	}
	for _, tt := range []struct {
		row  *soakRow
		want []string
	}{
		{&soakRow{Minutes: 10, RSS: newSeries(grown), Remembered: 1.25}, []string{"memory of the process", "60.0", "2.000", "1.250"}},
		{&soakRow{RSS: newSeries(nil)}, []string{"-", "0.000"}},
	} {
		var out strings.Builder
		for _, table := range soakTables([]*soakRow{tt.row}) {
			if err := table.write(&out, 0, strings.ToUpper); err != nil {
				t.Fatal(err)
			}
		}
		for _, want := range tt.want {
			if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "NaN") {
				t.Errorf("%q is missing in\n%s", want, out.String())
			}
		}
	}
}
