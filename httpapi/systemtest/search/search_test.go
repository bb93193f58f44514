//go:build linux

package main

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

func spanWith(t *testing.T, in input, label string) span {
	t.Helper()
	spans := filter(in.spans(0), func(s span) bool { return s.Label == label })
	if len(spans) == 0 {
		t.Fatalf("no span is labeled %s in %v", label, in.spans(0))
	}
	return spans[0]
}

func TestStepsMultiplyAndSurviveEdits(t *testing.T) {
	in := seedOf("a.json", []byte(`[{"id":"c1","to":"c2","x":0}]`))
	in = in.withStep(step{Op: opRepeat, span: spanWith(t, in, "[]"), N: 2, Open: ",", Name: "c1", Link: "c345"})
	in = in.withStep(step{Op: opWrap, span: spanWith(t, in, "[].x"), N: 2, Open: "[", Close: "]"})
	in = in.withText(spanWith(t, in, "[].to"), `"c345"`)

	files, _ := in.expand(smallSize)
	want := `[{"id":"c1","to":"c345","x":[[0]]},{"id":"c101","to":"c102","x":[[0]]},{"id":"c102","to":"c345","x":[[0]]}]`
	if got := string(encode(files)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if files, _ := in.withCount(0, 1<<30).withCount(1, 1<<30).expand(smallSize); files != nil {
		t.Error("an input was expanded beyond its limit")
	}
}

// A finding is useless if its saved form gives another file.
func TestSavedInputsExpandAlike(t *testing.T) {
	t.Chdir("../../..")
	m := newMutator(1)
	for _, in := range slices.Concat(importSeeds(m, nil), archiveSeeds(m, nil), mediaSeeds(m, nil), yamlSeeds(m, nil)) {
		for range 3 {
			in = m.mutate(in, false)
		}

		var saved input
		check(json.Unmarshal(must(json.Marshal(in)), &saved))
		want, _ := in.expand(smallSize)
		if got, _ := saved.expand(smallSize); want == nil || !reflect.DeepEqual(got, want) {
			t.Errorf("saving changes %v", in)
		}
	}
}

func TestGrowth(t *testing.T) {
	for _, test := range []struct {
		name      string
		share     func(a, b float64) float64
		found     bool
		maxTrials int
	}{
		{"cheap and linear", func(a, b float64) float64 { return (a + b) / 1e9 }, false, 3},
		{"quadratic", func(_, b float64) float64 { return b * b / 1e9 }, true, 9},
		{"behind a fixed cost", func(a, _ float64) float64 { return 0.01 + a/2e4 }, true, 8},
		{"a product with a limited factor", func(a, b float64) float64 {
			if a > 100 {
				return 0
			}
			return a * b / 1e6
		}, true, 12},
	} {
		trials := 0
		_, share := grow(input{Steps: []step{{N: 10}, {N: 10}}}, 1<<20, func(in input) (float64, int) {
			trials++
			a, b := in.Steps[0].N, in.Steps[1].N
			return test.share(float64(a), float64(b)), a + b
		})
		if found := share > 1; found != test.found || trials > test.maxTrials {
			t.Errorf("%s: %v of the limit after %d trials", test.name, share, trials)
		}
	}
}
