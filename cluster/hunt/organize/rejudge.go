package organize

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// maxChanges limits the changes of one step. The step ends after the team with which it reaches the limit.
	maxChanges = 2_000
	// maxPreview limits the guesses of one query for a plan. The query ends after the team with which it reaches the
	// limit.
	maxPreview = 256
	// maxCommits bounds the teams whose changes are being committed at a time.
	maxCommits = 64
	// maxStepAttempts bounds how often a step is repeated because a team changed after it was read.
	maxStepAttempts = 3
)

// RejudgeOptions select what a rejudge does.
type RejudgeOptions struct {
	Clue   fsm.ClueID // empty for all clues
	DryRun bool
	Revoke bool // see game.Rejudge
}

// RejudgeCursor is the position of a rejudge. The zero value precedes the first team.
type RejudgeCursor struct {
	After fsm.TeamID // the last team that was judged
	Teams int        // the number of teams that were judged
}

// RejudgeStep is the result of one call of Rejudge.
type RejudgeStep struct {
	Changes []view.ClueChange // ordered by team
	Next    RejudgeCursor
	Done    bool
	Total   int // teams of the hunt

	// WithoutPosition are the gains that are not made, because a right guess lacks the position that its clue requires.
	WithoutPosition []view.ClueChange

	Results *show.ResultsChange // of all steps; only in the first step of a real run
}

// Rejudge does one step of a rejudge: it judges the guesses of a bounded number of teams that follow the cursor. It
// keeps no state, because its changes follow from the journals and the hunt's version. After any failure, the same call
// or a new rejudge therefore makes exactly the changes that are still missing.
//
// If the step fails after it has made some changes, it returns those changes and the old cursor, and no error. A retry
// could not report the changes, because they are no longer missing. If the error persists, the retry returns it.
func (s source) Rejudge(ctx context.Context, o RejudgeOptions, from RejudgeCursor) (*RejudgeStep, error) {
	b, err := s.nextBatch(ctx, from.After)
	if err != nil {
		return nil, err
	}

	// A team may play between the scan of its guesses and the commit. The batch is then read again.
	step := &RejudgeStep{Next: from, Total: b.total}
	for range maxStepAttempts {
		if err = s.judgeBatch(ctx, o, b, step); !errors.Is(err, errTeamChanged) {
			break
		}
	}

	if err != nil && len(step.Changes) == 0 {
		return nil, err
	}
	slices.SortStableFunc(step.Changes, func(a, b view.ClueChange) int { return cmp.Compare(a.Team, b.Team) })
	return step, nil
}

// judgeBatch adds the changes of a batch to step, and advances its cursor unless the batch fails.
func (s source) judgeBatch(ctx context.Context, o RejudgeOptions, b batch, step *RejudgeStep) error {
	plans, err := s.plan(ctx, o, b)
	if err != nil {
		return err
	}
	if s.Team != "" && len(plans) == 0 {
		return fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", s.Hunt.ID, s.Team)
	}

	// Ranks depend on all teams, so the effect of the whole rejudge is found before its first change.
	if !o.DryRun && b.after == "" && step.Results == nil && s.Keys == nil {
		planAll := func(ctx context.Context) ([]game.PreviewTeam, error) { return s.planFrom(ctx, o, b, plans) }
		step.Results = standings.ReportRepair(ctx, s.Engine, s.Session, planAll)
	}

	// The response lists every change, so the step ends early once it has maxChanges. The cursor is a team's id, so
	// a step ends only between teams.
	next := b.until
	changes := 0
	for i, p := range plans {
		changes += len(p.changes) + len(p.withoutPosition)
		if changes >= maxChanges && i < len(plans)-1 {
			plans = plans[:i+1]
			next = p.Team
			break
		}
	}

	// After an error, the plans still hold the changes that were made, and the step reports them.
	if !o.DryRun {
		err = s.commit(ctx, plans)
	}
	for _, p := range plans {
		step.Changes = append(step.Changes, p.changes...)
	}
	if err != nil {
		return err
	}

	for _, p := range plans {
		step.WithoutPosition = append(step.WithoutPosition, p.withoutPosition...)
	}
	step.Next = RejudgeCursor{After: next, Teams: step.Next.Teams + len(plans)}
	step.Done = next == ""
	return nil
}

// teamPlan holds the outcomes of a team's guesses and the changes that follow from them.
type teamPlan struct {
	game.TeamRejudges
	commands []game.Rejudge // parallel to changes, until commit
	changes  []view.ClueChange

	wrongAnswers      map[fsm.ClueID]string // see view.ClueChange
	judgedDifferently bool                  // see source.judgesDifferently; only for a plan with changes

	lacksPosition   bool              // a guess would be right if it had a position at its clue's place
	withoutPosition []view.ClueChange // see RejudgeStep
}

func (p *teamPlan) addChange(change view.ClueChange) {
	change.WrongAnswer = p.wrongAnswers[change.Clue]
	p.changes = append(p.changes, change)
}

// plan returns a plan for each team of a batch, ordered by team.
func (s source) plan(ctx context.Context, o RejudgeOptions, b batch) ([]*teamPlan, error) {
	scan := view.ScanGuesses{Purpose: view.ScanGains, Clue: o.Clue, Arrivals: true}
	if o.Revoke {
		scan.Purpose = view.ScanAll
	}
	if s.Keys != nil && len(s.Keys.revokes) == 1 { // the guesses at other clues need not be sent
		for clue := range s.Keys.revokes {
			scan.Clue = clue
		}
	}

	planPartition := func(read engine.ReadFunc, teams []view.TeamGuesses) ([]*teamPlan, error) {
		plans := make([]*teamPlan, len(teams))
		for i := range teams {
			var err error
			if plans[i], err = s.matchTeam(ctx, &teams[i], o, false); err != nil {
				return nil, err
			}
		}
		if err := s.preview(read, o, plans); err != nil {
			return nil, err
		}
		if s.Keys == nil {
			return plans, s.findWithoutPosition(ctx, read, o, teams, plans)
		}
		for i, p := range plans {
			p.judgedDifferently = s.Keys.before != nil && len(p.changes) > 0 && s.judgesDifferently(&teams[i])
		}
		return plans, nil
	}

	parts, err := scanBatch(ctx, s, b, scan, planPartition)
	all := slices.Concat(parts...)
	slices.SortFunc(all, func(a, b *teamPlan) int { return cmp.Compare(a.Team, b.Team) })
	return all, err
}

// findWithoutPosition sets withoutPosition in the previewed plans, which are parallel to teams.
//
// A position is stored only where the hunt uses it. So if a correction makes a clue depend on the team's place, nothing
// tells whether an earlier guess was made there. The rejudge does not count that guess, but names what the team would
// have gained, so that staff can decide. A second plan finds that gain, by assuming that the team was there.
func (s source) findWithoutPosition(
	ctx context.Context, read engine.ReadFunc, o RejudgeOptions, teams []view.TeamGuesses, plans []*teamPlan,
) error {
	var actual, assumed []*teamPlan
	for i, p := range plans {
		if !p.lacksPosition {
			continue
		}
		there, err := s.matchTeam(ctx, &teams[i], o, true)
		if err != nil {
			return err
		}
		actual, assumed = append(actual, p), append(assumed, there)
	}
	if err := s.preview(read, o, assumed); err != nil {
		return err
	}

	for i, p := range actual {
		for _, gain := range assumed[i].changes {
			same := func(c view.ClueChange) bool { return c.Clue == gain.Clue && c.After == gain.After }
			if gain.After > gain.Before && !slices.ContainsFunc(p.changes, same) {
				p.withoutPosition = append(p.withoutPosition, gain)
			}
		}
	}
	return nil
}

// matchTeam matches a team's guesses. Its plan has a command for each clue that may change. With assumeThere, a guess
// without a position is taken to have been made at its clue's place.
//
// A code without a clue can match other clues than the clue that is being rejudged, but counts for only one. The
// partition needs the commands of all those clues to decide which gets the code, and changes only the selected clue.
func (s source) matchTeam(
	ctx context.Context, t *view.TeamGuesses, o RejudgeOptions, assumeThere bool,
) (*teamPlan, error) {
	out := &teamPlan{TeamRejudges: game.TeamRejudges{Team: t.Team}, wrongAnswers: map[fsm.ClueID]string{}}
	commandFor := func(clue fsm.ClueID) *game.Rejudge {
		if out.Of(clue) == nil {
			out.Clues = append(out.Clues, game.Rejudge{Clue: clue, Revoke: o.Revoke, Mark: t.Mark})
		}
		return out.Of(clue)
	}

	// A mark changes no other answer, not even one that has kept its solve through a correction of the key.
	if s.Mark != nil && !s.sentMarked(t, o.Clue) {
		return out, nil
	}

	firstFree := map[fsm.ClueID]string{}
	for i := range t.Guesses {
		g := &t.Guesses[i]
		if !s.Keys.covers(g) {
			continue
		}

		// A guess from the wrong location used no attempt and cost nothing. A team could thus try every answer from
		// afar, and hope that the location is corrected later. So only the team's first such answer to a clue
		// can become right.
		if g.Free {
			firstFree[g.Clue] = cmp.Or(firstFree[g.Clue], g.Answer)
			if g.Answer != firstFree[g.Clue] && g.AcceptedFor == nil {
				continue
			}
		}

		if err := admission.Yield(ctx); err != nil { // a regular expression can take long
			return nil, err
		}
		outcome := s.match(t.Team, g)
		var rightFor []game.Target
		for _, target := range outcome.Targets() {
			switch {
			case target.Match == game.Correct:
				rightFor = append(rightFor, target)
			case target.Match == game.Arrived && g.Clue == "":
				out.Arrivals = append(out.Arrivals, game.ScannedArrival{Seq: g.Seq, Clue: target.Clue})
			case target.Match == game.NotThere && !g.Position.Valid && g.Answer != "":
				there := s.Matcher.MatchAnywhere(target.Clue, t.Team, g.Answer)
				out.lacksPosition = out.lacksPosition || there.Match == game.Correct
				if assumeThere && there.Match == game.Correct {
					rightFor = append(rightFor, there)
				}
			}
		}

		for _, target := range rightFor {
			cmd := commandFor(target.Clue)
			cmd.Right = append(cmd.Right, game.RightGuess{Seq: g.Seq, Part: target.Part})
		}

		// Revoke a guess that was accepted for a clue, and no longer matches it.
		for _, clue := range g.AcceptedFor {
			right := slices.ContainsFunc(rightFor, func(t game.Target) bool { return t.Clue == clue })
			revocable := o.Revoke && s.Keys.mayRevoke(clue)
			if revocable && !right && (decidable(g, outcome.Match) || s.wrongAnywhere(t.Team, clue, g)) {
				cmd := commandFor(clue)
				cmd.Wrong = append(cmd.Wrong, g.Seq)
				out.wrongAnswers[clue] = view.Abbreviate(g.Answer)
			}
		}
	}
	return out, nil
}

// sentMarked reports whether a team has sent the marked answer to a clue.
func (s source) sentMarked(t *view.TeamGuesses, clue fsm.ClueID) bool {
	marked := s.Matcher.Compare(clue, s.Mark.Answer, answer.Result{})
	return slices.ContainsFunc(t.Guesses, func(g view.RecordedGuess) bool {
		sent := s.Matcher.Compare(g.Clue, g.Answer, answer.Result{})
		return sent.Form == marked.Form && (!s.Mark.MatchCase || sent.CasedForm == marked.CasedForm)
	})
}

// decidable reports whether a guess that does not match is known to be wrong from the outcome m alone.
func decidable(g *view.RecordedGuess, m game.Match) bool {
	if m == game.PoorFix || m == game.MaybeThere {
		return false // the current version would have asked the team for a more accurate position
	}
	if g.Position.Valid {
		return true
	}

	// The guess has no position, so two cases remain open. The current version may require a position, which the team
	// would have been asked for. Or the guess was only a position, which has been erased since.
	return m != game.NotThere && g.Answer != ""
}

// wrongAnywhere reports whether a clue would not accept the text of a guess even at its place. A missing or inaccurate
// position is then no reason to keep the solve.
func (s source) wrongAnywhere(team fsm.TeamID, clue fsm.ClueID, g *view.RecordedGuess) bool {
	return g.Answer != "" && s.Matcher.MatchAnywhere(clue, team, g.Answer).Match != game.Correct
}

// preview asks one partition what the plans of its teams would change, and sets their commands and changes.
func (s source) preview(read engine.ReadFunc, o RejudgeOptions, plans []*teamPlan) error {
	for len(plans) > 0 {
		// A query runs under the state machine's lock, so each query takes only about maxPreview guesses.
		var teams []game.TeamRejudges
		byTeam := map[fsm.TeamID]*teamPlan{}
		for size := 0; len(plans) > 0 && size < maxPreview; plans = plans[1:] {
			p := plans[0]
			size += len(p.Arrivals)
			for i := range p.Clues {
				size += 1 + len(p.Clues[i].Right)
			}
			if len(p.Clues) > 0 {
				teams = append(teams, p.TeamRejudges)
				byTeam[p.Team] = p
			}
		}
		if len(teams) == 0 {
			break
		}

		planned, err := s.readPlan(read, o, teams)
		if err != nil {
			return asTeamChanged(err)
		}
		for _, each := range planned {
			if p := byTeam[each.Change.Team]; p != nil {
				p.commands = append(p.commands, each.Command)
				p.addChange(each.Change)
			}
		}
	}
	return nil
}

// readPlan asks a partition for the commands that would change some of its teams.
func (s source) readPlan(
	read engine.ReadFunc, o RejudgeOptions, teams []game.TeamRejudges,
) (planned []game.PlannedRejudge, err error) {
	if s.Keys == nil {
		query := game.PlanRejudges{Version: s.Version, Teams: teams, Clue: o.Clue, Revoke: o.Revoke}
		planned, _, err = call.Read(read, s.scope(), query)
		return planned, err
	}
	planned, _, err = call.Read(read, s.scope(), game.PlanKeyCorrection{
		Version:   s.Version,
		Teams:     teams,
		Corrected: s.Keys.corrected,
		Preview:   o.DryRun,
		Rules:     s.Keys.rules,
	})
	return planned, err
}

// commit replaces the predicted changes of each plan with those that were made.
func (s source) commit(ctx context.Context, plans []*teamPlan) error {
	var group engine.Group
	group.SetLimit(maxCommits)
	for _, p := range plans {
		// The team may have played since the preview, and a command may fail, so only committed changes are reported.
		p.changes = nil
		if len(p.commands) == 0 {
			continue
		}

		group.Go(ctx, func() error {
			for _, cmd := range p.commands { // in order: a solve may unlock the clue of a later change
				made, err := s.propose(ctx, p.Team, cmd)
				if err != nil {
					return asTeamChanged(err)
				}
				if made.Changed {
					p.addChange(*made)
				}
			}
			return nil
		})
	}
	return group.Wait(ctx)
}

// propose commits a command. The command is idempotent by itself; its idempotency key only lets the engine retry
// it through a failover and still return its change.
func (s source) propose(ctx context.Context, team fsm.TeamID, cmd game.Rejudge) (*view.ClueChange, error) {
	cmd.Envelope = partition.Envelope{
		Hunt:        s.Hunt.ID,
		Incarnation: s.Hunt.Incarnation,
		Version:     s.Version,
		Team:        team,
		Key:         rand.Text(),
		Act:         s.Act,
	}
	change, _, err := call.Propose[view.ClueChange](ctx, s.Engine, admission.Bulk, &cmd)
	return change, err
}

var errTeamChanged = fsm.Errorf(fsm.Unavailable,
	"a team kept changing while its guesses were judged; repeat the request")

// asTeamChanged recognizes the errors for a team that has played, or was reset or deleted, since the scan.
func asTeamChanged(err error) error {
	if k := fsm.KindOf(err); k == fsm.PreconditionFailed || k == fsm.NotFound {
		return errTeamChanged
	}
	return err
}
