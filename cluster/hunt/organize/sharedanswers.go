package organize

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// MaxSharedAnswers is the number of rows that a report keeps.
	MaxSharedAnswers = 1_000
	// maxCandidates is the number of guesses at which a search looks up whose answers they are, to bound its memory.
	maxCandidates = 64 << 10
	// teamsPerQuery bounds how long a search delays Apply.
	teamsPerQuery = 256
)

// SharedAnswer is the first guess in which Team sent the answer of Source.
type SharedAnswer struct {
	Clue       fsm.ClueID
	At         fsm.Time
	Team       fsm.TeamID
	TeamName   string
	Source     fsm.TeamID
	SourceName string
}

// SharedAnswers is the report of teams that sent another team's answer.
type SharedAnswers struct {
	List  []SharedAnswer // newest first
	Total int            // including those beyond MaxSharedAnswers
}

// SharedAnswers returns the report for a clue, or for all clues if it is empty. Unless strong is set, it
// may have been made a while ago; see countCache.
func (s *Guesses) SharedAnswers(
	ctx context.Context, session *access.Session, clue fsm.ClueID, strong bool,
) (*SharedAnswers, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	h := session.Hunt()
	if err := checkClue(h, clue); err != nil {
		return nil, err
	}

	if !slices.ContainsFunc(h.Document.Clues, func(c document.Clue) bool { return c.PerTeam() != nil }) {
		return &SharedAnswers{}, nil
	}
	src := s.source(session, nil)
	src.Document = h.Document
	return s.sharedAnswers.Get(ctx, session.Holder(), src, clue, strong)
}

// candidate is a wrong guess that has the form of some team's answer.
type candidate struct {
	clueTag
	team fsm.TeamID
	at   fsm.Time
}

type clueTag struct {
	clue fsm.ClueID
	tag  answer.Tag
}

// FindSharedAnswers reads all guesses of the hunt. clue may be empty.
func (s source) FindSharedAnswers(ctx context.Context, clue fsm.ClueID) (*SharedAnswers, error) {
	report := &SharedAnswers{}
	var candidates []candidate
	for after := fsm.TeamID(""); ; {
		b, err := s.nextBatch(ctx, after)
		if err != nil {
			return nil, err
		}
		parts, err := scanBatch(ctx, s, b, view.ScanGuesses{Purpose: view.ScanWrong, Clue: clue}, s.candidates)
		if err != nil {
			return nil, err
		}

		// Finding the sources takes a scan of all teams, so the candidates of many batches share one.
		candidates = append(candidates, slices.Concat(parts...)...)
		after = b.until
		if len(candidates) >= maxCandidates || after == "" {
			shared, err := s.findSources(ctx, candidates)
			if err != nil {
				return nil, err
			}
			report.add(shared)
			candidates = candidates[:0]
		}
		if after == "" {
			return report, nil
		}
	}
}

// candidates omits a team's repetitions. It copies the ids, because they are parts of a large response.
func (s source) candidates(_ engine.ReadFunc, teams []view.TeamGuesses) (list []candidate, _ error) {
	for _, t := range teams {
		seen := map[clueTag]bool{}
		for _, g := range t.Guesses {
			clue := s.Document.Clue(g.Clue)
			a := clue.PerTeam()
			if a == nil {
				continue
			}
			tag, ok := a.ReadTag(g.Answer)
			key := clueTag{clue.ID, tag}
			if ok && !seen[key] {
				seen[key] = true
				list = append(list, candidate{key, cloneID(t.Team), g.At})
			}
		}
	}
	return list, nil
}

func cloneID(id fsm.TeamID) fsm.TeamID { return fsm.TeamID(strings.Clone(string(id))) }

// findSources returns the candidates that are another team's answer. It computes one HMAC for each team of the hunt
// and each clue that has a candidate.
func (s source) findSources(ctx context.Context, candidates []candidate) (shared []SharedAnswer, _ error) {
	if len(candidates) == 0 {
		return nil, nil
	}

	// An answer cannot be traced back to its team, because it is an HMAC of the team's id. So the tags that were
	// sent are collected, and every team's tags are computed and looked up among them.
	taggers := map[fsm.ClueID]*answer.Tagger{}
	sources := map[clueTag]fsm.TeamID{}
	names := map[fsm.TeamID]string{}
	for _, c := range candidates {
		sources[c.clueTag] = ""
		names[c.team] = ""
		if taggers[c.clue] == nil {
			taggers[c.clue] = answer.NewTagger(s.Document.Clue(c.clue).Secret)
		}
	}

	err := s.eachTeam(ctx, func(t *view.Team) {
		_, involved := names[t.ID]
		for clue, tagger := range taggers {
			key := clueTag{clue, tagger.Tag(string(t.ID))}
			if _, sent := sources[key]; sent {
				sources[key] = cloneID(t.ID)
				involved = true
			}
		}
		if involved {
			names[cloneID(t.ID)] = strings.Clone(t.Name)
		}
	})
	if err != nil {
		return nil, err
	}

	for _, c := range candidates {
		if from := sources[c.clueTag]; from != "" && from != c.team {
			shared = append(shared, SharedAnswer{
				Clue:       c.clue,
				At:         c.at,
				Team:       c.team,
				TeamName:   names[c.team],
				Source:     from,
				SourceName: names[from],
			})
		}
	}
	return shared, nil
}

// eachTeam visits all teams, one at a time. If a partition splits, it visits that partition's teams again.
func (s source) eachTeam(ctx context.Context, visit func(*view.Team)) error {
	scanning := admission.NewMutex()
	scan := func(read engine.ReadFunc) (none struct{}, _ error) {
		if !scanning.LockPrivate(ctx) {
			return none, ctx.Err()
		}
		defer scanning.Unlock()

		q := view.ListTeams{Limit: teamsPerQuery}
		for {
			teams, _, err := call.Read(read, s.scope(), q)
			if fsm.KindOf(err) == fsm.TooLarge && q.Limit > 1 { // the page does not fit in a message between nodes
				q.Limit /= 2
				continue
			}
			if err != nil || len(teams) == 0 {
				return none, err
			}

			for i := range teams {
				visit(&teams[i])
			}
			q.After = teams[len(teams)-1].ID
		}
	}

	_, _, err := engine.Gather(ctx, s.Engine, s.Hunt, engine.Default, scan)
	return err
}

// add counts further cases, and keeps the newest MaxSharedAnswers of all.
func (r *SharedAnswers) add(shared []SharedAnswer) {
	r.Total += len(shared)
	all := slices.Concat(r.List, shared)
	slices.SortFunc(all, func(a, b SharedAnswer) int {
		return cmp.Or(
			cmp.Compare(b.At, a.At), cmp.Compare(a.Team, b.Team),
			cmp.Compare(a.Clue, b.Clue), cmp.Compare(a.Source, b.Source),
		)
	})
	r.List = slices.Clone(all[:min(len(all), MaxSharedAnswers)])
}
