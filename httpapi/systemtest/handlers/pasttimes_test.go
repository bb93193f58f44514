package handlers

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestGrantedFinishTakesATime(t *testing.T) {
	withTimedHunt(t, race, func(_ *testing.T, h *timedHunt) {
		h.add("flat", "ontime", "waiting")
		h.at("0m").start("flat", "ontime")
		h.at("30m").solve("a", "flat", "ontime")
		h.at("55m").solve("home", "ontime")
		h.at("3h").setState("closed")
		h.adjust("flat", `"kind":"solve","clue":"home"`)
		h.wantPlaces("1 ontime 100 55m0s", "2 flat 0 3h0m0s")
		h.wantText(h.adjust("flat", `"kind":"solve","clue":"home","at":"@55m"`), `"played_at":"@55m"`, `"score":100`)
		h.wantPlaces("1 flat 100 55m0s", "1 ontime 100 55m0s")

		for fields, want := range map[string]string{
			`"kind":"solve","clue":"home","at":"@55m"`:              "already solved",
			`"kind":"solve","clue":"a","at":"@56m"`:                 "after the team's finish",
			`"kind":"solve","clue":"a","at":"@4h"`:                  "is in the future",
			`"kind":"solve","clue":"a","at":"@-1m"`:                 "before the team's start",
			`"kind":"solve","clue":"a","at":"noon"`:                 `"code":"invalid"`,
			`"kind":"solve","clue":"a","at":"1970-01-01T00:00:00Z"`: "after 1970",
			`"kind":"points","value":1,"at":"@5m"`:                  "only for the kinds solve and unlock",
		} {
			h.wantText(h.try("POST", "/teams/flat/adjustments", `{"reason":"r",`+fields+`}`), want)
		}
		h.wantText(h.try("POST", "/teams/waiting/adjustments", `{"reason":"r","kind":"solve","clue":"a","at":"@5m"}`),
			"has not started")

		h.organize("DELETE", "/teams/flat/adjustments/2", "")
		h.wantPlaces("1 ontime 100 55m0s", "2 flat 0 3h0m0s")
		h.organize("DELETE", "/teams/flat/adjustments/1", "")
		h.wantPlaces("1 ontime 100 55m0s", "not_finished flat 100")
	})
}

func TestStaffAcceptAClaimedTime(t *testing.T) {
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.at("0m").start("red")
		h.at("30m").solve("a", "red")
		h.at("70m").play("red", "/submissions", `{"clue":"home","answer":"x","claimed_at":"@58m"}`)
		h.wantPlaces("1 red 80 1h10m0s")
		for _, path := range []string{"/submissions", "/teams/red/submissions", "/teams/red/timeline"} {
			a := h.try("GET", path, "")
			h.wantText(a, `"claimed_at":"@58m"`)
			if strings.Contains(a.body, "in_grace") {
				t.Errorf("the hunt has no grace period, but %s has %s", path, a.body)
			}
		}
		h.adjust("red", `"kind":"solve","clue":"home","at":"@58m"`)
		h.wantPlaces("1 red 100 58m0s")
	})
}

func TestPastUnlockStartsTheTimersThen(t *testing.T) {
	const hunt = `"clues":[{"id":"b","answers":["x"]},
		{"id":"a","answers":["x"],"unlock":"b","hints":[{"id":"h","text":"t","after":"30m"}]}]`
	withTimedHunt(t, hunt, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("40m").adjust("red", `"kind":"unlock","clue":"a","at":"@10m"`)
		h.wantText(h.try("GET", "/teams/red/clues", ""), `"unlocked_at":"@10m"`)
		h.wantText(h.play("red", "/hints", takeHint), `"text":"t"`)
	})
}

func TestTimeAdjustmentCountsTowardLateness(t *testing.T) {
	withTimedHunt(t, limitedRace, func(_ *testing.T, h *timedHunt) {
		h.add("helper")
		h.at("0m").start("helper")
		h.at("30m").solve("a", "helper")
		h.at("95m").solve("home", "helper")
		h.wantPlaces("over_time helper 30 1h35m0s")
		h.adjust("helper", `"kind":"time","value":"-30m"`)
		h.wantPlaces("1 helper 90 1h5m0s")
		h.organize("DELETE", "/teams/helper/adjustments/1", "")
		h.wantPlaces("over_time helper 30 1h35m0s")
	})
}

func TestPastPause(t *testing.T) {
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		h.add("early", "late")
		h.at("0m").start("early")
		h.at("25m").solve("a", "early") // during the pause
		h.at("30m").start("late")
		h.at("50m").solve("a", "late")
		h.at("75m").solve("home", "early", "late")
		unpaused := []string{"1 late 100 45m0s", "2 early 70 1h15m0s"}
		h.wantPlaces(unpaused...)

		for range 2 {
			h.organize("POST", "/pauses", `{"from":"@20m","until":"@35m"}`)
		}
		h.wantText(h.organize("POST", "/pauses", `{"from":"@30m","until":"@40m"}`),
			`"pauses":[{"from":"@20m","until":"@40m"}]`)
		h.wantPlaces("1 late 100 35m0s", "2 early 100 55m0s")
		h.update(race)
		h.wantPlaces("1 late 100 35m0s", "2 early 100 55m0s")
		if a := h.get(nil, "", h.tokens["late"]); strings.Contains(a.body, "pauses") {
			t.Errorf("a team sees %s", a.body)
		}

		for _, body := range []string{
			`{}`, `{"from":"@1m"}`, `{"until":"@1m"}`, `{"from":"@2m","until":"@2m"}`, `{"from":"@1m","until":"@76m"}`,
		} {
			h.wantText(h.try("POST", "/pauses", body), `"code":"invalid"`)
		}
		h.wantText(h.try("DELETE", "/pauses", ""), `"code":"invalid"`)
		h.organize("DELETE", "/pauses?from=@0m&until=@1h", "")
		h.wantPlaces(unpaused...)
		if log := h.audit(t, apitest.Admin, "action=hunt.add_pause"); len(log.Records) != 2 {
			t.Errorf("the audit log has %q", summarize(log))
		}
	})
}

const startList = `"starts_at":"@0m","clock":{"limit":"2h"},"clues":[{"id":"a","points":10,"answers":["x"]}]`

func (h *timedHunt) wantStarts(want ...string) {
	h.t.Helper()
	var list rest.Teams
	h.get(&list, "/teams", apitest.Organizer)
	var got []string
	for _, team := range list.Teams {
		if team.StartsAt != nil {
			got = append(got, fmt.Sprint(team.ID, " ", team.StartsAt.Std().Sub(timeAt("0m").Std())))
		}
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the starts are %q, want %q", got, want)
	}
}

// startWarning returns the warning about the teams' starts, or "".
func startWarning(h rest.Hunt) string {
	for _, w := range h.Warnings {
		if w.Path == "starts_at" {
			return w.Detail
		}
	}
	return ""
}

func TestPostponedHuntWarnsOfItsStartList(t *testing.T) {
	withTimedHunt(t, startList, func(t *testing.T, h *timedHunt) {
		postponed := strings.Replace(startList, "@0m", "@30m", 1)
		if w := startWarning(h.update(postponed)) + startWarning(h.update(startList)); w != "" {
			t.Errorf("without a start list: %s", w)
		}
		h.add(`one,"starts_at":"@0m"`, `two,"starts_at":"@5m"`, "free")
		h.wantText(h.try("GET", "/starts", ""), `{"teams":2,"first":"@0m","last":"@5m"}`)
		if w := startWarning(h.update(postponed)); !strings.Contains(w, "cairn api shiftTeams -f hunt=h -f by=30m") {
			t.Errorf("the warning is %q", w)
		}
		if w := startWarning(h.update(postponed + `,"title":"Renamed"`)); w != "" {
			t.Errorf("an edit of the title warns: %s", w)
		}
		h.wantText(h.organize("POST", "/teams:shift", `{"by":"30m"}`), `{"teams":2}`)
		h.wantStarts("one 30m0s", "two 35m0s")
		h.wantText(h.at("29m").play("one", "/submissions", `{"clue":"a","answer":"x"}`), `"code":"hunt_not_open"`)
		h.at("31m").solve("a", "one")
		h.wantPlaces("1 one 10 1m0s")
	})
}

func TestPostponedHuntAsksAboutEarlierSolves(t *testing.T) {
	withTimedHunt(t, startList, func(t *testing.T, h *timedHunt) {
		h.add("one")
		h.at("1m").solve("a", "one")

		postponed := strings.Replace(startList, "@0m", "@30m", 1)
		effect := h.wantQuestion(h.try("PUT", "", testDocument(postponed)))
		if one := effect.Places[0]; one.Before.Score != 10 || one.After.Score != 0 {
			t.Errorf("the effect is %+v", effect)
		}
	})
}

func TestWarningSuggestsNoShiftBeyondTheLimit(t *testing.T) {
	withTimedHunt(t, startList, func(t *testing.T, h *timedHunt) {
		h.add(`one,"starts_at":"@0m"`)
		for _, start := range []string{"@9000h", "2900-01-01T00:00:00Z", "@0m"} {
			w := startWarning(h.update(strings.Replace(startList, "@0m", start, 1)))
			if !strings.HasSuffix(w, "give the teams new starts") {
				t.Errorf("%s: the warning is %q", start, w)
			}
		}
	})
}

func TestDraftThatIsOpenedLateWarns(t *testing.T) {
	withTimedHunt(t, startList+`,"state":"draft"`, func(t *testing.T, h *timedHunt) {
		h.add(`one,"starts_at":"@33m"`)
		if w := startWarning(h.at("10m").setState("open")); w != "" {
			t.Errorf("in time: %s", w)
		}
		h.setState("draft")
		if w := startWarning(h.at("54m").setState("open")); !strings.Contains(w, "-f by=21m") {
			t.Errorf("the warning is %q", w)
		}
		h.organize("POST", "/teams:shift", `{"by":"21m"}`)
		h.wantText(h.try("GET", "/teams/one", ""), `"deadline":"@174m"`)
		h.at("60m").setState("paused")
		if w := startWarning(h.at("70m").setState("open")); w != "" {
			t.Errorf("after a pause: %s", w)
		}
	})
}

func TestShiftMovesEachTeamOnce(t *testing.T) {
	withTimedHunt(t, startList, func(t *testing.T, h *timedHunt) {
		h.add(`a,"starts_at":"@0m"`, `b,"starts_at":"@5m"`, `c,"starts_at":"@10m"`, `d,"starts_at":"@15m"`, "free")
		h.at("1m").guess("a", "a", "wrong")
		shift := func(by string) response {
			return h.try("POST", "/teams:shift", fmt.Sprintf(`{"by":%q}`, by), "Idempotency-Key", "k")
		}
		for _, by := range []string{"", "0s", "30", "9000h"} {
			h.wantText(shift(by), `"code":"invalid"`)
		}
		var shifts atomic.Int32
		h.cluster.Fault = func(op string) error {
			if op == "ShiftStart" && shifts.Add(1) == 2 {
				return fsm.Errorf(fsm.Unavailable, "an election")
			}
			return nil
		}
		h.wantText(shift("30m"), `"code":"outcome_unknown"`, "same Idempotency-Key")
		for range 2 {
			h.wantText(shift("30m"), `{"teams":3}`)
		}
		h.wantText(shift("1h"), `"code":"key_reused"`)
		h.wantStarts("a 0s", "b 35m0s", "c 40m0s", "d 45m0s")
		var recorded uint64
		for _, r := range h.audit(t, apitest.Admin, "action=team.shift").Records {
			recorded += r.Count
		}
		if recorded != 3 {
			t.Errorf("the audit log has %d of 3 shifts", recorded)
		}

		h.organize("POST", "/teams:shift", `{"by":"-10m"}`)
		h.wantStarts("a 0s", "b 25m0s", "c 30m0s", "d 35m0s")
		if log := summarize(h.audit(t, apitest.Admin, "action=team.shift")); !slices.Contains(log,
			"tk-org team.shift h by -10m0s 3") {
			t.Errorf("the audit log has %q", log)
		}
	})
}

// The console's Reopen enters the time since the end as a pause, and then opens the hunt.
func TestTimeSinceTheEndBecomesAPause(t *testing.T) {
	withTimedHunt(t, `"clock":{"limit":"1h"},"clues":[{"id":"a","answers":["x"]}]`, func(_ *testing.T, h *timedHunt) {
		h.at("10m").setState("closed")
		h.wantText(h.organize("GET", "", ""), `"stopped_at":"@10m"`)

		h.at("30m").organize("POST", "/pauses", `{"from":"@10m","until":"@30m"}`)
		h.setState("open")

		h.wantText(h.organize("GET", "", ""), `"state":"open"`, `"pauses":[{"from":"@10m","until":"@30m"`)
	})
}
