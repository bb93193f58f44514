package httpapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// This file converts between the service's types and those of package rest.

var (
	kindWords   = [...]string{view.Normal: "normal", view.Test: "test"}
	statusWords = [...]string{view.Active: "active", view.Hidden: "hidden", view.Disqualified: "disqualified"}
)

func teamKind(word string) (view.TeamKind, error) {
	for k, w := range kindWords {
		if w == word {
			return view.TeamKind(k), nil
		}
	}
	return 0, invalid("kind", "must be normal or test")
}

func teamStatus(word string) (view.TeamStatus, error) {
	for s, w := range statusWords {
		if w == word {
			return view.TeamStatus(s), nil
		}
	}
	return 0, invalid("status", "must be active, hidden or disqualified")
}

// optionalTime returns nil for the zero Time.
func optionalTime(t fsm.Time) *fsm.Time {
	if t == 0 {
		return nil
	}
	return &t
}

// optionalDuration returns "" for zero.
func optionalDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// attemptsLeft returns nil if there is no limit.
func attemptsLeft(limit, spent uint32) *uint32 {
	if limit == 0 {
		return nil
	}
	left := limit - min(spent, limit)
	return &left
}

// restTeam does not set Rank and Clues.
func restTeam(t *view.Team) rest.Team {
	out := rest.Team{
		ID: t.ID, Name: t.Name, Kind: kindWords[t.Kind], Status: statusWords[t.Status], Division: t.Division,
		JoinCode: t.JoinCode.String(),
		Created:  t.Created, Score: t.Score, Solves: t.Solves, Penalty: optionalDuration(t.Penalty),
		FinishedAt: optionalTime(t.FinishedAt), LastSolve: optionalTime(t.LastSolve),
		StartsAt: optionalTime(t.StartsAt), TimeLimit: optionalDuration(t.TimeLimit), Clock: restTeamClock(t),
	}
	if t.Meta != "" {
		out.Meta = json.RawMessage(t.Meta)
	}
	return out
}

func restTeamClue(c *view.Clue) rest.TeamClue {
	out := rest.TeamClue{
		ID: c.ID, State: clueState(c, "unlocked"), Attempts: c.Attempts,
		AttemptsLeft: attemptsLeft(c.Limit, c.Attempts),
		SolvedAt:     optionalTime(c.SolvedAt), HintsTaken: []string{}, NextAttemptAt: optionalTime(c.NextAttemptAt),
	}
	if c.Pending {
		out.State = clueState(c, "pending")
	}
	for _, h := range c.Hints {
		if h.Taken {
			out.HintsTaken = append(out.HintsTaken, h.ID)
		}
	}
	return out
}

func restClue(c *play.ClueView) rest.Clue {
	out := rest.Clue{
		State: clueState(&c.Clue, "open"),
		ID:    c.ID, Round: c.Round, Title: c.Title, Prompt: c.Prompt, Points: c.Points, Solution: c.Solution,
		Attempts: c.Attempts, AttemptsLeft: attemptsLeft(c.Limit, c.Attempts), SolvedAt: optionalTime(c.SolvedAt),
		UnlockedAt: optionalTime(c.UnlockedAt), ClosesAt: optionalTime(c.ClosesAt), Skip: restSkipOffer(c.Skip),
		Files:         convert(c.Files, restFile),
		NextAttemptAt: optionalTime(c.NextAttemptAt), Hints: convert(c.Hints, restHint), Finish: c.Finish,
		Value: c.Value, Solved: c.Solved, Bonus: c.Bonus, FirstSolves: c.FirstSolves,
	}
	describeGuesses(&out, c)
	return out
}

func restHint(h *play.HintView) rest.Hint {
	return rest.Hint{
		ID: h.ID, Cost: h.Cost, Penalty: optionalDuration(h.Penalty), AvailableAt: optionalTime(h.AvailableAt),
		Taken: h.Taken, Text: h.Text,
	}
}

func restFile(f *document.File) rest.File { return rest.File(*f) }

func restRound(r *catalog.Round) rest.Round { return rest.Round{ID: r.ID, Title: r.Title} }

func restProblem(p *document.Problem) rest.FieldError {
	return rest.FieldError{Path: p.Path, Detail: p.Detail}
}

func (a *api) restHunt(v *hunts.View) rest.Hunt {
	out := rest.Hunt{
		ID: v.ID, Title: v.Title, Description: v.Description, State: v.State, Version: v.Version, Public: v.Public,
		StartsAt: optionalTime(v.StartsAt), EndsAt: optionalTime(v.EndsAt), Ranking: v.Ranking,
		Rounds: convert(v.Rounds, restRound), Reason: v.Reason, Document: v.Document,
		Registration: v.Registration, URL: a.site.huntURL(v.ID), Preview: v.Preview, Privacy: rest.Privacy(v.Privacy),
		Map:        (*rest.Map)(v.Map),
		FinishClue: v.FinishClue, Clock: restClock(&v.Clock),
		FreezeAt: optionalTime(v.FreezeAt), Frozen: v.Frozen, Dynamic: v.Dynamic,
	}
	if v.Warnings != nil {
		out.Warnings = convert(v.Warnings, restProblem)
	}
	return out
}

func restStats(s *standings.Stats) rest.Stats {
	out := rest.Stats{Teams: s.Teams, Submissions: map[string]int{}, Clues: make([]rest.ClueStats, len(s.Clues))}
	for v, n := range s.Submissions {
		out.Submissions[view.Verdict(v).String()] = n
	}
	for i, clue := range s.Clues {
		out.Clues[i] = rest.ClueStats{
			ID: clue.ID, Value: s.Values[clue.ID], Solved: clue.Ranked, Attempts: clue.Attempts,
		}
		if clue.FirstSolve != 0 {
			out.Clues[i].FirstSolve = &rest.FirstSolve{Team: clue.FirstTeam, At: clue.FirstSolve}
		}
	}
	return out
}

// convert maps a slice. The result is never nil, so it encodes as a JSON array.
func convert[From, To any](list []From, f func(*From) To) []To {
	out := make([]To, len(list))
	for i := range list {
		out[i] = f(&list[i])
	}
	return out
}

// restSubmission does not set the guess and the player, which only the history shows.
func restSubmission(s *view.Submission) rest.Submission {
	unlocked := s.Unlocked
	if unlocked == nil {
		unlocked = []fsm.ClueID{}
	}
	return rest.Submission{
		Submission: strconv.FormatUint(uint64(s.Number), 10), Key: s.Key, Verdict: s.Verdict.String(), Clue: s.Clue,
		At: s.At, HuntVersion: s.Version, Points: s.Points, Score: s.Score, Solves: s.Solves,
		Attempts: s.Attempts, AttemptsLeft: attemptsLeft(s.Limit, s.Attempts),
		NextAttemptAt: optionalTime(s.NextAttemptAt),
		Reply:         s.Reply, Unlocked: unlocked, Ranked: s.Ranked, Replayed: s.Replayed,
		ClaimedAt: optionalTime(s.ClaimedAt),
		DistanceM: float64(s.Distance) / 1000, Parts: restParts(s.Found, s.Needed),
	}
}

func restRow(r *view.Row, rank int) rest.Row {
	return rest.Row{
		Rank: rank, Team: r.Team, Name: r.Name, Score: r.Score, Solves: r.Solves,
		FinishedAt: optionalTime(r.FinishedAt), LastSolve: optionalTime(r.LastSolve),
		Division: r.Division, Elapsed: restElapsed(r.Elapsed, r.FinishedAt != 0),
	}
}

// consistencyOf reads ?consistency=.
func consistencyOf(q url.Values) (Consistency, error) {
	switch q.Get("consistency") {
	case "":
		return Default, nil
	case "strong":
		return Strong, nil
	case "stale":
		return Stale, nil
	}
	return 0, invalid("consistency", "must be strong or stale, or left out")
}

// boolParam reads a query parameter that is false when absent.
func boolParam(q url.Values, name string) (bool, error) {
	if v := q.Get(name); v != "" && v != "true" && v != "false" {
		return false, invalid(name, "must be true or false")
	}
	return q.Get(name) == "true", nil
}

// setStaleness reports the maximum age of a stale read.
func (c *call) setStaleness(cons Consistency) {
	if cons == Stale {
		c.w.Header().Set("Cairn-Staleness", time.Duration(c.session.Staleness()).String())
	}
}

// writeRead responds with the result of a read.
func (c *call) writeRead(cons Consistency, v any) error {
	c.setStaleness(cons)
	return c.write(http.StatusOK, v)
}
