package cli

import (
	"cmp"
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func leaderboardCommand(a *app) *cobra.Command {
	var limit int
	var format string
	var watch, strong, history bool
	var which client.Board
	cmd := &cobra.Command{
		Use:     "leaderboard HUNT",
		Aliases: []string{"board"},
		Short:   "Show a hunt's leaderboard",
		GroupID: groupHunt,
		Example: `  cairn leaderboard lighthouse --limit 10 --watch
  cairn leaderboard lighthouse --limit 0 -o json > final.json
  cairn leaderboard lighthouse --format csv > final.csv`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if limit < 0 {
				return usagef("--limit must not be negative")
			}
			if history && (strong || which.All || which.Public) {
				return usagef("--history cannot be combined with --strong, --all or --public")
			}
			cons := client.Default
			if strong {
				cons = client.Strong
			}
			switch {
			case format == "":
			case format != "csv" && format != "ctftime":
				return usagef("--format must be csv or ctftime")
			case history || watch:
				return usagef("--format cannot be combined with --history or --watch")
			default:
				return c.Standings().WriteLeaderboard(ctx, fsm.HuntID(args[0]), which, cons, format, a.Stdout)
			}
			return a.show(ctx, watch, func(ctx context.Context) (view, error) {
				if history {
					return readHistory(ctx, c, fsm.HuntID(args[0]), which.Division, limit)
				}
				board, more, err := readBoard(ctx, c, fsm.HuntID(args[0]), which, limit, cons)
				if err != nil {
					return view{}, err
				}
				return view{board, func(p *page) { boardText(p, board, more) }}, nil
			})
		}),
	}
	f := cmd.Flags()
	f.IntVarP(&limit, "limit", "n", 100, "at most `N` rows; 0: all")
	f.BoolVar(&which.All, "all", false, "also show the teams without a solve or a score")
	f.BoolVar(&history, "history", false, "show each change of the score of the first teams, at most 20")
	f.BoolVar(&which.Public, "public", false, "during a freeze, show what everyone but organizers sees")
	f.StringVar(&which.Division, "division", "", "only this `DIVISION`")
	f.BoolVar(&strong, "strong", false,
		"include every acknowledged submission, bypassing the 1 s cache; requires a token")
	f.StringVar(&format, "format", "", "print all rows in this `FORMAT`: csv or ctftime")
	watchFlag(cmd, &watch)
	return a.online(cmd)
}

// readBoard returns the first limit rows (0: all) in one request, because pages
// of a changing leaderboard can miss teams. more reports whether rows were left out.
func readBoard(
	ctx context.Context, c *client.Client, hunt fsm.HuntID, which client.Board, limit int, cons client.Consistency,
) (b *rest.Leaderboard, more bool, err error) {
	if 0 < limit && limit <= maxPage {
		b, err = c.Standings().Leaderboard(ctx, hunt, which, client.Page{Size: limit, Consistency: cons})
		return b, err == nil && b.NextPageToken != "", err
	}
	b, err = c.Standings().WholeLeaderboard(ctx, hunt, which, cons)
	more = err == nil && limit > 0 && len(b.Leaderboard) > limit
	if more {
		b.Leaderboard = b.Leaderboard[:limit]
	}
	return b, more, err
}

func boardText(p *page, b *rest.Leaderboard, more bool) {
	p.table(boardTable(b.Leaderboard))
	if more {
		p.printf("\nMore teams follow, perhaps with the same rank: --limit 0 shows all.\n")
	}
	switch {
	case b.Frozen:
		p.printf("\nfrozen; as of %s\n", when(b.AsOf))
	case b.AsOf != nil:
		p.printf("\nas of %s\n", when(b.AsOf))
	}
}

func boardTable(rows []rest.Row) *table {
	t := newTable(">RANK", "TEAM", "NAME", "DIVISION", ">SCORE", ">SOLVES", ">ELAPSED", "@LAST SOLVE", "@FINISHED")
	for _, r := range rows {
		t.add(strconv.Itoa(r.Rank), string(r.Team), r.Name, orDash(r.Division), thousands(int(r.Score)),
			strconv.FormatUint(uint64(r.Solves), 10),
			stopwatch(r.Elapsed), when(r.LastSolve), when(r.FinishedAt))
	}
	return t.withoutEmpty("DIVISION", "ELAPSED")
}

// maxHistory is the largest number of teams in a score history.
const maxHistory = 20

func readHistory(ctx context.Context, c *client.Client, hunt fsm.HuntID, division string, limit int) (view, error) {
	h, err := c.Standings().History(ctx, hunt, division, min(cmp.Or(limit, maxHistory), maxHistory))
	return view{h, func(p *page) {
		t := newTable("TEAM", "NAME", "@AT", ">SCORE")
		for _, team := range h.History {
			for _, point := range team.Points {
				t.add(string(team.Team), team.Name, when(&point.At), thousands(int(point.Score)))
			}
		}
		p.table(t)
	}}, err
}
