package organize

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// MaxWrongAnswers is the number of groups that a count returns.
	MaxWrongAnswers = 1_000

	// MaxSpellings is the number of spellings that a count returns: all that 500 teams can send to 20 questions.
	MaxSpellings = 10_000

	// A count holds at most maxGroupBytes, at groupOverhead plus its answer per group.
	maxGroupBytes = 16 << 20
	groupOverhead = 128
)

// WrongAnswer is a group of wrong guesses that their clue treats as duplicates.
type WrongAnswer struct {
	Clue         fsm.ClueID
	Answer       string // a guess of the group; see wrongCounter.add
	Teams, Count int
	Uncounted    int  // those of Teams that do not count for statistics, such as test teams
	NearMiss     bool // a guess of the group is wrong only because of a typo or extra words

	// These are set only in WrongAnswers.Spellings.
	Credited      int // those of Teams, apart from Uncounted, for which the answer counts
	IsKey, Marked bool
	MatchCase     bool // its mark must be limited to these capital letters
}

// WrongAnswers are the most common wrong answers, by the number of teams.
type WrongAnswers struct {
	List        []WrongAnswer
	Approximate bool // rare groups were dropped while counting, so the counts are lower bounds

	// Spellings are the right and wrong answers to the clues with a key, with a group for each answer that can have
	// its own mark. Only CountAnswers finds them.
	Spellings     []WrongAnswer
	MoreSpellings bool // rare spellings were left out
}

// CountWrongAnswers counts the typed guesses that were not accepted and that the source's version
// neither accepts nor nudges. It reads all guesses of the hunt; see countCache. clue may be empty.
func (s source) CountWrongAnswers(ctx context.Context, clue fsm.ClueID) (*WrongAnswers, error) {
	return s.countAnswers(ctx, view.ScanGuesses{Purpose: view.ScanWrong, Clue: clue})
}

// CountAnswers is CountWrongAnswers with the spellings, for which it also matches the accepted guesses.
func (s source) CountAnswers(ctx context.Context, clue fsm.ClueID) (*WrongAnswers, error) {
	return s.countAnswers(ctx, view.ScanGuesses{Purpose: view.ScanWrong, Clue: clue, Accepted: true})
}

func (s source) countAnswers(ctx context.Context, scan view.ScanGuesses) (*WrongAnswers, error) {
	c := wrongCounter{groups: map[groupKey]*wrongGroup{}, limit: maxGroupBytes}
	spellings := wrongCounter{groups: map[groupKey]*wrongGroup{}, limit: maxGroupBytes}
	judge := newAnswerJudge(s.Matcher, scan.Accepted)
	hasCounted := map[fsm.ClueID]bool{} // an earlier guess of the current team counts for the clue
	mu := admission.NewMutex()

	// After a split, scanBatch calls a function again only if a query of that function has failed. This one makes no
	// query, so it counts no team twice.
	count := func(_ engine.ReadFunc, teams []view.TeamGuesses) (none struct{}, _ error) {
		if !mu.LockPrivate(ctx) {
			return none, ctx.Err()
		}
		defer mu.Unlock()
		for _, t := range teams {
			c.team++
			c.uncounted = t.Uncounted
			spellings.team, spellings.uncounted = c.team, c.uncounted
			clear(hasCounted)

			for _, g := range t.Guesses {
				r, err := judge.judge(ctx, t.Team, g.Clue, g.Answer)
				if err != nil {
					return none, err
				}
				accepted := g.AcceptedFor != nil
				if r.wrong && !accepted {
					group := c.add(groupKey{g.Clue, r.digest}, g.Answer, 0)
					group.NearMiss = group.NearMiss || r.nearMiss
				}
				if !scan.Accepted {
					continue
				}

				// The journal says whether an answer counts, because the key may have changed without a rejudge. But a
				// right answer is not at fault if a rejudge has moved the solve to an earlier guess.
				if r.hasKey {
					group := spellings.add(groupKey{g.Clue, r.spelling}, g.Answer, r.oddLetters)
					group.IsKey, group.Marked, group.NearMiss = r.isKey, r.marked, r.nearMiss
					group.MatchCase = r.matchCase
					counts := accepted || (r.correct && hasCounted[g.Clue])
					if counts && !t.Uncounted && group.lastCredited != c.team {
						group.Credited++
						group.lastCredited = c.team
					}
				}
				if accepted {
					hasCounted[g.Clue] = true
				}
			}
		}
		return none, nil
	}

	for after := fsm.TeamID(""); ; {
		b, err := s.nextBatch(ctx, after)
		if err == nil {
			_, err = scanBatch(ctx, s, b, scan, count)
		}
		if err != nil {
			return nil, err
		}
		after = b.until
		if after == "" {
			out := c.top(MaxWrongAnswers)
			out.Spellings = spellings.top(MaxSpellings).List
			out.MoreSpellings = spellings.dropped || len(spellings.groups) > MaxSpellings
			return out, nil
		}
	}
}

type groupKey struct {
	clue   fsm.ClueID
	digest uint64
}

type wrongGroup struct {
	WrongAnswer
	lastTeam     int // the last wrongCounter.team that was counted in Teams
	lastCredited int // and in Credited
	oddLetters   int // of Answer
}

// wrongCounter finds frequent items in bounded memory. Like Lossy Counting (Manku and Motwani, 2002),
// it drops the rarest groups when it is full, so a group is lost only while it is rare.
type wrongCounter struct {
	groups      map[groupKey]*wrongGroup
	size, limit int  // bytes
	team        int  // numbers the current team, from 1; each team's guesses are added together
	uncounted   bool // of the current team
	dropped     bool
}

// add counts a guess, and returns its group. It copies what it retains, because the strings are parts of a large
// response. The group shows the guess with the fewest odd letters (see answer.Comparison), then the shortest guess, and
// then the last in byte order.
func (c *wrongCounter) add(key groupKey, answer string, oddLetters int) *wrongGroup {
	g := c.groups[key]
	if g == nil {
		if c.size >= c.limit {
			c.prune()
		}
		key.clue = fsm.ClueID(strings.Clone(string(key.clue)))
		g = &wrongGroup{WrongAnswer: WrongAnswer{Clue: key.clue, Answer: strings.Clone(answer)}, oddLetters: oddLetters}
		c.groups[key] = g
		c.size += groupOverhead + len(answer)
	}

	// The group's spelling must not depend on the order in which the partitions are read.
	if cmp.Or(oddLetters-g.oddLetters, len(answer)-len(g.Answer), strings.Compare(g.Answer, answer)) < 0 {
		g.oddLetters = oddLetters
		c.size += len(answer) - len(g.Answer)
		g.Answer = strings.Clone(answer)
	}

	g.Count++
	if g.lastTeam != c.team {
		g.Teams++
		g.lastTeam = c.team
		if c.uncounted {
			g.Uncounted++
		}
	}
	return g
}

// prune drops the groups of the fewest teams until at most half of the limit is used.
func (c *wrongCounter) prune() {
	c.dropped = true
	for rare := 1; c.size > c.limit/2; rare *= 2 {
		for key, g := range c.groups {
			if g.Teams <= rare {
				delete(c.groups, key)
				c.size -= groupOverhead + len(g.Answer)
			}
		}
	}
}

// top returns the n groups with the most teams.
func (c *wrongCounter) top(n int) *WrongAnswers {
	groups := slices.SortedFunc(maps.Values(c.groups), func(a, b *wrongGroup) int {
		if order := cmp.Or(b.Teams-a.Teams, b.Count-a.Count); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(a.Clue, b.Clue), cmp.Compare(a.Answer, b.Answer))
	})

	out := &WrongAnswers{Approximate: c.dropped}
	for _, g := range groups[:min(n, len(groups))] {
		out.List = append(out.List, g.WrongAnswer)
	}
	return out
}
