package organizer

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func prizeCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("prize", "Award a hunt's prizes, list the winners, and hand prizes over",
		command.GroupHunt,
		prizeList(a), prizeWinners(a), prizePreview(a), prizeAward(a), prizeCandidates(a), prizeGive(a),
		prizeHeld(a), prizeApprove(a), prizeCollect(a), prizeUncollect(a), prizeRevoke(a), prizeResume(a)))
}

func prizeList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListPrizes, &cobra.Command{
		Use:   "list HUNT",
		Short: "List the prizes and what is left of them",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.WatchFlag()
	return c.Print(func(p *term.Page, list *rest.Prizes) { p.Table(prizeTable(list.Prizes...)) })
}

func prizeWinners(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListPrizeWinners, &cobra.Command{
		Use:   "winners HUNT PRIZE",
		Short: "List a prize's winners and their codes",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Cmd.Flags().IntVar(&c.Cmd.Limit, "limit", 0, "list only the first `N` winners")
	return c.Print(func(p *term.Page, list *rest.Winners) { p.Table(winnerTable(list.Winners...)) })
}

func prizePreview(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.PreviewAwards, &cobra.Command{
		Use:   "preview HUNT",
		Short: "Show which teams would get the prizes by rank, or whether ranks have changed since",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(awardingText)
}

func prizeAward(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.AwardPrizes, &cobra.Command{
		Use:   "award HUNT",
		Short: "Award the prizes by rank",
		Long: `Award the prizes by rank, once the hunt is over, everything is judged and all late play is
decided. The winners' phones and the big screen show them at once. If tied teams outnumber
the prizes, choose among them with "prize give". The command takes no prize from a team, so
it is safe to repeat.`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	awardingFlags(c.Cmd.Flags(), &c.Body)
	return c.Print(awardingText)
}

func awardingFlags(f *pflag.FlagSet, in *rest.NewAwarding) {
	f.BoolVar(&in.WhileFrozen, "while-frozen", false, "announce the winners although the leaderboard is frozen")
	f.BoolVar(&in.DespiteLatePlay, "despite-late-play", false, "leave out the late play that is undecided")
}

// awardingText prints a row for each team that has a prize by rank or may get it, and then what needs attention.
func awardingText(p *term.Page, awarding *rest.Awarding) {
	t := term.NewTable("=PRIZE", "LIST", ">RANK", "=TEAM", "NAME", "STATE")
	for _, prize := range awarding.Prizes {
		list := term.OrDash(listOf(prize.Ranks))
		for _, h := range prize.Holders {
			state := "won"
			if h.CurrentRank != h.Rank {
				state = fmt.Sprint("won; its rank is now ", rankText(h.CurrentRank))
			}
			t.Add(prize.Prize, list, rankText(h.Rank), h.Team, term.OrDash(h.TeamName), state)
		}
		for _, c := range prize.Due {
			t.Add(prize.Prize, list, c.Rank, c.Team, c.TeamName, "due")
		}
		for _, c := range prize.Tied {
			t.Add(prize.Prize, list, c.Rank, c.Team, c.TeamName, "tied")
		}
	}
	p.Table(t.WithoutEmpty("LIST"))

	lacksCodes := map[string]bool{} // every list of a prize repeats that
	for _, prize := range awarding.Prizes {
		name := withList(prize.Prize, listOf(prize.Ranks))
		if prize.Choices > 0 {
			p.Printf("%s: choose %d of the tied teams with \"cairn prize give\"\n", name, prize.Choices)
		}
		if prize.Waiting > 0 {
			p.Printf("%s: depends on a tie; decide that, and award the prizes again\n", name)
		}
		if prize.MissingCodes > 0 && !lacksCodes[prize.Prize] {
			lacksCodes[prize.Prize] = true
			p.Printf("%s: has too few codes; add %d, and award the prizes again\n", prize.Prize, prize.MissingCodes)
		}
		if prize.RanksChanged {
			p.Printf("%s: the ranks have changed since it was awarded; no prize has moved\n", name)
		}
	}
	if awarding.Obstacle != "" {
		p.Printf("the prizes cannot be awarded now: %s\n", cmp.Or(obstacles[awarding.Obstacle], awarding.Obstacle))
	}
}

// obstacles says what to do about each obstacle to awarding.
var obstacles = map[string]string{
	"not_over":  "end the hunt, or wait for its end and its grace period",
	"late_play": "accept or dismiss the play that arrived late, or pass --despite-late-play",
	"unjudged":  "decide the photos, videos and open answers in the inbox",
	"frozen":    "reveal the leaderboard, or pass --while-frozen",
}

// listOf returns the division or category of ranks, if their prize is awarded in each.
func listOf(r rest.Ranks) string {
	if r.Each == "" {
		return ""
	}
	return r.Division + r.Category
}

// withList returns a text such as "gold, W21".
func withList(prize, list string) string {
	if list == "" {
		return prize
	}
	return prize + ", " + list
}

func rankText(rank int) string {
	if rank == 0 {
		return "-"
	}
	return strconv.Itoa(rank)
}

func prizeCandidates(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListPrizeCandidates, &cobra.Command{
		Use:   "candidates HUNT PRIZE",
		Short: "List the teams that are next in line for a prize",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	return c.Print(func(p *term.Page, list *rest.Candidates) {
		t := term.NewTable("=TEAM", "NAME", "LIST", ">RANK", "@SOLVED")
		for _, c := range list.Candidates {
			t.Add(c.Team, c.TeamName, term.OrDash(c.List), rankText(c.Rank), c.SolvedAt)
		}
		p.Table(t.WithoutEmpty("LIST", "RANK"))
	})
}

func prizeGive(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GivePrize, &cobra.Command{
		Use:   "give HUNT PRIZE TEAM",
		Short: "Give a prize that is left to a team",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Body.Team)
	c.Cmd.Flags().StringVar(&c.Body.List, "list", "", "the division or category `ID`, if the team could win in several")
	awardingFlags(c.Cmd.Flags(), &c.Body.NewAwarding)
	return c.Print(func(p *term.Page, w *rest.Winner) { p.Table(winnerTable(*w)) })
}

func prizeHeld(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListHeldWins, &cobra.Command{
		Use:   "held HUNT PRIZE",
		Short: "List the wins beyond the limit per address, with a row for each address",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	return c.Print(func(p *term.Page, held *rest.Held) {
		t := term.NewTable(">TEAMS", "=FIRST", "NAME", "@SOLVED")
		for _, group := range held.Addresses {
			t.Add(group.Teams, group.First.Team, group.First.TeamName, group.First.SolvedAt)
		}
		p.Table(t)
	})
}

func prizeApprove(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ApproveHeldWins, &cobra.Command{
		Use:   "approve HUNT PRIZE",
		Short: "Approve the wins beyond the limit per address",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Cmd.Flags().StringVar((*string)(&c.Body.Team), "team", "", "approve only those from the address of this `TEAM`")
	return c.Print(func(p *term.Page, got *rest.Approval) { p.Printf("%d won, %d missed\n", got.Won, got.Missed) })
}

func numberFlag(f *pflag.FlagSet, params *rest.WinnerPath) {
	f.IntVar(&params.Number, "number", 0, "the number `N` of the win, if there are several under the team's ID")
}

func prizeUncollect(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.UncollectPrize, &cobra.Command{
		Use:   "uncollect HUNT PRIZE TEAM",
		Short: "Undo the collection of a team's prize",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Params.Team)
	numberFlag(c.Cmd.Flags(), &c.Params)
	c.Cmd.KeyFlag(command.RetryKeyUsage)
	return c.Print(func(p *term.Page, w *rest.Winner) { p.Table(winnerTable(*w)) })
}

func prizeCollect(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.CollectPrize, &cobra.Command{
		Use:   "collect HUNT PRIZE TEAM",
		Short: "Mark a team's prize as collected",
		Long: `Mark a team's prize as collected. The command fails if the prize was already collected, so hand
it over only after a success, and after checking any warnings. "prize uncollect" undoes it.`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Params.Team)
	numberFlag(c.Cmd.Flags(), &c.Params)
	c.Cmd.KeyFlag(command.RetryKeyUsage)
	c.After = func(got *rest.Collection) error {
		if got.AlreadyCollected {
			return fsm.Errorf(fsm.Conflict, "team %s already collected this prize at %s; do not hand it over again",
				got.Winner.Team, term.Time(got.Winner.CollectedAt))
		}
		return nil
	}
	return c.Print(func(p *term.Page, got *rest.Collection) { p.Table(winnerTable(got.Winner)) })
}

func prizeRevoke(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.RevokePrize, &cobra.Command{
		Use:   "revoke HUNT PRIZE TEAM",
		Short: "Take a prize back from a team",
		Long: `Take a prize back from a team. Only a prize by rank can return to it. Use "prize give" to pass it on,
or else the next team to solve the clue wins it. A voucher code is never issued again.`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize, &c.Params.Team)
	numberFlag(c.Cmd.Flags(), &c.Params)
	c.Cmd.Confirm("confirm that the team loses the prize", "team {TEAM} would lose prize {PRIZE} permanently")
	return c.Print(func(p *term.Page, w *rest.Winner) { p.Table(winnerTable(*w)) })
}

func prizeResume(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ResumePrize, &cobra.Command{
		Use:   "resume HUNT PRIZE --skip N",
		Short: "Award a prize again after a restore",
		Long: `A restore or an unsafe recovery may lose the latest winners, so it suspends every prize,
and solves stay pending. Resume a prize with the number of winners that may be missing
from "prize winners": that many prizes or codes are not awarded. Too low a number gives
one code to two teams. The command has no effect unless the prize is suspended.`,
		Example: "  cairn prize resume lighthouse coffee --skip 20",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Prize)
	c.Cmd.Flags().IntVar(&c.Body.Skip, "skip", 0, "set `N` aside for winners that were lost; 0 if there are none")
	c.Cmd.Command.MarkFlagRequired("skip") // cannot fail: the flag was just declared
	return c.Print(func(p *term.Page, prize *rest.Prize) { p.Table(prizeTable(*prize)) })
}

func prizeTable(prizes ...rest.Prize) *term.Table {
	t := term.NewTable("=PRIZE", "TITLE", "=CLUE", "RANKS", ">COUNT", ">LEFT", ">WON", ">COLLECTED", "CODES",
		"SUSPENDED")
	for _, p := range prizes {
		var left, won, collected any = "-", "-", "-"
		if p.Left != nil {
			left = *p.Left
		}
		if p.Winners != nil { // only organizers get these
			won = p.Won
			collected = p.Collected
		}
		t.Add(p.ID, p.Title, term.OrDash(p.Clue), ranksText(p.Ranks), p.Count, left, won, collected, p.HasCodes,
			p.Suspended)
	}
	return t.WithoutEmpty("RANKS")
}

// ranksText returns a text such as "1-3 in junior".
func ranksText(r *rest.Ranks) string {
	if r == nil {
		return "-"
	}
	text := strconv.Itoa(r.First)
	if r.Last != r.First {
		text += fmt.Sprint("-", r.Last)
	}
	if list := strings.TrimSpace(r.Division + " " + r.Category); list != "" {
		text += " in " + list
	} else if r.Each != "" {
		text += " in each " + r.Each
	}
	return text
}

func winnerTable(winners ...rest.Winner) *term.Table {
	t := term.NewTable(">NUMBER", "=TEAM", "NAME", "LIST", "=CODE", "@WON", "@COLLECTED", "REVOKED", "WARNINGS")
	for _, w := range winners {
		t.Add(w.Number, w.Team, term.OrDash(w.TeamName), term.OrDash(w.List), term.OrDash(w.Code), &w.At,
			w.CollectedAt, w.Revoked, term.OrDash(strings.Join(w.Warnings, ", ")))
	}
	return t.WithoutEmpty("LIST", "CODE", "WARNINGS")
}

// teamPrizesText prints a line for each of a team's prizes.
func teamPrizesText(p *term.Page, prizes []rest.TeamPrize) {
	for _, prize := range prizes {
		p.Printf("prize   %s: %s", withList(prize.ID, prize.List), prize.State)
		if prize.WaitsFor != "" {
			p.Printf(", waits for %s", prize.WaitsFor)
		}
		if prize.Code != "" {
			p.Printf(", code %s", prize.Code)
		}
		if prize.Collected {
			p.Printf(", collected")
		}
		if prize.Revoked {
			p.Printf(", taken back")
		}
		p.Printf("\n")
	}
}
