package organize

import (
	"cmp"
	"context"
	"slices"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Keys implements editor.Rejudger. It authorizes nothing.
type Keys struct{ Engine engine.Engine }

// keyScope limits a rejudge to what follows from an edit of keys. Another clue may have verdicts that disagree with its
// key, because that key was changed after a leak, and those verdicts must stay.
type keyScope struct {
	corrected []fsm.ClueID
	revokes   map[fsm.ClueID]bool // has all edited clues, and is true for the corrected clues

	// These are only for an edit that is not saved yet.
	before *match.Matcher
	rules  []byte // nil if they stay
}

// covers reports whether a guess is judged again. A scan names no clue, so any edit can affect it. k may be nil.
func (k *keyScope) covers(g *view.RecordedGuess) bool {
	if k == nil || g.Clue == "" {
		return true
	}
	_, edited := k.revokes[g.Clue]
	return edited
}

// mayRevoke reports whether a clue can lose solves. k may be nil.
func (k *keyScope) mayRevoke(clue fsm.ClueID) bool { return k == nil || k.revokes[clue] }

func (k Keys) source(h *compiled.Hunt, keys editor.KeyEdit) source {
	scope := &keyScope{corrected: keys.Corrected, revokes: map[fsm.ClueID]bool{}}
	for _, clue := range keys.Extended {
		scope.revokes[clue] = false
	}
	for _, clue := range keys.Corrected {
		scope.revokes[clue] = true
	}
	return source{Engine: k.Engine, Hunt: h.Ref(), Version: h.Version, Matcher: h.Matcher, Keys: scope}
}

// Plan implements editor.Rejudger.
func (k Keys) Plan(
	ctx context.Context, h *compiled.Hunt, next standings.Change, keys editor.KeyEdit,
) (*standings.RejudgePlan, error) {
	s := k.source(h, keys)
	if next.Document != nil {
		s.Matcher = document.NewMatcher(next.Document)
		s.Keys.before, s.Keys.rules = h.Matcher, next.Rules
	}

	all := newRejudgePlan()
	matters := false
	err := s.eachBatch(ctx, func(b batch) error {
		plans, err := s.plan(ctx, RejudgeOptions{DryRun: true, Revoke: true}, b)
		for _, p := range plans {
			addPlan(all, p, cmp.Or(next.Document, h.Document))
			matters = matters || (len(p.changes) > 0 && (next.Document == nil || p.judgedDifferently))
		}
		return err
	})
	if err != nil || !matters {
		return nil, err
	}
	return all, nil
}

// Apply implements editor.Rejudger.
func (k Keys) Apply(
	ctx context.Context, act audit.Act, h *compiled.Hunt, keys editor.KeyEdit,
) (*show.Rejudged, error) {
	s := k.source(h, keys)
	if act.ID != "" {
		act.ID = ulid.Make().String() // the edit has its own record
		s.Act = new(act.Describe("hunt.rejudge", "", "revoke"))
	}

	made := &show.Rejudged{Applied: true, Changes: []show.RejudgeChange{}}
	for step := (&RejudgeStep{Done: len(s.Keys.revokes) == 0}); !step.Done; {
		var err error
		if step, err = s.Rejudge(ctx, RejudgeOptions{Revoke: true}, step.Next); err != nil {
			return nil, err
		}
		made.Add(step.Changes, h.Document.ChoiceTexts)
	}
	return made, nil
}

// judgesDifferently reports whether an unsaved edit gives one of a team's guesses another verdict at a corrected clue.
func (s source) judgesDifferently(t *view.TeamGuesses) bool {
	countsFor := func(m *match.Matcher, g *view.RecordedGuess) (targets []game.Target) {
		outcome := source{Matcher: m}.match(t.Team, g)
		for _, target := range outcome.Targets() {
			if s.Keys.revokes[target.Clue] && (target.Match == game.Correct || target.Match == game.Arrived) {
				targets = append(targets, game.Target{Clue: target.Clue, Match: target.Match, Part: target.Part})
			}
		}
		return targets
	}
	return slices.ContainsFunc(t.Guesses, func(g view.RecordedGuess) bool {
		return s.Keys.covers(&g) && !slices.Equal(countsFor(s.Keys.before, &g), countsFor(s.Matcher, &g))
	})
}

// planRevocation returns the plan of the rejudge o with Revoke, or nil unless o would leave a wrong answer with its
// points.
func (s source) planRevocation(ctx context.Context, o RejudgeOptions) (*standings.RejudgePlan, error) {
	revoking := RejudgeOptions{Clue: o.Clue, DryRun: true, Revoke: true}

	// Usually no accepted guess is wrong. Matching alone shows that, without reconstructing any team's play.
	hasWrong := false
	findWrong := func(_ engine.ReadFunc, teams []view.TeamGuesses) (bool, error) {
		for i := range teams {
			if p, err := s.matchTeam(ctx, &teams[i], revoking, false); err != nil || len(p.wrongAnswers) > 0 {
				return true, err
			}
		}
		return false, nil
	}
	err := s.eachBatch(ctx, func(b batch) error {
		found, err := scanBatch(ctx, s, b, view.ScanGuesses{Clue: o.Clue}, findWrong)
		hasWrong = hasWrong || slices.Contains(found, true)
		return err
	})
	if err != nil || !hasWrong {
		return nil, err
	}

	all := newRejudgePlan()
	keepsWrong := false
	err = s.eachBatch(ctx, func(b batch) error {
		with, err := s.plan(ctx, revoking, b)
		if err != nil {
			return err
		}
		for _, p := range with {
			addPlan(all, p, s.Session.Hunt().Document)
		}
		if keepsWrong {
			return nil
		}
		without, err := s.plan(ctx, o, b)
		keepsWrong = revokesMore(with, without)
		return err
	})
	if err != nil || !keepsWrong {
		return nil, err
	}
	return all, nil
}

// revokesMore reports whether a wrong answer loses something only in the plans with Revoke. It does not if the team had
// sent the right answer earlier, because any rejudge moves the solve there.
func revokesMore(with, without []*teamPlan) bool {
	outcome := func(c view.ClueChange) view.ClueChange {
		return view.ClueChange{Team: c.Team, Clue: c.Clue, After: c.After, At: c.At}
	}
	anyway := map[view.ClueChange]bool{}
	for _, p := range without {
		for _, c := range p.changes {
			anyway[outcome(c)] = true
		}
	}

	return slices.ContainsFunc(with, func(p *teamPlan) bool {
		return slices.ContainsFunc(p.changes, func(c view.ClueChange) bool {
			_, wrong := p.wrongAnswers[c.Clue]
			return wrong && !anyway[outcome(c)]
		})
	})
}

func newRejudgePlan() *standings.RejudgePlan {
	return &standings.RejudgePlan{Summary: show.Rejudged{Changes: []show.RejudgeChange{}}}
}

// addPlan adds a team's plan to that of the whole hunt. doc has the texts of choices.
func addPlan(all *standings.RejudgePlan, p *teamPlan, doc *document.Document) {
	all.Summary.Add(p.changes, doc.ChoiceTexts)
	if len(p.commands) > 0 && len(all.Teams) <= standings.MaxPreviewTeams {
		all.Teams = append(all.Teams, p.previewTeam())
	}
}
