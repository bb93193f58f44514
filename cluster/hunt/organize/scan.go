package organize

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// source is one version of a hunt, and the means to query its partitions.
type source struct {
	Engine  engine.Engine
	Hunt    fsm.HuntRef
	Version uint64
	Matcher *match.Matcher
	Act     *audit.Act // that the changes of a rejudge are recorded as

	// Only for Rejudge.
	Team    fsm.TeamID      // if it is set, no other team is read
	Mark    *answer.Mark    // if it is set, only the teams that sent its answer change
	Session *access.Session // of the request; nil with Keys
	Keys    *keyScope       // if it is set, the rejudge follows an edit of keys

	Document *document.Document // only for FindSharedAnswers
}

// Limits of a batch, over all partitions.
const (
	batchTeams   = 4_096
	batchRecords = 128 << 10
	// partitionRecords limits one partition's share of batchRecords, which is in memory at one time.
	partitionRecords = 8 << 10
)

// batch is a range of team ids whose guesses are read together.
type batch struct {
	after, until fsm.TeamID // until is empty in the last batch
	total        int        // teams of the hunt
}

// nextBatch returns the batch that follows a team. It ends where the first partition has used
// its share of the limits, and always includes a team if one follows.
func (s source) nextBatch(ctx context.Context, after fsm.TeamID) (batch, error) {
	if s.Team != "" {
		return batch{total: 1}, nil
	}

	if after != "" {
		engine.StepDone(ctx)
	}

	partitions := max(len(s.Engine.Metadata().State().Partitions()), 1)
	spans, _, err := call.ReadAll(ctx, s.Engine, s.scope(), engine.Default, view.GetSpan{
		After:   after,
		Teams:   batchTeams / partitions,
		Records: min(batchRecords/partitions, partitionRecords),
	})

	b := batch{after: after}
	for _, span := range spans {
		b.total += span.Total
		if span.Until != "" && (b.until == "" || span.Until < b.until) {
			b.until = span.Until
		}
	}
	return b, err
}

// eachBatch passes all batches to visit, in order, until that fails.
func (s source) eachBatch(ctx context.Context, visit func(batch) error) error {
	for after := fsm.TeamID(""); ; {
		b, err := s.nextBatch(ctx, after)
		if err == nil {
			err = visit(b)
		}
		if after = b.until; err != nil || after == "" {
			return err
		}
	}
}

// scanBatch reads a batch, passes the teams of every partition to each, and returns its results. If a query that
// each makes finds that the partition has split, the teams are read and passed again; see engine.Gather.
func scanBatch[T any](
	ctx context.Context, s source, b batch, scan view.ScanGuesses,
	each func(engine.ReadFunc, []view.TeamGuesses) (T, error),
) ([]T, error) {
	scan.Team = b.after
	scan.After = view.WholeTeam
	scan.Until = b.until
	if s.Team != "" {
		scan.Team = s.Team
		scan.After = 0
		scan.Until = s.Team
	}
	scan.Version = s.Version

	// One partition is read at a time, so that only its guesses are in memory.
	scanning := admission.NewMutex()
	scanPartition := func(read engine.ReadFunc) (result T, _ error) {
		if !scanning.LockPrivate(ctx) {
			return result, ctx.Err()
		}
		defer scanning.Unlock()

		teams, err := s.readTeams(read, scan)
		if err != nil {
			return result, err
		}
		return each(read, teams)
	}

	results, _, err := engine.Gather(ctx, s.Engine, s.Hunt, engine.Default, scanPartition)
	return results, err
}

// readTeams returns all pages of a scan of one partition, with one element per team.
func (s source) readTeams(read engine.ReadFunc, scan view.ScanGuesses) (teams []view.TeamGuesses, err error) {
	for {
		page, _, err := call.Read(read, s.scope(), scan)
		if err != nil {
			return nil, err
		}

		// A page can end within a team's journal, and the next one then continues that team.
		for _, t := range page.Teams {
			if n := len(teams) - 1; n >= 0 && teams[n].Team == t.Team {
				teams[n].Guesses = append(teams[n].Guesses, t.Guesses...)
				teams[n].Mark = t.Mark
			} else {
				teams = append(teams, t)
			}
			scan.Team = t.Team
			scan.After = t.Mark.Seq
		}
		if !page.More {
			return teams, nil
		}
	}
}

func (s source) scope() view.Scope { return view.Scope{Hunt: s.Hunt} }

// match returns the outcome of a recorded guess under the source's version.
func (s source) match(team fsm.TeamID, g *view.RecordedGuess) game.Submit {
	outcome := game.Submit{Clue: g.Clue, Answer: g.Answer, Position: g.Position}
	outcome.Team = team
	s.Matcher.Match(&outcome)
	return outcome
}
