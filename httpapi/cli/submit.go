package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func submitCommand(a *app) *cobra.Command {
	var teamFlag, key, player string
	cmd := &cobra.Command{
		Use:     "submit HUNT CLUE ANSWER",
		Short:   "Submit one answer",
		GroupID: groupHunt,
		Long: `Submit one answer and print the verdict. The exit code is 0 for any verdict. A team
token identifies the team; organizers select one with --team. If the outcome is unknown,
repeat the command with the same --key: the answer counts once.

An answer may begin with a dash. If it looks like a flag (-h, -o, --word), put it last,
after "--".`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn submit lighthouse bottle "my shadow"
  cairn submit lighthouse flags keel --team red --key r-17
  cairn submit winter thermometer -40 --team red`,
		Annotations:       map[string]string{freeLastArgument: ""},
		Args:              cobra.ExactArgs(3),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := playingTeam(ctx, c, teamFlag)
			if err != nil {
				return err
			}
			in := rest.NewSubmission{Clue: fsm.ClueID(args[1]), Answer: args[2], Player: player}
			s, err := c.Submit(ctx, fsm.HuntID(args[0]), team, in, key)
			if err != nil {
				return err
			}
			return a.emit(view{s, func(p *page) { submissionText(p, s) }})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&teamFlag, "team", "", "the `TEAM` that submits (organizers)")
	f.StringVar(&key, "key", "", "idempotency `KEY`, at most 64 characters (default: a new one)")
	f.StringVar(&player, "player", "", "`NAME` of the player, kept in the history")
	return a.online(cmd)
}

func submissionText(p *page, s *rest.Submission) {
	p.printf("%s", strings.ReplaceAll(s.Verdict, "_", " "))
	if s.Replayed {
		p.printf(" (counted before, at %s)", when(&s.At))
	}
	if s.Verdict == "correct" {
		p.printf(": %s", count(int(s.Points), "point"))
		if !s.Ranked {
			p.printf(", not ranked")
		}
	}
	p.printf("%s\n", claimText(s.ClaimedAt))
	if s.Reply != "" {
		p.printf("%s\n", s.Reply)
	}
	p.printf("score %s, %s\n", thousands(int(s.Score)), count(int(s.Solves), "solve"))
	if s.AttemptsLeft != nil && s.Verdict == "incorrect" {
		p.printf("%s left\n", count(int(*s.AttemptsLeft), "attempt"))
	}
	if s.NextAttemptAt != nil {
		p.printf("next attempt at %s\n", when(s.NextAttemptAt))
	}
	if len(s.Unlocked) > 0 {
		ids := make([]string, 0, len(s.Unlocked))
		for _, id := range s.Unlocked {
			ids = append(ids, string(id))
		}
		p.printf("unlocked %s\n", strings.Join(ids, ", "))
	}
}
