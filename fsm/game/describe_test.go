package game

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// These functions format the scripts' output. Times are relative to epoch.

func describe(r *outcome) string {
	switch {
	case r.Err != nil:
		return fail(r.Err)
	case r.Submission != nil:
		return describeSubmission(r.Submission) + "\n"
	case r.Team != nil:
		created := ""
		if r.Created {
			created = "created "
		}
		return created + describeTeam(r.Team) + "\n"
	case r.Hint != nil:
		return describeHint(r.Hint)
	case r.Move != nil:
		result := reflect.ValueOf(r.Move).Elem()
		return fmt.Sprintf("%s %+v\n", strings.ToLower(result.Type().Name()), result)
	case r.Skip != nil:
		return describeSkip(r.Skip)
	case r.Adjustment != nil:
		return describeAdjustment(r.Adjustment)
	case r.Item != nil:
		return describeItem(r.Item)
	case r.Change != nil:
		return describeChange(r.Change)
	case r.Shifted != nil:
		return fmt.Sprintf("shifted: %v\n", *r.Shifted)
	case r.ConsistencyCheck:
		return "consistency\n"
	}
	return "ok\n"
}

func describeSubmission(s *view.Submission) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "#%d %s %s %s points=%d score=%d solves=%d attempts=%d", s.Number, since(s.At), s.Clue, s.Verdict,
		s.Points, s.Score, s.Solves, s.Attempts)
	option(b, s.Limit != 0, "/%d", s.Limit)
	option(b, s.Needed != 0, " parts=%d/%d", s.Found, s.Needed)
	option(b, s.Reply != "", " reply=%s", s.Reply)
	option(b, len(s.Unlocked) > 0, " unlocked=%s", s.Unlocked)
	option(b, s.NextAttemptAt != 0, " next=%s", since(s.NextAttemptAt))
	option(b, !s.Ranked, " unranked")
	option(b, s.ClaimedAt != 0, " claimed=%s", since(s.ClaimedAt))
	option(b, s.InGrace, " in_grace")
	option(b, s.PlayedAt != 0, " played=%s", since(s.PlayedAt))
	option(b, s.Replayed, " replayed")
	option(b, s.Version != 1, " v%d", s.Version)
	return b.String()
}

func describeTeam(t *view.Team) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s score=%d solves=%d submitted=%d generation=%d",
		t.ID, t.Score, t.Solves, t.Submitted, t.Generation)
	option(b, t.Penalty != 0, " penalty=%v", t.Penalty)
	option(b, t.LatePoints != 0, " late=%d", t.LatePoints)
	option(b, t.Name != "", " name=%s", t.Name)
	option(b, t.Division != "", " div=%s", t.Division)
	option(b, t.Meta != "", " meta=%s", t.Meta)
	option(b, t.Kind == view.Test, " test")
	option(b, t.Placing != view.Ranked, " %v", t.Placing)
	option(b, t.Status == view.Hidden, " hidden")
	option(b, t.Status == view.Disqualified, " disqualified")
	option(b, t.FinishedAt != 0, " finished=%s", since(t.FinishedAt))
	option(b, t.LastSolve != 0, " last=%s", since(t.LastSolve))
	option(b, t.Listed, " key=%s", describeKey(t.Rank))
	option(b, t.Keys != nil, " keys=%d", deref(t.Keys).Balance)
	option(b, t.Keys != nil && t.Complete, " complete")
	for _, offer := range t.Offers() {
		fmt.Fprintf(b, " offer=%s/%d", offer.Clue, offer.Cost)
	}
	option(b, len(t.Route) > 0, " route=%s", t.Route)
	option(b, t.NextChange != 0, " next_change=%s", since(t.NextChange))
	for _, c := range t.Clues {
		fmt.Fprintf(b, "\n  %s attempts=%d", c.ID, c.Attempts)
		option(b, c.Limit != 0, "/%d", c.Limit)
		option(b, c.Needed != 0, " parts=%d/%d", c.Found, c.Needed)
		option(b, c.Pending, " pending")
		for _, g := range c.Accepted {
			option(b, c.Needed != 0 || g.Media != "", " accepted=%s", g.Answer+g.Media)
		}
		option(b, c.SolvedAt != 0, " solved=%s", since(c.SolvedAt))
		option(b, c.SolvedAt != 0 && !c.Ranked, " unranked")
		option(b, c.NextAttemptAt != 0, " next=%s", since(c.NextAttemptAt))
		option(b, c.DecaysFrom != 0, " decays_from=%s", since(c.DecaysFrom))
		option(b, c.Decayed != 0, " decayed=%d", c.Decayed)
		option(b, c.Skipped, " skipped")
		option(b, c.Spent, " spent")
		option(b, c.Closed, " closed")
		if c.Skip != nil {
			fmt.Fprintf(b, " skip=%d from %s", c.Skip.Cost, since(c.Skip.AvailableAt))
		}
		for _, hint := range c.Hints {
			fmt.Fprintf(b, "\n    hint %s cost=%d available=%s", hint.ID, hint.Cost, since(hint.AvailableAt))
			option(b, hint.Requires != "", " requires=%s", hint.Requires)
			option(b, hint.Taken, " taken")
		}
	}
	return b.String()
}

func describeHint(r *view.HintResult) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s hint %s of %s cost=%d score=%d", since(r.At), r.Hint, r.Clue, r.Cost, r.Score)
	option(b, r.Penalty != 0, " penalty=%v", r.Penalty)
	option(b, r.Replayed, " replayed")
	return b.String() + "\n"
}

func describeSkip(r *view.SkipResult) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "skip %s cost=%d score=%d", r.Clue, r.Cost, r.Score)
	option(b, r.Penalty != 0, " penalty=%v", r.Penalty)
	option(b, len(r.Unlocked) > 0, " unlocked=%s", r.Unlocked)
	option(b, r.Replayed, " replayed")
	return b.String() + "\n"
}

func describeAdjustment(a *view.Adjustment) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s adjustment %d %v points=%d score=%d", since(a.At), a.ID, a.Kind, a.Points, a.Score)
	option(b, a.Undone, " undone")
	option(b, a.Replayed, " replayed")
	return b.String() + "\n"
}

func (s *script) timeline(inc fsm.Incarnation, team fsm.TeamID, limit int) string {
	entries, err := s.m.Timeline(s.hunt, inc, team, 0, limit)
	if err != nil {
		return fail(err)
	}
	b := &strings.Builder{}
	for _, e := range entries {
		fmt.Fprintf(b, "%d. %s %s", e.Seq, since(e.At), e.Type)
		option(b, e.Adjustment != 0, " #%d", e.Adjustment)
		option(b, e.Before != "", " %s to", e.Before)
		option(b, e.Detail != "", " %s", e.Detail)
		option(b, e.Clue != "", " clue=%s", e.Clue)
		option(b, e.Text != "", " %q", e.Text)
		option(b, e.Points != 0, " points=%+d score=%d", e.Points, e.Score)
		option(b, e.Penalty != 0, " penalty=%v", e.Penalty)
		option(b, e.LatePoints != 0, " late=%+d score=%d", e.LatePoints, e.Score)
		option(b, e.GuessedAt != 0, " guessed=%s", since(e.GuessedAt))
		option(b, e.ClaimedAt != 0, " claimed=%s", since(e.ClaimedAt))
		option(b, e.InGrace, " in_grace")
		option(b, e.AfterFinish, " after_finish")
		option(b, e.PlayedAt != 0, " played=%s", since(e.PlayedAt))
		b.WriteByte('\n')
	}
	return b.String()
}

func option(b *strings.Builder, when bool, format string, args ...any) {
	if when {
		fmt.Fprintf(b, format, args...)
	}
}

func describeKey(k view.RankKey) string {
	var words []string
	for i, v := range k[1:] {
		switch {
		case i >= 4 && v == 0: // few rankings are longer
		case v == math.MaxInt64:
			words = append(words, "never")
		case v >= int64(epoch):
			words = append(words, since(fsm.Time(v)))
		default:
			words = append(words, fmt.Sprint(v))
		}
	}
	return strings.Join(words, ",")
}

func since(t fsm.Time) string { return "+" + (time.Duration(t-epoch) * time.Microsecond).String() }

func (s *script) query(w words, inc fsm.Incarnation, team fsm.TeamID) string {
	b := &strings.Builder{}
	limit := 100
	if v, ok := w.opt["limit"]; ok {
		limit = int(s.number(v))
	}
	switch w.at[0] {
	case "show":
		view, err := s.m.Team(s.hunt, inc, team)
		if err != nil {
			return fail(err)
		}
		return describeTeam(view) + "\n"
	case "inbox":
		return s.inbox(w, inc, limit)
	case "clock":
		return s.clock(inc, team)
	case "results":
		return s.results(w, inc)
	case "starts":
		starts := must(s.m.of(s.hunt, inc).GetStarts(view.GetStarts{}))
		fmt.Fprintf(b, "%d teams from %s to %s\n", starts.Teams, since(starts.First), since(starts.Last))
	case "timeline":
		return s.timeline(inc, team, limit)
	case "history":
		list, err := s.m.Submissions(s.hunt, inc, team, uint32(s.number("0"+w.opt["below"])), limit)
		if err != nil {
			return fail(err)
		}
		for i := range list {
			fmt.Fprintf(b, "%s answer=%q player=%s\n", describeSubmission(&list[i]), list[i].Answer, list[i].Player)
		}
	case "teams":
		for _, t := range s.m.Teams(s.hunt, inc, fsm.TeamID(w.opt["after"]), limit) {
			fmt.Fprintf(b, "%s\n", describeTeam(&t))
		}
	case "check":
		if err := s.m.CheckGeneration(s.hunt, inc, team, uint32(s.number(w.opt["gen"]))); err != nil {
			return fail(err)
		}
		return "ok\n"
	case "board":
		s.board(b, w, inc, limit)
	case "stats":
		describeStats(b, s.m.Stats(s.hunt, inc))
	case "hash":
		hash := s.m.Hash()
		fmt.Fprintf(b, "unchanged: %v\n", hash == s.hash)
		s.hash = hash
	case "installed":
		is, ok := s.m.Installed(s.hunt)
		fmt.Fprintf(b, "%+v %v\n", is, ok)
	default:
		s.t.Fatalf("unknown command %q", w.at[0])
	}
	return b.String()
}

// board prints pages of limit rows, one after another, with the ranks that a
// merge over partitions would give.
func (s *script) board(b *strings.Builder, w words, inc fsm.Incarnation, limit int) {
	var after *view.Place
	for {
		p := s.m.Board(s.hunt, inc, w.opt["div"], after, limit)
		fmt.Fprintf(b, "total=%d before=%d better=%d", p.Total, p.Before, p.Better)
		option(b, p.AsOf != 0, " as_of=%s", since(p.AsOf))
		b.WriteByte('\n')
		rank := 0
		for i, row := range p.Rows {
			switch {
			case after != nil && row.Key == after.Key:
				rank = p.Better + 1
			case i == 0 || row.Key != p.Rows[i-1].Key:
				rank = p.Before + i + 1
			}
			fmt.Fprintf(b, "%d. %s score=%d solves=%d key=%s\n",
				rank, row.Team, row.Score, row.Solves, describeKey(row.Key))
		}
		if len(p.Rows) < limit {
			return
		}
		after = &p.Rows[len(p.Rows)-1].Place
	}
}

func describeStats(b *strings.Builder, st view.Stats) {
	fmt.Fprintf(b, "teams=%d", st.Teams)
	for v, n := range st.Submissions {
		option(b, n > 0 || view.Verdict(v) < view.VerdictPartial, " %s=%d", view.Verdict(v), n)
	}
	b.WriteByte('\n')
	for _, c := range st.Clues {
		fmt.Fprintf(b, "%s solved=%d attempts=%d", c.ID, c.Solved, c.Attempts)
		option(b, c.FirstTeam != "", " first=%s by %s", since(c.FirstSolve), c.FirstTeam)
		b.WriteByte('\n')
	}
}
