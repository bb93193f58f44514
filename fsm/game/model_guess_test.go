package game

import (
	"maps"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of parts, photos and codes without a clue.

// modelGuess is a submission that was accepted or queued for review.
type modelGuess struct {
	view.Guess
	clue      fsm.ClueID
	part      uint32
	pending   bool
	revokedBy *modelAdjustment
	seq       uint32     // in the timeline
	solve     modelSolve // if it were the one that solves the clue
}

// guessesOf returns the guesses that no adjustment in effect has revoked.
func (t *modelTeam) guessesOf(clue fsm.ClueID) []*modelGuess {
	return slices.DeleteFunc(slices.Clone(t.guesses), func(g *modelGuess) bool {
		return g.clue != clue || (g.revokedBy != nil && !g.revokedBy.Undone)
	})
}

func (t *modelTeam) foundParts(rule *rules.Clue) (parts []uint32) {
	for _, g := range t.guessesOf(rule.ID) {
		if slices.Contains(rule.Parts.IDs, g.part) && !slices.Contains(parts, g.part) {
			parts = append(parts, g.part)
		}
	}
	return parts
}

// guessesShown is guessesOf without the guesses of a void solve.
func (t *modelTeam) guessesShown(clue fsm.ClueID) []*modelGuess {
	if t.isVoid(t.solved[clue]) {
		return nil
	}
	return t.guessesOf(clue)
}

func (t *modelTeam) partsShown(rule *rules.Clue) uint32 {
	return uint32(min(len(t.foundParts(rule)), len(t.guessesShown(rule.ID))))
}

// accept returns the verdict of a matching guess for an unsolved clue.
func (t *modelTeam) accept(c *Submit, rule *rules.Clue) (verdict view.Verdict, reply string) {
	reopened := t.isVoid(t.solved[rule.ID])
	if reopened && c.Match != Pending && rule.Parts.Needed > 0 && !slices.Contains(rule.Parts.IDs, c.Part) {
		return view.VerdictDuplicate, c.Reply
	}
	if reopened {
		replaced := t.guessesOf(rule.ID)
		t.guesses = slices.DeleteFunc(t.guesses, func(g *modelGuess) bool { return slices.Contains(replaced, g) })
		delete(t.solved, rule.ID)
		delete(t.firstPhoto, rule.ID)
	}
	for i, s := range t.subs {
		if !reopened && c.Media != "" && s.Clue == rule.ID && t.sent[i].Digest == c.Digest &&
			slices.Contains([]view.Verdict{view.VerdictCorrect, view.VerdictPartial, view.VerdictPending}, s.Verdict) {
			return view.VerdictDuplicate, ""
		}
	}
	g := &modelGuess{
		Guess: view.Guess{Answer: c.Answer, Position: c.Position, Media: c.Media, Player: c.Player}, clue: rule.ID,
		pending: c.Match == Pending,
		seq:     uint32(len(t.timeline) + 1),
	}
	if g.pending {
		t.guesses = append(t.guesses, g)
		return view.VerdictPending, ""
	}
	found := t.foundParts(rule)
	if slices.Contains(rule.Parts.IDs, c.Part) {
		g.part = c.Part
	}
	isNew := g.part != 0 && !slices.Contains(found, g.part)
	if isNew {
		found = append(found, g.part)
	}
	verdict = view.VerdictCorrect
	if len(found) < int(rule.Parts.Needed) {
		verdict = view.VerdictPartial
		if !isNew {
			return view.VerdictDuplicate, c.Reply
		}
	}
	t.guesses = append(t.guesses, g)
	return verdict, c.Reply
}

func (t *modelTeam) viewGuesses(c *view.UnlockedClue, rule *rules.Clue) {
	c.Found, c.Needed = t.partsShown(rule), rule.Parts.Needed
	solve := t.solve(rule.ID)
	var photo *modelGuess
	shown := map[uint32]bool{}
	for _, g := range t.guessesShown(rule.ID) {
		if g.pending {
			photo = g
		} else if (solve != nil || slices.Contains(rule.Parts.IDs, g.part)) && !shown[g.part] {
			c.Accepted, shown[g.part] = append(c.Accepted, g.Guess), true
		}
	}
	c.Pending = photo != nil && solve == nil
	c.Unjudged = solve != nil && solve.by == 0 && slices.ContainsFunc(t.items, func(it *modelItem) bool {
		return it.Key.Kind == view.KindPhoto && it.Clue == rule.ID && it.State == view.ItemOpen && t.counts(it)
	})
	if photo != nil && solve != nil && solve.by != 0 {
		c.Accepted = append(c.Accepted, photo.Guess)
	}
}

// clueOf returns the index of the submission's clue, or -1.
func (h *modelHunt) clueOf(t *modelTeam, c *Submit) int {
	for i, rule := range h.rules.Clues {
		if rule.ID == c.Clue || (c.Clue == "" && rule.ID == c.Target && h.open(t, i)) {
			return i
		}
	}
	return -1
}

// aimed returns a code without a clue as if it had only the target that it selects.
func (h *modelHunt) aimed(t *modelTeam, c *Submit, at fsm.Time) *Submit {
	if c.Clue != "" {
		return c
	}
	var advancing, revisiting, unlocked []*Submit
	for _, target := range slices.Concat([]Target{{c.Target, c.Match, c.Reply, c.Part}}, c.Others) {
		one := *c
		one.Target = target.Clue
		one.Match = target.Match
		one.Reply = target.Reply
		one.Part = target.Part
		i := h.clueOf(t, &one)
		if i < 0 {
			continue
		}
		unlocked = append(unlocked, &one)
		found := slices.ContainsFunc(t.guessesShown(one.Target), func(g *modelGuess) bool {
			return one.Part != 0 && g.part == one.Part
		})
		switch {
		case !t.playable(one.Target) || !h.meets(h.rules.Clues[i].ClosesAt, h.claim(t, &one, at), at):
		case !found && t.away(&h.rules.Clues[i]) == (one.Match == Arrived):
			advancing = append(advancing, &one)
		case one.Match == Arrived:
			revisiting = append(revisiting, &one)
		}
	}
	return slices.Concat(advancing, revisiting, unlocked, []*Submit{c})[0]
}

// withoutLaterVisits returns a scan of a station that the team has visited, without the clues that it got well after
// the scan even if all claims are true.
func (h *modelHunt) withoutLaterVisits(t *modelTeam, c *Submit) *Submit {
	indexOf := func(target Target) int {
		return slices.IndexFunc(h.rules.Clues, func(r rules.Clue) bool { return r.ID == target.Clue })
	}
	isVisited := func(target Target) bool {
		solve := t.solved[target.Clue]
		return indexOf(target) >= 0 && ((solve != nil && !t.isVoid(solve)) || t.arrivals[target.Clue] != 0)
	}
	if c.Clue != "" || c.ClaimedAt <= 0 || !slices.ContainsFunc(c.Targets(), isVisited) {
		return c
	}

	claimed := *t
	claimed.unlocks = modelUnlocks{}
	claimed.solved, claimed.skips = maps.Clone(t.solved), maps.Clone(t.skips)
	claimed.firstPhoto = maps.Clone(t.firstPhoto)
	for _, s := range t.subs {
		if s.ClaimedAt <= 0 || s.ClaimedAt >= s.At {
			continue
		}
		at := max(s.ClaimedAt, h.start(t))
		if solve := claimed.solved[s.Clue]; solve != nil {
			claimed.solved[s.Clue] = new(*solve)
			claimed.solved[s.Clue].At = min(solve.At, at)
		}
		if skip := claimed.skips[s.Clue]; skip != nil {
			claimed.skips[s.Clue] = &modelSkip{min(skip.at, at)}
		}
		claimed.firstPhoto[s.Clue] = min(claimed.firstPhoto[s.Clue], at)
	}

	scanned := max(c.ClaimedAt+fsm.Time(clockTolerance.Microseconds()), t.Created, h.opened, h.start(t))
	kept := slices.DeleteFunc(c.Targets(), func(target Target) bool {
		i := indexOf(target)
		return i >= 0 && !isVisited(target) && h.open(t, i) &&
			min(h.unlockedAt(t, i), h.unlockedAt(&claimed, i)) > scanned
	})
	scan := *c
	scan.setFirstTarget(kept[0])
	scan.Others = kept[1:]
	return &scan
}

// codeRule is a clue without an id, whose strikes are the team's unknown codes.
func (h *modelHunt) codeRule() *rules.Clue { return &rules.Clue{Cooldown: h.rules.CodeCooldown} }

func (h *modelHunt) newSubmission(t *modelTeam, c *Submit, at fsm.Time) view.Submission {
	return view.Submission{
		Number: uint32(len(t.subs) + 1), Key: c.Key, At: at, Version: h.version,
		Answer: c.Answer, Position: c.Position, Media: c.Media, Player: c.Player,
		Ranked:    t.Kind != view.Test && h.meets(h.rules.EndsAt, h.claim(t, c, at), at),
		ClaimedAt: c.ClaimedAt, InGrace: h.claim(t, c, at) != 0,
	}
}

func (h *modelHunt) unknownCode(t *modelTeam, c *Submit, at fsm.Time) outcome {
	if c.Target == "" && c.Match == Malformed {
		return rejected(fsm.Invalid)
	}
	s := h.newSubmission(t, c, at)
	s.Position = view.Position{}
	t.claims = append(t.claims, h.claim(t, c, at))
	t.afterFinish = append(t.afterFinish, h.afterFinish(t, c, at))
	isNew := true
	for i, earlier := range t.subs {
		isNew = isNew && (earlier.Clue != "" || t.sent[i].Digest != c.Digest)
	}
	if isNew && h.rules.CodeCooldown.After > 0 && !exempt(c) {
		t.strikes = append(t.strikes, modelStrike{at: at})
		s.NextAttemptAt = t.nextAttempt(h.codeRule(), nil)
	}
	t.record(view.Entry{
		At: at, Type: "submission", Detail: "incorrect", Text: c.Answer, Player: c.Player, Media: c.Media,
		ClaimedAt: s.ClaimedAt, InGrace: s.InGrace, AfterFinish: t.afterFinish[s.Number-1],
	})
	s.Score, s.Solves = h.score(t), t.solves()
	t.subs, t.sent = append(t.subs, s), append(t.sent, c)
	return outcome{Submission: &s}
}

// vary turns a text answer into another form of guess, now and then.
func (g *generator) vary(c *Submit) {
	c.Part = uint32(g.pick(4))
	switch g.pick(12) {
	case 0, 1:
		c.Target, c.Clue = c.Clue, ""
		if g.one(3) {
			c.Target, c.Match = "", [...]Match{Wrong, Wrong, Malformed}[g.pick(3)]
			return
		}
		for range g.pick(4) {
			match := [...]Match{Correct, Correct, Wrong, NotThere, Arrived, Arrived}[g.pick(6)]
			c.Others = append(c.Others, Target{Clue: g.clue(), Match: match, Reply: "next", Part: uint32(g.pick(4))})
		}
	case 6:
		c.Answer = ""
		c.Position = view.Position{Valid: true}
		c.Match = [...]Match{Arrived, Arrived, PoorFix, NotThere, MaybeThere, OnTheWay}[g.pick(6)]
	case 7, 8, 9:
		if c.Match == Wrong {
			c.Match = [...]Match{Typo, Typo, FreeTypo}[g.pick(3)]
		}
	case 2, 4:
		c.Media, c.Answer, c.Digest = "photo-"+c.Answer, "", uint64(100+c.Answer[0])
		c.Match = [...]Match{Correct, Pending, Pending}[g.pick(3)]
	case 3, 5:
		c.Position = view.Position{Valid: true, Lat: int64(g.pick(2)), Lon: -view.Degree, Accuracy: 5000}
		c.Distance = uint64(g.pick(3))
		matches := [...]Match{
			c.Match, c.Match, Malformed, PoorFix, NotThere, NotThere, MaybeThere, MaybeThere, OnTheWay,
		}
		c.Match = matches[g.pick(len(matches))]
	}
}

func (g *generator) parts() (r rules.Parts) {
	if g.one(2) {
		for _, id := range g.shuffled(4)[:2+g.pick(2)] {
			r.IDs = append(r.IDs, uint32(id+1))
		}
		r.Needed = uint32(2 + g.pick(len(r.IDs)-1))
	}
	return r
}
