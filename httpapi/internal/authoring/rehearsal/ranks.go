package rehearsal

import (
	"cmp"
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// checkPrices reports the costs and penalties that no criterion of the ranking reads. It needs no play.
func (r *rehearsal) checkPrices() {
	ranksPoints := r.rules.Ranks(rules.ByPoints)
	costsCount := ranksPoints
	for i := range r.rules.Clues { // points that open clues are worth having under any ranking
		r.rules.Clues[i].Unlock.Visit(func(c *rules.Cond) { costsCount = costsCount || c.Op == rules.MinScore })
	}
	penaltiesCount := r.rules.RanksPenalties()

	check := func(id fsm.ClueID, path string, what message.Message, cost, penalty bool) {
		if cost && !costsCount {
			text := message.New("%s costs points, but points do not count for the rank", what)
			r.report(newFinding(NoEffect, id, path+".cost", text),
				"Add points to the ranking, or remove this cost.")
		}
		if penalty && !penaltiesCount {
			text := message.New("%s adds time, but the ranking ignores added time", what)
			r.report(newFinding(NoEffect, id, path+".penalty", text),
				"Rank by elapsed time, or replace this penalty with a cost in points.")
		}
	}

	if !ranksPoints && r.doc.Clock.Late.Points > 0 {
		text := message.Plain("Being late costs points, but points do not count for the rank")
		r.report(newFinding(NoEffect, "", "clock.late_penalty", text),
			"Add points to the ranking, or set the penalty to 0 points.")
	}

	for _, c := range r.clues {
		title := c.quotedTitle()

		// The finding names the setting that has the price: the hunt's, unless the clue has its own.
		wrong := c.rule.Wrong
		own := c.Attempts
		check("", "attempts", message.Plain("A wrong answer"),
			wrong.Cost > 0 && own.Cost == nil, wrong.Penalty > 0 && own.Penalty == nil)
		check(c.ID, c.path+".attempts", message.New("A wrong answer to %s", title),
			wrong.Cost > 0 && own.Cost != nil, wrong.Penalty > 0 && own.Penalty != nil)

		if c.TimeDecay != nil && !ranksPoints { // an unlock by score counts the full points
			r.report(c.finding(NoEffect, "time_decay", "The points of %s fall with time, but points do not count for "+
				"the rank"), "Add points to the ranking, or keep the clue's points fixed.")
		}
		if c.inheritsSkip() {
			check("", "skip", message.Plain("Skipping a clue"), c.Skip.Cost > 0, c.Skip.Penalty > 0)
		} else if c.Skip != nil {
			check(c.ID, c.path+".skip", message.New("Skipping %s", title), c.Skip.Cost > 0, c.Skip.Penalty > 0)
		}
		for i, h := range c.Hints {
			what := message.New("Hint %d of %s", i+1, title)
			check(c.ID, fmt.Sprintf("%s.hints[%d]", c.path, i), what, h.Cost > 0, h.Penalty > 0)
		}
	}
}

// repeat returns a strategy that solves the clues of an earlier play in the same order. A variant of it therefore
// cannot win by finding a better way. It may go further only if the earlier play did not reach the finish.
func (c *course) repeat(t *team) strategy {
	turn := slices.Repeat([]int{len(c.clues)}, len(c.clues))
	for n, i := range t.solved {
		turn[i] = n
	}
	s := t.with(solve)
	s.prefer = func(a, b action) int { return cmp.Compare(turn[a.clue], turn[b.clue]) }
	for i := range c.clues {
		if turn[i] == len(c.clues) && (c.finish == none || c.completed(t)) {
			s.moves[i] = avoid
		}
	}
	return s
}

func sameSolves(a, b *team) bool {
	return slices.Equal(slices.Sorted(slices.Values(a.solved)), slices.Sorted(slices.Values(b.solved)))
}

// laterStarts returns starts that a team can have after the first, and that are worth trying.
func (c *course) laterStarts(fast *team) (starts []fsm.Time) {
	if n := len(c.starts); n > 1 {
		starts = slices.Compact([]fsm.Time{c.starts[n-1], c.starts[1]})
	}
	if wait := min(30*minute, (c.ends-fast.now)/2); c.freeStart && wait > 0 {
		starts = append(starts, fast.start+wait)
	}
	return starts
}

// checkLateStart compares a team that starts first with a faster one that starts later.
func (c *course) checkLateStart(fast *team) {
	// Times are rounded to the precision, so the slower team must lose more than that over all its clues.
	slower := c.repeat(fast)
	precision := micros(c.rules.TimePrecision)
	slower.work += max(second, precision/fsm.Time(max(len(fast.solved), 1))+1)

	for _, start := range c.laterStarts(fast) {
		faster := c.repeat(fast)
		faster.start = start
		early, late := c.compete(slower, faster)
		lead := (early.now - early.start) - (late.now - late.start)
		lateIsFaster := lead > 0 && lead >= precision
		if !lateIsFaster || !sameSolves(early, late) || !early.beats(late) {
			continue
		}

		const loses = "a team that starts later ranks below one that is slower at the same clues"
		bonuses := c.cluesWith(func(c *clue) bool { return len(c.FirstSolves) > 0 })
		switch {
		case c.decides(rules.ByPoints, early, late) && bonuses != nil:
			c.report(c.clues[bonuses[0]].finding(LateStartLoses, "first_solves",
				"The bonus for solving %s first goes to the teams that start early, so %s", loses),
				"Remove the bonuses for first solves, or start all teams together.")
		case c.decides(rules.ByFinish, early, late):
			text := message.New("The ranking compares the time of day, so %s", loses)
			c.report(newFinding(LateStartLoses, "", "ranking", text),
				"Rank by elapsed time instead of finish time, or start all teams together.")
		}
		return
	}
}

// decides reports whether a criterion is the first in which two teams differ.
func (c *course) decides(by rules.Criterion, a, b *team) bool {
	i := 1 + slices.Index(c.rules.Ranking, by) // the criteria follow the first element of a rank
	x := a.standing.Rank
	y := b.standing.Rank
	return i > 0 && slices.Equal(x[:i], y[:i]) && x[i] != y[i]
}

// checkNotFinishing compares a team that finishes, in time or late, with one that goes home instead.
func (c *course) checkNotFinishing(fast *team) {
	first := c.rules.Ranking[0]
	if c.finish == none || first == rules.ByFinish || first == rules.ByElapsed { // those without a finish come last
		return
	}

	s := c.repeat(fast)
	clock := &c.rules.Clock
	if clock.LatePer != 0 && s.limit == 0 && len(c.teams) == 0 {
		s.limit = 60 * minute // the penalty implies that teams will have limits of their own
	}

	// Try a finish as soon as possible and, with a late penalty, a late one and one beyond the maximum lateness.
	times := []fsm.Time{0}
	if due := s.start + s.limit; clock.LatePer != 0 && s.limit != 0 && due < c.ends-second {
		times = append(times, min(due+max(20*minute, s.limit/2, micros(clock.LatePer)), c.ends-second))
		if over := due + micros(clock.LateMax+c.rules.TimePrecision) + second; clock.LateMax != 0 && over < c.ends {
			times = append(times, over)
		}
	}

	for _, s.finishAt = range times {
		finisher, quitter := c.compete(s, s.with(quit, c.finish))
		if !c.completed(finisher) || !quitter.beats(finisher) {
			continue
		}
		text := "A team that leaves out the finish, %s, ranks above one that plays the same way and finishes"
		if s.finishAt != 0 {
			text = "A late team that leaves out the finish, %s, avoids the penalty and ranks above one that finishes"
		}
		f := c.clues[c.finish].finding(ShortcutWins, "", text)
		f.Path = "place_requires"
		c.report(f, "Require the finish for a place.")
		return
	}
}

// checkLeavingOut compares a team with one that goes to the finish as soon as that opens or, without a finish,
// stops after one clue. A ranking by finish is not checked: in a puzzle hunt, an early final answer is the aim.
func (c *course) checkLeavingOut(fast *team) {
	if first := c.rules.Ranking[0]; first != rules.ByElapsed && first != rules.BySolveTime &&
		first != rules.ByReleaseTime {
		return
	}

	spare := slices.DeleteFunc(slices.Clone(fast.solved), func(i int) bool {
		if c.finish == none {
			return i == fast.solved[0]
		}
		return i == c.finish || fast.clues[i].solvedAt <= fast.clues[c.finish].opens
	})
	if len(spare) == 0 {
		return
	}

	s := c.repeat(fast)
	thorough, direct := c.compete(s, s.with(avoid, spare...))

	// If a clue on the direct way is not needed either, the spare ones may be alternatives that the hunt offers.
	optional := func(i int) bool { return c.finish != none && c.completed(c.playAlone(c.instant().with(avoid, i))) }
	if direct.beats(thorough) && !slices.ContainsFunc(direct.solved, optional) {
		f := c.clues[spare[0]].finding(ShortcutWins, "",
			"A team that leaves out clues such as %s needs less time and ranks above one that solves them")
		f.Path = "ranking"
		c.report(f, "Put points or solves first in the ranking, or require a finish that opens only after all clues.")
	}
}

// checkRejectedPhotos compares a team with one whose photos are never accepted, although its route went on.
func (c *course) checkRejectedPhotos(fast *team) {
	photos := c.cluesWith(func(c *clue) bool {
		return slices.ContainsFunc(c.tasks, func(t task) bool { return t.judging == reviewed })
	})
	if c.finish == none || photos == nil {
		return
	}

	careless := c.repeat(fast).with(unjudged, photos...)
	careless.work /= 2
	honest, rejected := c.compete(c.repeat(fast), careless)
	passed := slices.IndexFunc(photos, func(i int) bool {
		return rejected.clues[i].blocked && !rejected.clues[i].skipped
	})
	if passed < 0 || !c.completed(rejected) || !rejected.beats(honest) {
		return
	}

	// A team that can finish without the clue gains nothing by the photo.
	if c.completed(c.playAlone(c.instant().with(avoid, photos[passed]))) {
		return
	}

	f := c.clues[photos[passed]].finding(ShortcutWins, "",
		"A team that sends any photo for %s can go on at once, and keeps its rank if you reject the photo")
	f.Path = "ranking"
	c.report(f, "Put points or solves first in the ranking, and give the photo points.")
}

// checkWaiting compares a team with one that waits: for free hints, for another team's solves, or with its start.
func (c *course) checkWaiting(fast *team) {
	s := c.repeat(fast)
	wins := func(waiting strategy) bool {
		prompt, waiter := c.compete(s, waiting)
		return sameSolves(prompt, waiter) && waiter.beats(prompt)
	}

	if starts := c.laterStarts(fast); c.freeStart && c.usesDate && starts != nil {
		waiting := s
		waiting.start = starts[len(starts)-1]
		text := message.Plain("A clue opens at a time of day, so a team that waits before it presses Start " +
			"needs less time and ranks above one that starts at once")
		if wins(waiting) {
			c.report(newFinding(ShortcutWins, "", "clock.start", text),
				"Open the clue some time after each team's start instead, or start all teams together.")
		}
	}

	// One play covers the other two: the team waits for free hints, and is a little slower, so that it solves second.
	rising := c.cluesWith(func(c *clue) bool { return len(c.FirstSolves) > 1 && c.FirstSolves[1] > c.FirstSolves[0] })
	if rising == nil && c.cluesWith(func(c *clue) bool { return len(c.Hints) > 0 }) == nil {
		return
	}
	waiting := s.with(awaitHints, fast.solved...)
	waiting.work += second
	if !wins(waiting) {
		return
	}

	if rising != nil {
		c.report(c.clues[rising[0]].finding(ShortcutWins, "first_solves",
			"A team that waits until another has solved %s gets a larger bonus and ranks above it"),
			"List the bonuses from the largest to the smallest.")
	} else {
		text := message.Plain("A team that waits for free hints ranks above one that solves the same clues at once")
		c.report(newFinding(ShortcutWins, "", "ranking", text), "Rank by a time, such as the elapsed time.")
	}
}

// maxSingleSkips limits the clues that are tried one at a time. They are those that cost a team the least.
const maxSingleSkips = 8

// checkSkips compares a team with one that skips a clue, or all that it can. A slow team that runs out of time is
// not compared, because letting it get further is the purpose of a skip.
func (c *course) checkSkips(fast, slow *team) {
	all := c.cluesWith(func(c *clue) bool { return c.Skip != nil })
	if len(all) == 0 {
		return
	}

	plays := []*team{fast}
	if c.completed(slow) && slow.now < slow.due {
		plays = append(plays, slow)
	}
	wins := func(clues ...int) bool {
		return slices.ContainsFunc(plays, func(t *team) bool {
			s := c.repeat(t)
			played := slices.DeleteFunc(slices.Clone(clues), func(i int) bool { return s.moves[i] == avoid })
			if c.skipsMustLose(t, played) {
				return false
			}
			solver, skipper := c.compete(s, s.with(skip, played...))
			return skipper.beats(solver)
		})
	}

	advice := "Make the skip cost more points or add more time, or remove it."
	if first := c.rules.Ranking[0]; first == rules.ByElapsed || first == rules.BySolveTime {
		advice = "Give the skip a time penalty that is longer than solving the clue takes, or put points first in " +
			"the ranking."
	} else if first != rules.ByPoints {
		advice = "Put points or solves first in the ranking, or remove the skip."
	}

	const text = "A team that skips %s ranks above one that plays the same way and solves everything"
	slices.SortStableFunc(all, func(a, b int) int { return compareSkips(c.clues[a], c.clues[b]) })
	found := false
	foundInherited := false // the hunt's skip is one setting, so one example is enough
	for _, i := range all[:min(len(all), maxSingleSkips)] {
		inherits := c.clues[i].inheritsSkip()
		if (!inherits || !foundInherited) && wins(i) {
			found = true
			foundInherited = foundInherited || inherits
			if !c.report(c.clues[i].finding(ShortcutWins, "skip", text), advice) {
				return
			}
		}
	}
	if !found && len(all) > 1 && wins(all...) {
		first := c.clues[all[0]]
		clues := message.New("%s and every other clue that it can", first.quotedTitle())
		c.report(first.findingOf(ShortcutWins, "skip", message.New(text, clues)), advice)
	}
}

// skipsMustLose reports whether a team that repeats a play with skips is certain to rank below it, which spares a
// large hunt dozens of plays. That is so if the skips cost what ranks first, and the time that they save earns
// nothing: no further clue, no smaller late penalty, no bonus, and no points that would have fallen.
func (c *course) skipsMustLose(t *team, skipped []int) bool {
	hasBonuses := slices.ContainsFunc(c.clues, func(c *clue) bool { return len(c.FirstSolves) > 0 })
	if hasBonuses || c.rules.HasTimeDecay() || (c.finish != none && !c.completed(t)) || t.now >= t.due {
		return false
	}

	first := c.rules.Ranking[0]
	return slices.ContainsFunc(skipped, func(i int) bool {
		lowestValue := c.clues[i].LowestValue()
		losesPoints := first == rules.ByPoints && lowestValue+c.clues[i].Skip.Cost > 0
		return first == rules.BySolves || losesPoints
	})
}

func compareSkips(a, b *clue) int {
	return cmp.Or(cmp.Compare(a.Skip.Penalty, b.Skip.Penalty), cmp.Compare(a.Points+a.Skip.Cost, b.Points+b.Skip.Cost))
}
