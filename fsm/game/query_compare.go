package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// CompareResults is the query for the results of some teams before and after a change. The change is a new version of
// the rules, commands for some teams, or both. The query applies it to copies, with the code that would commit it. Both
// sides come from one read, so play that goes on meanwhile cannot appear as a difference.
//
// An organizer sees the result as a preview, before confirming the change. The query covers one page of the partition's
// teams, in the order of their ids, and fails with the first rejection.
type CompareResults struct {
	Version uint64        `cbor:"1,keyasint,omitempty"` // of the hunt before the change
	Rules   []byte        `cbor:"2,keyasint,omitempty"` // encoded; empty if the rules stay
	Plans   []PreviewTeam `cbor:"3,keyasint,omitempty"` // sorted by team; plans for other pages are ignored

	// Valuation applies after the change. The valuation of the query's scope applies before it.
	Valuation *view.Valuation `cbor:"4,keyasint,omitempty"`
	// Solves asks for SolvesBefore and SolvesAfter, from which the two valuations are computed, instead of Teams.
	Solves bool `cbor:"5,keyasint,omitempty"`

	From  fsm.TeamID `cbor:"6,keyasint,omitempty"` // the page begins with this id
	Until fsm.TeamID `cbor:"7,keyasint,omitempty"` // unless it is empty, the page ends before this id at the latest
	Only  fsm.TeamID `cbor:"8,keyasint,omitempty"` // unless it is empty, the page has only this team, which must exist

	Grades bool `cbor:"9,keyasint,omitempty"`  // asks for each team's percentage
	Losses bool `cbor:"10,keyasint,omitempty"` // asks for Comparison.Losses
	// Solutions is when teams see the solutions: on_close, on_finish or on_solve. It is empty if no clue has a
	// solution.
	Solutions string `cbor:"11,keyasint,omitempty"`
}

func (CompareResults) Number() view.Number[Comparison] { return 153 }

// Comparison is the result of CompareResults.
type Comparison struct {
	// OtherVersion is the installed version if that is not the query's. Nothing was compared then.
	OtherVersion uint64     `cbor:"1,keyasint,omitempty"`
	Next         fsm.TeamID `cbor:"2,keyasint,omitempty"` // From of the next page; empty after the last

	Teams []ComparedTeam `cbor:"3,keyasint,omitempty"`
	// Changes are the ranked solves that the plans would give, take away or move in time.
	Changes []view.ClueChange `cbor:"4,keyasint,omitempty"`

	SolvesBefore []view.ClueSolves `cbor:"5,keyasint,omitempty"`
	SolvesAfter  []view.ClueSolves `cbor:"6,keyasint,omitempty"`

	// DropsUnlocks means that the hunt would forget past unlock conditions, through which teams may have clues.
	DropsUnlocks bool `cbor:"7,keyasint,omitempty"`

	Losses Losses `cbor:"8,keyasint,omitempty"`
}

// ComparedTeam is a team's result before and after a change.
type ComparedTeam struct {
	Before TeamResult  `cbor:"1,keyasint,omitzero"`
	After  *TeamResult `cbor:"2,keyasint,omitempty"` // nil if it equals Before
}

// TeamResult is a team's row, whether or not a leaderboard shows it.
type TeamResult struct {
	Row view.Row `cbor:"1,keyasint,omitzero"`
	// Excluded is why the team is on no leaderboard: hidden, disqualified or test. It is empty for other teams.
	Excluded string `cbor:"2,keyasint,omitempty"`

	Graded  bool  `cbor:"3,keyasint,omitempty"` // false unless the query asks for grades, and for a test team
	Percent int64 `cbor:"4,keyasint,omitempty"` // as in view.TeamOutcomes
}

const (
	// comparisonSteps is the work at which a page ends, because the partition applies no command meanwhile.
	comparisonSteps = 200_000
)

func (r Reader) CompareResults(q CompareResults) (out Comparison, err error) {
	h := r.hunt
	if q.Only != "" {
		if _, _, err := r.lookup(q.Only, 0); err != nil {
			return out, err
		}
		q.From, q.Until = q.Only, q.Only+"\x00"
	}
	if h == nil || h.Teams.Len() == 0 {
		return out, nil
	}
	if h.Version != q.Version {
		return Comparison{OtherVersion: h.Version}, nil
	}

	now := r.now()
	steps := 0

	before, after := h.sharingRules(), h.sharingRules()
	if q.Rules != nil {
		if after, err = h.withRules(q.Rules, now); err != nil {
			return out, err
		}
		out.DropsUnlocks = after.Durable.DropsRevisionsOf(&h.Durable)
	}
	before.UnlockSteps, after.UnlockSteps = &steps, &steps
	kept := keptClues(before, after)

	h.Teams.Ascend(q.From, func(id fsm.TeamID, actual *state.Team) bool {
		full := steps >= comparisonSteps || before.Teams.Len() == view.MaxPage
		if full || (q.Until != "" && id >= q.Until) {
			out.Next = id
			return false
		}

		changed := actual
		if plan := q.planOf(id); plan != nil {
			if changed, err = after.applyPlan(plan, actual, now, &steps); err != nil {
				return false
			}
			out.Changes = append(out.Changes, after.changedSolves(actual, changed)...)
		} else if q.Rules != nil {
			changed = after.rescoredCopy(actual)
			if after.ForgetsPastScores(actual) && delaysClue(before, after, actual, now) {
				out.DropsUnlocks = true
			}
		}

		if q.Losses && !q.Solves && changed != actual && actual.Kind != view.Test {
			out.Losses.Add(lossesOf(before.sideOf(actual, now), after.sideOf(changed, now), kept, q.Solutions))
			steps += len(kept)/marksPerStep + 2*guessSteps*len(actual.Items)
		}
		if q.Grades && !q.Solves {
			steps += before.outcomeSteps(actual) + after.outcomeSteps(changed)
		}

		before.Teams.Set(id, actual)
		after.Teams.Set(id, changed)
		steps += recordSteps + 3*scoreSteps(actual) // to score it, and for each of its two rows
		return true
	})
	if err != nil {
		return Comparison{}, err
	}

	if q.Solves {
		asItIs := func(t *state.Team) *state.Team { return t }
		out.SolvesBefore = before.RecountSolves(fsm.Never, asItIs)
		out.SolvesAfter = after.RecountSolves(fsm.Never, asItIs)
	} else {
		out.Teams = q.compareTeams(before, after, r.valuer(), after.Valuer(q.Valuation, now), now)
	}
	return out, nil
}

// delaysClue reports whether a change of the rules takes a clue away from t: the team has the clue now, but it is
// locked under the new version.
//
// Past conditions on the score can become too expensive to evaluate for a team; see ForgetsPastScores. If that begins
// with the new version, an unlock that merely moves to a later time counts too, for a clue whose points fall with time:
// the later unlock can raise its points.
func delaysClue(before, after *hunt, t *state.Team, now fsm.Time) bool {
	had := state.Unlocks{H: &before.Ruleset, T: t}
	has := state.Unlocks{H: &after.Ruleset, T: t}
	beginsToForget := !before.ForgetsPastScores(t)

	for i := range before.Rules.Clues {
		j, exists := after.Index[before.Rules.Clues[i].ID]
		if !exists || had.At(i) > now {
			continue
		}
		if has.At(j) > now || (beginsToForget && has.At(j) > had.At(i) && after.Rules.Clues[j].TimeDecay != nil) {
			return true
		}
	}
	return false
}

// planOf returns the commands for a team, or nil.
func (q *CompareResults) planOf(id fsm.TeamID) *PreviewTeam {
	i, found := slices.BinarySearchFunc(q.Plans, id, func(p PreviewTeam, id fsm.TeamID) int {
		return cmp.Compare(p.Team, id)
	})
	if !found {
		return nil
	}
	return &q.Plans[i]
}

// withRules returns a hunt without teams that has installed the encoded rules as h's next version. h does not change.
// It returns the installation's rejection, or Unavailable for rules of a later release.
func (h *hunt) withRules(encoded []byte, now fsm.Time) (*hunt, error) {
	// What an installation keeps of earlier versions depends on the teams. It only reads them, so they can be shared.
	next := h.withoutTeams()
	next.Teams = h.Teams

	rejected, err := next.installRules(now, h.Version+1, encoded)
	if rejected != nil {
		return nil, rejected
	}
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable, "invalid rules: %v", err) // this node is older than its caller
	}
	return next.sharingRules(), nil
}

// compareTeams returns each team's result before and after the change. The two hunts must have the same teams.
func (q *CompareResults) compareTeams(
	before, after *hunt, valuesBefore, valuesAfter *index.Valuer, now fsm.Time,
) (teams []ComparedTeam) {
	for t := range before.AllTeams() {
		changed, _ := after.Teams.Get(t.ID)
		compared := ComparedTeam{Before: before.resultOf(t, valuesBefore, q.Grades, now)}
		if result := after.resultOf(changed, valuesAfter, q.Grades, now); result != compared.Before {
			compared.After = &result
		}
		teams = append(teams, compared)
	}
	return teams
}

func (h *hunt) resultOf(t *state.Team, v *index.Valuer, graded bool, now fsm.Time) (result TeamResult) {
	if t.Kind == view.Test { // its play is no result
		row := view.Row{Place: view.Place{Team: t.ID}, Name: t.Name, Unlisted: true}
		return TeamResult{Row: row, Excluded: t.Kind.Name()}
	}

	if graded {
		result.Graded, result.Percent = true, h.teamTotals(t, v, now, func(int, view.ClueOutcome) {}).Percent
	}

	// A hidden or disqualified team can return without a confirmation, so its score and times are results too.
	if t.Status != view.Active {
		result.Excluded = t.Status.Name()
		t = new(*t)
		t.Status = view.Active
	}
	result.Row = h.RowOf(t, v)
	return result
}

// GetPlay is the query for whether a partition has any results that a change of the hunt could alter.
type GetPlay struct{}

func (GetPlay) Number() view.Number[RecordedPlay] { return 155 }

// RecordedPlay is the result of GetPlay.
type RecordedPlay struct {
	Teams  int  `cbor:"1,keyasint,omitempty"` // all that are registered
	Exists bool `cbor:"2,keyasint,omitempty"` // a team other than a test team has played, or has an adjustment
}

func (r Reader) GetPlay(GetPlay) (play RecordedPlay, _ error) {
	if r.hunt == nil {
		return play, nil
	}
	play.Teams = r.hunt.Teams.Len()
	for t := range r.hunt.AllTeams() {
		if t.Kind != view.Test && (t.Retention.Played || len(t.Adjustments) > 0) {
			play.Exists = true
			break
		}
	}
	return play, nil
}
