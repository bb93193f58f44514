package organizer

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const categoryUsage = "only the teams of this `CATEGORY`, ranked among themselves"

func leaderboardCommand(a *command.App) *cobra.Command {
	var limit int
	var format string
	var watch, strong, history, all, public bool
	var which rest.LeaderboardParams
	cmd := &cobra.Command{
		Use:     "leaderboard HUNT",
		Aliases: []string{"board"},
		Short:   "Show a hunt's leaderboard",
		GroupID: command.GroupHunt,
		Long: `Show the leaderboard. A team without a rank has a STATUS, and follows the others. The
times that the ranking compares count from each team's start: ELAPSED until its finish,
SCORED IN until it last earned points, and SOLVED IN until its last solve. SOLVE TIME is
the sum for all its solves. RELEASE TIME is the sum of the times from each clue's unlock
to its solve. They include the team's PENALTY, which a ranking by finish adds to FINISHED.`,
		Example: `  cairn leaderboard lighthouse --limit 10 --watch
  cairn leaderboard lighthouse --limit 0 -o json > final.json
  cairn leaderboard lighthouse --format csv > final.csv`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if limit < 0 {
				return command.Usagef("--limit must not be negative")
			}
			if history && (strong || all || public) {
				return command.Usagef("--history cannot be combined with --strong, --all or --public")
			}

			which.Hunt = fsm.HuntID(args[0])
			if all {
				which.Include = "all"
			}
			if public {
				which.View = "public"
			}
			if strong {
				which.Consistency = rest.Strong
			}

			switch {
			case format == "":
			case format != "csv" && format != "ctftime":
				return command.Usagef("--format must be csv or ctftime")
			case history || watch:
				return command.Usagef("--format cannot be combined with --history or --watch")
			default:
				which.Format = format
				return client.Download(ctx, c, rest.GetLeaderboard, which, a.Stdout)
			}

			return a.Show(ctx, watch, func(ctx context.Context) (command.View, error) {
				if history {
					return readHistory(ctx, c, which, limit)
				}
				board, more, err := ReadBoard(ctx, c, which, limit)
				if err != nil {
					return command.View{}, err
				}
				return command.View{Body: board, Text: func(p *term.Page) { boardText(p, board, more) }}, nil
			})
		}),
	}

	f := cmd.Flags()
	f.IntVarP(&limit, "limit", "n", 100, "at most `N` rows; 0: all")
	f.BoolVar(&all, "all", false, "also show the teams without a solve or a score")
	f.BoolVar(&history, "history", false, "show each change of the score of the first teams, at most 20")
	f.BoolVar(&public, "public", false, "during a freeze, show what everyone but organizers sees")
	f.StringVar(&which.Division, "division", "", "only this `DIVISION`")
	f.StringVar(&which.Category, "category", "", categoryUsage)
	f.BoolVar(&strong, "strong", false,
		"include every acknowledged submission, bypassing the 1 s cache; requires a token")
	f.StringVar(&format, "format", "", "print all rows in this `FORMAT`: csv or ctftime")
	command.WatchFlag(cmd, &watch)
	return a.Online(cmd)
}

// ReadBoard returns the first limit rows (0: all) in one request, because pages
// of a changing leaderboard can miss teams. more reports whether rows were left out.
func ReadBoard(
	ctx context.Context, c *client.Client, which rest.LeaderboardParams, limit int,
) (b *rest.Leaderboard, more bool, err error) {
	if 0 < limit && limit <= rest.MaxPage {
		which.PageSize = limit
		b, err = client.Call(ctx, c, rest.GetLeaderboard, which, nil)
		return b, err == nil && b.NextPageToken != "", err
	}
	which.Paginate = new(false)
	b, err = client.Call(ctx, c, rest.GetLeaderboard, which, nil)
	more = err == nil && limit > 0 && len(b.Leaderboard) > limit
	if more {
		b.Leaderboard = b.Leaderboard[:limit]
	}
	return b, more, err
}

func boardText(p *term.Page, b *rest.Leaderboard, more bool) {
	p.Table(BoardTable(b.Leaderboard))
	if more {
		p.Printf("\nMore teams follow, perhaps with the same rank: --limit 0 shows all.\n")
	}
	switch {
	case b.Frozen:
		p.Printf("\nfrozen; as of %s\n", term.Time(b.AsOf))
	case b.AsOf != nil:
		p.Printf("\nas of %s\n", term.Time(b.AsOf))
	}
}

// BoardTable lists the rows of a leaderboard.
func BoardTable(rows []rest.Row) *term.Table {
	t := term.NewTable(">RANK", "TEAM", "NAME", "DIVISION", "=STATUS", ">SCORE", ">SOLVES",
		">ELAPSED", ">SOLVE TIME", ">RELEASE TIME", ">SCORED IN", ">SOLVED IN", ">PENALTY", "@LAST SOLVE", "@FINISHED")
	for _, r := range rows {
		rank := "-"
		if r.Rank > 0 {
			rank = strconv.Itoa(r.Rank)
		}
		t.Add(rank, r.Team, r.Name, term.OrDash(r.Division), term.OrDash(strings.ReplaceAll(r.Status, "_", " ")),
			r.Score, strconv.FormatUint(uint64(r.Solves), 10), term.Stopwatch(r.Elapsed), term.Stopwatch(r.SolveTime),
			term.Stopwatch(r.ReleaseTime), term.Stopwatch(r.TimeToLastScore), term.Stopwatch(r.TimeToLastSolve),
			term.Stopwatch(r.Penalty), r.LastSolve, r.FinishedAt)
	}
	return t.WithoutEmpty(
		"DIVISION", "STATUS", "ELAPSED", "SOLVE TIME", "RELEASE TIME", "SCORED IN", "SOLVED IN", "PENALTY",
	)
}

// maxHistory is the largest number of teams in a score history.
const maxHistory = 20

func readHistory(ctx context.Context, c *client.Client, which rest.LeaderboardParams, limit int) (command.View, error) {
	h, err := client.Call(ctx, c, rest.GetLeaderboardHistory, rest.HistoryParams{
		Hunt:     which.Hunt,
		Division: which.Division,
		Category: which.Category,
		Top:      min(cmp.Or(limit, maxHistory), maxHistory),
	}, nil)
	return command.View{Body: h, Text: func(p *term.Page) {
		t := term.NewTable("TEAM", "NAME", "@AT", ">SCORE")
		for _, team := range h.History {
			for _, point := range team.Points {
				t.Add(team.Team, team.Name, &point.At, point.Score)
			}
		}
		p.Table(t)
	}}, err
}

func freezeText(h *rest.Hunt) string {
	switch {
	case h.Frozen:
		return "frozen since " + term.Time(show.Time(h.FreezeAt))
	case h.FreezeAt == 0:
		return "not frozen"
	case h.FreezeAt.Std().After(time.Now()):
		return "not frozen until " + term.Time(show.Time(h.FreezeAt))
	}
	return "not frozen, because the hunt is over and has reveal: at_end"
}
