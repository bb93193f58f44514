package document

import (
	"cmp"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// maxVoucherChars is the length of the longest code of a prize.
const maxVoucherChars = 128

// Prize is something that the first teams to solve a clue win, one each. Test teams, guests and hidden or
// disqualified teams win nothing.
type Prize struct {
	// Identifies the prize and its winners.
	ID string `field:"id,required" as:"id"`
	// What a team wins. Anyone who can see the hunt can read it. The default is the id.
	Title string `field:"title" as:"title" use:"service"`
	// The clue to solve.
	Clue fsm.ClueID `field:"clue,required" as:"clue"`
	// How many teams win. It cannot be lowered below the number of winners.
	Count int `field:"count" min:"1" max:"MaxPrizeCount" advice:"leave it out if the prize has codes"`
	// In place of a count: vouchers, which winners get in this order. Those that were issued cannot be changed.
	// Runs and archives do not have them. For the command line it may be the path of a file with one on each line.
	Codes []string `field:"codes" as:"voucher" items:"MaxPrizeCount" schema:"{type: [array, string]}"`
}

func init() { define(lineFormat("voucher", maxVoucherChars, "")) }

// DisplayTitle is the title, or the id of a prize without one.
func (p *Prize) DisplayTitle() string { return cmp.Or(p.Title, p.ID) }

// Rule returns what partitions know of the prize.
func (p *Prize) Rule() rules.Prize {
	return rules.Prize{ID: p.ID, Clue: p.Clue, Count: uint32(p.Count + len(p.Codes)), Codes: len(p.Codes) > 0}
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

// prizes compiles the prizes. It leaves out those that have neither a count nor codes yet, so that no team's solve is
// passed over before they get them.
func (d *Document) prizes() (list []rules.Prize) {
	for i := range d.Prizes {
		if p := d.Prizes[i].Rule(); p.Count > 0 {
			list = append(list, p)
		}
	}
	return list
}

// checkPrizes checks that no code could go to two teams. Its problems quote no code.
func (v *validator) checkPrizes(d *Document) {
	type position struct{ prize, code int }
	seen := map[string]position{}
	for i, p := range d.Prizes {
		path := at("prizes", i)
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
				v.problem(at(under(path, "codes"), j), "repeats code %d of prize %s",
					first.code+1, quote(d.Prizes[first.prize].ID))
				break
			}
			seen[code] = position{i, j}
		}
	}
}

func (d *Document) warnPrizes(w *Problems) {
	for i := range d.Prizes {
		if d.Prizes[i].Rule().Count == 0 {
			w.add(0, at("prizes", i), "has neither a count nor codes, so no team can win it yet")
		}
	}
	if len(d.Prizes) > 0 && d.OpenRegistration() {
		w.add(0, "prizes", "can all go to one person, because a player can register several teams")
	}
	d.warnUnearnedPrizes(w)
	d.warnSharedPrizeClues(w)

	for i := range d.Prizes {
		if d.Offline == OfflineAll && len(d.Prizes[i].Codes) > 0 {
			w.add(0, under(at("prizes", i), "codes"), "can go to a player who reads the answers from the phone, "+
				"because everything works without a signal; let only QR codes work without one, "+
				"or have staff hand out the prize")
		}
	}
}

// warnUnearnedPrizes reports the prizes that a team can win without playing the hunt. A prize on a puzzle that is open
// from the start is not one of them: it is meant for that puzzle. A prize on the finish is meant for the whole hunt.
func (d *Document) warnUnearnedPrizes(w *Problems) {
	if len(d.Prizes) == 0 {
		return
	}
	g := newUnlockGraph(d)
	idle := g.traverse(scenario{idle: true})

	for i := range d.Prizes {
		n, known := g.index[d.Prizes[i].Clue]
		if !known || !idle.isOpen(n) || d.Clues[n].KeyCost > d.Keys.Start {
			continue
		}

		path := under(at("prizes", i), "clue")
		switch c := &d.Clues[n]; {
		case c.needsOnlyPress():
			w.add(0, path, "can be won without playing the hunt, because a team gets to %s and past it by pressing "+
				"buttons. Choose a clue that has a task", quote(c.DisplayTitle()))
		case c.ID == d.FinishClue && len(d.Clues) > 1:
			w.add(0, path, "can be won without playing the hunt: the first team at %s wins, whatever its rank, and "+
				"need not have solved another clue. Let the finish open only after clues that cannot be skipped",
				quote(c.DisplayTitle()))
		}
	}
}

// needsOnlyPress reports whether a team can solve the clue from anywhere by pressing Continue.
func (c *Clue) needsOnlyPress() bool {
	needsPresence := c.Arrive != nil || c.Location != nil && c.Location.RequiredWithinM > 0
	return c.HasKind(answer.Continue) && !needsPresence
}

// passesIdle reports whether a team can get past a clue without an effort. To be sure that it has the keys, the clue
// must leave it with as many as it had.
func (d *Document) passesIdle(c *Clue) bool {
	affordable := c.KeyCost <= d.Keys.Start && c.KeyLoss() == 0
	return affordable && (c.Skip != nil || c.needsOnlyPress())
}

// warnSharedPrizeClues reports each prize whose clue also wins an earlier one. Organizers list gold, silver and bronze
// that way, and expect three winners.
func (d *Document) warnSharedPrizeClues(w *Problems) {
	first := map[fsm.ClueID]*Prize{}
	for i := range d.Prizes {
		p := &d.Prizes[i]
		if earlier := first[p.Clue]; earlier != nil {
			w.add(0, under(at("prizes", i), "clue"), "also wins %s, so the first team to solve it gets both prizes. "+
				"For one prize each, use a single prize with several winners, or different clues",
				quote(earlier.DisplayTitle()))
		} else {
			first[p.Clue] = p
		}
	}
}
