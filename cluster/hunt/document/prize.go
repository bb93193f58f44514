package document

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// maxVoucherChars is the length of the longest code of a prize.
const maxVoucherChars = 128

// Prize is a giveaway, which teams win one each: by being among the first to solve a clue, or because an organizer
// gives it to them. Test teams, guests and hidden or disqualified teams win nothing.
type Prize struct {
	// Identifies the prize and its winners.
	ID string `field:"id,required" as:"id"`
	// What a team wins. Anyone who can see the hunt can read it. The default is the id.
	Title string `field:"title" as:"title" use:"service"`
	// The clue to solve. Without a clue, the prize goes only to the teams that an organizer chooses.
	Clue fsm.ClueID `field:"clue" as:"clue"`
	// How many teams can win. It cannot be lowered below the number of winners.
	Count int `field:"count" min:"1" max:"MaxPrizeCount" advice:"leave it out if the giveaway has codes"`
	// In place of a count: vouchers, which winners get in this order. Those that were issued cannot be changed.
	// Runs and archives do not have them. For the command line it may be the path of a file with one on each line.
	Codes []string `field:"codes" as:"voucher" items:"MaxPrizeCount" schema:"{type: [array, string]}"`
	// With a clue: how many teams can win from one network address. Further wins wait for an organizer's approval.
	// With none, there is no limit.
	PerAddress int `field:"per_address,none" min:"1" max:"MaxPrizeCount" advice:"for no limit, set it to none"`

	settings []setting // see fill.go
}

func init() {
	define(lineFormat("voucher", maxVoucherChars, ""))
	define(format[Prize]{write: func(w *writer, p *Prize) node { return w.objectWithout(p, p.settings) }})
}

// DisplayTitle is the title, or the id of a prize without one.
func (p *Prize) DisplayTitle() string { return cmp.Or(p.Title, p.ID) }

// Rule returns what partitions know of the prize.
func (p *Prize) Rule() rules.Prize {
	return rules.Prize{
		ID:         p.ID,
		Clue:       p.Clue,
		Count:      uint32(p.Count + len(p.Codes)),
		Codes:      len(p.Codes) > 0,
		PerAddress: uint32(p.PerAddress),
	}
}

// NeedsJudge reports whether a solve of the prize's clue can depend on a judge.
func (d *Document) NeedsJudge(p *Prize) bool {
	c := d.Clue(p.Clue)
	return c != nil && slices.ContainsFunc(c.Answers, func(a answer.Answer) bool { return a.Kind.Judged() })
}

// LimitsAddresses reports whether a prize has a limit per address.
func (d *Document) LimitsAddresses() bool {
	for i := range d.Prizes {
		if d.Prizes[i].PerAddress != 0 {
			return true
		}
	}
	return false
}

// Code returns the code of the winner with a number, from 1, or "" if there is none.
func (p *Prize) Code(number uint32) string {
	if number == 0 || int(number) > len(p.Codes) {
		return ""
	}
	return p.Codes[number-1]
}

// Prize returns the prize with the given id, or nil.
func (d *Document) Prize(id string) *Prize {
	for i := range d.Prizes {
		if d.Prizes[i].ID == id {
			return &d.Prizes[i]
		}
	}
	return nil
}

// RemovePrizeCodes must be called before the document is shared between goroutines.
func (d *Document) RemovePrizeCodes() {
	for i := range d.Prizes {
		d.Prizes[i].Codes = nil
	}
}

// prizes compiles the prizes. It leaves out a prize that has neither a count nor codes yet, as in a new run. Otherwise
// the teams that solve its clue before the codes are added would miss it.
func (d *Document) prizes() (list []rules.Prize) {
	for i := range d.Prizes {
		if p := d.Prizes[i].Rule(); p.Count > 0 {
			list = append(list, p)
		}
	}
	return list
}

// checkPrizes checks each prize, and that no code could go to two teams. Its problems quote no code.
func (v *validator) checkPrizes(d *Document) {
	type position struct{ prize, code int }
	codes := 0
	for i := range d.Prizes {
		codes += len(d.Prizes[i].Codes)
	}
	seen := make(map[string]position, codes)

	for i, p := range d.Prizes {
		path := at("prizes", i)
		if p.PerAddress != 0 && p.Clue == "" && !v.failed(under(path, "clue")) {
			v.problem(under(path, "per_address"), "is only for a giveaway that has a clue; add the clue, or remove it")
		}
		if p.Count != 0 && len(p.Codes) > 0 {
			v.problem(under(path, "count"), "cannot be combined with codes; there is one winner for each code")
		}

		for j, code := range p.Codes {
			first, repeated := seen[code]
			if code == "" {
				v.problem(at(under(path, "codes"), j), "is empty")
				break
			}
			if repeated {
				v.problem(at(under(path, "codes"), j), "repeats code %d of giveaway %s",
					first.code+1, display.Quote(d.Prizes[first.prize].ID))
				break
			}
			seen[code] = position{i, j}
		}
	}
}
