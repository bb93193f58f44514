package document

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/fsm/game/rules"
)

func withFields(fields string) []byte {
	return []byte(`{"id":"h",` + fields + `,"clues":[{"id":"a","answers":["x"]}]}`)
}

func TestClockIsStoredAndCompiled(t *testing.T) {
	for clock, want := range map[string]rules.Clock{
		`{}`: {Enabled: true},
		`{"late_penalty":{"points":0,"per":"1m"}}`: {Enabled: true, LatePer: time.Minute},
		`{"start":"team","limit":"90m","grace":"5m","late_penalty":{"points":2,"per":"30s"}}`: {
			Enabled: true, TeamStart: true, Limit: 90 * time.Minute, Grace: 5 * time.Minute, LatePoints: 2,
			LatePer: 30 * time.Second,
		},
	} {
		d, err := Parse(withFields(`"clock":` + clock))
		if err == nil {
			d, err = ParseStored(d.JSON())
		}
		if err != nil {
			t.Fatalf("%s: %v", clock, err)
		}
		if rules, err := d.Rules(rules.Open); err != nil || rules.Clock != want || rules.Validate() != nil {
			t.Errorf("%s: %+v, %v", clock, rules, err)
		}
	}
}

func TestClockProblems(t *testing.T) {
	for fields, want := range map[string]string{
		`"clock":{"start":"now"}`:                           `clock.start: must be "hunt" or "team"`,
		`"clock":{"limit":90}`:                              "clock.limit: must be a duration with a unit",
		`"clock":{"limit":"0s"}`:                            "clock.limit: must be at least 1s",
		`"clock":{"limit":"721h"}`:                          "at most 720h",
		`"clock":{"grace":"61m"}`:                           "clock.grace: must be at most 1h",
		`"clock":{"late_penalty":{"points":1}}`:             "needs both the points and the time",
		`"clock":{"late_penalty":{"points":-1,"per":"1m"}}`: "clock.late_penalty.points: is -1",
		`"ranking":["elapsed"]`:                             "by the time to the finish needs it",
	} {
		_, err := Parse(withFields(fields))
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", fields, got, want)
		}
	}
}

func TestDefaultGrace(t *testing.T) {
	for fields, want := range map[string]rules.Clock{
		`"offline":"sealed"`:                     {Grace: OfflineGrace},
		`"offline":"all","clock":{}`:             {Enabled: true, Grace: OfflineGrace},
		`"offline":"all","clock":{"grace":"1m"}`: {Enabled: true, Grace: time.Minute},
		`"offline":"all","clock":{"grace":"0s"}`: {Enabled: true},
		`"clock":{"grace":"0s"}`:                 {Enabled: true},
	} {
		d, err := Parse(withFields(fields))
		if err == nil {
			d, err = ParseStored(d.JSON())
		}
		if err != nil {
			t.Fatalf("%s: %v", fields, err)
		}
		if got := d.ClockRule(); got != want {
			t.Errorf("%s: got %+v, want %+v", fields, got, want)
		}
	}
}
