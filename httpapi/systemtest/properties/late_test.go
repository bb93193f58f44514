//go:build full

package properties

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestReportingLater checks that reporting the same play later never improves a team's rank, while the ranking uses one
// clock. Six teams of one hunt make the same moves at the same times, and each reports them later than the one before.
// Staff accept all late play, and then the claimed times of all teams. Both times, no team may be ahead of an earlier
// one.
//
// "What reporting later can gain" in docs/organize/results.md lists the exceptions, which newWorldOfEqualTeams,
// rewardsLosingPoints, canQueue, markOvertaken and hasUnpaidCosts describe.
func TestReportingLater(t *testing.T) {
	required := []string{
		"arrival", "claimed", "a guess arrives in a grace period", "a late guess is accepted",
		"a late solve is accepted", "claimed times change a place",
	}
	eachSeed(t, 35, required, func(tr *trial) {
		mode := drawMode(tr)
		for _, field := range []string{"Hunt.ends_at", "Hunt.clock", "Clock.grace", "Clock.limit", "Hunt.ranking"} {
			tr.Chances[field] = 0.7
		}
		w, reporters := tr.newWorldOfEqualTeams(mode)
		tr.count("claimed", w.document.Clock.ClaimedTimes)
		tr.count("arrival", !w.document.Clock.ClaimedTimes)

		w.playAndReport(reporters)
		unjudged := w.result()
		w.judge(byClue) // a rejection that would lock the clues of late play fails, and is repeated below
		w.markOvertaken(reporters, unjudged)
		for range 2 { // a photo that missed a grace period is listed once a judge has accepted it
			w.acceptLatePlay()
			w.judge(byClue)
		}
		w.requireOrder("with late play", reporters)

		preview := decode[rest.ResultsPreview](w, w.organize("POST", "/results/preview", object{"claimed_times": true}))
		tr.count("claimed times change a place", len(preview.Places) > 0)
		w.organize("POST", "/claimed_times", nil)
		w.requireOrder("with claimed times", reporters)
		for _, change := range preview.Places {
			row := w.result().row(change.Team)
			tr.requireEqual("the rank and score of "+string(change.Team)+" after their preview",
				[]any{row.Rank, row.Score}, []any{change.After.Rank, change.After.Score})
		}
	})
}

// reporter is the phone of a team that reports its actions with a delay.
type reporter struct {
	team    fsm.TeamID
	contact string
	delay   time.Duration
	queue   []action
	notYet  fsm.Time // before this time, the phone has no signal or must wait to retry

	overtaken bool // see markOvertaken
}

// next returns when the phone sends the first action of its queue, or never.
func (r *reporter) next() fsm.Time {
	if len(r.queue) == 0 {
		return fsm.Never
	}
	return max(r.queue[0].at+fsm.Time(r.delay.Microseconds()), r.notYet)
}

// newWorldOfEqualTeams returns a hunt whose teams have the same course, and their phones from the earliest to the
// latest. The ids of the teams are in that order too, because an id decides who was first at equal times.
func (tr *trial) newWorldOfEqualTeams(mode object) (*world, []*reporter) {
	for {
		tr.log = nil
		hunt := tr.Hunt(mode)
		for _, clue := range hunt["clues"].([]any) {
			// An organizer can give the second solve a higher bonus than the first, which rewards being later.
			if bonuses, has := clue.(object)["first_solves"].([]any); has {
				slices.SortFunc(bonuses, func(a, b any) int { return cmp.Compare(fmt.Sprint(b), fmt.Sprint(a)) })
			}
		}

		w := tr.newWorld("reported later", hunt)
		reporters := []*reporter{
			{team: "a-at-once"},
			{team: "b-soon", delay: 25 * time.Second},
			{team: "c-within-grace", delay: max(w.document.Grace()-time.Minute, time.Minute)},
			{team: "d-after-grace", delay: w.document.Grace() + 20*time.Minute},
			{team: "e-hours-later", notYet: fsm.Never},
			{team: "f-after-closing", notYet: fsm.Never},
		}

		team := w.drawTeams(1)[0]
		routes := map[string]bool{}
		for _, r := range reporters {
			team.ID, team.Name = r.team, string(r.team)
			w.register([]rest.NewTeam{team})
			routes[fmt.Sprint(read[rest.Team](w, teamPath(r.team)).Route)] = true
		}
		if len(routes) == 1 && !w.rewardsLosingPoints() {
			return w, reporters
		}
	}
}

// rewardsLosingPoints reports whether a team can gain by a solve that has become worthless through its delay. The key
// last_score ignores such a solve, so it is earlier. That helps only if the points are not compared first.
func (w *world) rewardsLosingPoints() bool {
	d := w.document
	hasBonuses := slices.ContainsFunc(d.Clues, func(c document.Clue) bool { return len(c.FirstSolves) > 0 })
	lastScore := slices.Index(d.Ranking, "last_score")
	return (hasBonuses || d.HasTimeDecay()) && lastScore >= 0 && !slices.Contains(d.Ranking[:lastScore], "points")
}

// playAndReport lets the teams play with a signal for a while, and then without. It ends with the hunt closed.
func (w *world) playAndReport(reporters []*reporter) {
	first := reporters[0].team
	for range w.Rand.IntN(8) {
		w.setTime(w.nextTime())
		a := w.drawAction(first)
		for _, r := range reporters {
			w.act(w.sameAction(a, r.team))
		}
	}

	seen := read[rest.Team](w, teamPath(first)).Clues
	for _, r := range reporters {
		if w.document.Offline != "" {
			checkpoint := w.send("GET", huntPath+teamPath(r.team)+"/checkpoint", w.teams[r.team].Token, nil)
			r.contact = decode[rest.Checkpoint](w, checkpoint).Contact
		}
	}

	// What the server rejects at once, the app of a team without a signal would not have queued.
	for range 24 {
		at := w.nextTime()
		w.reportUntil(reporters, at)
		w.setTime(at)
		if a := w.drawAction(first); w.canQueue(a, seen) && w.report(reporters[0], a).Code == "" {
			for _, r := range reporters[1:] {
				r.queue = append(r.queue, w.sameAction(a, r.team))
			}
		}
	}

	const hour = fsm.Time(time.Hour / time.Microsecond)
	w.reportUntil(reporters, fsm.Never)
	reporters[4].notYet = w.now + 4*hour
	w.reportUntil(reporters, fsm.Never)

	w.setTime(w.now + hour)
	w.organize("POST", "/state", object{"state": "closed"})
	reporters[5].notYet = w.now + hour
	w.reportUntil(reporters, fsm.Never)
	w.setTime(w.now + hour)
}

// sameAction returns an action of one team as that of another, whose answers may differ.
func (w *world) sameAction(a action, team fsm.TeamID) action {
	for i := range w.document.Clues {
		isGuess := func(g randomhunt.Guess) bool { return g.Clue == a.guess.Clue && g.Answer == a.guess.Answer }
		if n := slices.IndexFunc(randomhunt.Guesses(w.document, &w.document.Clues[i], a.team), isGuess); n >= 0 {
			a.guess.Answer = randomhunt.Guesses(w.document, &w.document.Clues[i], team)[n].Answer
			break
		}
	}
	a.team = team
	return a
}

// canQueue reports whether a phone without a signal can make an action. seen are the clues at its last contact.
//
// It also leaves out two kinds of action that are not the same play if they are reported later.
func (w *world) canQueue(a action, seen []rest.TeamClue) bool {
	// A scan names no clue, and counts for a clue that is open when it arrives. If time opens or closes clues, that can
	// be another clue than with a signal. A team with a signal can get the same by noting the code, and sending it
	// later.
	text := string(w.document.JSON())
	hasTimers := timer.MatchString(text)
	if a.kind == "guess" && a.guess.Clue == "" && w.isCode(a.guess.Answer) {
		if hasTimers || strings.Contains(text, `"closes_at"`) {
			return false
		}
	}

	if w.document.Offline == "all" || a.kind != "guess" {
		return w.document.Offline == "all" && a.kind != "buy"
	}
	if w.document.Offline == "sealed" && !hasTimers && !strings.Contains(text, `"score":`) {
		return true
	}

	// Any other phone gets a clue only once the server has unlocked it, and the clue's time runs from then.
	isUnseen := func(id fsm.ClueID) bool {
		return id != "" && !slices.ContainsFunc(seen, func(c rest.TeamClue) bool { return c.ID == id })
	}
	return !isUnseen(a.guess.Clue) && !slices.ContainsFunc(w.cluesWithCode(a.guess.Answer), isUnseen)
}

// reportUntil sends the queued actions that are due before a time, in the order of time.
func (w *world) reportUntil(reporters []*reporter, until fsm.Time) {
	for {
		r := slices.MinFunc(reporters, func(a, b *reporter) int { return cmp.Compare(a.next(), b.next()) })
		if r.next() >= until {
			return
		}

		w.setTime(max(w.now, r.next()))
		if w.report(r, r.queue[0]); r.notYet <= w.now {
			r.queue = r.queue[1:]
		}
	}
}

// report sends an action with its claimed time. If the phone must wait and send it again, report sets r.notYet.
func (w *world) report(r *reporter, a action) outcome {
	token := w.teams[a.team].Token
	path, fields := a.request()
	fields["claimed_at"] = a.at
	if r.contact != "" {
		fields["contact"], fields["phone"] = r.contact, "phone"
	}

	var o outcome
	if a.guess.Upload != "" {
		content, mediaType := a.file()
		upload := huntPath + "/media?claimed_at=" + url.QueryEscape(a.at.Std().Format(time.RFC3339Nano))
		response := w.send("POST", upload, token, content, "Content-Type", mediaType)
		uploaded := decode[struct{ ID, Code string }](w, response)
		fields["media"], o.Code = uploaded.ID, uploaded.Code
	}
	if o.Code == "" {
		response := w.send("POST", huntPath+teamPath(a.team)+path, token, fields)
		o = decode[outcome](w, response)
		w.count("a guess arrives in a grace period", strings.Contains(response.Body.String(), `"in_grace":true`))
		if seconds, err := strconv.Atoi(response.Header().Get("Retry-After")); err == nil {
			r.notYet = w.now + fsm.Time(max(seconds, 1))*1_000_000
		}
	}
	w.note("%s %v, made at %s: %s%s %s", w.clock(), a, a.at.Std().Sub(w.Start.Std()), o.Code, o.Verdict, o.Clue)
	return o
}

// markOvertaken marks the teams for which a judge has just accepted the finish, or a clue that their late play answers
// too. That late play no longer counts, which is no better for the team than never reporting it.
func (w *world) markOvertaken(reporters []*reporter, unjudged result) {
	judged := w.result()
	for _, late := range read[rest.LatePlay](w, "/late_play").Teams {
		isAccepted := func(clue fsm.ClueID) bool {
			return judged.Solves[late.Team][clue] != 0 && unjudged.Solves[late.Team][clue] == 0
		}

		overtaken := w.document.Clock.Enabled && isAccepted(w.document.FinishClue)
		for _, action := range late.Actions {
			answered := append(w.cluesWithCode(action.Answer), action.Clue)
			overtaken = overtaken || (action.Type == "guess" && slices.ContainsFunc(answered, isAccepted))
		}
		i := slices.IndexFunc(reporters, func(r *reporter) bool { return r.team == late.Team })
		reporters[i].overtaken = overtaken
	}
}

// acceptLatePlay accepts everything that awaits a decision.
func (w *world) acceptLatePlay() {
	for _, team := range read[rest.LatePlay](w, "/late_play").Teams {
		var ids []uint32
		for _, action := range team.Actions {
			ids = append(ids, action.ID)
			w.count("a late "+action.Type+" is accepted", true)
		}
		decision := w.organize("POST", teamPath(team.Team)+"/late_play", object{"decision": "accept", "actions": ids})
		w.note("%s", decision.Body)
	}
}

// requireOrder fails if a team ranks ahead of a team that has reported earlier.
func (w *world) requireOrder(when string, reporters []*reporter) {
	w.Helper()
	w.setTime(w.now + 2_000_000) // cached values expire
	result := w.result()
	rank := func(r *reporter) int { return cmp.Or(result.row(r.team).Rank, math.MaxInt) }

	for i, later := range reporters {
		if w.hasUnpaidCosts(later.team) {
			w.count("excepted: nothing of a team's late play counts", true)
			continue
		}
		if later.overtaken {
			w.count("excepted: a judge's decision precedes a team's late play", true)
			continue
		}
		for _, earlier := range reporters[:i] {
			if rank(later) < rank(earlier) {
				w.Fatalf("%s, %s is ahead of %s:\n%s\n%s", when, later.team, earlier.team,
					randomhunt.Encode(result.row(later.team)), randomhunt.Encode(result.row(earlier.team)))
			}
		}
	}
}

// hasUnpaidCosts reports whether a team has made wrong answers, hints or skips that count as play after the end. In a
// hunt that goes on unranked, such actions are free unless they come with a solve that staff can accept. That is no
// better for the team than never reporting them, which nothing can prevent.
func (w *world) hasUnpaidCosts(team fsm.TeamID) bool {
	if !w.document.UnrankedAfterEnd || w.document.EndsAt == 0 {
		return false
	}
	graceEnd := w.document.EndsAt + fsm.Time(w.document.Grace().Microseconds())
	events := read[rest.Timeline](w, teamPath(team)+"/timeline").Events
	return slices.ContainsFunc(events, func(e rest.Event) bool {
		isAction := e.Type == "submission" || e.Type == "hint" || e.Type == "skip"
		return isAction && e.At >= graceEnd
	}) && !slices.ContainsFunc(events, func(e rest.Event) bool { return e.Type == "late_accepted" })
}
