package show

import (
	"encoding/json"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Team is a team. Clues is set only in the response for a single team, and Meta only for
// organizers and readers.
type Team struct {
	ID         fsm.TeamID      `json:"id"`                      // unique in the hunt
	Name       string          `json:"name"`                    // shown on the leaderboard
	Kind       string          `json:"kind"`                    // normal, test or guest
	Status     string          `json:"status"`                  // active, hidden or disqualified; only active teams are ranked
	Division   string          `json:"division,omitempty"`      // absent if the team has none
	Meta       json.RawMessage `json:"meta,omitempty"`          // for organizers and readers: a JSON object of their own
	Created    fsm.Time        `json:"created_at"`              // when the team registered
	Score      int64           `json:"score"`                   // points, after all costs, adjustments and penalties
	Solves     uint32          `json:"solves"`                  // the number of ranked solves
	FinishedAt *fsm.Time       `json:"finished_at,omitempty"`   // when it solved the finish clue
	LastSolve  *fsm.Time       `json:"last_solve_at,omitempty"` // the time of its latest ranked solve
	Penalty    string          `json:"penalty,omitempty"`       // the total time penalty, as a duration
	Rank       int             `json:"rank,omitempty"`          // from 1; present with ?rank=true if the team is on the leaderboard
	Clues      []TeamClue      `json:"clues,omitzero"`          // its unlocked clues; absent in lists
	Route      []fsm.ClueID    `json:"route,omitempty"`         // for organizers: the clues of all routes, in the team's order

	// Keys is what the team can spend on clues. It is negative if keys that it had spent were taken back. It is
	// absent in a hunt without keys, in lists, and in the response to a change of the team.
	Keys *int64 `json:"keys,omitempty"`

	// Complete means that it has solved or spent the finish clue or, in a hunt without one, has no clue left to unlock
	// or to answer. It is absent in lists, and in the response to a change of the team.
	Complete bool `json:"complete,omitempty"`

	// VerdictsWithheld means that the team learns its verdicts after the hunt's end. Until then its score, its solves
	// and its attempts are 0. It is absent for organizers, who see them at once.
	VerdictsWithheld bool `json:"verdicts_withheld,omitempty"`

	// Trial is for a test team, whose own play does not count. It is absent in lists, and in the response to a change
	// of the team.
	Trial *TrialResult `json:"trial,omitempty"`

	// JoinedAt is when the first phone joined with the team's code, or when the team registered itself.
	JoinedAt *fsm.Time `json:"joined_at,omitempty"`

	Categories []string `json:"categories,omitempty"` // the sorted ids of the hunt's categories that it is in

	Visitor bool `json:"visitor,omitempty"` // it has a generated name, and is deleted when it is idle

	Prizes []TeamPrize `json:"prizes,omitempty"` // of the clues that it has solved, and those that it was given; absent in lists

	// Pack is for organizers of a hunt with offline play: whether a phone of the team has reported a complete pack,
	// and whether the hunt has been edited since.
	Pack string `json:"pack,omitempty" enum:"missing,outdated,current"`

	// PlaceStatus says why the team has no place, by all of its own play. The leaderboard shows it after a freeze.
	PlaceStatus string `json:"place_status,omitempty" enum:"over_time,not_finished,guest"`

	DivisionRank int `json:"division_rank,omitempty"` // its rank in its division; present with Rank
	// RankUnavailable replaces Rank if that cannot be read within 2 s, as while another partition of the hunt is
	// down. A strong read fails instead.
	RankUnavailable bool `json:"rank_unavailable,omitempty"`

	JoinCode  string     `json:"join_code,omitempty"`  // for the team and organizers: signs a player in
	StartsAt  *fsm.Time  `json:"starts_at,omitempty"`  // the team's own start, assigned or taken
	TimeLimit string     `json:"time_limit,omitempty"` // the team's own limit, as a duration
	Clock     *TeamClock `json:"clock,omitempty"`      // absent in lists

	ClaimedSolves uint32 `json:"claimed_solves,omitempty"` // how many of its solves count at a time that a phone claimed

	// Warnings are in the response to an organizer who sets a start or a time limit that the hunt's end cuts short.
	Warnings []FieldError `json:"warnings,omitempty"`

	Receipt string `json:"receipt,omitempty"` // in the response to the team's own start; as in a submission
}

// TrialResult is what an ordinary team would have after the play of a test team, at the hunt's current prices.
type TrialResult struct {
	Score  int64  `json:"score"`  // points, after all costs, and with the first-solve bonuses that no team has taken
	Solves uint32 `json:"solves"` // the number of solves that would be ranked
}

// TeamClock is the state of a team's play.
type TeamClock struct {
	// State is waiting before a scheduled start, ready if the team may start its own clock, and
	// late if it plays on past its limit.
	State      string    `json:"state" enum:"waiting,ready,running,paused,late,finished,over"`
	StartsAt   *fsm.Time `json:"starts_at,omitempty"`   // the effective start
	Deadline   *fsm.Time `json:"deadline,omitempty"`    // the earlier of the team's limit and the hunt's end
	Remaining  string    `json:"remaining,omitempty"`   // while paused: the duration until the deadline
	Elapsed    string    `json:"elapsed,omitempty"`     // a duration; present once the team has finished
	LatePoints int64     `json:"late_points,omitempty"` // deducted from the score
}

// TeamClue is a team's state of one unlocked clue.
type TeamClue struct {
	ID            fsm.ClueID `json:"id"`                                                        // the clue's id
	State         string     `json:"state" enum:"unlocked,pending,solved,skipped,closed,saved"` // pending means that a photo awaits a judge, and saved that the answer's verdict is withheld
	Attempts      uint32     `json:"attempts"`                                                  // incorrect answers so far
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`                                   // absent if attempts are unlimited
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`                                       // absent until the team has solved it
	HintsTaken    []string   `json:"hints_taken"`                                               // the ids of the hints that the team has
	Away          bool       `json:"away,omitempty"`                                            // the team has yet to arrive, and does not have the task
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"`                                 // the end of a running cooldown
}

// TeamPrize is a team's outcome for a prize whose clue it has solved, or that it was given.
type TeamPrize struct {
	ID        string     `json:"id"`                              // the prize's id
	State     string     `json:"state" enum:"won,missed,pending"` // pending becomes won or missed without another request
	Title     string     `json:"title,omitempty"`                 // its current title
	Clue      fsm.ClueID `json:"clue,omitempty"`                  // the clue that wins it
	Code      string     `json:"code,omitempty"`                  // the team's voucher, if it has won a prize with codes
	Ticket    string     `json:"ticket,omitempty"`                // if it has won: the proof that staff scan, for redeemPrizeTicket
	Collected bool       `json:"collected,omitempty"`             // staff have handed it over
	Revoked   bool       `json:"revoked,omitempty"`               // it is missed because an organizer took it back

	// WaitsFor is present if the prize is pending until a judge accepts the team's submission, or until an organizer
	// approves a further win from its network address.
	WaitsFor string `json:"waits_for,omitempty" enum:"judge,approval"`
}

// profile returns what a team may know of itself at any time.
func profile(t *view.Team) Team {
	out := Team{
		ID:       t.ID,
		Name:     t.Name,
		Kind:     t.Kind.Name(),
		Status:   t.Status.Name(),
		Division: t.Division,
		Visitor:  t.Visitor,
		JoinCode: t.JoinCode.String(),
		Created:  t.Created,
		JoinedAt: Time(t.JoinedAt),

		Score:         t.Score,
		Solves:        t.Solves,
		ClaimedSolves: t.ClaimedSolves,
		LastSolve:     Time(t.LastSolve),
		FinishedAt:    Time(t.FinishedAt),
		PlaceStatus:   t.Placing.String(),
		Prizes:        teamPrizes(t.Prizes),

		StartsAt:  Time(t.StartsAt),
		TimeLimit: Duration(t.TimeLimit),
		Penalty:   Duration(t.Penalty),
		Clock:     teamClock(t),
	}
	if t.Categories != "" {
		out.Categories = t.Categories.IDs()
	}
	if t.Trial != nil {
		out.Trial = &TrialResult{Score: t.Trial.Score, Solves: t.Trial.Solves}
	}
	if t.Keys != nil {
		out.Keys = &t.Keys.Balance
	}
	return out
}

// teamClock returns nil for a team of a list, which has no clock.
func teamClock(t *view.Team) *TeamClock {
	if t.Clock == nil {
		return nil
	}
	return &TeamClock{
		State:      t.Clock.State.String(),
		StartsAt:   Time(t.Clock.Start),
		Deadline:   Time(t.Clock.Deadline),
		Remaining:  Duration(t.Clock.Remaining),
		Elapsed:    Elapsed(t.Elapsed, hasElapsed(t)),
		LatePoints: t.LatePoints,
	}
}

// teamPrizes leaves out the winner's number, which would tell a team how many have won during a freeze.
func teamPrizes(list []view.TeamPrize) (out []TeamPrize) {
	for _, p := range list {
		out = append(out, TeamPrize{
			ID:        p.ID,
			State:     p.State.String(),
			Title:     p.Title,
			Clue:      p.Clue,
			Code:      p.Code,
			Ticket:    p.Ticket,
			Collected: p.Collected,
			Revoked:   p.Revoked,
			WaitsFor:  p.Wait.String(),
		})
	}
	return out
}

func teamClue(c *view.UnlockedClue, withheld bool, now fsm.Time) TeamClue {
	out := TeamClue{
		ID:            c.ID,
		State:         clueState(c, "unlocked"),
		Attempts:      c.Attempts,
		AttemptsLeft:  attemptsLeft(c.Limit, c.Attempts),
		SolvedAt:      Time(c.SolvedAt),
		HintsTaken:    []string{},
		Away:          c.Away,
		NextAttemptAt: cooldownEnd(c, now),
	}
	if withheld {
		out.State = withheldState(c, out.State)
	}
	for _, h := range c.Hints {
		if h.Taken {
			out.HintsTaken = append(out.HintsTaken, h.ID)
		}
	}
	return out
}

// hasElapsed is false for a team whose start follows its finish. An unranked finish has a time, but no FinishedAt.
func hasElapsed(t *view.Team) bool {
	return t.Clock.Finished && (t.FinishedAt != 0 || t.Elapsed != 0 || t.Kind == view.Test)
}
