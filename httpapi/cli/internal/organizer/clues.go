package organizer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// playingTeam returns the team selected with --team, or else the token's team.
func playingTeam(ctx context.Context, c *client.Client, flag string) (fsm.TeamID, error) {
	if flag != "" {
		return fsm.TeamID(flag), nil
	}
	who, err := client.Call(ctx, c, rest.GetWhoAmI, rest.SessionParams{}, nil)
	if err != nil {
		return "", err
	}
	if who.Team == "" {
		return "", command.Usagef("this is not a team token: select a team with --team")
	}
	return who.Team, nil
}

func cluesCommand(a *command.App) *cobra.Command {
	var teamFlag string
	cmd := &cobra.Command{
		Use:     "clues HUNT [CLUE]",
		Short:   "List a team's unlocked clues, or show one with its hints",
		GroupID: command.GroupHunt,
		Long: `List the clues that a team has unlocked. With CLUE, show its prompt and its hints: the
text of those that the team has taken, and the price of the others. A team token
identifies the team; organizers select one with --team.`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn clues lighthouse
  cairn clues lighthouse tide-table --team red`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := playingTeam(ctx, c, teamFlag)
			if err != nil {
				return err
			}
			list, err := client.Call(ctx, c, rest.ListClues,
				rest.CluesParams{Hunt: fsm.HuntID(args[0]), Team: team}, nil)
			if err != nil {
				return err
			}
			if len(args) == 1 {
				return a.Print(list, func(p *term.Page) {
					cluesText(p, list.Clues)
					if list.NextChangeAt != nil {
						p.Printf("\nthe list changes at %s\n", term.Time(list.NextChangeAt))
					}
				})
			}
			for i := range list.Clues {
				if clue := &list.Clues[i]; string(clue.ID) == args[1] {
					return a.Print(clue, func(p *term.Page) { clueText(p, clue) })
				}
			}
			return fsm.Errorf(fsm.NotFound, "team %s has no unlocked clue %q", team, args[1])
		}),
	}
	cmd.Flags().StringVar(&teamFlag, "team", "", "the `TEAM` whose clues to show (organizers)")
	return a.Online(cmd)
}

func cluesText(p *term.Page, clues []rest.Clue) {
	t := term.NewTable("=CLUE", "TITLE", ">POINTS", ">ATTEMPTS", ">LEFT", ">HINTS", "=STATE")
	for i := range clues {
		c := &clues[i]
		left := "-"
		hints := "-"
		taken := 0
		if c.AttemptsLeft != nil {
			left = term.Thousands(int(*c.AttemptsLeft))
		}
		for _, h := range c.Hints {
			if h.Taken {
				taken++
			}
			hints = fmt.Sprintf("%d/%d", taken, len(c.Hints))
		}
		t.Add(string(c.ID), c.Title, term.Thousands(int(c.Points)), term.Thousands(int(c.Attempts)), left,
			hints, clueState(c))
	}
	p.Table(t)
}

func clueState(c *rest.Clue) string {
	switch {
	case c.SolvedAt != nil:
		return "solved"
	case c.State == "skipped", c.State == "closed", c.State == "pending":
		return c.State
	case c.NextAttemptAt != nil:
		return "cooldown until " + term.Time(c.NextAttemptAt)
	case c.Parts != nil:
		return fmt.Sprintf("%d of %d parts", c.Parts.Found, c.Parts.Needed)
	}
	return "unsolved"
}

func clueText(p *term.Page, c *rest.Clue) {
	p.Printf("%s  %s\n%s, %s, %s\n",
		c.ID, c.Title, term.Count(int(c.Points), "point"), term.Count(int(c.Attempts), "wrong answer"), clueState(c))
	if c.ClosesAt != nil && c.State == "open" {
		p.Printf("closes at %s\n", term.Time(c.ClosesAt))
	}
	if c.Skip != nil {
		p.Printf("can be skipped from %s for %s\n", term.Time(c.Skip.AvailableAt), price(c.Skip.Cost, c.Skip.Penalty))
	}
	if c.Prompt != "" {
		p.Printf("\n%s\n", strings.TrimSpace(c.Prompt))
	}
	guessFormText(p, c)
	if c.Solution != "" {
		p.Printf("\nsolution: %s\n", strings.TrimSpace(c.Solution))
	}
	if len(c.Hints) == 0 {
		return
	}
	t := term.NewTable("=HINT", ">COST", ">PENALTY", "@AVAILABLE", "TAKEN")
	for _, h := range c.Hints {
		t.Add(h.ID, term.Thousands(int(h.Cost)), term.OrDash(h.Penalty), term.Time(h.AvailableAt), term.YesNo(h.Taken))
	}
	p.Printf("\n")
	p.Table(t)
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
	add(!slices.Equal(c.Kinds, []string{"text"}), "takes: %s", strings.Join(c.Kinds, ", "))
	for _, choice := range c.Choices {
		add(true, "  %s: %s", choice.ID, choice.Text)
	}
	add(c.Multiple, "several choices may be selected")
	if l := c.Location; l != nil {
		if l.Lat != nil && l.Lon != nil {
			at := geo.Point{Lat: *l.Lat, Lon: *l.Lon}
			add(l.Show == "exact", "location: %v", at)
			add(l.Show == "area", "location: within %g m of %v", l.RadiusM, at)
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
	var teamFlag, key, player string
	cmd := &cobra.Command{
		Use:     "hint HUNT CLUE HINT",
		Short:   "Take a hint",
		GroupID: command.GroupHunt,
		Long: `Take a hint and print its text. The team pays for a hint once, and its score may become
negative. Hints are free once the clue is solved or the hunt is over. "cairn clues HUNT
CLUE" lists a clue's hints with their prices and the times when they become available.`,
		Example:           "  CAIRN_TOKEN=cairn_t_... cairn hint lighthouse tide-table midnight",
		Args:              cobra.ExactArgs(3),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := playingTeam(ctx, c, teamFlag)
			if err != nil {
				return err
			}
			h, err := client.Call(ctx, c, rest.TakeHint,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: team}, rest.NewHint{
					Clue: fsm.ClueID(args[1]), Hint: args[2], Player: player,
				}, client.WithKey(key))
			if err != nil {
				return err
			}
			return a.Print(h, func(p *term.Page) {
				p.Printf("%s\ncost %s, score %s\n",
					strings.TrimSpace(h.Text), price(h.Cost, h.Penalty), term.Thousands(int(h.Score)))
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&teamFlag, "team", "", "the `TEAM` that takes the hint (organizers)")
	f.StringVar(&key, "key", "", "idempotency `KEY`, at most 64 characters (default: a new one)")
	f.StringVar(&player, "player", "", "`NAME` of the player, kept in the timeline")
	return a.Online(cmd)
}
