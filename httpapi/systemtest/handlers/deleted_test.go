package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// put replaces the hunt's document without a confirmation, and returns the stored document.
func (h *timedHunt) put(fields string) string {
	h.t.Helper()
	var updated rest.Hunt
	h.organize("PUT", "", testDocument(fields)).decode(h.t, &updated)
	return string(updated.Document)
}

func TestDeletedClueKeepsItsWholeEffect(t *testing.T) {
	const others = `"starts_at":"@0m","ranking":["points","solve_time"],"attempts":{"cost":1,"penalty":"1m"},
		"skip":{"cost":7},"keys":{"start":1},"clues":[%s{"id":"b","points":1,"answers":["x"]}]`
	for worth, want := range map[string][]string{
		`"time_decay":{"over":"100m"}`:    {"1 red 79 11m0s", "2 blue 70 30m0s", "3 green -7 0s"},
		`"scoring":{"values":[100,60,5]}`: {"1 blue 60 30m0s", "2 red 49 11m0s", "3 green -7 0s"},
		`"first_solves":[30,5]`:           {"1 red 119 11m0s", "2 blue 105 30m0s", "3 green -7 0s"},
	} {
		whole := fmt.Sprintf(others, `{"id":"a","points":100,"answers":["x"],"gives_keys":2,
			"hints":[{"id":"h","text":"t","cost":10}],`+worth+`},`)
		without := fmt.Sprintf(others, "")

		withTimedHunt(t, whole, func(t *testing.T, h *timedHunt) {
			h.add("red", "blue", "green")
			h.at("1m").play("red", "/hints", takeHint)
			h.guess("red", "a", "y")
			h.play("green", "/skips", `{"clue":"a"}`)
			h.at("10m").solve("a", "red")
			h.at("30m").solve("a", "blue")
			h.wantPlaces(want...)

			// A later document may leave the list out, or have a stale or altered copy of it.
			for _, list := range []string{"", "", `,"deleted_clues":[]`, `,"deleted_clues":[{"id":"a","points":3}]`} {
				h.put(without + list)
				h.wantPlaces(want...)
			}
			h.wantText(h.try("GET", "/teams/red", ""), `"keys":3`)
			h.wantInCopy("", want...)

			if stored := h.put(whole); strings.Contains(stored, "deleted_clues") {
				t.Errorf("the clue has returned, but the document is %s", stored)
			}
			h.wantText(h.play("red", "/submissions", `{"clue":"a","answer":"x"}`), "already_solved")
			h.wantPlaces(want...)
		})
	}
}

func TestDeletedClueStaysInItsDivisions(t *testing.T) {
	const hunt = `"ranking":["points"],"rounds":[{"id":"near"}%s],
		"divisions":[{"id":"short","rounds":["near"]},{"id":"long","rounds":["near"%s]}],
		"clues":[{"id":"b","round":"near","points":1,"answers":["x"]}%s]`
	whole := fmt.Sprintf(hunt, `,{"id":"far"}`, `,"far"`, `,{"id":"a","round":"far","points":50,"answers":["x"]}`)

	withTimedHunt(t, whole, func(_ *testing.T, h *timedHunt) {
		h.add(`red,"division":"long"`, `blue,"division":"long"`)
		h.at("1m").solve("a", "red", "blue")
		h.solve("b", "red", "blue")
		h.organize("PATCH", "/teams/blue?confirm=true", `{"division":"short"}`)

		h.put(fmt.Sprintf(hunt, "", "", ""))

		h.wantPlaces("1 red 51", "2 blue 1")
	})
}

func TestDeletedClueKeepsItsShareOfTheTotal(t *testing.T) {
	clues := map[rune]string{
		'a': `{"id":"a","points":1,"answers":["x"]}`,
		'b': `{"id":"b","points":1,"answers":["x"]}`,
		'e': `{"id":"e","points":2,"answers":[{"kind":"open"}]}`,
		'u': `{"id":"u","points":1,"answers":["x"]}`,
	}
	quiz := func(ids string) string {
		var list []string
		for _, id := range ids {
			list = append(list, clues[id])
		}
		return `"starts_at":"@0m","clues":[` + strings.Join(list, ",") + "]"
	}

	withTimedHunt(t, quiz("abeu"), func(t *testing.T, h *timedHunt) {
		h.add("ann", "ben", "cat")
		h.at("1m").solve("a", "ann", "ben", "cat")
		h.solve("b", "ann")
		h.guess("ben", "b", "y")
		h.guess("ann", "e", "An essay")

		// No pupil has answered u, so it leaves the total. The others stay, also for a pupil who left them out.
		h.at("2m").update(quiz("a"))
		h.wantReport("ann 50%: first 1", "ben 25%: first 1", "cat 25%: first 1")
		h.wantText(h.try("GET", "/results?format=report", ""), "ann,50,2,4,pending,", "ben,25,1,4,,")

		// The essay can still be marked, and a pupil who joins now is graded without the deleted questions.
		var inbox rest.Inbox
		h.get(&inbox, "/inbox", apitest.Organizer)
		item := "/inbox/" + inbox.Inbox[0].ID
		h.wantText(h.try("GET", item, ""), `"points":2`)
		h.post(nil, item+"/accept", apitest.Organizer, `{"points":1}`)
		h.at("3m").add("dan")
		h.solve("a", "dan")
		h.update(quiz("a") + `,"description":"A later edit"`)
		h.wantReport("ann 75%: first 1", "ben 25%: first 1", "cat 25%: first 1", "dan 100%: first 1")

		grades := []string{",deleted_points,", "ann,75,3,4,,,ann,1,2,", "cat,25,1,4,,,cat,1,0,", "dan,100,1,1,"}
		h.wantText(h.try("GET", "/results?format=report", ""), grades...)
		other := newServerFrom(t, timeAt("480h"))
		other.must(t, nil, "POST", "/v1/archives?results=true", apitest.Organizer,
			h.organize("GET", "/export?results=true", "").body)
		h.wantText(other.do(t, "GET", "/v1/hunts/h/results?format=report", apitest.Organizer, ""), grades...)

		// A clue that returns counts for all, and one whose points are removed counts for none.
		h.update(quiz("ab") + `,"revoked_clues":["e"]`)
		h.wantReport("ann 100%: first 1, first 1", "ben 50%: first 1, wrong 0", "cat 50%: first 1, unanswered 0",
			"dan 50%: first 1, unanswered 0")
	})
}

func TestZeroNeedsAClueWithPoints(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"e","answers":[{"kind":"open"}]}]`, func(_ *testing.T, h *timedHunt) {
		h.add("ann")
		h.at("1m").guess("ann", "e", "No idea")
		var inbox rest.Inbox
		h.get(&inbox, "/inbox", apitest.Organizer)

		h.wantText(h.try("POST", "/inbox/"+inbox.Inbox[0].ID+"/accept", `{"points":0}`), "has no points")

		h.wantReport("ann 0%: pending 0")
	})
}

func TestZeroIsAMark(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"e","points":2,"answers":[{"kind":"open"}]}]`, func(t *testing.T, h *timedHunt) {
		h.add("ann")
		h.at("1m").guess("ann", "e", "No idea")
		var inbox rest.Inbox
		h.get(&inbox, "/inbox", apitest.Organizer)

		var item rest.InboxItem
		h.post(&item, "/inbox/"+inbox.Inbox[0].ID+"/accept", apitest.Organizer, `{"points":0}`)

		if item.Decision.Points != 0 || item.Decision.OutOf != 2 {
			t.Errorf("the decision is %+v", item.Decision)
		}
		h.wantText(h.play("ann", "/submissions", `{"clue":"e","answer":"Now I know"}`), "already_solved")
		h.wantReport("ann 0%: wrong 0")
		h.wantText(h.try("GET", "/leaderboard?consistency=strong", ""), `"solves":1`, `"zero_marks":1`)
		h.wantText(h.try("GET", "/progress", ""), `"zero_mark":true`)
		h.wantInCopy("", "1 ann 0")
	})
}

func TestRejectionIsAZeroOnlyInATest(t *testing.T) {
	for verdicts, want := range map[string]bool{"after_end": true, "at_once": false} {
		hunt := `"verdicts":"` + verdicts + `","occasion":"lesson",` +
			`"clues":[{"id":"e","points":2,"answers":[{"kind":"open"}]}]`
		withTimedHunt(t, hunt, func(t *testing.T, h *timedHunt) {
			h.add("ann")
			h.at("1m").guess("ann", "e", "No idea")

			h.post(nil, "/inbox/ann.2/reject", apitest.Organizer, `{}`)

			var report rest.Progress
			h.get(&report, "/progress", apitest.Organizer)
			if got := report.Progress[0].Clues[0]; got.ZeroMark != want {
				t.Errorf("with verdicts %s, the progress is %+v", verdicts, got)
			}
		})
	}
}

func TestClueCountsFromTheEditThatReleasedIt(t *testing.T) {
	const hunt = `"starts_at":"@0m","ranking":["points"],%s"clues":[{"id":"a","answers":["x"]}%s]`
	const b = `,{"id":"b","points":100,"answers":["x"],"time_decay":{"over":"100m"}`
	released := fmt.Sprintf(hunt, "", b+"}")
	for _, before := range []string{
		fmt.Sprintf(hunt, "", ""),
		fmt.Sprintf(hunt, "", b+`,"unlock":{"solved":"a"}}`),
		fmt.Sprintf(hunt, `"order":"fixed",`, b+"}"),
	} {
		withTimedHunt(t, before, func(t *testing.T, h *timedHunt) {
			h.add("early")
			h.at("30m").update(released)
			h.at("35m").update(released + `,"description":"A later edit"`)
			h.at("40m").add("late")
			h.solve("b", "early", "late")

			h.wantPlaces("1 early 90", "1 late 90")
			h.wantInCopy("", "1 early 90", "1 late 90")

			h.organize("POST", "/runs", `{"id":"next"}`)
			next := h.do(t, "GET", "/v1/hunts/next", apitest.Organizer, "")
			if strings.Contains(next.body, "released") {
				t.Errorf("the next run is %s", next.body)
			}
		})
	}
}

func TestOnlyHuntsWithTeamsKeepDeletedClues(t *testing.T) {
	const hunt = `"clues":[{"id":%q,"answers":["x"]}]`
	withTimedHunt(t, fmt.Sprintf(hunt, "a"), func(t *testing.T, h *timedHunt) {
		h.put(fmt.Sprintf(hunt, "b"))
		h.add("red")
		h.put(fmt.Sprintf(hunt, "c"))
		h.wantText(h.try("GET", "", ""), `"deleted_clues":[{"id":"b","answers":["x"]}]`)

		for _, kind := range []string{"copies", "runs"} {
			h.organize("POST", "/"+kind, fmt.Sprintf(`{"id":%q}`, kind))
			made := h.do(t, "GET", "/v1/hunts/"+kind, apitest.Organizer, "")
			if made.status != 200 || strings.Contains(made.body, "deleted_clues") {
				t.Errorf("%s: got %d %s", kind, made.status, made.body)
			}
		}
	})
}

// capitalQuiz returns a hunt whose choices have the ids a, b, c and so on. Oslo is right.
func capitalQuiz(shuffle bool, texts ...string) string {
	var choices []string
	var right int
	for i, text := range texts {
		choices = append(choices, fmt.Sprintf(`{"id":"%c","text":%q}`, 'a'+i, text))
		if text == "Oslo" {
			right = i
		}
	}
	return fmt.Sprintf(`"ranking":["points"],"attempts":{"limit":"none"},"shuffle":%t,
		"clues":[{"id":"q","points":10,"choices":[%s],
		"answers":[{"kind":"choice","value":"%c"}]}]`, shuffle, strings.Join(choices, ","), 'a'+right)
}

func TestEditsKeepWhatTeamsChose(t *testing.T) {
	for _, shuffle := range []bool{false, true} {
		withTimedHunt(t, capitalQuiz(shuffle, "Bregen", "Oslo", "Bodø"), func(t *testing.T, h *timedHunt) {
			h.add("red", "blue", "slow")
			var shown struct{ Clues []rest.Clue }
			h.do(t, "GET", "/v1/hunts/h/teams/red/clues", h.tokens["red"], "").decode(t, &shown)
			ids := map[string]string{}
			for _, choice := range shown.Clues[0].Choices {
				ids[choice.Text] = choice.ID
			}
			h.at("1m").guess("red", "q", ids["Oslo"])
			h.guess("blue", "q", ids["Bregen"])

			for _, edit := range []struct{ name, hunt, chosen string }{
				{"swapped", capitalQuiz(shuffle, "Oslo", "Bregen", "Bodø"), "Bregen"},
				{"inserted and corrected", capitalQuiz(shuffle, "Alta", "Oslo", "Bodø", "Bergen"), "Bergen"},
				{"replaced", capitalQuiz(shuffle, "Molde", "Oslo"), "Bergen"},
				{"restored, without shuffling", capitalQuiz(false, "Oslo", "Molde", "Bergen"), "Bergen"},
			} {
				if stored := h.put(edit.hunt); h.put(edit.hunt) != stored {
					t.Errorf("%s: the same file gives another document than %s", edit.name, stored)
				}
				h.wantRejudge(`{"revoke":true}`)
				h.wantPlaces("1 red 10")
				h.wantText(h.try("GET", "/teams/red/submissions", ""), `"answer_text":"Oslo"`)
				h.wantText(h.try("GET", "/teams/blue/submissions", ""), `"answer_text":"`+edit.chosen+`"`)
				if again := h.guess("blue", "q", ids["Bregen"]); again.Verdict != "duplicate" {
					t.Errorf("%s: the same choice is %s", edit.name, again.Verdict)
				}
			}

			// This phone still shows the first version.
			h.guess("slow", "q", ids["Oslo"])
			h.wantPlaces("1 red 10", "1 slow 10")

			// The choices outlast their clue.
			h.put(`"ranking":["points"],"clues":[{"id":"other","answers":["x"]}]`)
			h.wantText(h.try("GET", "/teams/red/submissions", ""), `"answer_text":"Oslo"`)
			h.put(capitalQuiz(true, "Bergen", "Bodø", "Oslo"))
			h.wantRejudge(`{"revoke":true}`)
			h.wantInCopy("", "1 red 10", "1 slow 10")
		})
	}
}

// TestRemovedCluesOfOldArchives imports the form of version 1.2, which has deleted clues only in the manifest.
func TestRemovedCluesOfOldArchives(t *testing.T) {
	const hunt = `"starts_at":"@0m","clues":[{"id":"b","points":1,"answers":["x"]}%s]`
	withTimedHunt(t, fmt.Sprintf(hunt, `,{"id":"a","points":50,"answers":["x"]}`), func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").solve("b", "red")
		h.at("2m").solve("a", "red")
		h.put(fmt.Sprintf(hunt, ""))

		files := unzip(t, h.organize("GET", "/export?results=true", "").body)
		files["hunt.yaml"], _, _ = strings.Cut(files["hunt.yaml"], "deleted_clues:")
		files["manifest.json"] = strings.Replace(files["manifest.json"], `"state":`,
			`"removed_clues": {"a": 20}, "removed_without_tie_break": {"a": true}, "state":`, 1)

		var copied rest.Leaderboard
		h.must(t, nil, "POST", "/v1/archives?results=true&id=copy", apitest.Organizer, rezip(files))
		h.must(t, &copied, "GET", "/v1/hunts/copy/leaderboard?consistency=strong", apitest.Organizer, "")
		if got := fmt.Sprint(places(copied.Leaderboard)); got != "[1 red 21 1m0s]" {
			t.Errorf("the copy has %s", got)
		}
	})
}
