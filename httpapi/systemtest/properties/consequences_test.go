//go:build full

package properties

import (
	"encoding/csv"
	"maps"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// This file has what TestChanges compares beyond the leaderboard. It reads all of it as a user would, so that it shares
// no code with the comparison that it checks.

// observation is what organizers and teams can see of a hunt at one time.
type observation struct {
	document *document.Document
	state    string
	listed   map[fsm.TeamID]standing
	exports  map[cell]string
	teams    map[fsm.TeamID]observedTeam
}

// cell is a position in the exported results.
type cell struct {
	format string
	team   fsm.TeamID
	column string
}

type observedTeam struct {
	rest.Team
	open      []fsm.ClueID // the clues that it can answer
	solved    []fsm.ClueID
	solutions []fsm.ClueID // the clues whose solution it can read
}

func (w *world) observe() observation {
	w.readDocument()
	o := observation{
		document: w.document,
		state:    read[struct{ State string }](w, "").State,
		listed:   w.standings(listedTeams),
		exports:  map[cell]string{},
		teams:    map[fsm.TeamID]observedTeam{},
	}

	for _, format := range []string{"csv", "clues", "report"} {
		lines, err := csv.NewReader(w.mustSend("GET", huntPath+"/results?format="+format, nil).Body).ReadAll()
		if err != nil {
			w.Fatal(err)
		}
		for _, line := range lines[1:] {
			team := fsm.TeamID(line[slices.Index(lines[0], "team")])
			for i, column := range lines[0] {
				o.exports[cell{format, team, column}] = line[i]
			}
		}
	}

	for _, id := range w.teamIDs() {
		team := observedTeam{Team: read[rest.Team](w, teamPath(id))}
		playing := slices.Contains([]string{"running", "late", "paused"}, team.Clock.State)
		for _, c := range read[rest.Clues](w, teamPath(id)+"/clues").Clues {
			hasAttempts := c.AttemptsLeft == nil || *c.AttemptsLeft > 0
			if playing && hasAttempts && (c.State == "open" || c.State == "pending") {
				team.open = append(team.open, c.ID)
			}
			if c.State == "solved" {
				team.solved = append(team.solved, c.ID)
			}
			if c.Solution != "" {
				team.solutions = append(team.solutions, c.ID)
			}
		}
		o.teams[id] = team
	}
	return o
}

// withTitles returns the hunt with each clue's id as its title, which names the clue's columns in the exports.
func withTitles(hunt object) object {
	var clues []any
	for _, c := range hunt["clues"].([]any) {
		clue := maps.Clone(c.(object))
		clue["title"] = clue["id"]
		clues = append(clues, clue)
	}
	hunt = maps.Clone(hunt)
	hunt["clues"] = clues
	return hunt
}

func hasGrades(before, after observation) bool {
	return before.document.Occasion == "lesson" || after.document.Occasion == "lesson"
}

// requireSameExports compares every cell that both observations have, for the teams that have a result.
func (w *world) requireSameExports(before, after observation) {
	for at, was := range before.exports {
		is, kept := after.exports[at]
		_, listed := before.listed[at.team]
		if !kept || !listed || is == was {
			continue
		}

		isClue := before.document.Clue(fsm.ClueID(strings.TrimSuffix(at.column, " (outcome)"))) != nil
		unplayed := func(text string) bool {
			return slices.Contains([]string{"", "0", "unanswered", "unreached", "skipped"}, text)
		}
		seesNoSolve := len(before.teams[at.team].solved) == 0 || len(after.teams[at.team].solved) == 0
		_, notTime := time.Parse(time.DateTime, was)
		switch {
		case at.column == "percent" && !hasGrades(before, after):
		case at.column == "possible", at.column == "started_at": // settings, from which the results follow
		case at.column == "penalty": // it is a result only as a part of a ranked time, which has a column of its own
		case at.column == "deleted_points": // a deleted clue's points move here from its own column
		case isClue && unplayed(was) && unplayed(is): // the team has got or lost a clue
		case isClue && at.format == "clues" && seesNoSolve: // it has no clues in a draft, or before the team's start
		case notTime == nil && before.document.TimeZone != after.document.TimeZone:
		case at.column == "status" && at.format == "report" && was+is == "pending": // it covers only present clues
		case isClue && before.listed[at.team].Score == 0 && before.document.Clock.Late.Per != 0: // it takes all
		default:
			w.Fatalf("%+v has changed from %q to %q without a confirmation", at, was, is)
		}
	}
}

// worth is what a team gains if a judge accepts a waiting answer.
type worth struct {
	team   fsm.TeamID
	solves int
	points int64
}

// probeWaiting accepts each answer that waits for a judge, and takes that decision back. The result is by item.
func (w *world) probeWaiting() map[string]worth {
	worths := map[string]worth{}
	for _, item := range read[rest.Inbox](w, "/inbox?kind=photo").Inbox {
		if item.State != "open" || item.Review != "before" {
			continue
		}
		without := w.standings(allTeams)[item.Team]
		w.mustSend("POST", huntPath+"/inbox/"+item.ID+"/accept", object{})
		with := w.standings(allTeams)[item.Team]
		w.mustSend("POST", huntPath+"/inbox/"+item.ID+"/reopen", nil)
		worths[item.ID] = worth{item.Team, with.Solves - without.Solves, with.Score - without.Score}
	}
	return worths
}

// checkConsequences requires that the consequences of an applied change are those that were shown. shown is empty if
// the change needed no confirmation. So this checks both that Cairn asks, and that it does not ask needlessly.
func (w *world) checkConsequences(before, after observation, shown []rest.Consequence) {
	waited, waits := w.waiting, w.probeWaiting()
	w.waiting = waits
	if !slices.ContainsFunc(slices.Collect(maps.Values(w.outcomes)), outcome.isRecorded) {
		w.requireEqual("the consequences in a hunt without play", len(shown), 0)
		return
	}

	// Some consequences can be seen only in part, and have a range.
	least, most := map[string]int{}, map[string]int{}
	add := func(kind string, certainly, possibly bool) {
		if certainly {
			least[kind]++
		}
		if certainly || possibly {
			most[kind]++
		}
	}

	for id, was := range before.teams {
		is, grade := after.teams[id], cell{"report", id, "percent"}
		percent := func(o observation) string { return strings.TrimPrefix(o.exports[grade], "0") } // empty if absent
		add("grades", hasGrades(before, after) && percent(before) != percent(after), false)

		// A later start takes nothing from a team that has not played.
		losesClue := slices.ContainsFunc(was.open, func(clue fsm.ClueID) bool {
			c := after.document.Clue(clue)
			closed := c == nil || (c.ClosesAt != 0 && c.ClosesAt <= w.now)
			return !closed && !slices.Contains(is.open, clue) && !slices.Contains(is.solved, clue)
		})
		mayWait := is.Clock.State == "waiting" && is.StartsAt != nil && !w.hasPlayed(id)
		endsNow := after.document.EndsAt <= w.now && after.document.EndsAt > w.now-minute
		add("clues", losesClue && !mayWait && !endsNow, losesClue && mayWait)

		add("division", lacksDivision(after, id) && !lacksDivision(before, id), false)

		// A hunt may have solutions only for clues that a team has not reached.
		reopens := before.state == "closed" && after.state != "closed"
		canCopy := slices.ContainsFunc(was.solutions, func(clue fsm.ClueID) bool {
			return reopens || (slices.Contains(is.open, clue) && !slices.Contains(was.open, clue))
		})
		hasSolution := func(c document.Clue) bool { return before.document.SolutionOf(&c) != "" }
		showsEarly := before.document.Solutions == "on_finish" || before.document.Solutions == "on_solve"
		add("solutions", canCopy, (reopens || showsEarly) && slices.ContainsFunc(before.document.Clues, hasSolution))
	}

	// Penalties can use up the points of an answer that still counts.
	for id, was := range waited {
		if is, stillWaits := waits[id]; stillWaits {
			add("waiting_answers", was.solves > 0 && is.solves == 0, was.solves > 0 && is.points <= 0)
		}
	}

	counts := map[string]int{}
	for _, c := range shown {
		counts[c.Kind] = max(c.Teams, c.Answers)
	}
	for _, kind := range consequenceKinds {
		if n := counts[kind]; n < least[kind] || n > most[kind] {
			w.Fatalf("the consequence %q was shown with %d, but has %d to %d", kind, n, least[kind], most[kind])
		}
		w.count("consequence: "+kind, least[kind] > 0)
	}
}

var consequenceKinds = []string{"grades", "clues", "division", "waiting_answers", "solutions"}

func (w *world) hasPlayed(team fsm.TeamID) bool {
	return len(read[struct{ Submissions []rest.Submission }](w, teamPath(team)+"/submissions").Submissions) > 0
}

func lacksDivision(o observation, team fsm.TeamID) bool {
	isOwn := func(d document.Division) bool { return d.ID == o.teams[team].Division }
	return len(o.document.Divisions) > 0 && !slices.ContainsFunc(o.document.Divisions, isOwn)
}
