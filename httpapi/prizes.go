package httpapi

import (
	"context"
	"io"

	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/show"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var prizeRoutes = []route{
	bind(rest.ListPrizes, listPrizes),
	bind(rest.ListPrizeWinners, listPrizeWinners),
	bindWriter(rest.ExportPrizeWinners, exportPrizeWinners),
	bind(rest.RedeemPrizeTicket, redeemPrizeTicket),
	bind(rest.CollectPrize, collectPrize),
	bind(rest.UnredeemPrizeTicket, unredeemPrizeTicket),
	bind(rest.UncollectPrize, uncollectPrize),
	bind(rest.GivePrize, givePrize),
	bind(rest.ListPrizeCandidates, listPrizeCandidates),
	bind(rest.ListHeldWins, listHeldWins),
	bind(rest.ApproveHeldWins, approveHeldWins),
	bind(rest.RevokePrize, revokePrize),
	bind(rest.ResumePrize, resumePrize),
}

func listPrizes(c *call, _ rest.HuntPath, _ rest.None) (*rest.Prizes, error) {
	list, err := c.game.Prizes.List(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return &rest.Prizes{Prizes: show.List(list, c.restPrize)}, nil
}

// restPrize completes a prize with the page token of its further winners.
func (c *call) restPrize(p *prizes.Prize) rest.Prize {
	out := p.Prize
	if p.More {
		last := p.Winners[len(p.Winners)-1]
		out.NextPageToken = c.winnersListing(p.ID).numberToken(uint32(last.Number))
	}
	return out
}

// winnersListing returns the listing for the page tokens of a prize's winners. It is the same on every route, because
// the response for a prize has the first page of winners, and its token continues on the route that lists them.
func (c *call) winnersListing(prize string) listing {
	l := c.listing(prize)
	l.route = rest.ListPrizeWinners.Path
	return l
}

func listPrizeWinners(c *call, p rest.WinnersParams, _ rest.None) (*rest.Winners, error) {
	l := c.winnersListing(p.Prize)
	after, err := l.numberPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	list, err := c.game.Prizes.Winners(c.Ctx, c.session, p.Prize, after, p.PageSize+1)
	if err != nil {
		return nil, err
	}
	if p.Export && p.PageToken == "" {
		if err := c.game.Archives.AuditExport(c.Ctx, c.session, "winners"); err != nil {
			return nil, err
		}
	}

	out := rest.Winners{Winners: list[:min(len(list), p.PageSize)]}
	if len(list) > p.PageSize {
		out.NextPageToken = l.numberToken(uint32(list[p.PageSize-1].Number))
	}
	return &out, nil
}

func exportPrizeWinners(c *call, p rest.ExportWinnersParams, _ rest.None) error {
	sheet, err := sheetOf(p.Type, p.Lang, p.BOM)
	if err != nil {
		return err
	}
	if err := c.BeginTransfer(); err != nil {
		return err
	}
	c.Extend(archiveTimeout)

	// readPage also reserves the memory for the page, and for the file up to its end.
	readPage := func(after int) ([]rest.Winner, error) {
		ctx, cancel := context.WithTimeout(c.R.Context(), c.Timeout)
		defer cancel()
		page, err := c.game.Prizes.Winners(ctx, c.session, p.Prize, uint32(after), rest.MaxPage)
		if err != nil {
			return nil, err
		}
		const winnerBytes = 1 << 10
		memory := c.session.Hunt().Memory() + len(page)*winnerBytes + sheet.Memory(after+len(page), 0)
		return page, c.ReserveResponse(memory)
	}
	page, err := readPage(0)
	if err != nil {
		return err
	}
	if err := c.game.Archives.AuditExport(c.R.Context(), c.session, "winners"); err != nil {
		return err
	}

	winners := func(each func(*rest.Winner) error) error {
		for {
			for i := range page {
				if err := each(&page[i]); err != nil {
					return err
				}
			}
			if len(page) < rest.MaxPage {
				return nil
			}
			if page, err = readPage(page[len(page)-1].Number); err != nil {
				return err
			}
		}
	}
	return c.serveSheet(sheet, string(p.Hunt)+"-"+p.Prize+"-winners", func(w io.Writer) error {
		return sheet.WriteWinners(w, c.session.Hunt().Document, winners)
	})
}

func redeemPrizeTicket(c *call, _ rest.HuntPath, in rest.Ticket) (*rest.Collection, error) {
	return c.game.Prizes.Redeem(c.Ctx, c.session, c.key, in.Ticket)
}

func collectPrize(c *call, p rest.WinnerPath, _ rest.None) (*rest.Collection, error) {
	return c.game.Prizes.Collect(c.Ctx, c.session, c.key, p.Prize, uint32(p.Number))
}

func unredeemPrizeTicket(c *call, _ rest.HuntPath, in rest.Ticket) (*rest.Winner, error) {
	return c.game.Prizes.Unredeem(c.Ctx, c.session, c.key, in.Ticket)
}

func uncollectPrize(c *call, p rest.WinnerPath, _ rest.None) (*rest.Winner, error) {
	return c.game.Prizes.Uncollect(c.Ctx, c.session, c.key, p.Prize, uint32(p.Number))
}

func givePrize(c *call, p rest.PrizePath, in rest.NewAward) (*rest.Winner, error) {
	return c.game.Prizes.Give(c.Ctx, c.session, p.Prize, in.Team)
}

func listPrizeCandidates(c *call, p rest.PrizePath, _ rest.None) (*rest.Candidates, error) {
	list, err := c.game.Prizes.Candidates(c.Ctx, c.session, p.Prize)
	return &rest.Candidates{Candidates: list}, err
}

func listHeldWins(c *call, p rest.PrizePath, _ rest.None) (*rest.Held, error) {
	list, teams, err := c.game.Prizes.Held(c.Ctx, c.session, p.Prize)
	return &rest.Held{Teams: teams, Addresses: list}, err
}

func approveHeldWins(c *call, p rest.PrizePath, in rest.NewApproval) (*rest.Approval, error) {
	won, missed, err := c.game.Prizes.Approve(c.Ctx, c.session, p.Prize, in.Team)
	return &rest.Approval{Won: won, Missed: missed}, err
}

func revokePrize(c *call, p rest.WinnerPath, _ rest.None) (*rest.Winner, error) {
	return c.game.Prizes.Revoke(c.Ctx, c.session, p.Prize, uint32(p.Number))
}

func resumePrize(c *call, p rest.PrizePath, in rest.Resumption) (*rest.Prize, error) {
	if in.Skip == nil {
		return nil, problem.Invalid("skip", "is required; it is 0 if no winner can have been lost")
	}
	prize, err := c.game.Prizes.Resume(c.Ctx, c.session, p.Prize, *in.Skip)
	if err != nil {
		return nil, err
	}
	return new(c.restPrize(prize)), nil
}
