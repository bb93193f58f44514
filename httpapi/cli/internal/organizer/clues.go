package organizer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func cluesCommand(a *command.App) *cobra.Command {
	var id fsm.ClueID
	c := command.NewCall(a, rest.ListClues, &cobra.Command{
		Use:     "clues HUNT [CLUE]",
		Short:   "List a team's unlocked clues, or show one with its hints",
		GroupID: command.GroupHunt,
		Long: `List the clues that a team has unlocked. With CLUE, show its prompt and its hints: the
text of those that the team has taken, and the price of the others. A team token
identifies the team; organizers select one with --team.`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn clues lighthouse
  cairn clues lighthouse tide-table --team red`,
	})

	c.Cmd.Bind(&c.Params.Hunt, &id)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` whose clues to show (organizers)")

	return a.Online(c.Handle(func(list *rest.Clues) error {
		if id == "" {
			return a.Print(list, func(p *term.Page) { cluesText(p, list) })
		}
		for _, clue := range list.Clues {
			if clue.ID == id {
				return a.Print(&clue, func(p *term.Page) { clueText(p, &clue) })
			}
		}
		return fsm.Errorf(fsm.NotFound, "team %s has no unlocked clue %q", c.Params.Team, id)
	}))
}

func cluesText(p *term.Page, list *rest.Clues) {
	t := term.NewTable("=CLUE", "TITLE", ">POINTS", ">ATTEMPTS", ">LEFT", ">HINTS", "=STATE")
	for i := range list.Clues {
		c := &list.Clues[i]
		left := "-"
		hints := "-"
		taken := 0
		if c.AttemptsLeft != nil {
			left = term.Thousands(*c.AttemptsLeft)
		}
		for _, h := range c.Hints {
			if h.Taken {
				taken++
			}
			hints = fmt.Sprintf("%d/%d", taken, len(c.Hints))
		}
		t.Add(c.ID, c.Title, c.Points, c.Attempts, left, hints, clueState(c))
	}

	if list.Intro != "" {
		p.Printf("%s\n\n", strings.TrimSpace(list.Intro))
	}
	p.Table(t)
	offersText(p, list)
	paragraph(p, list.Ending)
	if list.NextChangeAt != nil {
		p.Printf("\nthe list changes at %s\n", term.Time(list.NextChangeAt))
	}
}

// paragraph prints a text after an empty line, unless it is empty.
func paragraph(p *term.Page, markdown string) {
	if markdown != "" {
		p.Printf("\n%s\n", strings.TrimSpace(markdown))
	}
}

func clueState(c *rest.Clue) string {
	switch {
	case c.SolvedAt != nil:
		return "solved"
	case c.State == "skipped", c.State == "closed", c.State == "pending":
		return c.State
	case c.NextAttemptAt != nil:
		return "cooldown until " + term.Time(c.NextAttemptAt)
	case c.Arrive != nil:
		return "not arrived"
	case c.Parts != nil:
		return fmt.Sprintf("%d of %d parts", c.Parts.Found, c.Parts.Needed)
	}
	return "unsolved"
}

func clueText(p *term.Page, c *rest.Clue) {
	p.Printf("%s  %s\n%s, %s, %s\n",
		c.ID, c.Title, term.Count(c.Points, "point"), term.Count(c.Attempts, "wrong answer"), clueState(c))
	if c.ClosesAt != nil && c.State == "open" {
		p.Printf("closes at %s\n", term.Time(c.ClosesAt))
	}
	if c.GivesKeys > 0 {
		p.Printf("gives %s\n", term.Count(c.GivesKeys, "key"))
	}
	if c.Skip != nil {
		p.Printf("can be skipped from %s for %s\n",
			term.Time(show.Time(c.Skip.AvailableAt)), price(c.Skip.Cost, penalty(c.Skip.Penalty)))
	}
	if w := c.WrongAnswer; w != nil && w.OnlyIfSolved {
		p.Printf("each wrong answer costs %s if the clue gets solved\n", price(w.Cost, w.Penalty))
	} else if w != nil {
		p.Printf("each wrong answer costs %s\n", price(w.Cost, w.Penalty))
	}

	paragraph(p, c.Directions)
	paragraph(p, c.Prompt)
	guessFormText(p, c)
	paragraph(p, c.After)
	if c.Solution != "" {
		p.Printf("\nsolution: %s\n", strings.TrimSpace(c.Solution))
	}

	if len(c.Hints) == 0 {
		return
	}
	t := term.NewTable("=HINT", ">COST", ">PENALTY", "@AVAILABLE", "REQUIRES", "TAKEN")
	for _, h := range c.Hints {
		t.Add(h.ID, h.Cost, term.OrDash(penalty(h.Penalty)), show.Time(h.AvailableAt),
			term.OrDash(h.Requires), h.Taken)
	}
	p.Printf("\n")
	p.Table(t.WithoutEmpty("REQUIRES"))
	for _, h := range c.Hints {
		if h.Taken {
			p.Printf("\n%s: %s\n", h.ID, strings.TrimSpace(h.Text))
		}
	}
}

// guessFormText prints what guesses a clue takes, unless that is just text, and those that it has accepted.
func guessFormText(p *term.Page, c *rest.Clue) {
	var lines []string
	add := func(when bool, format string, args ...any) {
		if when {
			lines = append(lines, fmt.Sprintf(format, args...))
		}
	}

	if a := c.Arrive; a != nil {
		add(a.By == "station", "to get the task, submit the code of the station")
		add(a.By == "position", "to get the task, check in within %g m of the place", a.WithinM)
	}
	add(!slices.Equal(c.Kinds, []string{"text"}), "takes: %s", strings.Join(c.Kinds, ", "))
	for _, choice := range c.Choices {
		add(true, "  %s: %s", choice.ID, choice.Text)
		add(choice.Image != "", "    picture: media:%s", choice.Image)
	}
	add(c.Multiple, "several choices may be selected")

	if l := c.Location; l != nil {
		if l.Lat != nil && l.Lon != nil {
			at := geo.Point{Lat: *l.Lat, Lon: *l.Lon}
			add(l.Show == "exact", "location: %v", at)
			add(l.Show == "area", "location: within %g m of %v", l.RadiusM, at)
		}
		if l.X != nil && l.Y != nil {
			add(true, "location: on the plan, %.0f%% from the left and %.0f%% from the top", *l.X*100, *l.Y*100)
		}
		add(l.RequiredWithinM > 0, "every guess needs a position within %g m of the place", l.RequiredWithinM)
	}

	add(len(c.Tags) > 0, "tags: %s", strings.Join(c.Tags, ", "))
	for _, g := range c.Accepted {
		add(true, "accepted: %s", guessText(g.Answer, g.Media, g.Position))
	}

	if len(lines) > 0 {
		p.Printf("\n%s\n", strings.Join(lines, "\n"))
	}
}

func hintCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.TakeHint, &cobra.Command{
		Use:     "hint HUNT CLUE HINT",
		Short:   "Take a hint",
		GroupID: command.GroupHunt,
		Long: `Take a hint and print its text. The team pays for a hint once, and its score may become
negative. Hints are free once the clue is solved or the hunt is over. "cairn clues HUNT
CLUE" lists a clue's hints with their prices and the times when they become available.`,
		Example: "  CAIRN_TOKEN=cairn_t_... cairn hint lighthouse tide-table midnight",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Clue, &c.Body.Hint)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` that takes the hint (organizers)")
	c.Cmd.KeyFlag(command.KeyUsage)
	c.Cmd.Flags().StringVar(&c.Body.Player, "player", "", "`NAME` of the player, kept in the timeline")
	return a.Online(c.Print(func(p *term.Page, h *rest.TakenHint) {
		p.Printf("%s\ncost %s, score %s\n",
			strings.TrimSpace(h.Text), price(h.Cost, penalty(h.Penalty)), term.Thousands(h.Score))
	}))
}

func skipCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.SkipClue, &cobra.Command{
		Use:     "skip HUNT CLUE",
		Short:   "Give up a clue and unlock what its solve would",
		GroupID: command.GroupHunt,
		Long: `Give up a clue. It earns no points and accepts no more answers, but unlocks what its
solve would. The team pays for a skip once, and its score may become negative. "cairn clues
HUNT CLUE" shows the price, and the time from which the clue can be skipped.`,
		Example: "  CAIRN_TOKEN=cairn_t_... cairn skip lighthouse tide-table",
	})

	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Clue)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` that skips the clue (organizers)")
	c.Cmd.KeyFlag(command.KeyUsage)
	c.Cmd.Flags().StringVar(&c.Body.Player, "player", "", "`NAME` of the player, kept in the timeline")

	return a.Online(c.Print(func(p *term.Page, s *rest.Skip) {
		p.Printf("cost %s, score %s\n", price(s.Cost, penalty(s.Penalty)), term.Thousands(s.Score))
		if len(s.Unlocked) > 0 {
			p.Printf("unlocked %s\n", joinIDs(s.Unlocked, ", "))
		}
	}))
}

// penalty returns "" for none.
func penalty(d fsm.Duration) string { return show.Duration(time.Duration(d)) }

// price formats the cost and the time penalty of a hint, a skip or a wrong answer.
func price(cost int64, penalty string) string {
	if penalty == "" {
		return term.Count(cost, "point")
	}
	return term.Count(cost, "point") + " and " + penalty
}

func joinIDs[ID ~string](ids []ID, separator string) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = string(id)
	}
	return strings.Join(words, separator)
}
