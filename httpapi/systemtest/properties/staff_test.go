//go:build full

package properties

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const adminToken = apitest.Admin

// TestRejudge checks that play under a wrong document, a correction and a rejudge with revoke give the result of the
// same guesses under the right document. Two things stay as they were recorded: a guess whose position the wrong
// document did not store earns no new solve that needs one, and a team that has started its own clock keeps that start.
func TestRejudge(t *testing.T) {
	required := []string{"a solve is added", "a solve is revoked", "a place changes"}
	eachSeed(t, 12, required, func(tr *trial) {
		right := tr.Hunt(nil)
		reference := tr.newWorld("right", right)
		teams := reference.drawTeams(2)
		for range 3 {
			tr.log = nil
			checkRejudge(tr, reference, right, teams)
		}
	})
}

// correctable reports whether a rejudge is meant to make up for a mistake in a field. It changes neither who plays nor
// when they started, and it moves no prize.
func correctable(name string) bool {
	others := []string{
		"Hunt.state", "Hunt.divisions", "Hunt.categories", "Hunt.registration", "Hunt.clock", "Clock.start",
		"Hunt.prizes",
	}
	return !slices.Contains(others, name) && !strings.HasPrefix(name, "Prize.")
}

func checkRejudge(tr *trial, reference *world, right object, teams []rest.NewTeam) {
	wrong := right
	for range 1 + tr.Rand.IntN(4) {
		wrong = tr.Edit(wrong, correctable)
	}

	w := tr.newWorld("wrong", wrong)
	w.register(teams)
	var guesses []action
	for range 40 {
		w.setTime(w.nextTime())
		a := w.drawAction(pick(tr, w.teamIDs()...), reference.document)
		if a.kind == "guess" && w.act(a).isRecorded() {
			guesses = append(guesses, a)
		}
	}
	compareRejudge(w, wrong, right, teams, guesses)
}

// TestRejudgeKeepsWhatWasRecorded has the cases of the two exceptions in TestRejudge, which few seeds meet.
func TestRejudgeKeepsWhatWasRecorded(t *testing.T) {
	gate := func(answer any) []any {
		place := object{"lat": 50, "lon": 8, "required_within_m": 60}
		return []any{object{"id": "gate", "points": 10, "location": place, "answers": []any{answer}}}
	}
	code := object{"kind": "code", "value": "iron-gate-7f3k9"}
	byCode := gate(code)
	clock := object{"limit": "15m", "late_penalty": object{"per": "1m", "points": 1}}

	for _, c := range []struct {
		situation    string
		wrong, right object
		score        int64
	}{
		{
			situation: lacksPosition,
			wrong:     object{"id": "walk", "clues": gate("iron")},
			right:     object{"id": "walk", "clues": byCode},
			score:     0,
		},
		{ // a solve is not revoked for its lack of a position
			situation: "the leaderboards are compared",
			wrong:     object{"id": "walk", "clues": []any{object{"id": "gate", "points": 10, "answers": []any{code}}}},
			right:     object{"id": "walk", "clues": byCode},
			score:     10,
		},
		{ // without starts_at, teams start their own clocks by default; from the year 2020, they would be late
			situation: keepsStart,
			wrong:     object{"id": "walk", "clues": byCode, "clock": clock},
			right:     object{"id": "walk", "clues": byCode, "clock": clock, "starts_at": "2020-01-01T00:00:00Z"},
			score:     10,
		},
	} {
		eachSeed(t, 1, []string{c.situation}, func(tr *trial) {
			teams := []rest.NewTeam{{ID: "red", Name: "red"}}
			w := tr.newWorld("wrong", c.wrong)
			w.register(teams)
			scan := action{at: w.nextTime(), team: "red", kind: "guess"}
			scan.guess.Answer, scan.guess.Position = "iron-gate-7f3k9", &input.Position{Lat: 50, Lon: 8, AccuracyM: 5}
			w.act(scan)

			compareRejudge(w, c.wrong, c.right, teams, []action{scan})
			tr.requireEqual("the score", w.result().row("red").Score, c.score)
		})
	}
}

// The situations of TestRejudge's two exceptions.
const (
	lacksPosition = "a guess cannot count without its position"
	keepsStart    = "a team keeps its own start"
)

// storesPosition reports whether a hunt stores the position of a guess. It does so only where it uses the position,
// and for all scans if some clue takes its code only near its place.
func storesPosition(d *document.Document, a action) bool {
	isScan := a.guess.Clue == ""
	isSameScan := func(g randomhunt.Guess) bool { return g.Clue == "" && g.Answer == a.guess.Answer }
	return slices.ContainsFunc(d.Clues, func(c document.Clue) bool {
		if !isScan {
			return c.ID == a.guess.Clue && c.UsesPosition()
		}
		scansAtPlace := c.Location != nil && c.Location.RequiredWithinM != 0 && c.HasKind(answer.Code)
		return scansAtPlace || (c.UsesPosition() && slices.ContainsFunc(randomhunt.Guesses(d, &c, a.team), isSameScan))
	})
}

// withOwnStarts returns the teams with the starts that they have made in this world.
func (w *world) withOwnStarts(teams []rest.NewTeam) []rest.NewTeam {
	teams = slices.Clone(teams)
	for i := range teams {
		teams[i].StartsAt = read[rest.Team](w, teamPath(teams[i].ID)).StartsAt
	}
	return teams
}

// compareRejudge corrects a world that has had the guesses under the wrong document, and compares it with their play
// under the right document.
func compareRejudge(w *world, wrong, right object, teams []rest.NewTeam, guesses []action) {
	tr, played := w.trial, w.document
	end := w.now + 1_000_000

	// A guess whose position was not stored keeps its solve, but earns no new solve that needs a position. It is
	// therefore sent again without its position.
	withoutPosition := map[fsm.Time]bool{}
	needsLostPosition := func(a action, in *world) bool {
		told, due := w.outcomes[a.at], in.outcomes[a.at]
		isGain := due.isRight() && (!told.isRight() || told.Clue != due.Clue)
		return isGain && in.document.Clue(due.Clue).UsesPosition() && !storesPosition(played, a)
	}

	// A rejected guess leaves nothing to judge again. Leaving a guess out may get later guesses rejected, in
	// either world.
	started := w.withOwnStarts(teams)
	playAgain := func(name string, hunt object) (again *world, complete bool) {
		again = tr.newWorld(name, hunt)
		if played.Clock.TeamStart && !again.document.Clock.TeamStart {
			tr.count(keepsStart, true)
			again.register(started)
		} else {
			again.register(teams)
		}

		var recorded []action
		for _, a := range guesses {
			sent := a
			if name == "right" && withoutPosition[a.at] {
				sent.guess.Position = nil
			}
			if again.act(sent).isRecorded() {
				recorded = append(recorded, a)
			}
			if name == "right" && sent.guess.Position != nil && needsLostPosition(a, again) {
				tr.count(lacksPosition, true)
				withoutPosition[a.at] = true
				return again, false
			}
		}
		complete, guesses = len(recorded) == len(guesses), recorded
		return again, complete
	}
	original, complete := playAgain("right", right)
	for !complete {
		tr.log = nil
		w, _ = playAgain("wrong", wrong)
		original, complete = playAgain("right", right)
	}
	w.setTime(end)
	original.setTime(end)

	// An edit keeps the codes and the ranking that it leaves out, and teams keep the points of a clue that it deletes.
	corrected := read[struct{ Document object }](original, "").Document
	corrected["ranking"] = original.document.Ranking
	delete(corrected, "state")
	markReworded(corrected)
	var deleted []fsm.ClueID
	arrivalsAlike := !w.showedTaskBefore(original)
	raised := w.pricesRaisedBy(original)
	for _, c := range w.document.Clues {
		if original.document.Clue(c.ID) == nil {
			deleted = append(deleted, c.ID)
		} else if w.arrivalAt(c.ID) != original.arrivalAt(c.ID) {
			arrivalsAlike = false
		}
	}
	corrected["revoked_clues"] = append(deleted, "gone")
	tr.note("--- the correction")
	w.cluster.Game().Prizes.Maintain(tr.Context())
	w.mustSend("PUT", huntPath, corrected, "If-Match", "*")
	w.readDocument()
	before := w.result()

	preview := decode[rest.Rejudge](w, w.organize("POST", "/rejudge", object{"revoke": true, "dry_run": true}))
	made := decode[rest.Rejudge](w, w.organize("POST", "/rejudge", object{"revoke": true}))
	tr.requireEqual("the changes differ from their preview", made.Changes, preview.Changes)
	for _, again := range []*world{w, original} {
		changes := decode[rest.Rejudge](w, again.organize("POST", "/rejudge", object{"revoke": true})).Changes
		tr.requireEqual("a rejudge changes a result that is right", changes, []any{})
	}

	after := w.result()
	for _, team := range w.teamIDs() {
		tr.count("a solve is added", len(after.Solves[team]) > len(before.Solves[team]))
		tr.count("a solve is revoked", len(after.Solves[team]) < len(before.Solves[team]))
		tr.count("a place changes", after.row(team).Rank != before.row(team).Rank)
	}
	got, want := w.end(), original.end()

	// What a team was shown is not taken back. "Rejudging" in docs/organize/results.md lists these cases.
	if !arrivalsAlike {
		tr.count("excepted: a team keeps a task that it was shown", true)
		return
	}
	if !slices.Equal(w.judgedGuesses(), original.judgedGuesses()) {
		tr.count("excepted: other guesses have gone to a judge", true)
		return
	}
	for _, team := range w.teamIDs() {
		if !slices.Equal(read[rest.Team](w, teamPath(team)).Route, read[rest.Team](original, teamPath(team)).Route) {
			tr.count("excepted: a team keeps its spread order", true)
			return
		}
	}
	pricedAlike := !slices.ContainsFunc(guesses, func(a action) bool {
		told, due := w.outcomes[a.at], original.outcomes[a.at]
		clue := original.document.Clue(a.guess.Clue)
		priced := clue != nil && original.document.WrongAnswer(clue) != rules.WrongAnswer{}
		excused := due.Verdict == "correct" || due.Verdict == "partial" || due.Verdict == "already_solved"
		otherVerdict := (told.Verdict == "incorrect") != (due.Verdict == "incorrect")
		wasCheaper := priced && told.Verdict == "incorrect" && raised[clue.ID]
		return priced && !excused && (otherVerdict || wasCheaper)
	})
	tr.count("excepted: a team pays no more than it was told", !pricedAlike)
	if pricedAlike || !strings.Contains(randomhunt.Encode(right), `"score"`) {
		tr.requireEqual("the solves after the rejudge", got.Solves, want.Solves)
	}
	usesReleases := original.document.HasTimeDecay() || slices.Contains(original.document.Ranking, "release_time")
	if pricedAlike && !usesReleases {
		tr.count("the leaderboards are compared", true)
		tr.requireEqual("the leaderboard after the rejudge", got.Rows, want.Rows)
	}
}

// pricesRaisedBy reports for each clue whether a wrong answer can cost more in the other world.
func (w *world) pricesRaisedBy(other *world) map[fsm.ClueID]bool {
	raised := map[fsm.ClueID]bool{}
	for _, c := range w.document.Clues {
		if corrected := other.document.Clue(c.ID); corrected != nil {
			was, is := w.document.WrongAnswer(&c), other.document.WrongAnswer(corrected)
			raised[c.ID] = is.Cost > was.Cost || is.Penalty > was.Penalty || (was.IfSolved && !is.IfSolved)
		}
	}
	return raised
}

// markReworded says of each choice of a document that it is the earlier choice with the same id. One with another text
// would otherwise be a new choice, which no team has selected.
func markReworded(hunt object) {
	for _, clue := range hunt["clues"].([]any) {
		choices, _ := clue.(object)["choices"].([]any)
		for _, choice := range choices {
			choice.(object)["reworded"] = true
		}
	}
}

// showedTaskBefore reports whether a team has arrived at a clue that it got later in the other world.
func (w *world) showedTaskBefore(other *world) bool {
	for _, team := range w.teamIDs() {
		there := read[rest.Clues](other, teamPath(team)+"/clues").Clues
		for _, clue := range read[rest.Clues](w, teamPath(team)+"/clues").Clues {
			hasArrived := w.document.Clue(clue.ID).Arrive != nil && clue.HasTask() && clue.UnlockedAt != nil
			isLater := func(c rest.Clue) bool {
				return c.ID == clue.ID && c.UnlockedAt != nil && *c.UnlockedAt > *clue.UnlockedAt
			}
			if hasArrived && slices.ContainsFunc(there, isLater) {
				return true
			}
		}
	}
	return false
}

// arrivalAt describes what a team must do to get the task of a clue.
func (w *world) arrivalAt(id fsm.ClueID) string {
	switch c := w.document.Clue(id); {
	case c.Arrive == nil:
		return ""
	case c.Arrive.Station != "":
		return w.document.Station(c.Arrive.Station).Code
	default:
		return randomhunt.Encode([]any{c.Arrive, c.Location})
	}
}

// judgedGuesses lists the items of the inbox.
func (w *world) judgedGuesses() (items []string) {
	for _, state := range []string{"open", "closed"} {
		for _, item := range read[rest.Inbox](w, "/inbox?state="+state).Inbox {
			items = append(items, fmt.Sprint(item.At, item.Review))
		}
	}
	slices.Sort(items)
	return items
}

// TestMove checks that a move to another division and back changes nothing, and that a moved team has no solve and no
// place that a team of its new division could not have.
func TestMove(t *testing.T) {
	required := []string{
		"a shared clue's solve is suspended", "a moved team loses its finish", "a moved team has a place",
	}
	eachSeed(t, 12, required, func(tr *trial) {
		tr.Chances = map[string]float64{
			"Hunt.divisions": 1, "Hunt.registration": 0, "Hunt.finish_clue": 1, "Clue.unlock": 1, "Clue.skip": 0.4,
		}
		hunt := tr.Hunt(nil)
		for hunt["divisions"] == nil { // a chance of 1 does not guarantee the field
			hunt = tr.Hunt(nil)
		}

		for range 3 {
			tr.log = nil
			checkMove(tr, hunt)
		}
	})
}

// TestMoveAfterPurchase lets a team buy the finish on the short course, which it could not have done on the long one.
func TestMoveAfterPurchase(t *testing.T) {
	finishes := map[string]object{
		"too expensive": {"key_cost": 2},
		"not offered":   {"key_cost": 1, "unlock": object{"at_least": 1}},
	}
	eachSeed(t, 1, nil, func(tr *trial) {
		for name, finish := range finishes {
			finish["id"], finish["answers"] = "home", []string{"x"}
			w := tr.newWorld(name, object{
				"id": "walk", "finish_clue": "home", "keys": object{"start": 1},
				"rounds": []object{{"id": "near"}, {"id": "far"}},
				"divisions": []object{
					{"id": "short", "rounds": []string{"near"}},
					{"id": "long", "rounds": []string{"far"}},
				},
				"clues": []object{
					{"id": "pond", "round": "near", "gives_keys": 1, "answers": []string{"x"}},
					{"id": "peak", "round": "far", "gives_keys": 1, "answers": []string{"x"}},
					finish,
				},
			})
			w.register([]rest.NewTeam{{ID: "red", Name: "red", Division: "short"}})
			w.setTime(w.nextTime())
			w.organize("POST", "/teams/red/submissions", object{"clue": "pond", "answer": "x"})
			w.setTime(w.nextTime())
			boughtAt := w.now
			w.organize("POST", "/teams/red/purchases", object{"clue": "home"})
			w.setTime(w.nextTime())

			r := w.send("PATCH", huntPath+"/teams/red?confirm=true", adminToken, object{"division": "long"})
			if r.Code != http.StatusConflict || !strings.Contains(r.Body.String(), "has bought clue home") {
				tr.Fatalf("the move got %d: %s", r.Code, r.Body)
			}

			// The error's advice works.
			unlock := object{"kind": "unlock", "clue": "home", "at": boughtAt, "reason": "moved"}
			w.organize("POST", "/teams/red/adjustments", unlock)
			w.organize("PATCH", "/teams/red", object{"division": "long"})
		}
	})
}

func checkMove(tr *trial, hunt object) {
	w := tr.newWorld("moved", hunt)
	teams := w.drawTeams(2)
	w.register(teams)
	judged := tr.oneIn(2)
	var actions []action
	for range 36 {
		w.setTime(w.nextTime())
		a := w.drawAction(pick(tr, "red", "red", fsm.TeamID("blue")))
		if o := w.act(a); o.isRecorded() && (a.kind != "guess" || o.Clue != "") {
			actions = append(actions, a)
		}
		if judged {
			w.judge(func(rest.InboxItem) string { return "accept" })
		}
	}
	w.setTime(w.nextTime())

	// This is all that staff and the teams see of the result, including a frozen leaderboard.
	everything := func() (all []any) {
		for _, team := range w.teamIDs() {
			board := w.send("GET", huntPath+"/leaderboard?consistency=strong", w.teams[team].Token, nil)
			all = append(all, decode[rest.Leaderboard](w, board).Leaderboard, read[rest.Team](w, teamPath(team)).Clues)
			all = append(all, read[rest.Clues](w, teamPath(team)+"/clues").Keys)
		}
		return append(all, w.result())
	}
	home, away := teams[0].Division, w.document.Divisions[0].ID
	if away == home {
		away = w.document.Divisions[1].ID
	}
	moveTo := func(division string) {
		w.organize("PATCH", "/teams/red", object{"division": division})
		w.setTime(w.now + 2_000_000) // cached values expire
	}
	w.setTime(w.now + 4*3600_000_000) // after all timers
	before, atHome := everything(), w.result()
	r := w.send("PATCH", huntPath+"/teams/red?confirm=true", adminToken, object{"division": away})
	if r.Code != http.StatusOK {
		if !strings.Contains(r.Body.String(), "could not have reached") {
			tr.Fatalf("the move failed: %s", r.Body)
		}
		tr.count("a skip or a purchase prevents the move", true)
		return
	}
	moveTo(home)
	tr.requireEqual("after moving back", everything(), before)

	moveTo(away)
	got := w.end()

	teams[0].Division = away
	native := tr.newWorld("native", hunt)
	native.register(teams)
	for _, a := range actions {
		// A move judges no guess again, so a scan stays with its clue. A scan is also the arrival at any other clue.
		isScan := a.kind == "guess" && a.guess.Clue == ""
		a.guess.Clue = w.outcomes[a.at].Clue
		native.act(a)
		for _, c := range native.document.Clues {
			if isScan && c.Arrive != nil && c.Arrive.Station != "" &&
				native.document.Station(c.Arrive.Station).Code == a.guess.Answer {
				a.guess.Clue = c.ID
				native.act(a)
			}
		}
		if judged {
			native.judge(func(rest.InboxItem) string { return "accept" })
		}
	}
	native.setTime(w.now)
	tr.requireNoGain("the move", "red", got, native.end())

	shown := read[rest.Timeline](w, "/teams/red/timeline").Events
	tr.count("a shared clue's solve is suspended", slices.ContainsFunc(shown, func(e rest.Event) bool {
		return e.Type == "rejudged"
	}))
	tr.count("a moved team loses its finish", atHome.row("red").FinishedAt != nil && got.row("red").FinishedAt == nil)
	tr.count("a moved team has a place", got.row("red").Rank != 0 && w.document.FinishRequired())
}
