package game

import (
	"fmt"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// rejudge reads "rejudge TEAM [dry=1] [revoke=1] [through=SEQ] CLUE=ANSWER[/PART],…", which lists
// the answers of each clue to rejudge. As the service does, it scans, plans and commits. With one clue it is a
// rejudge of that clue, and with several of all.
func (s *script) rejudge(w words, inc fsm.Incarnation, version uint64) string {
	ref, team := fsm.HuntRef{ID: s.hunt, Incarnation: inc}, fsm.TeamID(w.get(1))
	scanned := s.m.Guesses(ref, view.ScanGuesses{Team: team, Until: team}).Teams[0]
	if v, ok := w.opt["through"]; ok {
		entries, _ := s.m.Timeline(s.hunt, inc, team, uint32(s.number(v))-1, 1)
		scanned.Mark = view.Mark{Seq: entries[0].Seq, At: entries[0].At}
		scanned.Guesses = slices.DeleteFunc(scanned.Guesses, func(g view.RecordedGuess) bool {
			return g.Seq > scanned.Mark.Seq
		})
	}
	all := TeamRejudges{Team: team}
	for _, rule := range s.m.hunt(s.hunt, inc).Rules.Clues {
		if answers, ok := w.opt[string(rule.ID)]; ok {
			cmd := Rejudge{Clue: rule.ID, Mark: scanned.Mark, Revoke: w.opt["revoke"] != ""}
			s.matchAgain(&cmd, scanned.Guesses, answers)
			all.Clues = append(all.Clues, cmd)
		}
	}
	query := PlanRejudges{Version: s.m.version(ref), Teams: []TeamRejudges{all}, Revoke: w.opt["revoke"] != ""}
	if len(all.Clues) == 1 {
		query.Clue = all.Clues[0].Clue
	}
	plan, err := s.m.of(ref.ID, ref.Incarnation).PlanRejudges(query)
	if err != nil {
		return fail(err)
	}
	if len(plan) == 0 {
		return "no change\n"
	}
	var out strings.Builder
	for i, planned := range plan {
		if w.opt["dry"] != "" {
			out.WriteString("would change " + describeChange(&planned.Change))
			continue
		}
		cmd := planned.Command
		cmd.Envelope = partition.Envelope{
			Hunt: s.hunt, Incarnation: inc, Version: version, Team: team, Key: fmt.Sprint(scanned.Mark.Seq, "-", i),
		}
		out.WriteString(s.apply(&cmd))
	}
	return out.String()
}

func (s *script) matchAgain(cmd *Rejudge, guesses []view.RecordedGuess, answers string) {
	parts := map[string]uint32{}
	for entry := range strings.SplitSeq(answers, ",") {
		answer, part, _ := strings.Cut(entry, "/")
		parts[answer] = uint32(s.number("0" + part))
	}
	for _, g := range guesses {
		switch part, right := parts[g.Answer]; {
		case g.Clue != cmd.Clue && g.Clue != "":
		case right:
			cmd.Right = append(cmd.Right, RightGuess{g.Seq, part})
		case cmd.Revoke:
			cmd.Wrong = append(cmd.Wrong, g.Seq)
		}
	}
}

func describeChange(c *view.ClueChange) string {
	if !c.Changed {
		return "no change\n"
	}
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s %s: %v to %v", c.Team, c.Clue, c.Before, c.After)
	option(b, c.At != 0, " at=%s", since(c.At))
	option(b, c.Answer != "", " answer=%s", c.Answer)
	option(b, c.Points != 0, " points=%+d", c.Points)
	return b.String() + "\n"
}
