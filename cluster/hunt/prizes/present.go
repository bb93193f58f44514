package prizes

import (
	"encoding/base64"
	"fmt"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Present returns a copy of a team's prizes with their titles, codes and tickets.
func Present(e engine.Engine, h *compiled.Hunt, team fsm.TeamID, prizes []view.TeamPrize) []view.TeamPrize {
	prizes = slices.Clone(prizes)
	for i := range prizes {
		p := &prizes[i]
		// In a stale read, h can be older than a win. That document may have another code at the win's number,
		// so the prize is shown as pending.
		if p.State == view.PrizeWon && h.Version < p.Version {
			*p = view.TeamPrize{ID: p.ID}
		}

		declared := h.Document.Prize(p.ID)
		if declared == nil {
			continue
		}
		p.Title = declared.DisplayTitle()
		p.Clue = declared.Clue
		if p.State == view.PrizeWon {
			p.Code = declared.Code(p.Number)
			p.Ticket = ticket{p.ID, team, p.Number}.seal(e, h.Ref())
		}
	}
	return prizes
}

// ticket proves a win to staff. It is encrypted, because the number would show a team how many have won.
type ticket struct {
	Prize  string
	Team   fsm.TeamID
	Number uint32
}

func (t *ticket) code(c *wire.Codec) {
	wire.String(c, &t.Prize)
	wire.String(c, &t.Team)
	number := uint64(t.Number)
	wire.Fixed64(c, &number) // so that the ticket's length does not reveal the number
	t.Number = uint32(number)
}

func ticketPurpose(hunt fsm.HuntRef) string { return fmt.Sprint("prize ticket ", hunt.Incarnation) }

func (t ticket) seal(e engine.Engine, hunt fsm.HuntRef) string {
	var c wire.Codec
	c.StartEncoding(nil)
	t.code(&c)
	return base64.RawURLEncoding.EncodeToString(e.Keyring().Cipher().Seal(ticketPurpose(hunt), c.Encoded()))
}

func openTicket(e engine.Engine, hunt fsm.HuntRef, text string) (t ticket, _ error) {
	data, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err == nil {
		data, err = e.Keyring().Cipher().Open(ticketPurpose(hunt), data)
	}
	if err != nil {
		return t, fsm.Errorf(fsm.NotFound, "this is not a ticket for a giveaway of this hunt")
	}
	var c wire.Codec
	c.StartDecoding(data)
	t.code(&c)
	return t, c.Done()
}
