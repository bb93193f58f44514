package game

import (
	"maps"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// The model of rejudging. It assigns a part to each guess that counts, and then plays the
// guesses again in order.

type modelRejudges struct {
	rejudges  map[string]*view.ClueChange // by key
	practiced map[uint32]bool             // the timeline's positions at which the team was a test team
}

func newModelRejudges() modelRejudges {
	return modelRejudges{map[string]*view.ClueChange{}, map[uint32]bool{}}
}

// rejudge returns a command whose scan is almost always outdated; see modelTeam.scan.
func (g *generator) rejudge(e partition.Envelope, version uint64) *Rejudge {
	e.Version = version
	return &Rejudge{Envelope: e, Clue: g.clue(), Mark: view.Mark{Seq: 1, At: g.now}, Revoke: g.one(2)}
}

// submissionAt returns the index in t.subs of the submission at a position of the timeline.
func (t *modelTeam) submissionAt(seq uint32) int {
	return len(slices.DeleteFunc(slices.Clone(t.timeline[:seq]), func(e view.Entry) bool {
		return e.Type != "submission"
	})) - 1
}

// counting returns the part of each guess that counts for a clue, by position.
func (h *modelHunt) counting(t *modelTeam, c *Rejudge, clue int) map[uint32]uint32 {
	rule, parts := &h.rules.Clues[clue], map[uint32]uint32{}
	had := slices.DeleteFunc(t.guessesOf(c.Clue), func(g *modelGuess) bool { return g.pending })
	for _, g := range had {
		s := t.solved[c.Clue]
		solves := s != nil && s.by == 0 && (s.At == t.timeline[g.seq-1].At || (g.Media != "" && g.part == 0))
		if !slices.Contains(c.Wrong, g.seq) && !t.isSuspended(c.Clue, g.seq) && (solves || rule.Parts.Needed > 0) {
			parts[g.seq] = g.part
		}
	}
	for _, g := range c.Right {
		s := t.subs[t.submissionAt(g.Seq)]
		unsolvedLater := slices.ContainsFunc(t.timeline[g.Seq:], func(e view.Entry) bool {
			return e.Type == "adjustment" && e.Detail == "unsolve" && e.Clue == c.Clue &&
				!t.adjustments[e.Adjustment-1].Undone
		})
		void := t.isVoid(&modelSolve{At: s.At, practice: t.practiced[g.Seq]})
		possible := !unsolvedLater && !void && h.meets(rule.ClosesAt, t.claims[s.Number-1], s.At)
		if possible || slices.ContainsFunc(had, func(a *modelGuess) bool { return a.seq == g.Seq }) {
			parts[g.Seq] = g.Part
		}
	}
	return parts
}

// playAgain returns the guesses that would have been accepted, and the solve that they lead to.
func (t *modelTeam) playAgain(rule *rules.Clue, parts map[uint32]uint32) (guesses []*modelGuess, solve *modelSolve) {
	missing := slices.Clone(rule.Parts.IDs)
	for _, seq := range slices.Sorted(maps.Keys(parts)) {
		part, i := parts[seq], t.submissionAt(seq)
		judgedAsWhole := t.subs[i].Media != "" && part == 0 && t.solved[rule.ID] != nil
		whole := rule.Parts.Needed == 0 || judgedAsWhole
		if !whole && !slices.Contains(missing, part) {
			continue
		}
		missing = slices.DeleteFunc(missing, func(id uint32) bool { return id == part })
		s := t.subs[i]
		solve = &modelSolve{
			At: s.At, practice: t.practiced[seq], claimed: t.claims[i], afterFinish: t.afterFinish[i],
		}
		guesses = append(guesses, &modelGuess{
			Guess: view.Guess{Answer: s.Answer, Position: s.Position, Media: s.Media, Player: s.Player}, clue: rule.ID,
			part: part, seq: seq, solve: *solve,
		})
		if whole || len(guesses) == int(rule.Parts.Needed) {
			return guesses, solve
		}
	}
	return guesses, nil
}

// grant returns the solve that staff granted and have not revoked since, or nil.
func (t *modelTeam) grant(clue fsm.ClueID) *modelSolve {
	grants, revocations := t.inEffect(view.AdjustSolve, clue), t.inEffect(view.AdjustUnsolve, clue)
	if len(grants) == 0 || (len(revocations) > 0 && revocations[len(revocations)-1].ID > grants[len(grants)-1].ID) {
		return nil
	}
	return new(grants[len(grants)-1].granted)
}

func (t *modelTeam) completion(rule *rules.Clue) view.Completion {
	if t.solved[rule.ID] != nil {
		return view.CompletionSolved
	}
	return view.Completion(min(len(t.foundParts(rule)), 1))
}

func (h *modelHunt) rejudge(now fsm.Time, c *Rejudge) outcome {
	t := h.teams[c.Team]
	if t != nil && t.rejudges[c.Key] != nil {
		if t.rejudges[c.Key].Clue != c.Clue {
			return rejected(fsm.KeyReused)
		}
		again := *t.rejudges[c.Key]
		again.Name = t.Name
		return outcome{Change: &again}
	}
	i := slices.IndexFunc(h.rules.Clues, func(rule rules.Clue) bool { return rule.ID == c.Clue })
	switch {
	case c.Version != 0 && c.Version != h.version:
		return rejected(fsm.Stale)
	case t != nil && c.Version == 0:
		return rejected(fsm.Invalid)
	case t == nil || i < 0:
		return rejected(fsm.NotFound)
	case t.timeline[c.Mark.Seq-1].At != c.Mark.At:
		return rejected(fsm.PreconditionFailed)
	}
	rule, old := &h.rules.Clues[i], t.recordedSolve(c.Clue)
	guesses, solve := t.playAgain(rule, h.counting(t, c, i))
	if grant := t.grant(c.Clue); grant != nil && !t.isVoid(grant) && (solve == nil || grant.At < solve.At) {
		solve = grant
	}
	if revoked := t.solved[c.Clue]; revoked != nil && solve == nil { // the parts that count without that solve
		delete(t.solved, c.Clue)
		guesses, _ = t.playAgain(rule, h.counting(t, c, i))
		t.solved[c.Clue] = revoked
	}
	var parts []uint32
	for _, g := range guesses {
		parts = append(parts, g.part)
	}
	switch protected := old != nil && (old.by != 0 || !c.Revoke); {
	case old != nil && solve != nil && old.At == solve.At,
		protected && (solve == nil || solve.At > old.At),
		protected && solve.by == 0 && old.Ranked && !t.valuedSolve(c.Clue, *solve, h.current()).Ranked,
		old == nil && solve == nil &&
			slices.Equal(slices.Sorted(slices.Values(parts)), slices.Sorted(slices.Values(t.foundParts(rule)))):
		return outcome{Change: &view.ClueChange{}}
	case c.Revoke && slices.ContainsFunc(t.timeline[c.Mark.Seq:], func(e view.Entry) bool {
		return e.Clue == c.Clue && (e.Detail == "already_solved" || e.Detail == "duplicate")
	}):
		return rejected(fsm.PreconditionFailed)
	}
	return t.recordRejudge(now, c.Key, rule, guesses, solve)
}

func (t *modelTeam) recordRejudge(
	now fsm.Time, key string, rule *rules.Clue, guesses []*modelGuess, solve *modelSolve,
) outcome {
	change := &view.ClueChange{Changed: true, Team: t.ID, Name: t.Name, Clue: rule.ID, Before: t.completion(rule)}
	before := t.score()
	replaced := t.guessesOf(rule.ID)
	t.guesses = slices.DeleteFunc(t.guesses, func(g *modelGuess) bool {
		return !g.pending && g.Media == "" && slices.Contains(replaced, g)
	})
	t.guesses = append(t.guesses,
		slices.DeleteFunc(slices.Clone(guesses), func(g *modelGuess) bool { return g.Media != "" })...)
	slices.SortStableFunc(t.guesses, func(a, b *modelGuess) int { return int(a.seq) - int(b.seq) })
	entry := view.Entry{At: now, Type: "rejudged", Clue: rule.ID, Before: change.Before.String()}
	if n := len(guesses); n > 0 && (solve == nil || solve.by == 0) {
		entry.Text, entry.GuessedAt = guesses[n-1].Answer, t.timeline[guesses[n-1].seq-1].At
	}
	change.Answer, change.At = entry.Text, entry.GuessedAt
	delete(t.solved, rule.ID)
	t.charges = slices.DeleteFunc(t.charges, func(c modelCharge) bool {
		return c.clue == rule.ID && slices.ContainsFunc(guesses, func(g *modelGuess) bool { return g.seq == c.seq })
	})
	if solve != nil {
		t.solved[rule.ID], change.At = solve, solve.At
	}
	change.After = t.completion(rule)
	entry.Detail = change.After.String()
	t.record(entry)
	change.Points, t.correctedAt, t.rejudges[key] = t.score()-before, now, change
	return outcome{Change: change}
}
