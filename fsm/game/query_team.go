package game

import (
	"cmp"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// viewClue returns what t sees of clue i of the rules, which it has unlocked.
func viewClue(h *state.Ruleset, t *state.Team, i int, unlockedAt, now fsm.Time) view.UnlockedClue {
	rule := &h.Rules.Clues[i]
	p := h.EffectiveProgress(t, h.Numbers[i])
	v := view.UnlockedClue{
		ID:            rule.ID,
		Attempts:      p.Attempts,
		Limit:         state.AttemptLimit(rule, p),
		SolvedAt:      p.SolvedAt,
		Ranked:        p.Ranked,
		UnlockedAt:    h.ShownUnlock(t, &p, unlockedAt),
		NextAttemptAt: state.NextAttempt(rule, t, p, h.Rules.Pauses.End(now)),
		ClosesAt:      rule.ClosesAt,
		Closed:        h.Missed(rule.ClosesAt, 0, now),
		Skipped:       p.Skipped,
		Spent:         p.Spent != 0 && !p.Solved,
	}
	if skip := h.SkipTerms(rule, p); skip != nil && !p.Solved && !p.Skipped && !v.Closed {
		v.Skip = &view.SkipOffer{
			Cost:        skip.Cost,
			Penalty:     fsm.Duration(skip.Penalty),
			AvailableAt: h.Estimate(t, unlockedAt, skip.After, now),
		}
	}

	// The rest belongs to the task, which the team gets once it has arrived.
	if t.Away(rule, &p) {
		v.Away = true
		v.Limit = 0
		return v
	}

	viewGuesses(t, &v, rule, p)
	v.PageVersion = t.Journal.Cell(string(rule.ID)).Version
	for j := range rule.Hints {
		hint := h.HintTerms(t, rule, p, &rule.Hints[j], unlockedAt, now)
		hint.Taken = t.HasHint(p.Clue, hint.ID)
		v.Hints = append(v.Hints, hint)
	}
	return v
}

// listClues sets the Clues, Keys, Route, NextChange and Complete of a team's view. The log time decides
// which clues are unlocked, and now how they are shown.
func listClues(u *state.Unlocks, shown *view.Team, logTime, now fsm.Time) {
	h := u.H
	shown.Keys = h.ViewKeys(u.T)

	// Unlocks by time need no command, so the view says when it will next change by itself; see Tick.
	next := fsm.Never
	expect := func(at fsm.Time) {
		if at > logTime {
			next = min(next, at)
		}
	}

	withheld := u.T.Withheld()
	var played, remaining, finishSpent bool
	orders := map[string][]state.Stop{} // what remains of each route
	for i := range h.Gates.Current.Routes {
		r := &h.Gates.Current.Routes[i]
		orders[r.Round] = r.Order(h, u.T)
	}

	for i, g := range h.Gates.Current.Gates {
		if order := orders[g.Round]; len(order) > 0 { // a route's clues fill its positions in the team's order
			id := h.ClueID(uint32(order[0].Clue))
			i = h.Index[id]
			orders[g.Round] = order[1:]
			if h.DivisionHas(u.T, order[0].Clue) {
				shown.Route = append(shown.Route, id)
			}
		}

		at := u.At(i)
		expect(at)
		if at > logTime { // the clue is locked, but may be for sale
			offer := u.Offer(i)
			switch closes := h.Rules.Clues[i].ClosesAt; {
			case offer.From > logTime:
				expect(offer.From)
				remaining = remaining || h.DivisionHas(u.T, uint16(h.Numbers[i]))
			case !h.Missed(closes, 0, now):
				expect(closes)
				shown.Keys.Offers = append(shown.Keys.Offers, offer)
				remaining = remaining || int64(offer.Cost) <= shown.Keys.Balance
			}
			continue
		}

		clue := viewClue(h, u.T, i, at, now)
		u.ViewDecay(&clue, h.Numbers[i], now)
		clue.Withheld = withheld[h.Numbers[i]]
		shown.Clues = append(shown.Clues, clue)
		played = played || clue.Done()
		playable := !clue.Done() && !clue.Closed
		remaining = remaining || playable
		isSpentFinish := clue.Spent && clue.ID == h.Rules.FinishClue
		finishSpent = finishSpent || isSpentFinish
		if clue.ClosesAt != 0 && clue.SolvedAt == 0 && !clue.Skipped {
			expect(clue.ClosesAt)
			expect(h.LastAnswer(&h.Rules.Clues[i]))
		}
	}

	nothingLeft := h.Rules.FinishClue == "" && played && !remaining
	shown.Complete = shown.Clock.Finished || finishSpent || nothingLeft
	if h.Rules.FinishRequired && shown.FinishedAt == 0 { // the team then loses its rank
		expect(h.Scoring.GraceEnds)
	}
	graceEnd := h.FinishGraceEnd(u.T)
	shown.InFinishGrace = logTime < graceEnd
	expect(graceEnd)
	if next != fsm.Never {
		shown.NextChange = next
	}
}

// maxAcceptedText is the number of bytes of an accepted answer that a clue's view shows.
const maxAcceptedText = 256

// viewGuesses adds the team's parts, accepted guesses and pending photo to v.
func viewGuesses(t *state.Team, v *view.UnlockedClue, rule *rules.Clue, p state.Progress) {
	v.Pending = p.Pending != 0 && !p.Solved
	v.Unjudged = p.Solved && t.Unjudged(p) != nil
	v.Found = state.PartsFound(&rule.Parts, p)
	v.Needed = rule.Parts.Needed

	show := func(seq uint32) {
		e := find[*submitted](mustDecode(t.Journal.At(int(seq - 1))))
		v.Accepted = append(v.Accepted, view.Guess{
			Answer: view.AbbreviateTo(e.answer, maxAcceptedText), Position: e.shownPosition(), Media: e.media,
			Player: view.Abbreviate(e.player),
		})
	}
	seen := map[uint32]bool{}
	for _, a := range p.Accepted.List() {
		if !seen[a.Part] && (p.Solved || slices.Contains(rule.Parts.IDs, a.Part)) {
			show(a.Seq)
		}
		seen[a.Part] = true
	}

	if p.Pending != 0 && p.SolvedBy != 0 {
		show(p.Pending)
	}
}

func (r Reader) GetTeam(q view.GetTeam) (*view.Team, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	return viewTeam(h, t, r.valuer(), r.logTime(), r.now()), nil
}

func viewTeam(h *hunt, t *state.Team, v *index.Valuer, logTime, now fsm.Time) *view.Team {
	shown := h.ViewAt(t, now)
	v.ApplyTo(shown, t)
	shown.Prizes = h.ViewPrizes(t, "")
	listClues(&state.Unlocks{H: &h.Ruleset, T: t}, shown, logTime, now)
	return shown
}

func (r Reader) ListTeams(q view.ListTeams) ([]view.Team, error) {
	text := strings.ToLower(q.Search)
	contains := func(field string) bool { return text == "" || strings.Contains(strings.ToLower(field), text) }
	matches := func(t *state.Team) bool {
		if q.WholeName {
			return strings.EqualFold(t.Name, q.Search)
		}
		return contains(string(t.ID)) || contains(t.Name) || contains(t.Division)
	}

	h := r.hunt
	if h == nil || q.Limit <= 0 {
		return nil, nil
	}

	var out []view.Team
	v := r.valuer()
	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id != q.After && matches(t) {
			out = append(out, *h.View(t, r.now()))
			v.ApplyTo(&out[len(out)-1], t)
		}
		return len(out) < q.Limit
	})
	return out, nil
}

func (r Reader) CheckToken(q view.CheckToken) (struct{}, error) {
	_, _, err := r.lookup(q.Team, q.Generation)
	return struct{}{}, err
}

func (r Reader) FindJoinCode(q view.FindJoinCode) (id fsm.TeamID, err error) {
	if err := r.m.CheckHash(r.scope.Hunt, q.Slot); err != nil {
		return "", err
	}
	if id = r.teamWithCode(q.Code); id == "" {
		return "", fsm.Errorf(fsm.NotFound, "no team has this join code")
	}
	return id, nil
}

func (r Reader) FindHuntsByJoinCode(q view.FindHuntsByJoinCode) (hunts []fsm.HuntRef, _ error) {
	for ref := range r.m.Layouts() {
		if NewReader(r.m, ref).teamWithCode(q.Code) != "" {
			hunts = append(hunts, ref)
		}
	}
	return append(hunts, r.m.UnloadedWithKey(q.Code.Key())...), nil
}

// teamWithCode returns the team whose current code is the given one, or "".
func (r Reader) teamWithCode(code joincode.Sealed) (id fsm.TeamID) {
	if r.hunt == nil {
		return ""
	}
	r.hunt.JoinCodes.Ascend(&state.Team{JoinCode: code}, func(t *state.Team) bool {
		if t.JoinCode == code {
			id = t.ID
		}
		return false
	})
	return id
}

func (r Reader) GetStarts(view.GetStarts) (starts view.Starts, _ error) {
	if r.hunt == nil {
		return starts, nil
	}
	for t := range r.hunt.AllTeams() {
		if t.AwaitsStart() {
			starts.Add(view.Starts{Teams: 1, First: t.StartsAt, Last: t.StartsAt})
		}
	}
	return starts, nil
}

func (r Reader) WasPlayed(q view.WasPlayed) (bool, error) {
	if r.hunt == nil {
		return false, nil
	}

	// Staff may have entered all solves, as in a hunt that is played on paper.
	solvedBy := func(solve state.ProgressRow) bool { return solve.Ranked && solve.SolvedAt <= q.By }
	for t := range r.hunt.AllTeams() {
		if r.hunt.playedBy(t, q.By) || slices.ContainsFunc(t.Clues.Rows, solvedBy) {
			return true, nil
		}
	}
	return false, nil
}

func (r Reader) GetDeadlines(view.GetDeadlines) (deadlines view.Deadlines, _ error) {
	if r.hunt == nil {
		return deadlines, nil
	}
	for t := range r.hunt.AllTeams() {
		if t.HasRow() {
			at := cmp.Or(r.hunt.ClockDeadline(t, r.now()), fsm.Never)
			deadlines.Add(view.Deadlines{First: at, Last: at})
		}
		if deadlines.Differ() {
			break
		}
	}
	return deadlines, nil
}

func (r Reader) GetPageState(q view.GetPageState) (view.PageState, error) {
	_, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return view.PageState{}, err
	}
	return pageState(t, q.Clue), nil
}
