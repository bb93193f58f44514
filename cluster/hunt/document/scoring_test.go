package document

import (
	"bytes"
	"strings"
	"testing"
)

func parseClue(fields string) (*Document, error) {
	return Parse([]byte(`{"id":"h","clues":[{"id":"a","answers":["x"],` + fields + `}]}`))
}

// TestValues compares the curves with values that CTFd 3.8.7 computed.
func TestValues(t *testing.T) {
	for fields, values := range map[string]map[int]int64{
		`"points":500,"scoring":{"curve":"linear","minimum":100,"decay":30}`: {0: 500, 1: 500, 2: 470, 14: 110, 15: 100},
		`"points":300,"scoring":{"curve":"parabola","minimum":1,"decay":5}`:  {0: 300, 1: 300, 2: 289, 3: 253, 4: 193, 5: 109, 6: 1, 7: 1},
		`"points":300,"scoring":{"minimum":1,"decay":0}`:                     {1: 300, 2: 1, 1 << 30: 1},
		// Exact arithmetic gives one point less.
		`"points":500,"scoring":{"minimum":100,"decay":35}`: {29: 245, 36: 101, 37: 100},
		`"points":500,"scoring":{"minimum":100,"decay":17}`: {18: 101},
		// A fused multiply-add gives 51.
		`"points":500,"scoring":{"minimum":50,"decay":100}`: {101: 50},
		`"scoring":{"values":[500,481,490]}`:                {0: 500, 1: 500, 2: 481, 3: 490, 4: 490},
		`"points":7,"first_solves":[3,0,1]`:                 {0: 7, 9: 7},
	} {
		d, err := parseClue(fields)
		if err != nil {
			t.Fatalf("%s: %v", fields, err)
		}
		stored, err := ParseStored(d.JSON())
		if err != nil || !bytes.Equal(stored.JSON(), d.JSON()) || !stored.Clues[0].Dynamic() {
			t.Fatalf("%s is stored as %s: %v", fields, d.JSON(), err)
		}
		for solves, want := range values {
			if got := stored.Clues[0].Value(solves); got != want {
				t.Errorf("%s with %d solves: got %d, want %d", fields, solves, got, want)
			}
		}
	}
}

func TestInvalidScoring(t *testing.T) {
	for fields, want := range map[string]string{
		`"points":9,"scoring":{"minimum":10,"decay":1}`:        "scoring.minimum: must be from 0 to the clue's points",
		`"points":9,"scoring":{"minimum":1}`:                   "scoring: needs a decay",
		`"points":9,"scoring":{"decay":-1}`:                    "scoring.decay",
		`"points":9,"scoring":{"curve":"log","decay":1}`:       `must be "parabola" or "linear"`,
		`"points":9,"scoring":{"values":[8]}`:                  "the first of the values is 8",
		`"scoring":{"values":[8],"decay":1}`:                   "both values and a curve",
		`"scoring":{"values":[]}`:                              "at least one value",
		`"scoring":{"values":[8,-1]}`:                          "scoring.values[1]",
		`"first_solves":[1000001]`:                             "first_solves[0]",
		`"first_solves":[` + strings.Repeat("1,", 1000) + `1]`: "at most 1000",
	} {
		if _, err := parseClue(fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}
