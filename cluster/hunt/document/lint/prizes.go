package lint

import (
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
)

func warnPrizes(w *report, d *document.Document) {
	for i := range d.Prizes {
		if d.Prizes[i].Rule().Count == 0 {
			w.add(at("prizes", i), "has neither a count nor codes, so no team can win it yet")
		}
	}
	warnFinishPrizes(w, d)
	warnUnearnedPrizes(w, d)
	warnSharedPrizeClues(w, d)

	for i := range d.Prizes {
		if d.Offline == document.OfflineAll && d.Prizes[i].Clue != "" && len(d.Prizes[i].Codes) > 0 {
			w.add(under(at("prizes", i), "codes"), "can go to a player who reads the answers from the phone, "+
				"because everything works without a signal; let only QR codes work without one, "+
				"or have staff hand out the giveaway")
		}
	}
}

// warnFinishPrizes reports the prizes on the finish. Organizers put a prize there for the winner of the hunt, but the
// team that finishes first may have the fewest points, or may just have started first.
func warnFinishPrizes(w *report, d *document.Document) {
	for i := range d.Prizes {
		if d.FinishClue != "" && d.Prizes[i].Clue == d.FinishClue {
			w.add(under(at("prizes", i), "clue"), "is the finish, but a giveaway ignores ranks: the first teams to "+
				"finish get it, whatever their scores. For the winner of the hunt, use a giveaway without a clue, and "+
				"give it to that team yourself")
		}
	}
}

// warnUnearnedPrizes reports the prizes that a team can win without playing the hunt. A prize on a puzzle that is open
// from the start is not reported, because it rewards only that puzzle. A prize on the finish is meant to reward the
// whole hunt.
func warnUnearnedPrizes(w *report, d *document.Document) {
	if len(d.Prizes) == 0 {
		return
	}
	effortless := d.UnlockedWithoutEffort()

	for i := range d.Prizes {
		if !effortless[d.Prizes[i].Clue] {
			continue
		}

		path := under(at("prizes", i), "clue")
		switch c := d.Clue(d.Prizes[i].Clue); {
		case c.NeedsOnlyPress():
			w.add(path, "can be won without playing the hunt, because a team gets to %s and past it by pressing "+
				"buttons. Choose a clue that has a task", display.Quote(d.ClueTitle(c)))
		case c.ID == d.FinishClue && len(d.Clues) > 1:
			w.add(path, "can be won without playing the hunt: the first team at %s need not have solved another "+
				"clue. Let the finish open only after clues that cannot be skipped",
				display.Quote(d.ClueTitle(c)))
		}
	}
}

// warnSharedPrizeClues reports each prize whose clue also wins an earlier prize. Organizers list gold, silver and
// bronze that way, and expect three winners.
func warnSharedPrizeClues(w *report, d *document.Document) {
	first := map[fsm.ClueID]*document.Prize{}
	for i := range d.Prizes {
		p := &d.Prizes[i]
		if p.Clue == "" {
			continue
		}
		if earlier := first[p.Clue]; earlier != nil {
			w.add(under(at("prizes", i), "clue"), "also wins %s, so the first team to solve it gets both. "+
				"For different winners, use a single giveaway with a higher count, or choose the teams yourself",
				display.Quote(earlier.DisplayTitle()))
		} else {
			first[p.Clue] = p
		}
	}
}
