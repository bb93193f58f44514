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

// viewClue returns what t sees of clue i of the rules, which it has unlocked at unlockedAt. Some clues reveal their
// task only once the team has arrived, by a scan or a check-in. Until then, the view lacks the hints and all else that
// belongs to the task.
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
		Saved:         h.Saved(t, rule, &p, now),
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

// clueList visits the clues of one team, and collects what they mean for the team as a whole. It has two times.
// logTime, the latest timestamp of the hunt's commands, decides which clues are unlocked, because no later command can
// precede it. now, which may be later, decides how they are shown, such as whether a clue has closed.
type clueList struct {
	unlocks      state.Unlocks
	team         *view.Team // gets the offers and NextChange
	logTime, now fsm.Time
	withheld     map[uint32]view.Fraction

	remaining bool // a clue that was visited is left to unlock or to answer
}

// newClueList returns a clueList for t that writes to shown, and sets shown.Keys. shown may be nil if the caller uses
// only the method show.
func newClueList(h *state.Ruleset, t *state.Team, shown *view.Team, logTime, now fsm.Time) *clueList {
	if shown != nil {
		shown.Keys = h.ViewKeys(t)
	}
	unlocks := state.Unlocks{H: h, T: t}
	return &clueList{unlocks: unlocks, team: shown, logTime: logTime, now: now, withheld: t.Withheld()}
}

// expect notes a time at which the team's view changes without a command, as when a timer unlocks a clue. It keeps the
// earliest such time after the log time in NextChange; see Tick.
func (l *clueList) expect(at fsm.Time) {
	if at > l.logTime && at < cmp.Or(l.team.NextChange, fsm.Never) {
		l.team.NextChange = at
	}
}

// show returns clue i of the rules, which the team has unlocked at the given time.
func (l *clueList) show(i int, unlockedAt fsm.Time) view.UnlockedClue {
	h := l.unlocks.H
	clue := viewClue(h, l.unlocks.T, i, unlockedAt, l.now)
	l.unlocks.ViewDecay(&clue, h.Numbers[i], l.now)
	clue.Withheld = l.withheld[h.Numbers[i]]
	return clue
}

// visit returns the view of clue i of the rules, or false if the clue is locked. at is when the team unlocks the clue
// if it does nothing more, which may be in the future or never. In either case visit updates remaining and NextChange,
// and it adds the offer of a locked clue that is for sale.
func (l *clueList) visit(i int, at fsm.Time) (clue view.UnlockedClue, unlocked bool) {
	h := l.unlocks.H
	l.expect(at)

	if at > l.logTime { // the clue is locked, but may be for sale
		offer := l.unlocks.Offer(i)
		switch closes := h.Rules.Clues[i].ClosesAt; {
		case offer.From > l.logTime:
			l.expect(offer.From)
			l.remaining = l.remaining || h.DivisionHas(l.unlocks.T, uint16(h.Numbers[i]))
		case !h.Missed(closes, 0, l.now):
			l.expect(closes)
			l.team.Keys.Offers = append(l.team.Keys.Offers, offer)
			l.remaining = l.remaining || int64(offer.Cost) <= l.team.Keys.Balance
		}
		return clue, false
	}

	clue = l.show(i, at)
	playable := !l.isDone(&clue) && !clue.Closed
	l.remaining = l.remaining || playable
	knownSolved := clue.SolvedAt != 0 && !h.WithholdsVerdicts(l.unlocks.T, l.now)
	if clue.ClosesAt != 0 && !knownSolved && !clue.Skipped {
		l.expect(clue.ClosesAt)
		l.expect(h.LastAnswer(&h.Rules.Clues[i]))
	}
	return clue, true
}

// isDone is UnlockedClue.Done, as far as the team may know.
func (l *clueList) isDone(clue *view.UnlockedClue) bool {
	if l.unlocks.H.WithholdsVerdicts(l.unlocks.T, l.now) {
		return clue.Saved || clue.Skipped
	}
	return clue.Done()
}

// listClues sets the Clues, Keys, Route, NextChange and Complete of a team's view.
func listClues(h *state.Ruleset, t *state.Team, shown *view.Team, logTime, now fsm.Time) {
	l := newClueList(h, t, shown, logTime, now)
	var played, finishSpent bool
	for _, i := range h.ClueOrder(t) {
		if h.IsOnRoute(i) && h.DivisionHas(t, uint16(h.Numbers[i])) {
			shown.Route = append(shown.Route, h.Rules.Clues[i].ID)
		}
		if clue, unlocked := l.visit(i, l.unlocks.At(i)); unlocked {
			shown.Clues = append(shown.Clues, clue)
			played = played || l.isDone(&clue)
			isSpentFinish := clue.Spent && clue.ID == h.Rules.FinishClue
			finishSpent = finishSpent || isSpentFinish
		}
	}

	nothingLeft := h.Rules.FinishClue == "" && played && !l.remaining
	shown.Complete = shown.Clock.Finished || finishSpent || nothingLeft
	if h.Rules.FinishRequired && shown.FinishedAt == 0 { // the team then loses its rank
		l.expect(h.Scoring.GraceEnds)
	}
	l.expect(h.WithheldUntil(t, now))
	graceEnd := h.FinishGraceEnd(t)
	shown.InFinishGrace = logTime < graceEnd
	l.expect(graceEnd)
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
	listClues(&h.Ruleset, t, shown, logTime, now)
	if t.Kind == view.Test {
		shown.Trial = viewTrial(h, t, v)
	}
	return shown
}

func (r Reader) ListTeams(q view.ListTeams) ([]view.Team, error) {
	text := strings.ToLower(q.Search)
	contains := func(field string) bool { return text == "" || strings.Contains(strings.ToLower(field), text) }
	matches := func(t *state.Team) bool {
		if q.WholeName {
			return slices.EqualFunc(strings.Fields(t.Name), strings.Fields(q.Search), strings.EqualFold)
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

// teamWithCode returns the id of the team whose current join code is code, or "".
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
