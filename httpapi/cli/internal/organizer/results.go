package organizer

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const tableFileUsage = "write to this `FILE`, which is a workbook if it ends in .xlsx"

// typeOfFile returns the parameter type for a download into a file.
func typeOfFile(name string) string {
	if strings.EqualFold(filepath.Ext(name), ".xlsx") {
		return "xlsx"
	}
	return ""
}

func huntResults(a *command.App) *cobra.Command {
	var file string
	var params rest.ResultsParams
	cmd := &cobra.Command{
		Use:   "results HUNT [-f FILE]",
		Short: "Print the results of every team, as CSV, .xlsx or IOF XML",
		Long: `Print the results of every team, with hidden, disqualified and test teams, and without a
freeze. Times are in the hunt's time_zone, or else in UTC. The formats are:

  csv     each team's rank or status, score and times
  report  each team's percentage, and its points and outcome at each clue, without test teams
  clues   the time of each team's solve of each clue
  iof     an IOF XML 3.0 ResultList with split times, without hidden and test teams

The first three are CSV, or a workbook if the name of the file ends in .xlsx.`,
		Example: `  cairn hunt results spring > results.csv
  cairn hunt results spring --format report -f grades.xlsx
  cairn hunt results spring --format iof > results.xml`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if !slices.Contains([]string{"csv", "report", "clues", "iof"}, params.Format) {
				return command.Usagef("--format must be csv, report, clues or iof; for a workbook, add -f FILE.xlsx")
			}
			params.Hunt = fsm.HuntID(args[0])
			params.Type = typeOfFile(file)
			return saveDownload(a, cmp.Or(file, "-"), "", func(w io.Writer) error {
				return client.Download(ctx, c, rest.GetResults, params, w)
			})
		}),
	}

	f := cmd.Flags()
	f.StringVarP(&file, "file", "f", "", tableFileUsage)
	f.StringVar(&params.Format, "format", "csv", "print this `FORMAT`: csv, report, clues or iof")
	f.StringVar(&params.Division, "division", "", "only the teams of this `DIVISION`, ranked among themselves")
	f.StringVar(&params.Category, "category", "", categoryUsage+"; in IOF XML they are one class")
	return cmd
}

func prizeWinners(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:     "winners HUNT PRIZE [-f FILE]",
		Short:   "Print a prize's winners and their codes, as CSV or .xlsx",
		Example: "  cairn prize winners lighthouse coffee -f winners.xlsx",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			params := rest.ExportWinnersParams{Hunt: fsm.HuntID(args[0]), Prize: args[1], Type: typeOfFile(file)}
			return saveDownload(a, cmp.Or(file, "-"), "", func(w io.Writer) error {
				return client.Download(ctx, c, rest.ExportPrizeWinners, params, w)
			})
		}),
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", tableFileUsage)
	return cmd
}
