package game

import (
	"cmp"
	"fmt"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// instant reads a time relative to epoch. The empty string is the zero Time.
func (s *script) instant(v string) fsm.Time {
	if v == "" {
		return 0
	}
	return epoch + s.span(v)
}

// clockRule reads "clock=hunt|team [limit=D] [grace=D] [late=POINTS/PER] [max=D] [times=claimed]".
func (s *script) clockRule(w words) rules.Clock {
	r := rules.Clock{
		Enabled: w.opt["clock"] != "", TeamStart: w.opt["clock"] == "team",
		Limit: s.duration(cmp.Or(w.opt["limit"], "0")), Grace: s.duration(cmp.Or(w.opt["grace"], "0")),
		LateMax: s.duration(cmp.Or(w.opt["max"], "0")), ClaimedTimes: w.opt["times"] == "claimed",
	}
	if points, per, ok := strings.Cut(w.opt["late"], "/"); ok {
		r.LatePoints, r.LatePer = int64(s.number(points)), s.duration(per)
	}
	return r
}

// contact reads "[phone=N] [contact=TIME]".
func (s *script) contact(w words) Contact {
	return Contact{At: s.instant(w.opt["contact"]), Phone: uint32(s.number("0" + w.opt["phone"]))}
}

// pauses reads "pauses=FROM-UNTIL,…". The last one may lack its end.
func (s *script) pauses(w words) (pauses fsm.Pauses) {
	for pause := range strings.SplitSeq(w.opt["pauses"], ",") {
		if from, until, ok := strings.Cut(pause, "-"); ok {
			pauses = append(pauses, fsm.Pause{From: s.instant(from), Until: cmp.Or(s.instant(until), fsm.Never)})
		}
	}
	return pauses
}

// clock describes a team's clock at the script's time, which may be past the log time.
func (s *script) clock(inc fsm.Incarnation, team fsm.TeamID) string {
	t, err := s.m.At(s.now).Team(s.hunt, inc, team)
	if err != nil {
		return fail(err)
	}
	b, k := &strings.Builder{}, t.Clock
	fmt.Fprintf(b, "%s %s is %v", since(s.now), team, k.State)
	option(b, k.Start != 0, " start=%s", since(k.Start))
	option(b, k.Deadline != 0, " deadline=%s", since(k.Deadline))
	option(b, k.Remaining != 0, " remaining=%v", k.Remaining)
	option(b, k.Finished, " elapsed=%v", t.Elapsed)
	return b.String() + "\n"
}

// placeRules reads "[requires=finish] [precision=D] [opened=TIME] [revoked=CLUE] [divisions=ID/ROUND+…/LIMIT,…]".
func (s *script) placeRules(r *rules.Hunt, w words) {
	r.FinishRequired = w.opt["requires"] == "finish"
	r.TimePrecision = s.duration(cmp.Or(w.opt["precision"], "0"))
	r.Opened = s.instant(w.opt["opened"])
	if id := w.opt["revoked"]; id != "" {
		r.Revoked = []fsm.ClueID{fsm.ClueID(id)}
	}
	for division := range strings.SplitSeq(w.opt["divisions"], ",") {
		if f := strings.Split(division, "/"); len(f) == 3 {
			rounds := strings.Split(f[1], "+")
			r.Divisions = append(r.Divisions, rules.Division{ID: f[0], Rounds: rounds, Limit: s.duration(f[2])})
		}
	}
}

// results describes the leaderboard at the script's time, under the option freeze=TIME if it is given.
func (s *script) results(w words, inc fsm.Incarnation) string {
	q := s.m.At(s.now)
	if at := s.instant(w.opt["freeze"]); at != 0 {
		q = q.Under(&view.Valuation{Cutoff: at})
	}
	b := &strings.Builder{}
	for _, row := range q.Board(s.hunt, inc, "", nil, 100).Rows {
		rank := row.Key.Rank(q.Better(s.hunt, inc, row.Place))
		fmt.Fprintf(b, "%s %s score=%d solves=%d",
			cmp.Or(row.Key.Placing().String(), fmt.Sprint(rank, ".")), row.Team, row.Score, row.Solves)
		option(b, row.FinishedAt != 0, " elapsed=%v", row.Elapsed)
		option(b, row.ToLastScore != 0, " last_score=%v", row.ToLastScore)
		option(b, row.ToLastSolve != 0, " last_solve=%v", row.ToLastSolve)
		option(b, row.RanksSolveTime, " solve_time=%v", row.SolveTime)
		option(b, row.HasReleaseTime, " release_time=%v", row.ReleaseTime)
		option(b, row.ClaimedSolves != 0, " claimed=%d", row.ClaimedSolves)
		b.WriteByte('\n')
	}
	return cmp.Or(b.String(), "no rows\n")
}
