package organizer

import (
	"math"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/play"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func huntTry(a *command.App) *cobra.Command {
	var file string
	var guess guessFlags
	cmd := &cobra.Command{
		Use:   "try -f FILE CLUE [ANSWER]",
		Short: "Judge a guess against a hunt file",
		Long: `Print the verdict that a team would get for its first guess at a clue. No server is needed,
and nothing is recorded. The exit code is 0 for any verdict.

Leave out ANSWER to try a check-in at --position. An answer that begins with a dash goes
after "--". A code without a value matches nothing, because the server generates it.`,
		Example: "  cairn hunt try -f hunt.yaml gate \"Cast iron\"\n  cairn hunt try -f hunt.yaml pier --position 47.20575,8.5",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			doc, _, err := readHunt(a, file)
			if err != nil {
				return err
			}
			in, err := guess.submission(append([]string{string(doc.ID)}, args...))
			if err != nil {
				return err
			}
			trial, err := play.Try(doc, play.Guess{
				Clue: in.Clue, Answer: in.Answer, Position: (*play.Position)(in.Position),
			})
			if err != nil {
				return err
			}
			return a.Print(rest.Trial(trial), func(p *term.Page) {
				p.Printf("%s", strings.ReplaceAll(trial.Verdict, "_", " "))
				if trial.DistanceM > 0 {
					p.Printf(": %s m away", term.Thousands(int(math.Round(trial.DistanceM))))
				}
				p.Printf("\n")
				if trial.Reply != "" {
					p.Printf("%s\n", trial.Reply)
				}
			})
		},
	}
	fileFlag(cmd, &file)
	cmd.Flags().StringVar(&guess.position, "position", "", "where the team is, as `LAT,LON`")
	cmd.Flags().Float64Var(&guess.accuracy, "accuracy", 5, "accuracy of --position in `METERS`")
	return cmd
}
