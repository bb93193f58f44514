package rehearsal

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const repository = "../../../../"

// ten is the start of the hunts that have one.
var ten = fsm.TimeOf(time.Date(2030, 5, 1, 10, 0, 0, 0, time.UTC))

func parse(t testing.TB, source string) *document.Document {
	t.Helper()
	read := document.ParseYAML
	if strings.HasPrefix(source, "{") {
		read = document.Parse
	}
	doc, err := read([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	doc.ChooseRanking(nil)
	return doc
}

func readFile(t testing.TB, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// rehearse requires a complete result. It omits the finding no_way_on, which nearly every short chain of clues has.
func rehearse(t testing.TB, source string, teams []expectedTeam) *rest.Rehearsal {
	t.Helper()
	result := rehearseFully(t, source, teams)
	result.Findings = slices.DeleteFunc(result.Findings, func(f rest.Finding) bool { return f.Code == NoWayOn })
	return result
}

// rehearseFully requires a complete result.
func rehearseFully(t testing.TB, source string, teams []expectedTeam) *rest.Rehearsal {
	t.Helper()
	result, err := run(t.Context(), parse(t, source), teams, maxSteps)
	if err != nil || result.Incomplete {
		t.Fatalf("got %+v, %v", result, err)
	}
	return result
}

func summary(r *rest.Rehearsal) string {
	var list []string
	for _, f := range r.Findings {
		list = append(list, f.Code+" "+f.Path)
	}
	return strings.Join(list, ", ")
}

// starting returns n teams that start some minutes apart.
func starting(n int, minutes fsm.Time) (teams []expectedTeam) {
	for i := range fsm.Time(n) {
		teams = append(teams, expectedTeam{StartsAt: ten + i*minutes*minute})
	}
	return teams
}

// expand writes out the abbreviations of the test hunts. A hundredth of a degree north is 1.1 km, or 17 minutes.
var expand = strings.NewReplacer(
	"; ", "\n", "X", "answers: [x]", "PHOTO", "answers: [{kind: photo}]", "CODE", "answers: [{kind: code}]",
	"AT(", "answers: [{kind: geo, lon: 8, lat: 47.", ")", "}]", "DAY", "2030-05-01T", "FIXED",
	"rounds: [{id: r, order: fixed}]", "FINISH", "finish_clue: z",
).Replace

// Each hunt has the findings, and has none once the first text of twin is replaced with the second.
var cases = []struct {
	name, hunt string
	teams      []expectedTeam
	want       string
	twin       [2]string
}{
	{
		"arrivals too far apart, with a hint and a step to continue",
		"FINISH; clock: {limit: 30m}; stations: [{id: s, lat: 47.05, lon: 8}]; clues: [" +
			"{id: a, arrive: {station: s}, hints: [{id: h, text: t}], X}, {id: z, unlock: a, attempts: {limit: 1}, " +
			"location: {lat: 47, lon: 8}, arrive: {within_m: 30}, answers: [{kind: continue}]}]", nil,
		"too_long clock.limit",
		[2]string{"arrive: {station: s}, ", ""},
	},
	{
		"a limit in a hunt with an order",
		"order: fixed; clues: [{id: a, attempts: {limit: 1}, X}, {id: b, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"limit: 1", "limit: 1, then: continue"},
	},
	{
		"a quiz whose last question is the finish",
		"FINISH; order: fixed; attempts: {limit: 1, then: continue}; clues: [{id: a, X}, {id: z, X}]", nil,
		"stranded clues[1].attempts",
		[2]string{"FINISH; ", ""},
	},
	{
		"a score that needs a quiz question",
		"FINISH; clues: [{id: a, points: 5, attempts: {limit: 1, then: continue}, X}, {id: z, unlock: {score: 5}, X}]",
		nil,
		"stranded clues[0].attempts",
		[2]string{"{score: 5}", "a"},
	},
	{
		"the only key can be spent on a side clue",
		"FINISH; keys: {start: 1}; clues: [{id: a, key_cost: 1, gives_keys: 1, X}, {id: side, key_cost: 1, X}, " +
			"{id: z, unlock: a, key_cost: 1, X}]", nil,
		"stranded clues[1].key_cost",
		[2]string{"start: 1", "start: 2"},
	},
	{
		"too few keys for any two of three",
		"FINISH; keys: {start: 1}; clues: [{id: a, key_cost: 1, X}, {id: b, key_cost: 1, X}, " +
			"{id: c, key_cost: 1, unlock: {after: 1h}, X}, {id: z, unlock: {at_least: 2}, X}]", nil,
		"stranded clues[0].key_cost",
		[2]string{"start: 1", "start: 2"},
	},
	{
		"the only key is spent on a clue that closes",
		"FINISH; keys: {start: 1}; clues: [{id: a, key_cost: 1, gives_keys: 1, closes_at: DAY11:00:00Z, X}, " +
			"{id: b, key_cost: 1, gives_keys: 1, X}, {id: z, unlock: {at_least: 1}, X}]", nil,
		"stranded clues[0].closes_at",
		[2]string{"start: 1", "start: 2"},
	},
	{
		"the only key is spent on a clue that closes within the limit of a late team",
		"FINISH; keys: {start: 1}; clock: {start: team, limit: 1h}; clues: [{id: a, key_cost: 1, gives_keys: 1, X}, " +
			"{id: b, key_cost: 1, gives_keys: 1, closes_at: DAY12:00:00Z, X}, {id: z, unlock: {at_least: 1}, X}]; " +
			"starts_at: DAY10:00:00Z", nil,
		"stranded clues[1].closes_at",
		[2]string{"start: team", "start: hunt"},
	},
	{
		"the only key is spent on a later clue with few attempts, and a timer comes too late",
		"FINISH; keys: {start: 1}; clock: {limit: 1h}; clues: [{id: a, key_cost: 1, gives_keys: 1, X}, " +
			"{id: b, key_cost: 1, gives_keys: 1, attempts: {limit: 2}, X}, " +
			"{id: z, unlock: {any: [a, b, {after: 2h}]}, X}]", nil,
		"stranded clues[1].attempts",
		[2]string{"after: 2h", "after: 30m"},
	},
	{
		"the only key is spent on a clue that is skipped, whose points the finish needs",
		"FINISH; keys: {start: 1}; clues: [{id: a, key_cost: 1, points: 1, X}, " +
			"{id: b, key_cost: 1, points: 1, skip: {}, X}, {id: z, points: 1, unlock: {score: 1}, X}]", nil,
		"stranded clues[1].skip",
		[2]string{"start: 1", "start: 2"},
	},
	{
		"a typed answer on a sealed trail",
		"offline: sealed; FINISH; clues: [{id: extra, X}, {id: a, X}, {id: z, unlock: a, CODE}]", nil,
		"needs_signal clues[1].answers",
		[2]string{"sealed", "all"},
	},
	{
		"a timer is no way around a typed answer on a sealed trail",
		"offline: sealed; FINISH; clues: [{id: a, X}, {id: b, CODE}, " +
			"{id: z, unlock: {any: [a, {after: 1h}]}, CODE}]", nil,
		"needs_signal clues[0].answers",
		[2]string{"{after: 1h}", "b"},
	},
	{
		"a score condition in a sealed hunt without a finish",
		"offline: sealed; clues: [{id: a, points: 1, CODE}, {id: b, unlock: {score: 1}, X}]", nil,
		"needs_signal clues[1].unlock",
		[2]string{"{score: 1}", "a"},
	},
	{
		"a photo whose points an offline team needs",
		"offline: all; ranking: [points]; FINISH; clues: [{id: a, points: 1, PHOTO}, " +
			"{id: z, points: 1, unlock: {score: 1}, X}]", nil,
		"needs_signal clues[0].answers",
		[2]string{"PHOTO", "X"},
	},
	{
		"a typed answer on the sealed course of one division",
		"offline: sealed; FINISH; rounds: [{id: r}, {id: s}]; " +
			"divisions: [{id: d, rounds: [r]}, {id: e, rounds: [s]}]; " +
			"clues: [{id: a, round: r, CODE}, {id: b, round: s, X}, {id: z, unlock: {any: [a, b]}, CODE}]", nil,
		"needs_signal clues[1].answers",
		[2]string{"s, X", "s, CODE"},
	},
	{
		"attempts on the way to the finish",
		"FINISH; clues: [{id: a, points: 1, attempts: {limit: 3}, X}, {id: z, points: 1, unlock: a, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"limit: 3}", "limit: 3}, skip: {}"},
	},
	{
		"attempts with a cooldown, and a way on that comes too late",
		"FINISH; clock: {start: team, limit: 1h}; attempts: {cooldown: {after: 1, base: 1m}}; clues: [" +
			"{id: a, points: 1, attempts: {limit: 5}, X}, {id: z, points: 1, unlock: {any: [a, {after: 2h}]}, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"after: 2h", "after: 30m"},
	},
	{
		"attempts at both alternatives",
		"FINISH; clues: [{id: a, attempts: {limit: 1}, X}, {id: b, attempts: {limit: 2}, X}, " +
			"{id: z, unlock: {any: [a, b]}, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"limit: 2", "limit: none"},
	},
	{
		"attempts in a chain without a finish",
		"clues: [{id: a, X}, {id: b, unlock: a, attempts: {limit: 3}, X}, {id: c, unlock: b, X}]", nil,
		"stranded clues[1].attempts",
		[2]string{"clues: [", "clues: [{id: other, X}, "},
	},
	{
		"many attempts, which the cooldown can make last until the end",
		"FINISH; clock: {limit: 24h}; attempts: {limit: 200}; clues: [{id: a, X}, {id: z, unlock: a, X}]", nil,
		"stranded clues[0].attempts, stranded clues[1].attempts",
		[2]string{"24h", "12h"},
	},
	{
		"wrong answers before a score",
		"FINISH; attempts: {cost: 5}; clues: [{id: a, points: 100, X}, {id: z, unlock: {score: 51}, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"score: 51", "score: 50"},
	},
	{
		"a wrong answer before a score, where a long cooldown would end the play first",
		"FINISH; clock: {limit: 1h}; attempts: {cost: 5, cooldown: {after: 1, base: 30m}}; " +
			"clues: [{id: a, points: 10, X}, {id: z, unlock: {score: 10}, X}]", nil,
		"stranded clues[0].attempts",
		[2]string{"30m", "2h"},
	},
	{
		"a closing time",
		"FINISH; clock: {start: team, limit: 1h}; clues: [{id: a, closes_at: DAY11:00:00Z, X}, {id: z, unlock: a, X}]",
		nil, "stranded clues[0].closes_at",
		[2]string{"FINISH", "FINISH; ends_at: DAY11:00:00Z"},
	},
	{
		"a closing time that is not on a route",
		"FINISH; starts_at: DAY10:00:00Z; FIXED; clues: [{id: a, round: r, closes_at: DAY11:00:00Z, X}, " +
			"{id: z, round: r, unlock: a, X}]", nil,
		"stranded clues[0].closes_at",
		[2]string{"unlock: a, ", ""},
	},
	{
		"a hint before a score",
		"clues: [{id: a, points: 10, hints: [{id: h, text: t}, {id: i, text: t, cost: 5, after: 1m, requires: h}], X}, " +
			"{id: b, unlock: {score: 10}, X}]", nil,
		"stranded clues[0].hints",
		[2]string{"score: 10", "score: 5"},
	},
	{
		"a division without the way to the finish",
		"FINISH; divisions: [{id: long}, {id: short, rounds: [s]}]; rounds: [{id: l}, {id: s}]; " +
			"clues: [{id: a, round: l, X}, {id: b, round: s, X}, {id: z, unlock: {all: [a, b]}, X}]", nil,
		"stranded divisions[1].rounds",
		[2]string{"all:", "any:"},
	},
	{
		"a photo in a chain",
		"clock: {start: team}; clues: [{id: a, PHOTO}, {id: b, unlock: a, X}]", nil,
		"waits_for_staff clues[0].answers",
		[2]string{"PHOTO", "answers: [{kind: photo, review: after}]"},
	},
	{
		"a staff clue on a route, where a photo would not wait",
		"FINISH; clock: {start: team}; FIXED; clues: [{id: a, round: r, answers: [{kind: staff}]}, {id: z, round: r, X}]",
		nil, "waits_for_staff clues[0].answers",
		[2]string{"kind: staff", "kind: photo"},
	},
	{
		"a photo in a chain beside an open finish",
		"FINISH; clock: {}; clues: [{id: a, PHOTO}, {id: b, unlock: a, X}, {id: z, X}]", nil,
		"waits_for_staff clues[0].answers",
		[2]string{"{id: z", "{id: other, X}, {id: z"},
	},
	{
		"a photo as the finish",
		"FINISH; clock: {}; clues: [{id: z, PHOTO}]", nil,
		"waits_for_staff clues[0].answers",
		[2]string{"clock: {}; ", ""},
	},
	{
		"a staff clue before the hunt's end",
		"FINISH; ends_at: DAY11:00:00Z; clues: [{id: a, answers: [{kind: staff}]}, {id: z, unlock: a, X}]", nil,
		"waits_for_staff clues[0].answers",
		[2]string{"ends_at", "starts_at"},
	},
	{
		"the time of day with a start list",
		"FINISH; ranking: [points, finish]; clues: [{id: a, points: 1, X}, {id: z, X}]", starting(3, 5),
		"late_start_loses ranking",
		[2]string{"points, finish", "points, elapsed, finish"},
	},
	{
		"the time of day with team clocks",
		"FINISH; ranking: [points, finish]; time_precision: 1m; clock: {start: team}; clues: [{id: z, points: 1, X}]",
		nil, "late_start_loses ranking",
		[2]string{"start: team", "start: hunt"},
	},
	{
		"a bonus with a start list",
		"clues: [{id: a, points: 9, scoring: {values: [9, 5]}, first_solves: [3], X}]", starting(2, 30),
		"late_start_loses clues[0].first_solves",
		[2]string{"first_solves: [3], ", ""},
	},
	{
		"a skip whose cost the ranking ignores",
		"FINISH; ranking: [elapsed]; FIXED; clues: [{id: a, round: r, skip: {cost: 50}, X}, {id: z, round: r, X}]", nil,
		"no_effect clues[0].skip.cost, shortcut_wins clues[0].skip",
		[2]string{"[elapsed]", "[points, elapsed]"},
	},
	{
		"a skip for the whole hunt, whose cost the ranking ignores",
		"FINISH; ranking: [elapsed]; order: fixed; skip: {cost: 50}; clues: [{id: a, X}, {id: b, X}, {id: z, X}]", nil,
		"no_effect skip.cost, shortcut_wins skip",
		[2]string{"[elapsed]", "[points, elapsed]"},
	},
	{
		"a skip for the whole hunt before a score",
		"FINISH; skip: {}; clues: [{id: a, points: 5, X}, {id: z, points: 1, unlock: {score: 5}, X}]", nil,
		"stranded skip",
		[2]string{"{score: 5}", "a"},
	},
	{
		"a closing time that was left behind by the start",
		"starts_at: DAY10:00:00Z; clues: [{id: a, closes_at: DAY09:00:00Z, X}, {id: b, X}]", nil,
		"closed_at_start clues[0].closes_at",
		[2]string{"DAY09", "DAY11"},
	},
	{
		"a skip whose penalty is shorter than the walk",
		"FINISH; ranking: [elapsed]; FIXED; clues: [{id: a, round: r, AT(00)}, " +
			"{id: b, round: r, skip: {penalty: 20m}, AT(01)}, {id: z, round: r, AT(00)}]", nil,
		"shortcut_wins clues[1].skip",
		[2]string{"20m", "45m"},
	},
	{
		"a finish that is open at once",
		"FINISH; ranking: [elapsed]; clock: {start: team}; clues: [{id: a, points: 9, X}, {id: z, X}]", nil,
		"shortcut_wins ranking",
		[2]string{"[elapsed]", "[points, elapsed]"},
	},
	{
		"a clue that the finish does not need, and that is no alternative",
		"FINISH; ranking: [solve_time]; place_requires: finish; clues: [{id: a, X}, {id: b, X}, {id: z, unlock: a, X}]",
		nil, "shortcut_wins ranking",
		[2]string{"unlock: a", "unlock: {any: [a, b]}"},
	},
	{
		"a rejected photo on a route",
		"FINISH; ranking: [elapsed]; rounds: [{id: r, open: 1}]; clues: [{id: a, round: r, PHOTO}, {id: z, round: r, X}]",
		nil, "shortcut_wins ranking",
		[2]string{"[elapsed]", "[solves, elapsed]"},
	},
	{
		"the sum of times without a finish",
		"ranking: [solve_time]; clues: [{id: a, X}, {id: b, X}]", nil,
		"shortcut_wins ranking",
		[2]string{"[solve_time]", "[solves, solve_time]"},
	},
	{
		"a late penalty that needs no finish",
		"FINISH; place_requires: nothing; ranking: [points, elapsed]; clues: [{id: a, points: 100, X}, {id: z, X}]; " +
			"clock: {start: team, limit: 60m, late_penalty: {points: 2, per: 1m}}", nil,
		"shortcut_wins place_requires",
		[2]string{"place_requires: nothing; ", ""},
	},
	{
		"a finish that only adds time",
		"FINISH; ranking: [points, last_solve]; clues: [{id: a, points: 100, X}, {id: z, points: 0, X}]", nil,
		"shortcut_wins place_requires",
		[2]string{"points: 0", "points: 1"},
	},
	{
		"waiting for the second bonus",
		"clues: [{id: a, points: 9, first_solves: [1, 5], hints: [{id: h, text: t, after: 5m}], X}]", nil,
		"shortcut_wins clues[0].first_solves",
		[2]string{"1, 5", "5, 1"},
	},
	{
		"waiting with the start",
		"FINISH; starts_at: DAY10:00:00Z; ranking: [elapsed]; clock: {start: team, limit: 2h}; " +
			"clues: [{id: z, unlock: {at: DAY11:00:00Z}, X}]", nil,
		"shortcut_wins clock.start",
		[2]string{"at: DAY11:00:00Z", "after: 1h"},
	},
	{
		"penalties that only other keys include",
		"FINISH; penalties_in: elapsed; attempts: {penalty: 1m}; " +
			"clues: [{id: a, points: 1, hints: [{id: h, text: t, penalty: 5m}], X}, {id: z, points: 1, X}]", nil,
		"no_effect attempts.penalty, no_effect clues[0].hints[0].penalty",
		[2]string{"penalties_in: elapsed; ", ""},
	},
	{
		"points that fall with time and do not rank",
		"FINISH; ranking: [solves]; clues: [{id: z, points: 9, time_decay: {over: 1m}, X}]", nil,
		"no_effect clues[0].time_decay",
		[2]string{"[solves]", "[solves, points]"},
	},
	{
		"a late penalty without points",
		"FINISH; ranking: [solves]; clock: {late_penalty: {points: 1, per: 1m}}; clues: [{id: z, X}]", nil,
		"no_effect clock.late_penalty",
		[2]string{"[solves]", "[solves, points]"},
	},
	{
		"a mass start on a fixed route",
		"FINISH; FIXED; clues: [{id: a, round: r, CODE}, {id: b, round: r, CODE}, {id: c, round: r, CODE}, " +
			"{id: z, round: r, CODE}]", make([]expectedTeam, 30),
		"crowding rounds[0].order",
		[2]string{"FIXED", "rounds: [{id: r, order: spread}]"},
	},
	{
		"two divisions with one first station",
		"stations: [{id: s}, {id: t}]; divisions: [{id: l, rounds: [l]}, {id: m, rounds: [m]}]; " +
			"rounds: [{id: l}, {id: m}]; clues: [{id: a, round: l, answers: [{kind: code, station: s}]}, " +
			"{id: b, round: m, answers: [{station: s, kind: code}]}]", make([]expectedTeam, 10),
		"crowding clues[1]",
		[2]string{"{station: s", "{station: t"},
	},
	{
		"a route there and back",
		"FINISH; clock: {start: team, limit: 30m}; FIXED; clues: [{id: a, round: r, AT(00)}, {id: p, round: r, X}, " +
			"{id: b, round: r, AT(01)}, {id: z, round: r, AT(00)}]", nil,
		"too_long clock.limit",
		[2]string{"30m", "32m"}, // only a team that needs no time for the tasks is in time
	},
	{
		"places in any order, of which the first is in the middle",
		"FINISH; divisions: [{id: d, limit: 45m}]; clues: [{id: a, AT(01)}, {id: b, AT(00)}, {id: c, AT(03)}, " +
			"{id: z, unlock: {all: [a, b, c]}, X}]", nil,
		"too_long divisions[0].limit",
		[2]string{"45m", "55m"},
	},
	{
		"places in any order, on both sides of the start and the finish",
		"FINISH; clock: {limit: 60m}; clues: [{id: s, AT(01)}, {id: a, unlock: s, AT(02)}, " +
			"{id: b, unlock: s, AT(00)}, {id: z, unlock: {all: [a, b]}, AT(01)}]", nil,
		"too_long clock.limit",
		[2]string{"60m", "65m"},
	},
	{
		"two of three far places",
		"FINISH; starts_at: DAY10:00:00Z; ends_at: DAY11:00:00Z; clues: [{id: a, AT(0)}, {id: b, AT(1)}, " +
			"{id: c, AT(2)}, {id: z, unlock: {at_least: 2, of: [a, b, c]}, X}]", nil,
		"too_long ends_at",
		[2]string{"AT(2)", "AT(12)"},
	},
	{
		"a finish that opens late",
		"FINISH; clock: {start: team, limit: 1h}; clues: [{id: a, X}, {id: z, unlock: {after: 90m}, X}]", nil,
		"too_long clock.limit",
		[2]string{"90m", "50m"},
	},
}

func TestFindings(t *testing.T) {
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			source := expand("id: h; " + tt.hunt)
			result := rehearse(t, source, tt.teams)
			if got := summary(result); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			for _, f := range result.Findings {
				t.Log(f.Text)
				if strings.Count(f.Text, ". ") != 1 || strings.Contains(f.Text, "%") {
					t.Errorf("not two sentences: %s", f.Text)
				}
			}
			if again := rehearse(t, source, tt.teams); !reflect.DeepEqual(again, result) {
				t.Errorf("a second run gave %+v", again)
			}
			twin := expand("id: h; " + strings.Replace(tt.hunt, tt.twin[0], tt.twin[1], 1))
			if got := rehearse(t, twin, tt.teams); len(got.Findings) > 0 {
				t.Errorf("the twin has %+v", got.Findings)
			}
		})
	}
}

func TestTeamsThatAvoidFindings(t *testing.T) {
	const route = "id: h; FIXED; clues: [{id: a, round: r, CODE}, {id: b, round: r, CODE}]"
	const race = "id: h; FINISH; ranking: [finish]; clues: [{id: z, X}]"
	for name, tt := range map[string]struct {
		hunt  string
		teams []expectedTeam
	}{
		"few teams":      {route, make([]expectedTeam, crowd-1)},
		"a start list":   {route, starting(30, 2)},
		"team clocks":    {route + "; clock: {start: team}", make([]expectedTeam, 30)},
		"a common start": {race, starting(3, 0)},
		"one start a class": {
			race, []expectedTeam{{StartsAt: ten, Division: "a"}, {StartsAt: ten + minute, Division: "b"}},
		},
	} {
		if got := rehearse(t, expand(tt.hunt), tt.teams); len(got.Findings) > 0 {
			t.Errorf("%s: got %+v", name, got.Findings)
		}
	}
}

func durationsOf(t *testing.T, r *rest.Rehearsal) (fast, slow time.Duration) {
	t.Helper()
	fast, fastErr := time.ParseDuration(r.Duration.Fast)
	slow, slowErr := time.ParseDuration(r.Duration.Slow)
	if err := errors.Join(fastErr, slowErr); err != nil {
		t.Fatal(err)
	}
	return fast, slow
}

func TestDuration(t *testing.T) {
	const (
		parts  = "clues: [{id: a, require: 3, answers: [x, y, {kind: photo, review: after}, z]}, {id: b, X}]"
		timed  = "clues: [{id: a, answers: [{kind: staff}]}, {id: b, unlock: {after: 1h}, X}]"
		places = "clues: [{id: a, require: all, answers: [{kind: geo, lat: 47, lon: 8}, " +
			"{kind: geo, lat: 47.036, lon: 8}]}]"
		limited = "clock: {limit: 10m}; stations: [{id: s, lat: 47, lon: 8}]; " +
			"clues: [{id: a, answers: [{kind: code, station: s}]}, " +
			"{id: b, answers: [{kind: geo, polygon: [[[8, 47.036], [8.01, 47.04], [8, 47.04]]]}]}]"
	)
	for hunt, want := range map[string][2]time.Duration{
		"clues: []": {0, 0}, parts: {4, 20}, timed: {61, 65}, places: {62, 70}, limited: {62, 70},
	} {
		got := rehearse(t, expand("id: h; "+hunt), nil)
		fast, slow := durationsOf(t, got)
		if fast.Round(time.Minute) != want[0]*time.Minute || slow.Round(time.Minute) != want[1]*time.Minute {
			t.Errorf("%s: got %v and %v, want the minutes %d", hunt, fast, slow, want)
		}
	}
}

func TestDurationIsForTheUsualLimit(t *testing.T) {
	source := expand("id: h; FINISH; clock: {limit: 1h}; clues: [{id: a, X}, {id: b, X}, {id: c, X}, {id: z, X}]")
	short := expectedTeam{TimeLimit: 150 * time.Second}
	for want, teams := range map[time.Duration][]expectedTeam{4: {short, {}}, 2: {{}, short, short}} {
		if fast, _ := durationsOf(t, rehearse(t, source, teams)); fast != want*time.Minute {
			t.Errorf("%+v: got %v, want %d minutes", teams, fast, want)
		}
	}
}

// generate returns a hunt of n clues whose last is the finish.
func generate(fields string, n int, clue func(i int) string) string {
	var clues []string
	for i := range n {
		clues = append(clues, fmt.Sprintf(`{"id":"c%d","answers":["x"]%s}`, i, clue(i)))
	}
	return fmt.Sprintf(`{"id":"h","finish_clue":"c%d",%s"clues":[%s]}`, n-1, fields, strings.Join(clues, ","))
}

func TestFindingsAreCapped(t *testing.T) {
	got := rehearse(t, generate(`"ranking":["solves"],`, 50, func(int) string { return `,"attempts":{"cost":1}` }), nil)
	if len(got.Findings) != maxAlike || !strings.Contains(got.Findings[maxAlike-1].Text, "more cases") {
		t.Errorf("got %+v", got.Findings)
	}
}

func TestShippedHuntsHaveNoFindings(t *testing.T) {
	names, _ := filepath.Glob(repository + "docs/examples/*/hunt.yaml")
	if len(names) == 0 {
		t.Fatal("there are no templates")
	}
	names = append(names, repository+"testdata/hunts/sample.yaml", repository+"testdata/hunts/doubtful.yaml")
	for _, name := range names {
		for _, teams := range [][]expectedTeam{nil, make([]expectedTeam, 40)} {
			got := rehearseFully(t, readFile(t, name), teams)
			if fast, slow := durationsOf(t, got); len(got.Findings) > 0 || fast <= 0 || slow < fast {
				t.Errorf("%s with %d teams: got %+v", name, len(teams), got)
			}
		}
	}
}

// All clues of these events are open from the start, none has a price or a place, and the one with different
// starts ranks by elapsed time and requires the finish. Any finding would therefore be false.
func TestRealEventsHaveNoFindings(t *testing.T) {
	for _, event := range []string{"gph2022", "fallctf2025", "rogaine2020"} {
		dir := repository + "testdata/events/" + event
		var teams []expectedTeam
		for _, line := range strings.Split(strings.TrimSpace(readFile(t, dir+"/teams.tsv")), "\n")[1:] {
			cells := append(strings.Split(line, "\t"), "", "", "")
			team := expectedTeam{Division: cells[2]}
			if cells[3] != "" {
				team.TimeLimit, _ = time.ParseDuration(cells[4])
				if err := team.StartsAt.UnmarshalText([]byte(cells[3])); err != nil || team.TimeLimit == 0 {
					t.Fatal(line, err)
				}
			}
			teams = append(teams, team)
		}
		for _, teams := range [][]expectedTeam{nil, teams} {
			if got := rehearseFully(t, readFile(t, dir+"/hunt.json"), teams); len(got.Findings) > 0 {
				t.Errorf("%s with %d teams: got %+v", event, len(teams), got.Findings)
			}
		}
	}
}

// hostile returns valid documents that would take minutes without a limit.
func hostile() map[string]string {
	var divisions []string
	for i := range 100 {
		divisions = append(divisions, fmt.Sprintf(`{"id":"d%d","limit":"%dh"}`, i, 100+i))
	}
	return map[string]string{
		"divisions": generate(`"divisions":[`+strings.Join(divisions, ",")+`],`, 2000, func(i int) string {
			return fmt.Sprintf(`,"location":{"lat":47.%04d,"lon":8}`, i)
		}),
		"conditions": generate("", 2000, func(i int) string {
			if i == 0 {
				return ""
			}
			cond := fmt.Sprintf(`"c%d"`, i-1)
			for range 8 {
				cond = fmt.Sprintf(`{"all":[%s,{"score":1}]}`, cond)
			}
			return `,"unlock":` + cond
		}),
		"anchors": generate("", 201, func(i int) string {
			if i == 200 {
				return ""
			}
			return fmt.Sprintf(`,"unlock":{"after":"1s","since_unlock":"c%d"}`, i+1)
		}),
	}
}

func parseHostile(t testing.TB, source string) *document.Document {
	return parse(t, strings.Replace(source, `"id":"c0",`, `"id":"c0","points":1,`, 1))
}

func TestHostileDocumentsAreCutShort(t *testing.T) {
	for name, source := range hostile() {
		got, err := run(t.Context(), parseHostile(t, source), starting(MaxTeams, 1), maxSteps/20)
		if err != nil || !got.Incomplete || len(got.Findings) > 0 {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestErrors(t *testing.T) {
	doc := parse(t, expand("id: h; divisions: [{id: a}]; clues: [{id: a, X}]"))
	for _, teams := range [][]expectedTeam{{{Division: "b"}}, make([]expectedTeam, MaxTeams+1)} {
		if _, err := run(t.Context(), doc, teams, maxSteps); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%d teams: got %v", len(teams), err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Run(ctx, doc, nil); fsm.KindOf(err) != fsm.Unavailable {
		t.Errorf("after the context's end: got %v", err)
	}
}
