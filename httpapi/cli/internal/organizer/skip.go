package organizer

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func skipCommand(a *command.App) *cobra.Command {
	var teamFlag, key, player string
	cmd := &cobra.Command{
		Use:     "skip HUNT CLUE",
		Short:   "Give up a clue and unlock what its solve would",
		GroupID: command.GroupHunt,
		Long: `Give up a clue. It earns no points and accepts no more answers, but unlocks what its
solve would. The team pays for a skip once, and its score may become negative. "cairn clues
HUNT CLUE" shows the price, and the time from which the clue can be skipped.`,
		Example:           "  CAIRN_TOKEN=cairn_t_... cairn skip lighthouse tide-table",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := playingTeam(ctx, c, teamFlag)
			if err != nil {
				return err
			}
			s, err := client.Call(ctx, c, rest.SkipClue,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: team}, rest.NewSkip{
					Clue: fsm.ClueID(args[1]), Player: player,
				}, client.WithKey(key))
			if err != nil {
				return err
			}
			return a.Print(s, func(p *term.Page) {
				p.Printf("cost %s, score %s\n", price(s.Cost, s.Penalty), term.Thousands(int(s.Score)))
				if len(s.Unlocked) > 0 {
					p.Printf("unlocked %s\n", joinClues(s.Unlocked))
				}
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&teamFlag, "team", "", "the `TEAM` that skips the clue (organizers)")
	f.StringVar(&key, "key", "", "idempotency `KEY`, at most 64 characters (default: a new one)")
	f.StringVar(&player, "player", "", "`NAME` of the player, kept in the timeline")
	return a.Online(cmd)
}

// price formats the cost and the time penalty of a hint or a skip.
func price(cost int64, penalty string) string {
	if penalty == "" {
		return term.Count(int(cost), "point")
	}
	return term.Count(int(cost), "point") + " and " + penalty
}

func joinClues(ids []fsm.ClueID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = string(id)
	}
	return strings.Join(words, ", ")
}
