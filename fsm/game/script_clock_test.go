package game

import (
	"cmp"
	"fmt"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// instant reads a time relative to epoch. The empty string is the zero Time.
func (s *script) instant(v string) fsm.Time {
	if v == "" {
		return 0
	}
	return epoch + s.span(v)
}

// clockRule reads "clock=hunt|team [limit=D] [grace=D] [late=POINTS/PER]".
func (s *script) clockRule(w words) rules.Clock {
	r := rules.Clock{
		Enabled: w.opt["clock"] != "", TeamStart: w.opt["clock"] == "team",
		Limit: s.duration(cmp.Or(w.opt["limit"], "0")), Grace: s.duration(cmp.Or(w.opt["grace"], "0")),
	}
	if points, per, ok := strings.Cut(w.opt["late"], "/"); ok {
		r.LatePoints, r.LatePer = int64(s.number(points)), s.duration(per)
	}
	return r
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
