//go:build full

package properties

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// The tests in this file state guarantee 17: no edit during play alters the results unseen.

// TestChanges mixes play with random changes by staff. A change that is not confirmed must leave the leaderboard and
// the exported results as they were, whether it is applied or refused. It must also have none of the consequences that
// checkConsequences looks for. A confirmed change must give exactly what its refusal has shown.
func TestChanges(t *testing.T) {
	required := []string{"a played clue is deleted without a question", "a change of the winner is shown"}
	required = append(required, "a clue is added without a question", "a change is shown during a freeze")
	for _, kind := range consequenceKinds {
		required = append(required, "consequence: "+kind)
	}
	for _, subject := range []string{"document", "schedule", "pause", "start", "time limit", "division"} {
		required = append(required, "applied at once: "+subject, "confirmed: "+subject)
	}

	eachSeed(t, 16, required, func(tr *trial) {
		tr.Chances = map[string]float64{
			"Clue.time_decay": 0.6, "Clue.scoring": 0.4, "Clue.first_solves": 0.4, "Clock.limit": 0.8,
			"Clock.late_penalty": 0.8, "Hunt.divisions": 0.5, "Hunt.show_answers": 0.5,
		}
		essay := object{"id": "essay", "points": 10, "answers": []any{object{"kind": "open", "review": "before"}}}
		base := object{"clues": []any{essay}}
		if tr.oneIn(2) {
			base["occasion"] = "lesson"
			base["verdicts"] = "at_once"
		}
		hunt := withTitles(tr.Hunt(base))
		w := tr.newWorld("changed", hunt)
		w.register(w.drawTeams(3))

		for round := range 6 {
			// The answers of this round wait during its changes.
			w.judge(byClue)
			w.actAtRandom(8)
			written := randomhunt.Guess{}
			written.Clue, written.Answer = "essay", "our essay"
			w.act(action{at: w.nextTime(), team: pick(tr, w.teamIDs()...), kind: "guess", guess: written})
			w.settlePrizes()
			if round == 1 && tr.oneIn(2) {
				w.organize("POST", "/freeze", object{})
				w.frozen = true
			}

			w.waiting = w.probeWaiting()
			for range 5 {
				c := w.drawChange(hunt)
				if c.method == "PUT" {
					c.body = withTitles(c.body)
				}
				if applied := w.checkChange(c); applied && c.method == "PUT" {
					hunt = c.body
				}
			}
		}
	})
}

// play lets random teams act, and a judge decide.
func (w *world) play(actions int) {
	w.actAtRandom(actions)
	w.judge(byClue)
	w.settlePrizes()
}

func (w *world) actAtRandom(actions int) {
	for range actions {
		w.setTime(w.nextTime())
		w.act(w.drawAction(pick(w.trial, w.teamIDs()...)))
	}
}

// settlePrizes lets some time pass, because a clue cannot change while its prize is being given.
func (w *world) settlePrizes() {
	w.cluster.Game().Prizes.Maintain(w.Context())
	w.setTime(w.nextTime())
}

const minute = fsm.Time(time.Minute / time.Microsecond)

// pastTime returns a time between the hunt's creation and now.
func (w *world) pastTime() fsm.Time { return w.Start + fsm.Time(w.Rand.Int64N(int64(w.now-w.Start))) }

// change is a request of an organizer.
type change struct {
	subject      string
	method, path string // the path is below the hunt's
	body         object
	deletes      fsm.ClueID // set if the change only deletes this clue
	adds         bool       // the change only adds a clue
}

// drawChange returns a change that the contract does not exempt from confirmation. It may be invalid.
func (w *world) drawChange(hunt object) change {
	const hour = 60 * minute
	anyTime := pick(w.trial, w.pastTime(), w.pastTime(), w.now-4*minute, w.Start-hour, w.now+hour/60, w.now+hour)
	team := teamPath(pick(w.trial, w.teamIDs()...))
	edited := maps.Clone(hunt)
	clues := slices.Clone(hunt["clues"].([]any))

	switch w.Rand.IntN(17) {
	case 0:
		if len(clues) == 1 {
			break
		}
		i := w.Rand.IntN(len(clues))
		id := fsm.ClueID(clues[i].(object)["id"].(string))
		edited["clues"] = slices.Delete(clues, i, i+1)
		return change{subject: "document", method: "PUT", body: edited, deletes: id}
	case 1:
		w.Rand.Shuffle(len(clues), func(i, j int) { clues[i], clues[j] = clues[j], clues[i] })
		edited["clues"] = clues
		return change{subject: "document", method: "PUT", body: edited}
	case 2:
		edited[pick(w.trial, "starts_at", "ends_at")] = anyTime.String()
		return change{subject: "schedule", method: "PUT", body: edited}
	case 3:
		from := w.pastTime()
		pause := object{"from": from, "until": min(from+hour/20, w.now)}
		return change{subject: "pause", method: "POST", path: "/pauses", body: pause}
	case 4:
		path := fmt.Sprintf("/pauses?from=%v&until=%v", w.pastTime(), w.now)
		return change{subject: "pause", method: "DELETE", path: path}
	case 5:
		start := object{"starts_at": pick(w.trial, anyTime.String(), anyTime.String(), "")}
		return change{subject: "start", method: "PATCH", path: team, body: start}
	case 6:
		limit := object{"time_limit": pick(w.trial, "1m", "5m", "3h", "")}
		return change{subject: "time limit", method: "PATCH", path: team, body: limit}
	case 7:
		division := "juniors"
		if declared := w.document.Divisions; len(declared) > 0 {
			division = pick(w.trial, declared...).ID
		}
		return change{subject: "division", method: "PATCH", path: team, body: object{"division": division}}
	case 8:
		shift := object{"by": pick(w.trial, "-10m", "10m")}
		return change{subject: "start", method: "POST", path: "/teams:shift", body: shift}
	case 9:
		return w.interrupt()
	case 10:
		edited["clues"] = append(clues, object{"id": fmt.Sprint("added-", w.keys), "points": 50, "answers": []any{"x"}})
		return change{subject: "document", method: "PUT", body: edited, adds: true}
	case 11: // the latest answers may then be too late
		edited["ends_at"] = (w.now - 2*minute).String()
		if hunt["ends_at"] != nil {
			delete(edited, "ends_at")
		}
		return change{subject: "schedule", method: "PUT", body: edited}
	case 12:
		edited["divisions"] = []any{object{"id": pick(w.trial, "juniors", "seniors")}}
		return change{subject: "document", method: "PUT", body: edited}
	}

	for range 1 + w.Rand.IntN(3) {
		edited = w.Edit(edited, func(field string) bool { return field != "Hunt.state" })
	}
	return change{subject: "document", method: "PUT", body: edited}
}

// interrupt closes the hunt or makes it a draft, and returns the change that opens it again a little later.
func (w *world) interrupt() change {
	if w.oneIn(2) {
		closing := change{method: "POST", path: "/state", body: object{"state": "closed"}}
		response := w.sendChange(closing)
		if response.Code == http.StatusConflict && w.document.Grace() > 0 {
			closing.path += "?confirm=true"
			response = w.sendChange(closing)
		}
		w.requireEqual("closing now, which asks only about a grace period", response.Code, http.StatusOK)
	} else {
		w.checkChange(change{subject: "state", method: "POST", path: "/state", body: object{"state": "draft"}})
	}
	w.setTime(w.nextTime())
	return change{subject: "state", method: "POST", path: "/state", body: object{"state": "open"}}
}

func (w *world) sendChange(c change) *httptest.ResponseRecorder {
	var body any
	if c.body != nil {
		body = c.body
	}
	response := w.send(c.method, huntPath+c.path, adminToken, body, "If-Match", "*")
	w.note("%s %s %s %s: %d", w.clock(), c.method, c.path, randomhunt.Encode(body), response.Code)
	return response
}

// refusal is the part of an error that the confirmation adds.
type refusal struct {
	Reason  string
	Results struct {
		shownEffect
		Unknown bool

		Consequences  []rest.Consequence
		Rejudge       *rest.Rejudged
		WithoutRevoke shownEffect `json:"without_revoke"`
	}
}

// shownEffect is what a refusal shows for one way to go on.
type shownEffect struct {
	Teams   int
	Warning bool
	Places  []struct {
		Team          fsm.TeamID
		Before, After standing
	}
}

// checkChange sends a change, and usually confirms it if that is needed. It reports whether the change was applied.
func (w *world) checkChange(c change) (applied bool) {
	before, played := w.standings(allTeams), w.result()
	observed := w.observe()
	listed := observed.listed
	response := w.sendChange(c)
	unconfirmed := w.observe()
	w.requireStandings("without a confirmation", unconfirmed.listed, listed)
	w.requireSameExports(observed, unconfirmed)

	if response.Code < http.StatusMultipleChoices {
		w.checkConsequences(observed, unconfirmed, nil)
		w.count("a clue is added without a question", c.adds && len(listed) > 0)
		w.count("applied at once: "+c.subject, true)
		for _, team := range w.teamIDs() {
			w.count("a played clue is deleted without a question", played.Solves[team][c.deletes] != 0)
		}
		return true
	}
	refused := decode[refusal](w, response)
	if refused.Reason != "changes_results" {
		return false
	}

	w.note("%s", response.Body)

	// If a postponed start has voided all play, opening a draft begins the hunt anew. That asks, because teams lose
	// the clues of earlier versions, but it has no rows to show.
	beginsAnew := c.subject == "state" && len(listed) == 0
	shown := refused.Results
	showsTeams := !shown.Unknown && shown.Teams > 0 && shown.Teams == len(shown.Places)
	onlyWarns := shown.Warning && !shown.Unknown && shown.Teams == 0 // checkConfirmed requires that no result changes
	if !showsTeams && !beginsAnew && !onlyWarns {
		w.Fatalf("the refusal does not show its teams: %s", response.Body)
	}
	if c.deletes != "" && !onlyWarns && !hasGrades(observed, observed) { // a clue without answers leaves the total
		w.Fatalf("clue %s would not keep its whole effect if it were deleted: %s", c.deletes, response.Body)
	}

	// A hunt that is not opened again has no further play.
	if c.subject != "state" && w.oneIn(3) {
		return false
	}

	// An edit of a key shows two outcomes, and each must come true. Its consequences are those of keeping the verdicts.
	if shown.Rejudge != nil && w.oneIn(2) {
		c.path += "?revoke=true"
		w.checkConfirmed(c, before, refused)
		return true
	} else if shown.Rejudge != nil {
		refused.Results.shownEffect = shown.WithoutRevoke
	}
	w.checkConfirmed(c, before, refused)
	w.checkConsequences(observed, w.observe(), shown.Consequences)
	w.count("a change is shown during a freeze", w.frozen && shown.Teams > 0)
	return true
}

// checkConfirmed repeats a refused change with a confirmation, and compares its effect with the refusal.
func (w *world) checkConfirmed(c change, before map[fsm.TeamID]standing, refused refusal) {
	listed := w.standings(listedTeams)
	shownBefore, shownAfter := maps.Clone(before), maps.Clone(before)
	for _, place := range refused.Results.Places {
		shownBefore[place.Team] = place.Before
		shownAfter[place.Team] = place.After
		w.count("a change of the winner is shown", place.Before.Rank == 1 && place.After.Rank != 1)
	}
	w.requireStandings("before the change, as the refusal shows them", shownBefore, before)

	if strings.Contains(c.path, "?") {
		c.path += "&confirm=true"
	} else {
		c.path += "?confirm=true"
	}
	if response := w.sendChange(c); response.Code >= http.StatusMultipleChoices {
		w.Fatalf("the confirmed change got %d: %s", response.Code, response.Body)
	}

	// A refusal omits the teams that have no result on either side, although they move when other teams pass them.
	after := w.standings(allTeams)
	maps.Copy(listed, w.standings(listedTeams))
	for _, team := range w.teamIDs() {
		if _, hasResult := listed[team]; !hasResult {
			delete(after, team)
			delete(shownAfter, team)
		}
	}
	w.requireStandings("after the confirmation", after, shownAfter)
	w.count("confirmed: "+c.subject, true)
}

// standing is a team's score, times and rank, as both a leaderboard and a refusal have them.
type standing struct {
	Rank    int    `json:"rank"`
	Status  string `json:"status"`
	Score   int64  `json:"score"`
	Solves  int    `json:"solves"`
	Elapsed string `json:"elapsed"`

	// Each of these is present only if the hunt ranks by it.
	ToLastScore string `json:"time_to_last_score"`
	ToLastSolve string `json:"time_to_last_solve"`
	SolveTime   string `json:"solve_time"`
	ReleaseTime string `json:"release_time"`
}

// The leaderboard lists the teams that have a result. The organizer's results, and a refusal, rank all teams.
const (
	listedTeams = "/leaderboard?consistency=strong"
	allTeams    = listedTeams + "&include=all"
)

func (w *world) standings(leaderboard string) map[fsm.TeamID]standing {
	type row struct {
		Team fsm.TeamID
		standing
	}
	standings := map[fsm.TeamID]standing{}
	for _, r := range read[struct{ Leaderboard []row }](w, leaderboard).Leaderboard {
		standings[r.Team] = r.standing
		if strings.Contains(r.Elapsed+r.ToLastScore+r.ToLastSolve+r.SolveTime+r.ReleaseTime, "-") {
			w.Fatalf("%s has a negative time: %+v", r.Team, r.standing)
		}
	}
	return standings
}

func (w *world) requireStandings(when string, got, want map[fsm.TeamID]standing) {
	w.Helper()
	for _, team := range w.teamIDs() {
		w.requireEqual(fmt.Sprintf("the results of %s %s", team, when), got[team], want[team])
	}
}

// TestRepairs checks that a repair at one clue changes neither when the team got its other clues, nor what their
// solves have earned by their speed.
func TestRepairs(t *testing.T) {
	var required []string
	for _, repair := range []string{"solve", "unsolve", "undo", "rejudge"} {
		required = append(required, "a timed solve follows the clue of: "+repair)
	}

	eachSeed(t, 16, required, func(tr *trial) {
		w := tr.newWorld("repaired", tr.Hunt(object{"clues": tr.timedChain(6)}))
		w.register(w.drawTeams(1))

		var undoable []rest.Adjustment
		for range 12 {
			w.play(3)
			before := read[rest.Clues](w, "/teams/red/clues").Clues
			if len(before) > 0 {
				repair, clue := w.repair(pick(tr, before...).ID, &undoable)
				w.checkOtherClues(repair, clue, before)
			}
		}
	})
}

// timedChain returns clues whose points fall with time, and each of which is unlocked by the clues before it. Few
// hunts would have such a chain by chance.
func (tr *trial) timedChain(length int) (clues []object) {
	for i := range length {
		clue := object{
			"id":         fmt.Sprint("timed-", i),
			"answers":    []object{{"value": fmt.Sprint("answer ", i)}},
			"points":     1000,
			"time_decay": object{"over": "1h"},
		}
		if previous := fmt.Sprint("timed-", i-1); i > 0 {
			clue["unlock"] = pick[any](tr,
				previous,
				object{"after": "5s", "since": previous},
				object{"at_least": i},
				object{"score": 900 * i},
			)
		}
		clues = append(clues, clue)
	}
	return clues
}

// repair tries a random repair for team red, usually at the given clue. It returns the repair's name, or "" if it was
// rejected, and its clue.
func (w *world) repair(clue fsm.ClueID, undoable *[]rest.Adjustment) (name string, _ fsm.ClueID) {
	name = pick(w.trial, "solve", "solve", "unsolve", "unlock", "undo", "rejudge", "rejudge")
	adjustment := object{"kind": name, "clue": clue, "reason": "a repair"}
	c := change{method: "POST", path: "/teams/red/adjustments", body: adjustment}

	switch name {
	case "solve", "unlock":
		adjustment["at"] = w.pastTime()
	case "undo":
		if len(*undoable) == 0 {
			return "", ""
		}
		undone := pick(w.trial, *undoable...)
		clue = undone.Clue
		c = change{method: "DELETE", path: c.path + "/" + undone.ID}
	case "rejudge":
		wrong := read[struct{ Submissions []rest.Submission }](w, "/teams/red/submissions").Submissions
		wrong = slices.DeleteFunc(wrong, func(s rest.Submission) bool { return s.Verdict != "incorrect" })
		if len(wrong) == 0 {
			return "", ""
		}
		accepted := pick(w.trial, wrong...)
		clue = accepted.Clue
		c = change{method: "POST", path: "/rejudge", body: object{"clue": clue, "accept": accepted.Answer}}
	}

	response := w.sendChange(c)
	if response.Code == http.StatusConflict && strings.Contains(response.Body.String(), "check the date") {
		c.path += "?confirm=true" // the random time precedes the hunt or the team
		response = w.sendChange(c)
	}
	if response.Code >= http.StatusMultipleChoices {
		if decode[refusal](w, response).Reason == "changes_results" {
			w.Fatalf("a repair needs a confirmation: %s", response.Body)
		}
		return "", ""
	}
	if c.body["kind"] != nil {
		*undoable = append(*undoable, decode[rest.Adjustment](w, response))
	}
	return name, clue
}

// checkOtherClues compares the clues of team red with those from before a repair at one of them.
func (w *world) checkOtherClues(repair string, repaired fsm.ClueID, before []rest.Clue) {
	earlier := map[fsm.ClueID]rest.Clue{}
	for _, c := range before {
		earlier[c.ID] = c
	}

	for _, c := range read[rest.Clues](w, "/teams/red/clues").Clues {
		was, had := earlier[c.ID]
		sameSolve := randomhunt.Encode(c.SolvedAt) == randomhunt.Encode(was.SolvedAt)
		if c.ID == repaired || !had || !sameSolve || c.TimeDecay == nil {
			continue
		}

		what := fmt.Sprintf("after %q at %s, clue %s", repair, repaired, c.ID)
		w.requireEqual(what+" is worth", c.Value, was.Value)
		w.requireEqual(what+" was got at", c.UnlockedAt, was.UnlockedAt)

		gotRepaired := earlier[repaired].UnlockedAt
		follows := gotRepaired != nil && *was.UnlockedAt > *gotRepaired
		w.count("a timed solve follows the clue of: "+repair, c.SolvedAt != nil && follows)
	}
}
