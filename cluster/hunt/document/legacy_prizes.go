package document

import (
	"context"
	"strconv"

	"cairn/cluster/hunt/document/internal/display"
)

// This file only reads stored data: the hunt file in an archive of Cairn 1.x, which may have prizes by rank. In any
// other hunt file, those settings are unknown fields.

const onePrizePerTeam = "one_prize_per_team"

// rankSettings are the removed settings of a Prize.
var rankSettings = []string{"rank", "division", "category", "each"}

// WithoutRemovedSettings returns the draft's document, as Parse does, but drops the settings of prizes by rank instead
// of rejecting them. It returns a warning for each prize or setting that it has changed or dropped.
func (d *Draft) WithoutRemovedSettings(ctx context.Context) (_ *Document, dropped Problems, _ error) {
	root := d.root.without(onePrizePerTeam)
	if d.root.child(onePrizePerTeam) != nil {
		dropped.add(0, onePrizePerTeam,
			"the limit of one prize per team was dropped, because Cairn 2.0 has no prizes by rank")
	}

	if prizes := root.child("prizes"); prizes != nil && prizes.kind == listNode {
		var kept []node
		for _, prize := range prizes.elems {
			id, ranks := prize.child("id"), countRanks(prize.child("rank"))
			switch {
			case id == nil || ranks == 0: // a giveaway, or a malformed prize that decode reports
				kept = append(kept, prize)

			// A team could win such a prize in each of its categories, but it can hold a giveaway only once.
			case prize.child("each") != nil:
				dropped.add(0, "prizes", "the prize %s for each division or category was dropped, because Cairn 2.0 "+
					"has no prizes by rank. Its wins remain only in the teams' timelines", display.Quote(id.text))

			// The prize had one unit for each rank. An export has no codes, but its author may have added them since.
			default:
				giveaway := prize.without(rankSettings...)
				if codes := prize.child("codes"); codes == nil || len(codes.elems) == 0 {
					giveaway.set("count", numberOf(strconv.Itoa(ranks)))
				}
				kept = append(kept, giveaway)
				dropped.add(0, "prizes", "the rank of the prize %s was dropped, with any division or category, "+
					"because Cairn 2.0 has no prizes by rank. It is now a giveaway for teams of your choice, and "+
					"imported winners keep it", display.Quote(id.text))
			}
		}
		prizes.elems = kept
	}

	doc, err := decode(ctx, &root, reading{unstated: d.unstated})
	return doc, dropped, err
}

// countRanks returns how many ranks won a prize: 1 for the rank 4, and 3 for [4, 6]. It returns 0 if rank is nil or
// malformed.
func countRanks(rank *node) int {
	switch {
	case rank == nil:
		return 0
	case rank.kind == numberNode:
		return 1
	case rank.kind != listNode || len(rank.elems) != 2:
		return 0
	}

	first, _ := strconv.Atoi(rank.elems[0].text)
	last, _ := strconv.Atoi(rank.elems[1].text)
	if first < 1 || last < first {
		return 0
	}
	return last - first + 1
}
